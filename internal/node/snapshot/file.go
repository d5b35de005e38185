package snapshot

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"os"
	"slices"
	"strings"

	"github.com/swim-go/swim/internal/files"
)

// The file of a snapshot is text: it is rarely written, and operators read it:
//
//	swim-snapshot 1 9d3c20f1 214
//	{ "cluster": ..., "name": ..., "epoch": ..., "members": [ ... ] }
//
// The first line has the version, the CRC-32C of the rest, and the length of
// the rest in bytes. So a file that was cut or changed anywhere is detected.

// Past is the content of a snapshot: a node's last epoch, and the members that
// it knew.
type Past struct {
	Cluster string   `json:"cluster"`
	Name    string   `json:"name"`
	Epoch   uint64   `json:"epoch"`
	Members []Member `json:"members"`
}

// Member is a remembered member.
type Member struct {
	Name  string `json:"name"`
	Addr  string `json:"addr"`
	Epoch uint64 `json:"epoch"`
	// Former is set if it has left, or has failed while others lived on.
	Former bool `json:"former,omitempty"`
	// Failed is set for a former member that has not left. Versions up to
	// 1cfeb92d ignore it, and never set it.
	Failed bool `json:"failed,omitempty"`
}

const (
	snapshotMagic = "swim-snapshot "
	// maxBytes is the maximum size of a file that is read. A file with maxMembers
	// is smaller, even with the longest names and addresses and all of their bytes
	// escaped.
	maxBytes = 4 << 20
)

var (
	errNoSnapshot      = errors.New("swim: the file is not a snapshot, or one of a later version")
	errSnapshotDamaged = errors.New("swim: the snapshot is damaged")
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

func (p *Past) equal(q *Past) bool {
	return p.Cluster == q.Cluster && p.Name == q.Name && p.Epoch == q.Epoch && slices.Equal(p.Members, q.Members)
}

func (p *Past) encode() ([]byte, error) {
	body, err := json.MarshalIndent(p, "", " ")
	if err != nil {
		return nil, err
	}
	body = append(body, '\n')
	return append(snapshotHead(body), body...), nil
}

func snapshotHead(body []byte) []byte {
	return fmt.Appendf(nil, snapshotMagic+"1 %08x %d\n", crc32.Checksum(body, castagnoli), len(body))
}

// decodePast is the reverse of encode. With errSnapshotDamaged, it returns the
// content if that is still JSON, as it is after most edits.
func decodePast(data []byte) (Past, error) {
	const begin = snapshotMagic + "1 "
	text := files.Decode(data)
	zeros := len(bytes.Trim(data, "\x00\r\n ")) == 0 // as a loss of power can leave
	if !zeros && !strings.HasPrefix(text, begin) && !strings.HasPrefix(begin, text) {
		return Past{}, errNoSnapshot
	}
	var p Past
	_, body, _ := strings.Cut(text, "\n")
	if json.Unmarshal([]byte(body), &p) != nil || p.Name == "" {
		return Past{}, errSnapshotDamaged
	}
	p.Members = p.Members[:min(len(p.Members), maxMembers)]
	if string(data) != string(snapshotHead([]byte(body)))+body {
		return p, errSnapshotDamaged
	}
	return p, nil
}

// readPast reads a snapshot. If there is no file or the file is empty, the
// result is empty.
func readPast(path string) (Past, error) {
	data, err := files.ReadBytes(path, maxBytes, func(info fs.FileInfo) error {
		switch {
		case !info.Mode().IsRegular(), isOutput(info):
			return errNoSnapshot
		case info.Size() > maxBytes:
			return fmt.Errorf("%w: it has more than %d bytes", errNoSnapshot, maxBytes)
		}
		return nil
	})
	switch {
	case errors.Is(err, fs.ErrNotExist), err == nil && len(data) == 0:
		return Past{}, nil
	case err != nil:
		return Past{}, err
	}
	return decodePast(data)
}

// isOutput reports whether this process prints to a file, which may be empty so
// far.
func isOutput(file fs.FileInfo) bool {
	return slices.ContainsFunc([]*os.File{os.Stdout, os.Stderr}, func(f *os.File) bool {
		output, err := f.Stat()
		return err == nil && os.SameFile(output, file)
	})
}

// write replaces the file in one step.
func (p *Past) write(path string) error {
	data, err := p.encode()
	if err != nil {
		return err
	}
	return files.Write(path, data)
}
