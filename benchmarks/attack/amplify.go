package main

import (
	"context"
	"errors"
	"net"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/benchmarks/internal/peer"
	"github.com/swim-go/swim/benchmarks/internal/report"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// amplification is the name of the experiment for -run.
const amplification = "amplification"

const (
	// answerTime is the time in which answers are counted.
	answerTime = 500 * time.Millisecond
	// newsBytes is the size of the metadata that newsNodes nodes change before
	// each request. Answers carry news, so they are largest then.
	newsBytes = 400
	newsNodes = 4
)

// request is a message that an attacker can send with the forged address of a
// third party, which then gets the answers.
type request struct {
	name    string
	message wire.Message
}

// requests returns the smallest valid message of each kind, and those that
// provoke an answer.
func requests(victim, other swim.Member) (all []request) {
	of := func(k uint8, target string, claims ...wire.Update) wire.Message {
		return wire.Message{Kind: k, Seq: 1, Sender: wire.Sender{Name: "x"}, Target: target, Updates: claims}
	}
	for k := protocol.Ping; protocol.ValidKind(k); k++ {
		smallest := of(k, "")
		if protocol.CheckMessage(&smallest) != nil { // some kinds need a target
			smallest = of(k, victim.Name)
		}
		all = append(all, request{protocol.KindName(k), smallest})
	}
	lie := wire.Update{From: "x", Member: wire.Member{
		Name: victim.Name, Addr: victim.Addr, Epoch: victim.Epoch, State: wire.Suspect,
	}}
	old := of(protocol.Gossip, "")
	old.Sender.Name = other.Name // with an epoch before its own
	return append(all,
		request{"ping for another", of(protocol.Ping, "y")},
		request{"ping-req for a member", of(protocol.PingReq, other.Name)},
		request{"ping-req for nobody", of(protocol.PingReq, "y")},
		request{"gossip that accuses the victim", of(protocol.Gossip, "", lie)},
		request{"gossip in a member's name", old},
	)
}

// amplify sends each request a few times and reports the largest answer.
func (p *plan) amplify(ctx context.Context, r *report.Report, quick bool) error {
	r.Title("%s: the answers to a forged request of one packet from one of %d nodes", amplification, p.nodes)
	r.Note("Bytes are those of UDP's payload. Each request is sent while %d bytes of new metadata of each of %d members are queued. The largest", newsBytes, newsNodes)
	r.Note("sum of answers within %v counts. The owner of the forged address has asked for none of them. QUIC allows a factor of 3 before", answerTime)
	r.Note("an address is validated (RFC 9000, section 8.1).")
	c, err := p.form(ctx, new(peer.Swim))
	if err != nil {
		return err
	}
	defer c.Close()
	rest(ctx, calm)
	tries := 5
	if quick {
		tries = 1
	}
	nodes := peer.SwimNodes(c.Nodes)
	all := requests(nodes[0].Local(), nodes[1].Local())
	ended := r.Progress.Steps(len(all) * tries)
	for i := range all {
		packet, err := encode("", &all[i].message)
		if err != nil {
			return err
		}
		packets, bytes := 0, 0
		for try := range tries {
			if err := p.news(ctx, nodes, i*tries+try); err != nil {
				return err
			}
			n, b, err := draw(ctx, nodes[0].Local().Addr, func(string) ([]byte, error) { return packet, nil }, answerTime)
			if err != nil {
				return err
			}
			if b > bytes {
				packets, bytes = n, b
			}
			ended()
		}
		p.addFactor(r, all[i].name, len(packet), packets, bytes)
	}
	if err := p.reflect(ctx, r, nodes, quick); err != nil {
		return err
	}
	return accused(c, false)
}

// news gives the victim news to send.
func (p *plan) news(ctx context.Context, nodes []*swim.Node, n int) error {
	meta := strings.Repeat(string(rune('a'+n%26)), newsBytes-n/26%26) // different each time
	var setting sync.WaitGroup
	errs := make([]error, newsNodes)
	for i := range newsNodes {
		setting.Go(func() { errs[i] = nodes[1+i].SetMeta(meta) })
	}
	setting.Wait()
	for end := time.Now().Add(time.Second); nodes[0].Stats().Updates.Len < newsNodes-1 && time.Now().Before(end); {
		rest(ctx, time.Millisecond)
	}
	return errors.Join(errs...)
}

// reflect invents a member at the forged address. Then all nodes send to that
// address until they declare the member failed.
func (p *plan) reflect(ctx context.Context, r *report.Report, nodes []*swim.Node, quick bool) error {
	length := 20 * time.Second
	if quick {
		length = 5 * time.Second
	}
	size := 0
	packets, bytes, err := draw(ctx, nodes[0].Local().Addr, func(self string) ([]byte, error) {
		m := wire.Message{Kind: protocol.Gossip, Sender: wire.Sender{Name: "x"}, Updates: []wire.Update{{
			Member: wire.Member{Name: "invented", Addr: self, Epoch: 1, State: wire.Alive},
		}}}
		packet, err := encode("", &m)
		size = len(packet)
		return packet, err
	}, length)
	if err != nil {
		return err
	}
	r.Flush()
	r.Note("One packet of gossip that invents a member. All %d nodes of the cluster then probe its address and send news there. Answers are counted for %v:", p.nodes, length)
	p.addFactor(r, "a member invented there", size, packets, bytes)
	return nil
}

// draw sends one packet to a node and counts the answers.
func draw(ctx context.Context, to string, make func(self string) ([]byte, error), wait time.Duration) (packets, bytes int, err error) {
	conn, err := net.ListenPacket("udp", "127.0.0.1:0") // not connected: answers may come from others
	if err != nil {
		return 0, 0, err
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	packet, err := make(conn.LocalAddr().String())
	if err != nil {
		return 0, 0, err
	}
	addr, err := net.ResolveUDPAddr("udp", to)
	if err != nil {
		return 0, 0, err
	}
	if _, err := conn.WriteTo(packet, addr); err != nil {
		return 0, 0, err
	}
	if err := conn.SetReadDeadline(time.Now().Add(wait)); err != nil {
		return 0, 0, err
	}
	return collect(conn)
}

// collect counts the packets that arrive until the read deadline of conn.
func collect(conn net.PacketConn) (packets, bytes int, err error) {
	buffer := [1 << 16]byte{}
	for {
		n, _, err := conn.ReadFrom(buffer[:])
		if errors.Is(err, os.ErrDeadlineExceeded) {
			return packets, bytes, nil
		}
		if err != nil {
			return packets, bytes, err
		}
		packets++
		bytes += n
	}
}

func (p *plan) addFactor(r *report.Report, name string, request, packets, bytes int) {
	add := p.adder(r, amplification+", "+name)
	add("request", float64(request), "B")
	add("answers", float64(packets), "")
	add("answers together", float64(bytes), "B")
	add("factor", float64(bytes)/float64(request), "")
}
