package control

import (
	"encoding/json"
	"errors"
	"io"
	"maps"
	"net/http"
	"reflect"
	"slices"
	"strings"
	"time"
)

const (
	// maxCommandBytes is the maximum size of a request other than a Broadcast
	// or a Reply.
	maxCommandBytes = 1 << 20
	// maxValues is the maximum number of values in all lists and objects of a
	// request.
	maxValues = 4096
	// maxSeeds is the maximum number of seeds in a Join. The node looks each
	// up in a goroutine, which takes about seedBytes.
	maxSeeds  = 1024
	seedBytes = 4 << 10
	// maxBodiesBytes is the maximum size of all requests under way. A further
	// one waits up to bodyPatience, since a burst of broadcasts is usual.
	maxBodiesBytes = MaxRequestBytes
	bodyPatience   = 10 * time.Second
)

// bodies belongs to the process, as its memory does.
var bodies = budget{limit: maxBodiesBytes, patience: bodyPatience}

var (
	errBodiesFull = Busy("the requests under way have reached their limit of %d MiB; retry, and send fewer at once", maxBodiesBytes>>20)
	errIncomplete = Invalid("the request is incomplete; send all of its body at once")
)

// read returns a valid request as it was written, or an [Error]. An empty body
// is an empty object.
func read[T any](r *http.Request, memory *share) (*T, error) {
	request, limit := new(T), maxCommandBytes
	switch any(request).(type) {
	case *Broadcast, *Reply:
		limit = MaxRequestBytes
	}
	body, err := readBody(r, limit, memory)
	if err != nil {
		return nil, err
	}
	switch values := countValues(body); {
	case values > maxValues:
		err = Invalid("the request has %d values in its lists and objects; the maximum is %d", values, maxValues)
	case values*entryBytes > freeBytes && !memory.grow(values*entryBytes):
		err = errBodiesFull
	case len(body) > 0:
		err = decode(body, request)
	}
	if c, ok := any(request).(interface{ check() error }); ok && err == nil {
		err = c.check()
	}
	if join, ok := any(request).(*Join); ok && err == nil && !memory.grow(len(join.Seeds)*seedBytes) {
		err = errBodiesFull
	}
	return request, err
}

// readBody reads up to limit bytes. It reserves an announced length at once, or
// concurrent requests would each get a part of the budget, and all fail.
func readBody(r *http.Request, limit int, memory *share) (body []byte, err error) {
	for r.ContentLength <= int64(limit) && len(body) <= limit {
		switch {
		case err == io.EOF:
			return body, nil
		case err != nil:
			return nil, errIncomplete
		case len(body) == cap(body):
			size := min(max(int(r.ContentLength), 2*len(body)), limit) + 1
			if !memory.grow(size - len(body)) {
				return nil, errBodiesFull
			}
			body = append(make([]byte, 0, size), body...)
		}
		var n int
		n, err = r.Body.Read(body[len(body):cap(body)])
		body = body[:len(body)+n]
	}
	return nil, Invalid("the request is too large: more than the limit of %d bytes", limit)
}

// countValues returns the number of values in the lists and objects of a JSON
// value, without decoding them. An empty list or object counts as one.
func countValues(value []byte) (count int) {
	for i, quoted := 0, false; i < len(value); i++ {
		switch c := value[i]; {
		case c == '\\':
			i++
		case c == '"':
			quoted = !quoted
		case !quoted && (c == ',' || c == '[' || c == '{'):
			count++
		}
	}
	return count
}

// decode fills a struct, and refuses unknown fields. A json.Decoder could do
// that too, but takes twice the size of the body for a copy.
func decode(body []byte, request any) error {
	if !isText(body) {
		return Invalid("the request has a string that is not UTF-8; send other bytes as payloadBase64")
	}
	var given map[string]skipped
	if err := json.Unmarshal(body, &given); errors.As(err, new(*json.SyntaxError)) {
		return Invalid("the request is not valid JSON: %w; send one object in each request", err)
	} else if err != nil {
		return Invalid("the request is no JSON object; write its fields between { and }")
	}
	forms := formsOf(reflect.TypeOf(request).Elem())
	names := slices.Sorted(maps.Keys(forms))
	for name := range given {
		if !slices.ContainsFunc(names, func(known string) bool { return strings.EqualFold(name, known) }) {
			return Invalid("the request has the unknown field %.64q; this path takes %q", name, names)
		}
	}
	err := json.Unmarshal(body, request)
	if wrong, ok := errors.AsType[*json.UnmarshalTypeError](err); ok {
		name := strings.TrimPrefix(wrong.Field, "Payload.")
		return Invalid("the field %q cannot take this %.64s; write %s", name, wrong.Value, forms[name])
	} else if err != nil {
		return Invalid("the request is not valid: %w", err)
	}
	// Go encodes a nil slice as null, which is not a missing field.
	join, isJoin := request.(*Join)
	if isJoin && len(given) > 0 && join.Seeds == nil {
		join.Seeds = []string{}
	}
	return nil
}

// skipped is a JSON value that is not kept.
type skipped struct{}

func (*skipped) UnmarshalJSON([]byte) error { return nil }

const durationForm = "a whole number of nanoseconds, such as 2000000000 for 2 s"

// formsOf describes the fields of a request by their names in JSON.
func formsOf(request reflect.Type) map[string]string {
	forms := make(map[string]string)
	for _, field := range reflect.VisibleFields(request) {
		switch name, _, _ := strings.Cut(field.Tag.Get("json"), ","); {
		case field.Anonymous:
		case name == "tags":
			forms[name] = tagsForm
		case field.Type == reflect.TypeFor[time.Duration]():
			forms[name] = durationForm
		case field.Type == reflect.TypeFor[[]string]():
			forms[name] = "a list of strings"
		case field.Type.Kind() == reflect.Map:
			forms[name] = "an object whose values are strings"
		default:
			forms[name] = "a string"
		}
	}
	return forms
}
