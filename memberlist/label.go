package memberlist

import (
	"errors"
	"fmt"
	"io"
	"net"
)

// LabelMaxSize is the maximum length of a label.
const LabelMaxSize = 255

// labelType is the first byte of a packet or stream with a label. The length of the
// label and the label follow.
const labelType = 0xf4

var (
	errEmptyLabel = errors.New("label header cannot be empty when present")
	errCutLabel   = errors.New("cannot decode label; packet has been truncated")
)

func labelHeader(label string) ([]byte, error) {
	if len(label) > LabelMaxSize {
		return nil, fmt.Errorf("label %q is too long; use at most %d bytes", label, LabelMaxSize)
	}
	return append([]byte{labelType, byte(len(label))}, label...), nil
}

// AddLabelHeaderToPacket returns a packet with a label before it. Without a label
// it returns buf.
func AddLabelHeaderToPacket(buf []byte, label string) ([]byte, error) {
	if label == "" {
		return buf, nil
	}
	header, err := labelHeader(label)
	if err != nil {
		return nil, err
	}
	return append(header, buf...), nil
}

// RemoveLabelHeaderFromPacket returns a packet without its label, if it has one.
func RemoveLabelHeaderFromPacket(buf []byte) (newBuf []byte, label string, err error) {
	switch {
	case len(buf) == 0 || buf[0] != labelType:
		return buf, "", nil
	case len(buf) < 2:
		return nil, "", errCutLabel
	case buf[1] == 0:
		return nil, "", errEmptyLabel
	case len(buf) < 2+int(buf[1]):
		return nil, "", errCutLabel
	}
	end := 2 + int(buf[1])
	return buf[end:], string(buf[2:end]), nil
}

// AddLabelHeaderToStream sends a label, if there is one.
func AddLabelHeaderToStream(conn net.Conn, label string) error {
	if label == "" {
		return nil
	}
	header, err := labelHeader(label)
	if err == nil {
		_, err = conn.Write(header)
	}
	return err
}

// RemoveLabelHeaderFromStream reads the label from a stream, if it begins with
// one. Use the returned connection for the rest. After an error, the caller has to
// close conn.
func RemoveLabelHeaderFromStream(conn net.Conn) (net.Conn, string, error) {
	head := make([]byte, 1, 2)
	if _, err := io.ReadFull(conn, head); err != nil {
		if errors.Is(err, io.EOF) { // there is nothing, so there is no label
			return conn, "", nil
		}
		return nil, "", err
	}
	if head[0] != labelType {
		return &unreadConn{conn, head}, "", nil
	}
	if _, err := io.ReadFull(conn, head); err != nil {
		return nil, "", errCutLabel
	}
	if head[0] == 0 {
		return nil, "", errEmptyLabel
	}
	label := make([]byte, head[0])
	if _, err := io.ReadFull(conn, label); err != nil {
		return nil, "", errCutLabel
	}
	return conn, string(label), nil
}

// unreadConn returns some bytes again before the rest of a stream.
type unreadConn struct {
	net.Conn
	unread []byte
}

func (c *unreadConn) Read(p []byte) (int, error) {
	if len(c.unread) == 0 {
		return c.Conn.Read(p)
	}
	n := copy(p, c.unread)
	c.unread = c.unread[n:]
	return n, nil
}
