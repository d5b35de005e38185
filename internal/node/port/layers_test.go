package port

import (
	"slices"
	"testing"

	"github.com/swim-go/swim/transport"
)

// Each of these transports has one optional method.
type (
	withIdentity   struct{ Transport }
	withConnecting struct{ Transport }
	withRejection  struct {
		Transport
		registered *bool
	}
	withAnyPort struct {
		Transport
		is bool
	}
	withPrompt struct {
		Transport
		is bool
	}
)

func (t withIdentity) ReadPacketIdentity(p []byte) (int, string, string, error) {
	n, from, err := t.ReadPacket(p)
	return n, from, from, err
}

func (withConnecting) Connecting(to string) bool          { return to == "slow" }
func (t withRejection) OnRejection(f func(string, error)) { *t.registered = f != nil }
func (t withAnyPort) FromAnyPort() bool                   { return t.is }
func (t withPrompt) Prompt() bool                         { return t.is }

// Each optional method is found, and changes nothing else.
// A wrapper may have a method and return false for the transport in it.
func TestOptionalMethodsTakeEffect(t *testing.T) {
	type (
		packets struct{ Transport }
		streams struct{ StreamTransport }
		memory  = *transport.Memory
	)
	var registered bool
	for name, test := range map[string]struct {
		wrap func(memory) Transport
		want []string
	}{
		"none":               {func(m memory) Transport { return packets{m} }, nil},
		"memory":             {func(m memory) Transport { return m }, []string{"Streams", "prompt", "inMemory"}},
		"streams":            {func(m memory) Transport { return streams{m} }, []string{"Streams"}},
		"ReadPacketIdentity": {func(m memory) Transport { return withIdentity{m} }, []string{"Identified"}},
		"Connecting":         {func(m memory) Transport { return withConnecting{m} }, []string{"Connecting", "OneWay"}},
		"OnRejection":        {func(m memory) Transport { return withRejection{m, &registered} }, []string{"rejections"}},
		"FromAnyPort":        {func(m memory) Transport { return withAnyPort{m, true} }, []string{"OneWay"}},
		"not FromAnyPort":    {func(m memory) Transport { return withAnyPort{m, false} }, nil},
		"Prompt":             {func(m memory) Transport { return withPrompt{m, true} }, []string{"prompt"}},
		"embedded Prompt":    {func(m memory) Transport { return struct{ withPrompt }{withPrompt{m, true}} }, nil},
		"wrapped Prompt":     {func(m memory) Transport { return packets{withPrompt{m, true}} }, nil},
		"wrapped identity":   {func(m memory) Transport { return packets{withIdentity{m}} }, nil},
		"wrapped Connecting": {func(m memory) Transport { return packets{withConnecting{m}} }, []string{"Connecting", "OneWay"}},
		"wrapped rejections": {func(m memory) Transport { return packets{withRejection{m, &registered}} }, []string{"rejections"}},
		"not Prompt":         {func(m memory) Transport { return withPrompt{m, false} }, nil},
	} {
		m, err := transport.NewMemoryNetwork(1).Listen("a")
		if err != nil {
			t.Fatal(err)
		}
		registered = false
		l := ReadLayers(test.wrap(m), nil, "")
		(&Port{layers: l}).logRejections()
		for effect, got := range map[string]bool{
			"Streams":    l.Streams != nil,
			"Identified": l.Identifies,
			"OneWay":     l.Connected,
			"Connecting": l.Connecting != nil && l.Connecting("slow") && !l.Connecting("fast"),
			"rejections": registered,
			"prompt":     l.prompt,
			"inMemory":   l.inMemory,
		} {
			if got != slices.Contains(test.want, effect) {
				t.Errorf("%s: %s is %v", name, effect, got)
			}
		}
		_ = m.Close()
	}
}
