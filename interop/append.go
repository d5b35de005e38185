package interop

import "encoding/binary"

// The functions here append MessagePack as the encoder of memberlist writes it:
// fields in the order of their names, byte strings and strings in the same form,
// and integers in the shortest one.

func appendFields(b []byte, count int) []byte { return append(b, 0x80|byte(count)) }

func appendBytes[T string | []byte](b []byte, v T) []byte {
	switch n := len(v); {
	case n < 32:
		b = append(b, 0xa0|byte(n))
	case n < 1<<16:
		b = binary.BigEndian.AppendUint16(append(b, 0xda), uint16(n))
	default:
		b = binary.BigEndian.AppendUint32(append(b, 0xdb), uint32(n))
	}
	return append(b, v...)
}

// appendOptional appends nil for an empty v.
func appendOptional[T string | []byte](b []byte, v T) []byte {
	if len(v) == 0 {
		return append(b, 0xc0)
	}
	return appendBytes(b, v)
}

func appendNumber(b []byte, v uint32) []byte {
	switch {
	case v < 1<<7:
		return append(b, byte(v))
	case v < 1<<8:
		return append(b, 0xcc, byte(v))
	case v < 1<<16:
		return binary.BigEndian.AppendUint16(append(b, 0xcd), uint16(v))
	}
	return binary.BigEndian.AppendUint32(append(b, 0xce), v)
}

func appendFlag(b []byte, v bool) []byte {
	if v {
		return append(b, 0xc3)
	}
	return append(b, 0xc2)
}

// place is an address in the bytes in which its member announces it.
type place struct {
	ip   []byte
	port uint16
}

func appendSource(b []byte, name string, at place) []byte {
	b = appendBytes(appendBytes(b, "SourceAddr"), at.ip)
	b = appendBytes(appendBytes(b, "SourceNode"), name)
	return appendNumber(appendBytes(b, "SourcePort"), uint32(at.port))
}

func appendPing(b []byte, seq uint32, node, source string, at place) []byte {
	b = appendFields(append(b, typePing), 5)
	b = appendBytes(appendBytes(b, "Node"), node)
	b = appendNumber(appendBytes(b, "SeqNo"), seq)
	return appendSource(b, source, at)
}

func appendIndirectPing(b []byte, seq uint32, node string, target place, source string, at place) []byte {
	b = appendFields(append(b, typeIndirectPing), 8)
	b = appendFlag(appendBytes(b, "Nack"), true)
	b = appendBytes(appendBytes(b, "Node"), node)
	b = appendNumber(appendBytes(b, "Port"), uint32(target.port))
	b = appendNumber(appendBytes(b, "SeqNo"), seq)
	b = appendSource(b, source, at)
	return appendBytes(appendBytes(b, "Target"), target.ip)
}

func appendAck(b []byte, seq uint32, payload []byte) []byte {
	b = appendFields(append(b, typeAck), 2)
	b = appendOptional(appendBytes(b, "Payload"), payload)
	return appendNumber(appendBytes(b, "SeqNo"), seq)
}

func appendNack(b []byte, seq uint32) []byte {
	return appendNumber(appendBytes(appendFields(append(b, typeNack), 1), "SeqNo"), seq)
}

// appendAccusation appends a suspect or a dead message.
func appendAccusation(b []byte, kind byte, node string, incarnation uint32, from string) []byte {
	b = appendFields(append(b, kind), 3)
	b = appendBytes(appendBytes(b, "From"), from)
	b = appendNumber(appendBytes(b, "Incarnation"), incarnation)
	return appendBytes(appendBytes(b, "Node"), node)
}

func appendAlive(b []byte, name, meta string, incarnation uint32, at place, versions string) []byte {
	b = appendFields(append(b, typeAlive), 6)
	b = appendBytes(appendBytes(b, "Addr"), at.ip)
	b = appendNumber(appendBytes(b, "Incarnation"), incarnation)
	b = appendOptional(appendBytes(b, "Meta"), meta)
	b = appendBytes(appendBytes(b, "Node"), name)
	b = appendNumber(appendBytes(b, "Port"), uint32(at.port))
	return appendBytes(appendBytes(b, "Vsn"), versions)
}

func appendCompressed(b, packed []byte) []byte {
	b = appendFields(append(b, typeCompressed), 2)
	b = appendNumber(appendBytes(b, "Algo"), 0)
	return appendBytes(appendBytes(b, "Buf"), packed)
}
