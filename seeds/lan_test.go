package seeds

import (
	"context"
	"flag"
	"net"
	"slices"
	"syscall"
	"testing"
	"time"
)

func question(cluster string, number byte) []byte {
	q := make([]byte, questionBytes)
	copy(q, slices.Concat(magic, clusterHash(cluster), []byte{number}))
	return q
}

// A member answers questions for its own cluster, each once, with its address,
// never at length, and not more often than ten times in a second.
func TestAnswers(t *testing.T) {
	const addr = "10.0.0.1:7946"
	a := answerer{cluster: clusterHash("web"), addr: func() string { return addr }}
	now := time.Now()
	q := question("web", 1)
	got := a.answer(q, now)
	if string(got) != string(q[:headerBytes])+addr || len(got) > len(q) {
		t.Errorf("answer %q", got)
	}
	for name, q := range map[string][]byte{
		"the same question": q, "another cluster": question("db", 2), "an answer": got,
		"a short one": question("web", 2)[:questionBytes-1], "a long one": append(question("web", 2), 0), "an empty one": nil,
	} {
		if got := a.answer(q, now); got != nil {
			t.Errorf("%s: %q", name, got)
		}
	}
	answered := 1
	for i := range 50 {
		if a.answer(question("web", byte(2+i)), now.Add(time.Duration(i)*time.Millisecond)) != nil {
			answered++
		}
	}
	if answered != maxAnswers {
		t.Errorf("%d answers in a second", answered)
	}
	if a.answer(question("web", 100), now.Add(time.Second)) == nil {
		t.Error("no answer in the next second")
	}
	for _, addr := range []string{"", "127.0.0.1:7946", "[::1]:7946", "host:7946"} {
		a := answerer{cluster: clusterHash("web"), addr: func() string { return addr }}
		if got := a.answer(q, now); got != nil {
			t.Errorf("%q is told: %q", addr, got)
		}
	}
}

var multicast = flag.Bool("multicast", false, "send multicasts on all network interfaces")

// This sends packets to the local network, so it runs only on request.
// ops/deploy/test/lan.sh brings a network of its own.
func TestLAN(t *testing.T) {
	if !*multicast {
		t.Skip("no -multicast")
	}
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() { ended <- AnswerLAN(ctx, t.Name(), func() string { return "10.0.0.1:7946" }) }()
	found, err := LAN(t.Name())(ctx)
	for range 10 { // until the other goroutine listens
		if len(found) > 0 || err != nil {
			break
		}
		found, err = LAN(t.Name())(ctx)
	}
	others, othersErr := LAN("another " + t.Name())(ctx)
	cancel()
	answerErr := <-ended
	if answerErr != nil {
		t.Fatal(answerErr) // no interface, or another program has the port
	}
	if err != nil || len(found) > 1 {
		t.Errorf("%v, %v", found, err)
	}
	if len(found) == 0 {
		t.Fatal("this network drops multicasts")
	}
	if othersErr != nil || len(others) > 0 {
		t.Errorf("another cluster: %v, %v", others, othersErr)
	}
}

// winsock returns the error of Windows for some long datagrams, and then a short one.
type winsock struct {
	net.PacketConn
	long int
}

func (w *winsock) ReadFrom(p []byte) (int, net.Addr, error) {
	if w.long--; w.long >= 0 {
		return len(p), nil, &net.OpError{Op: "read", Err: syscall.Errno(10040)}
	}
	return 1, nil, nil
}

func TestLongDatagramsOnWindows(t *testing.T) {
	if n, _, err := readShort(&winsock{long: 3}, make([]byte, 8)); n != 1 || err != nil {
		t.Errorf("%d bytes, %v", n, err)
	}
}
