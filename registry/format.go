package registry

import (
	"encoding/binary"
	"math"
	"time"
)

// docs/protocol.md has the formats.
const (
	channel = "swim/registry"
	magic   = "\x00swim/registry\x00"
)

// The kinds of payloads. A later format takes new kinds.
const (
	batchKind = iota + 1
	requestKind
	pageKind
	lastPageKind
)

const (
	maxKeyBytes   = 256
	maxValueBytes = 64 << 10
	// entryOverhead is added to the size of each entry, so that Options.Bytes
	// also limits the memory of short ones.
	entryOverhead = 64
	defaultBytes  = 64 << 20
	// maxBatchBytes is the maximum size of the edits in a batch. After more
	// changes, the readers fetch the table.
	maxBatchBytes = 512 << 10
	// A response begins with a page of firstPageBytes. Later pages are sized to
	// take pageTime, which is far below the timeout of Send.
	minPageBytes   = 2 << 10
	firstPageBytes = 16 << 10
	maxPageBytes   = 128 << 10
	pageTime       = 5 * time.Second
	// maxHeldBytes is the maximum size of the batches that wait for all fetches.
	maxHeldBytes = 16 << 20
	// maxFetches is the number of fetches that may begin at once. Each frees its
	// slot after a while, so that silent owners do not block the others.
	maxFetches = 8
	// A request is repeated after firstRetry, and that time doubles up to
	// lastRetry.
	firstRetry, lastRetry = time.Second, 16 * time.Second
	// stallTime is the time without a page after which a fetch begins again.
	stallTime = time.Minute
	// maxNamed is the maximum number of owners that an error names.
	maxNamed = 16
)

// batch leads from any version between first and last to version last. So an
// empty batch with first == last makes all readers fetch that version.
type batch struct {
	first, last uint64
	edits       []edit // sorted by key
	size        int    // of the edits; only set by decodeBatch
}

// request asks the process with an epoch for its table. The response has no
// entries if the table has that version, or is larger than room.
type request struct{ id, epoch, version, room uint64 }

// page is a part of a response. The data of all pages are a list of edits.
type page struct {
	id, version uint64
	size        uint64 // of the table
	offset      uint64 // of data
	last        bool
	data        []byte
}

// maxPageHeader is the maximum size of a page without its data.
const maxPageHeader = len(magic) + 1 + 4*binary.MaxVarintLen64

func (b batch) encode() []byte {
	return appendEdits(appendNumbers(nil, batchKind, b.first, b.last), b.edits)
}

func (q request) encode() []byte {
	return appendNumbers([]byte(magic), requestKind, q.id, q.epoch, q.version, q.room)
}

func (p page) encode() []byte {
	kind := uint64(pageKind)
	if p.last {
		kind = lastPageKind
	}
	return append(appendNumbers([]byte(magic), kind, p.id, p.version, p.size, p.offset), p.data...)
}

func appendNumbers(dst []byte, numbers ...uint64) []byte {
	for _, n := range numbers {
		dst = binary.AppendUvarint(dst, n)
	}
	return dst
}

func appendEdits(dst []byte, edits []edit) []byte {
	for _, e := range edits {
		length := uint64(len(e.value)) + 1
		if e.removed {
			length = 0
		}
		dst = append(append(appendNumbers(dst, uint64(len(e.key)), length), e.key...), e.value...)
	}
	return dst
}

// decoder reads a payload. After an error it returns zeros.
type decoder struct {
	rest   []byte
	failed bool
}

func (d *decoder) number() uint64 {
	n, length := binary.Uvarint(d.rest)
	if d.failed = d.failed || length <= 0; d.failed {
		return 0
	}
	d.rest = d.rest[length:]
	return n
}

func (d *decoder) text(length uint64, limit int) (s string) {
	if d.failed = d.failed || length > uint64(min(limit, len(d.rest))); !d.failed {
		s, d.rest = string(d.rest[:length]), d.rest[length:]
	}
	return s
}

// edits reads the rest as edits with ascending keys, up to a total size.
func (d *decoder) edits(limit int) (edits []edit, size int) {
	for len(d.rest) > 0 && !d.failed {
		keyLength, length := d.number(), d.number()
		e := edit{d.text(keyLength, maxKeyBytes), d.text(max(length, 1)-1, maxValueBytes), length == 0}
		size += e.size()
		d.failed = d.failed || size > limit || len(edits) > 0 && edits[len(edits)-1].key >= e.key
		edits = append(edits, e)
	}
	return edits, size
}

func decodeBatch(payload []byte) (b batch, ok bool) {
	d := decoder{rest: payload}
	kind := d.number()
	b.first, b.last = d.number(), d.number()
	b.edits, b.size = d.edits(maxBatchBytes)
	return b, !d.failed && kind == batchKind && b.first <= b.last
}

// decodeRequest and decodePage take a message without its magic.
func decodeRequest(message []byte) (request, bool) {
	d := decoder{rest: message}
	kind, q := d.number(), request{d.number(), d.number(), d.number(), d.number()}
	return q, !d.failed && kind == requestKind && len(d.rest) == 0
}

func decodePage(message []byte) (page, bool) {
	d := decoder{rest: message}
	kind, p := d.number(), page{id: d.number(), version: d.number(), size: d.number(), offset: d.number()}
	p.last, p.data = kind == lastPageKind, d.rest
	return p, !d.failed && (p.last || kind == pageKind) && p.size <= math.MaxInt
}
