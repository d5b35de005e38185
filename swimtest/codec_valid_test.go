package swimtest

import (
	"encoding/binary"
	"reflect"
	"testing"

	"github.com/klauspost/compress/snappy"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/wire"
)

// The suite demands nothing that only MessagePack has. examples/customcodec
// shows the same for JSON.
func TestOtherFormatsPass(t *testing.T) {
	testenv.Exhaustive(t)
	made := 0
	for name, newCodec := range map[string]func() swim.Codec{
		"tagged fields":    func() swim.Codec { return tagged{} },
		"compressed":       func() swim.Codec { return compressed{} },
		"older than Cause": func() swim.Codec { return spoilingUpdates(func(u *wire.Update) { u.Cause = 0 }) },
		"two formats": func() swim.Codec {
			made++
			return twoFormats{[]swim.Codec{good, tagged{}}[made%2]}
		},
	} {
		t.Run(name, func(t *testing.T) { TestCodec(t, newCodec) })
	}
}

// twoFormats writes one format and reads both.
type twoFormats struct{ swim.Codec }

func (twoFormats) Decode(m *wire.Message, data []byte) error {
	if good.Decode(m, data) == nil {
		return nil
	}
	return tagged{}.Decode(m, data)
}

// compressed is MessagePack, with Snappy if that is shorter.
type compressed struct{}

func (compressed) Append(dst []byte, m *wire.Message) ([]byte, error) {
	data, err := good.Append(nil, m)
	if short := snappy.Encode(nil, data); len(short) < len(data) {
		return append(append(dst, 1), short...), err
	}
	return append(append(dst, 0), data...), err
}

func (compressed) Decode(m *wire.Message, data []byte) error {
	if len(data) == 0 || data[0] > 1 {
		return errBroken
	}
	if data[0] == 0 {
		return good.Decode(m, data[1:])
	}
	if n, err := snappy.DecodedLen(data[1:]); err != nil || n > 32*len(data) {
		return errBroken
	}
	data, err := snappy.Decode(nil, data[1:])
	if err != nil {
		return err
	}
	return good.Decode(m, data)
}

func (compressed) Size(m *wire.Message) int      { return 1 + good.Size(m) }
func (compressed) UpdateSize(u *wire.Update) int { return good.UpdateSize(u) }

// tagged has the format of Protocol Buffers: it leaves out zero fields and
// skips unknown ones. Empty data is a message, and so is a truncated one that
// ends with a field.
type tagged struct{}

func (tagged) Append(dst []byte, m *wire.Message) ([]byte, error) {
	return appendTagged(dst, reflect.ValueOf(m).Elem()), nil
}

func appendTagged(dst []byte, message reflect.Value) []byte {
	for i := range message.NumField() {
		tag := byte(i+1) << 3
		delimited := func(data []byte) {
			dst = append(binary.AppendUvarint(append(dst, tag|2), uint64(len(data))), data...)
		}
		switch v := message.Field(i); {
		case v.IsZero():
		case v.CanUint():
			dst = binary.AppendUvarint(append(dst, tag), v.Uint())
		case v.Kind() == reflect.String:
			delimited([]byte(v.String()))
		case v.Kind() == reflect.Struct:
			delimited(appendTagged(nil, v))
		case v.Type().Elem().Kind() == reflect.Struct:
			for j := range v.Len() {
				delimited(appendTagged(nil, v.Index(j)))
			}
		case v.Len() > 0:
			delimited(v.Bytes())
		}
	}
	return dst
}

func (tagged) Decode(m *wire.Message, data []byte) error {
	m.Reset()
	return decodeTagged(reflect.ValueOf(m).Elem(), data)
}

func decodeTagged(message reflect.Value, data []byte) error {
	for len(data) > 0 {
		i, form := int(data[0]>>3)-1, data[0]&7
		number, n := binary.Uvarint(data[1:])
		if n <= 0 || i < 0 || form&^2 != 0 || form == 2 && number > uint64(len(data)-1-n) {
			return errBroken
		}
		var content []byte
		if data = data[1+n:]; form == 2 {
			content, data = data[:number], data[number:]
		}
		if i >= message.NumField() {
			continue
		}
		var err error
		switch v := message.Field(i); {
		case v.CanUint():
			v.SetUint(number)
		case v.Kind() == reflect.String:
			v.SetString(string(content))
		case v.Kind() == reflect.Struct:
			err = decodeTagged(v, content)
		case v.Type().Elem().Kind() == reflect.Struct:
			v.Set(reflect.Append(v, reflect.Zero(v.Type().Elem())))
			err = decodeTagged(v.Index(v.Len()-1), content)
		default:
			v.SetBytes(content)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (c tagged) Size(m *wire.Message) int {
	data, _ := c.Append(nil, m)
	return len(data)
}

func (c tagged) UpdateSize(u *wire.Update) int {
	return c.Size(&wire.Message{Updates: []wire.Update{*u}})
}
