// Package files reads the files that people write: seeds, keys and the
// configuration of the agent. It takes them as editors and shells of any system
// save them. Errors have the line and the cause, and quote no value, which may
// be a key.
//
// It also writes the files that a node keeps, each in one atomic step.
package files

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"strings"
	"unicode/utf16"
	"unicode/utf8"

	"github.com/swim-go/swim/internal/files/secret"
)

// File is the content of a file.
type File struct {
	Name string
	// Text is UTF-8 without a byte order mark, and its lines end with \n.
	// Bytes of an unknown encoding are kept: they do no harm in a comment.
	Text string
}

// ErrTooLarge reports input beyond its limit.
var ErrTooLarge = errors.New("too large")

// ReadAll reads r to its end, or stops as soon as it has more than limit bytes.
// Then it returns those together with ErrTooLarge.
func ReadAll(r io.Reader, limit int) ([]byte, error) {
	data, err := io.ReadAll(io.LimitReader(r, int64(limit)+1))
	if err == nil && len(data) > limit {
		err = fmt.Errorf("%w: more than the limit of %d bytes", ErrTooLarge, limit)
	}
	return data, err
}

// Read reads a file of up to limit bytes. check, unless it is nil, can reject the
// file by its type and mode.
func Read(path string, limit int, check func(fs.FileInfo) error) (File, error) {
	data, err := ReadBytes(path, limit, check)
	if errors.Is(err, ErrTooLarge) {
		err = fmt.Errorf("%s is %w; check that it is the right file", path, err)
	}
	if err != nil {
		return File{}, err
	}
	return File{Name: path, Text: Decode(data)}, nil
}

// ReadBytes is Read for the bytes as they are, with the results of ReadAll.
func ReadBytes(path string, limit int, check func(fs.FileInfo) error) ([]byte, error) {
	checked := func(info fs.FileInfo, err error) error {
		if e, ok := errors.AsType[*fs.PathError](err); ok {
			e.Op, e.Path = "open", secret.HidePath(e.Path)
		}
		if err != nil || check == nil {
			return err
		}
		return check(info)
	}
	if err := checked(os.Stat(path)); err != nil { // first, because to open a pipe blocks
		return nil, err
	}
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	if err := checked(file.Stat()); err != nil { // the path may lead to another file by now
		return nil, err
	}
	return ReadAll(file, limit)
}

const byteOrderMark = "\ufeff"

// lineEnds also has that of a file which was converted to CRLF twice.
var lineEnds = strings.NewReplacer("\r\r\n", "\n", "\r\n", "\n", "\r", "\n")

// Decode returns data in the form of File.Text.
func Decode(data []byte) string {
	text := string(data)
	if order := utf16Order(data); order != nil {
		units := make([]uint16, len(data)/2)
		for i := range units {
			units[i] = order.Uint16(data[2*i:])
		}
		text = string(utf16.Decode(units)) + strings.Repeat("\xff", len(data)%2) // half a character is invalid
	}
	const endOfFile = "\x1a" // which copy.exe appends
	return lineEnds.Replace(strings.TrimSuffix(strings.TrimLeft(text, byteOrderMark), endOfFile))
}

// utf16Order returns the byte order of UTF-16, or nil for another encoding.
// Without a mark, the first character tells it: all formats begin with ASCII.
func utf16Order(data []byte) binary.ByteOrder {
	for _, order := range []binary.ByteOrder{binary.LittleEndian, binary.BigEndian} {
		if len(data) >= 2 && (order.Uint16(data) == 0xfeff || order.Uint16(data) < utf8.RuneSelf) {
			return order
		}
	}
	return nil
}

// Errorf returns an error about a line, counted from 1. It begins as those of a
// compiler do, for editors that follow them.
func (f File) Errorf(line int, format string, args ...any) error {
	return fmt.Errorf("%s:%d: %w", f.Name, line, fmt.Errorf(format, args...))
}

// checkEncoding returns an error if a part of a line is not text.
func (f File) checkEncoding(line int, text string) error {
	if !utf8.ValidString(text) || strings.ContainsRune(text, 0) {
		return f.Errorf(line, "the line is in another encoding than UTF-8 or UTF-16, such as Latin-1, UTF-32 or a mix; save the file as UTF-8")
	}
	return nil
}
