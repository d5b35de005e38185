package interop

import (
	"bytes"
	"compress/lzw"
)

// pack returns the compressed form of data.
func pack(data []byte) []byte {
	var b bytes.Buffer
	w := lzw.NewWriter(&b, lzw.LSB, 8)
	_, _ = w.Write(data)
	_ = w.Close()
	return b.Bytes()
}
