package swimtest

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/security"
)

func TestGoodSealer(t *testing.T) {
	testenv.Long(t)
	TestSealer(t, func(t *testing.T) swim.Sealer { return goodSealer(t, 1) })
}

// goodSealer returns a sealer with the given key.
func goodSealer(t *testing.T, number byte) swim.Sealer {
	key, err := security.ParseKey(strings.Repeat(fmt.Sprintf("%02x", number), 32))
	if err != nil {
		t.Fatal(err)
	}
	return security.NewSealer(security.NewKeyring(key))
}

// faultySealer is a good one except for the given methods.
type faultySealer struct {
	swim.Sealer
	seal     func(s swim.Sealer, dst, plain, header []byte) ([]byte, error)
	open     func(s swim.Sealer, dst, sealed, header []byte) ([]byte, error)
	less     int
	validate error
}

func (s *faultySealer) Seal(dst, plain, header []byte) ([]byte, error) {
	if s.seal != nil {
		return s.seal(s.Sealer, dst, plain, header)
	}
	return s.Sealer.Seal(dst, plain, header)
}

func (s *faultySealer) Open(dst, sealed, header []byte) ([]byte, error) {
	if s.open != nil {
		return s.open(s.Sealer, dst, sealed, header)
	}
	return s.Sealer.Open(dst, sealed, header)
}

func (s *faultySealer) Overhead() int { return s.Sealer.Overhead() - s.less }

func (s *faultySealer) Validate() error { return s.validate }

func TestBrokenSealers(t *testing.T) {
	testenv.Long(t)
	faulty := func(s faultySealer) func(*testing.T) func() swim.Sealer {
		return func(t *testing.T) func() swim.Sealer {
			return func() swim.Sealer {
				made := s
				made.Sealer = goodSealer(t, 1)
				return &made
			}
		}
	}
	catches(t, sealerSentences, false, slices.Concat(subtleSealers(), forgeableSealers(), []broken[func() swim.Sealer]{
		{
			fault: "each sealer has a key of its own", sentence: "A node opens messages of another node",
			also: []string{"Seal appends to dst", "Open appends to dst", "Methods can be called concurrently"},
			bind: func(t *testing.T) func() swim.Sealer {
				var made byte
				return func() swim.Sealer {
					made++
					return goodSealer(t, made)
				}
			},
		},
		{
			fault: "a sealer rejects its own messages", sentence: "A node opens its own messages",
			bind: func(t *testing.T) func() swim.Sealer {
				var made byte
				return func() swim.Sealer {
					made++
					own := made
					return &faultySealer{
						Sealer: goodSealer(t, 1),
						seal: func(s swim.Sealer, dst, plain, header []byte) ([]byte, error) {
							sealed, err := s.Seal(dst, plain, header)
							return append(sealed, own), err
						},
						open: func(s swim.Sealer, dst, sealed, header []byte) ([]byte, error) {
							last := len(sealed) - 1
							if last < 0 || sealed[last] == own || sealed[last] == 0 || sealed[last] > made {
								return dst, errBroken
							}
							return s.Open(dst, sealed[:last], header)
						},
						less: -1,
					}
				}
			},
			// The byte is not authenticated: a change is only found
			// if it makes the byte invalid or that of the opener.
		},
		{
			fault: "Seal overwrites dst", sentence: "Seal appends to dst",
			bind: faulty(faultySealer{seal: func(s swim.Sealer, dst, plain, header []byte) ([]byte, error) {
				return s.Seal(dst[:0], plain, header)
			}}),
		},
		{
			fault: "Open overwrites dst", sentence: "Open appends to dst",
			bind: faulty(faultySealer{open: func(s swim.Sealer, dst, sealed, header []byte) ([]byte, error) {
				return s.Open(dst[:0], sealed, header)
			}}),
		},
		{
			fault: "Seal overwrites plain", sentence: "Seal does not change plain or header",
			bind: faulty(faultySealer{seal: func(s swim.Sealer, dst, plain, header []byte) ([]byte, error) {
				sealed, err := s.Seal(dst, plain, header)
				if len(plain) == 1400 {
					clear(plain)
				}
				return sealed, err
			}}),
		},
		{
			fault: "Seal overwrites the header", sentence: "Seal does not change plain or header",
			bind: faulty(faultySealer{open: func(s swim.Sealer, dst, sealed, header []byte) ([]byte, error) {
				plain, err := s.Open(dst, sealed, header)
				if len(sealed) == 1400+s.Overhead() {
					header[0]++
				}
				return plain, err
			}}),
		},
		{
			fault: "the header is ignored", sentence: "The header is authenticated",
			bind: faulty(faultySealer{
				seal: func(s swim.Sealer, dst, plain, _ []byte) ([]byte, error) { return s.Seal(dst, plain, nil) },
				open: func(s swim.Sealer, dst, sealed, _ []byte) ([]byte, error) { return s.Open(dst, sealed, nil) },
			}),
		},
		{
			fault: "bytes after the message are ignored", sentence: "Open rejects altered messages",
			bind: faulty(faultySealer{
				seal: func(s swim.Sealer, dst, plain, header []byte) ([]byte, error) {
					sealed, err := s.Seal(dst, plain, header)
					return append(sealed, 0), err
				},
				open: func(s swim.Sealer, dst, sealed, header []byte) ([]byte, error) {
					return s.Open(dst, sealed[:max(0, len(sealed)-1)], header)
				},
				less: -1,
			}),
		},
		{
			fault: "Open returns altered content with its error", sentence: "Open reveals nothing of altered messages",
			bind: faulty(revealing(true)),
		},
		{
			fault: "Open leaves altered content in dst", sentence: "Open reveals nothing of altered messages",
			bind: faulty(revealing(false)),
		},
		{
			fault: "Open panics for short data", sentence: "Open rejects other data",
			bind: faulty(faultySealer{open: func(s swim.Sealer, dst, sealed, header []byte) ([]byte, error) {
				if len(sealed) == 200 {
					panic("too short")
				}
				return s.Open(dst, sealed, header)
			}}),
		},
		{
			fault: "Overhead is a byte too small", sentence: "Overhead is the maximum",
			bind: faulty(faultySealer{less: 1}),
		},
		{
			fault: "it cannot be used concurrently", sentence: "Methods can be called concurrently",
			bind: func(t *testing.T) func() swim.Sealer {
				var o overlap
				return faulty(faultySealer{seal: func(s swim.Sealer, dst, plain, header []byte) ([]byte, error) {
					if o.found() {
						return dst, errBroken
					}
					return s.Seal(dst, plain, header)
				}})(t)
			},
		},
		{
			fault: "it is invalid", sentence: "Validate accepts a valid layer",
			bind: faulty(faultySealer{validate: errBroken}),
		},
	}))
}

// revealing makes sealers that check the tag too late: they return the content
// with the error, or leave it in the memory of dst.
func revealing(returned bool) faultySealer {
	return faultySealer{open: func(s swim.Sealer, dst, sealed, header []byte) ([]byte, error) {
		plain, err := s.Open(dst, sealed, header)
		if err == nil {
			return plain, nil
		}
		plain = append(dst, secret(40)...)
		if returned {
			return plain, err
		}
		return dst, err
	}}
}
