package node

import (
	"slices"
	"testing"

	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/transport"
)

// listenAlone returns the only endpoint of a network.
func listenAlone(t *testing.T) *transport.Memory {
	t.Helper()
	m, err := transport.NewMemoryNetwork(1).Listen("a")
	if err != nil {
		t.Fatal(err)
	}
	return m
}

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

// Each optional method reaches the part that uses it, and changes nothing else.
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
		t.Run(name, func(t *testing.T) {
			testenv.Virtual(t, func(t *testing.T) {
				registered = false
				n := startNode(t, "a", test.wrap(listenAlone(t)))
				m, l := &n.cfg.Machine, n.port.layers
				for effect, got := range map[string]bool{
					"Streams":    m.Streams,
					"Identified": m.Identified,
					"OneWay":     m.OneWay,
					"Connecting": m.Connecting != nil && m.Connecting("slow") && !m.Connecting("fast"),
					"rejections": registered,
					"prompt":     l.prompt,
					"inMemory":   l.inMemory,
				} {
					if got != slices.Contains(test.want, effect) {
						t.Errorf("%s is %v", effect, got)
					}
				}
			})
		})
	}
}
