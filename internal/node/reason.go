package node

import (
	"strings"
	"unicode/utf8"

	"github.com/swim-go/swim/internal/node/support"
	"github.com/swim-go/swim/internal/protocol"
)

// Reason returns the text of err for another node and for logs: one printable
// line of at most [protocol.MaxReasonBytes] bytes. It is empty only if err is
// nil.
func Reason(err error) string {
	if err == nil {
		return ""
	}
	var reasons []string
	for line := range strings.Lines(err.Error()) {
		line = strings.TrimPrefix(strings.TrimPrefix(line, "swim: "), "not admitted: ")
		if line = strings.TrimSpace(line); line != "" {
			reasons = append(reasons, line)
		}
	}
	if len(reasons) == 0 {
		return "no reason given"
	}
	text := support.Printable(strings.Join(reasons, "; "))
	if len(text) <= protocol.MaxReasonBytes {
		return text
	}
	end := protocol.MaxReasonBytes
	for !utf8.RuneStart(text[end]) {
		end--
	}
	return text[:end]
}
