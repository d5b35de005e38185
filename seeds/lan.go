package seeds

import (
	"bytes"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/swim-go/swim/internal/net/address"
	"github.com/swim-go/swim/internal/net/sockerr"
)

const (
	// questionBytes is the size of a question. An answer is never longer, so
	// that no host can be flooded in the name of another.
	questionBytes = 128
	// headerBytes is the size of the part that a question and its answers
	// share.
	headerBytes = 8 + 16 + 8
	// askTime is the time that LAN waits for answers, and repeatTime the
	// time after which it asks again, in case the first question was lost.
	askTime    = 500 * time.Millisecond
	repeatTime = 150 * time.Millisecond
	// maxAnswers is the maximum number of answers of a member in each second.
	maxAnswers = 10
	// lookTime is the time after which AnswerLAN looks for new interfaces.
	lookTime = 30 * time.Second
)

var (
	// The port is far from 7946, because further nodes on a host take 7947 and up.
	lanGroup = &net.UDPAddr{IP: net.IPv4(239, 255, 77, 46), Port: 27946}
	magic    = []byte("swim LAN")

	errNoMulticast = errors.New("swim: seeds: no network interface has an IPv4 address and multicast; use Config.Seeds")
)

// LAN returns a function that finds members of a cluster on the local network,
// by multicast over IPv4. cluster is [swim.Config.Cluster]. Only members that
// call [AnswerLAN] are found. It takes half a second, and it is no error if
// there are none. An address found in this way is only a seed: Config.Cluster,
// Sealer and Admit decide about a join.
//
// Most cloud networks drop multicasts.
func LAN(cluster string) func(context.Context) ([]string, error) {
	return func(ctx context.Context) ([]string, error) {
		address.MarkSearch(ctx)
		ctx, cancel := context.WithTimeout(ctx, askTime)
		defer cancel()
		number := make([]byte, 8)
		_, _ = rand.Read(number) // never fails
		header := slices.Concat(magic, clusterHash(cluster), number)
		var (
			asking sync.WaitGroup
			mu     sync.Mutex
			seeds  []string // guarded by mu
		)
		hosts := lanInterfaces()
		for _, host := range hosts {
			asking.Go(func() {
				ask(ctx, host.addr, header, func(seed string) {
					mu.Lock()
					defer mu.Unlock()
					if !slices.Contains(seeds, seed) && len(seeds) < maxAddrs {
						seeds = append(seeds, seed)
					}
				})
			})
		}
		asking.Wait()
		if len(hosts) == 0 {
			return nil, errNoMulticast
		}
		return seeds, nil
	}
}

// ask sends a question from one address of this host, and passes on the
// answers. Other interfaces may work if this one does not.
func ask(ctx context.Context, from netip.Addr, header []byte, found func(seed string)) {
	conn, err := net.ListenUDP("udp4", net.UDPAddrFromAddrPort(netip.AddrPortFrom(from, 0)))
	if err != nil {
		return
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { _ = conn.SetReadDeadline(time.Now()) })()
	send := func(try byte) {
		question := make([]byte, questionBytes)
		copy(question, header)
		question[headerBytes] = try
		_, _ = conn.WriteToUDP(question, lanGroup)
	}
	send(0)
	defer time.AfterFunc(repeatTime, func() { send(1) }).Stop()
	answer := make([]byte, questionBytes+1)
	for {
		n, _, err := readShort(conn, answer)
		if err != nil {
			return
		}
		addr, ok := bytes.CutPrefix(answer[:n], header)
		if seed, err := netip.ParseAddrPort(string(addr)); ok && err == nil {
			found(seed.String())
		}
	}
}

