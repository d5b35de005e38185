package cause

import (
	"fmt"
	"os"
	"regexp"
	"testing"

	"github.com/swim-go/swim/internal/protocol/envelope"
)

// The numbers of rejections are part of the wire format, and its page has them.
func TestRejectionNumbersAreDocumented(t *testing.T) {
	page, err := os.ReadFile("../../../docs/protocol.md")
	if err != nil {
		t.Fatal(err)
	}
	names := map[error]string{
		envelope.ErrCorrupt: "corrupt", envelope.ErrVersion: "version", envelope.ErrCluster: "cluster",
		envelope.ErrSealed: "sealed", envelope.ErrPlain: "unsealed", envelope.ErrKey: "unknown key",
		envelope.ErrForged: "forged", envelope.ErrSkew: "clock skew", envelope.ErrOpen: "not opened",
		ErrCodec: "codec", ErrRate: "rate", ErrNamesake: "same name", ErrCrowded: "busy",
		ErrSlowDelegate: "queue full", ErrDelegateLate: "delegate late", ErrDelegateBusy: "delegate busy",
		ErrStateCallback: "state callback failed", ErrWatch: "unknown watcher", ErrStateless: "no state delegate",
		ErrStateSize: "state too large",
	}
	for number, c := range causes {
		name, ok := names[c.err]
		if !ok || !regexp.MustCompile(fmt.Sprintf(`(?m)(^|  )%d %s(  |$)`, number, name)).Match(page) {
			t.Errorf("docs/protocol.md lacks rejection %d %s: %v", number, name, c.err)
		}
	}
}