// AnswerLAN answers the questions of [LAN] until ctx ends. addr returns the
// address of this node, such as node.Local().Addr, or "" for no answer. Loopback
// addresses are not told, since others cannot reach them. It answers up to ten
// times in a second. The error is nil after ctx has ended.
func AnswerLAN(ctx context.Context, cluster string, addr func() string) error {
	a := answerer{cluster: clusterHash(cluster), addr: addr}
	for first := true; ; first = false {
		round, cancel := context.WithTimeout(ctx, lookTime)
		if err := a.listen(round); err != nil && first {
			cancel()
			return err
		}
		<-round.Done()
		cancel()
		if ctx.Err() != nil {
			return nil
		}
	}
}

// answerer is the member that answers.
type answerer struct {
	cluster []byte
	addr    func() string

	mu     sync.Mutex
	last   []byte    // the last question, which can arrive on each interface
	second time.Time // the start of the second in which answers are counted
	count  int
}

// listen answers on all interfaces until ctx ends. It returns an error if it can
// listen on none.
func (a *answerer) listen(ctx context.Context) error {
	var (
		answering sync.WaitGroup
		problems  []error
	)
	for _, i := range lanInterfaces() {
		conn, err := net.ListenMulticastUDP("udp4", &i.Interface, lanGroup)
		if err != nil {
			problems = append(problems, err)
			continue
		}
		answering.Go(func() { a.serve(ctx, conn) })
		problems = append(problems, nil)
	}
	answering.Wait()
	switch {
	case len(problems) == 0:
		return errNoMulticast
	case !slices.Contains(problems, nil):
		return fmt.Errorf("swim: seeds: listening for multicast: %w", errors.Join(problems...))
	}
	return nil
}

// serve answers on one interface until ctx ends or the interface is gone.
func (a *answerer) serve(ctx context.Context, conn *net.UDPConn) {
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { _ = conn.SetReadDeadline(time.Now()) })()
	question := make([]byte, questionBytes+1)
	for {
		n, from, err := readShort(conn, question)
		if err != nil {
			return
		}
		if answer := a.answer(question[:n], time.Now()); answer != nil {
			_, _ = conn.WriteTo(answer, from)
		}
	}
}

// readShort reads a datagram. It skips those that Windows reports as too long:
// any host can send one.
func readShort(conn net.PacketConn, p []byte) (n int, from net.Addr, err error) {
	for {
		if n, from, err = conn.ReadFrom(p); sockerr.Of(err) != sockerr.Oversized {
			return n, from, err
		}
	}
}

// answer returns the answer to a question, or nil.
func (a *answerer) answer(question []byte, now time.Time) []byte {
	if len(question) != questionBytes || !bytes.HasPrefix(question, slices.Concat(magic, a.cluster)) {
		return nil
	}
	header := question[:headerBytes]
	a.mu.Lock()
	defer a.mu.Unlock()
	if now.Sub(a.second) >= time.Second {
		a.second, a.count = now, 0
	}
	addr, err := netip.ParseAddrPort(a.addr())
	if err != nil || addr.Addr().IsLoopback() || a.count == maxAnswers || bytes.Equal(question, a.last) {
		return nil
	}
	a.count++
	a.last = slices.Clone(question)
	return append(slices.Clone(header), addr.String()...)
}

func clusterHash(cluster string) []byte {
	hash := sha256.Sum256([]byte("swim LAN " + cluster))
	return hash[:16]
}

// lanInterface is a network interface that passes on multicasts, and its
// address.
type lanInterface struct {
	net.Interface
	addr netip.Addr
}

func lanInterfaces() (found []lanInterface) {
	all, err := net.Interfaces()
	if err != nil {
		return nil
	}
	const usable = net.FlagUp | net.FlagMulticast
	for _, i := range all {
		addrs, err := i.Addrs()
		if err != nil || i.Flags&usable != usable || i.Flags&net.FlagLoopback != 0 {
			continue
		}
		for _, a := range addrs {
			if prefix, err := netip.ParsePrefix(a.String()); err == nil && prefix.Addr().Is4() {
				found = append(found, lanInterface{i, prefix.Addr()})
				break
			}
		}
	}
	return found
}
