package cluster_test

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"sync/atomic"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/transport"
)

func TestExpiredCertificateIsLogged(t *testing.T) {
	testenv.Slow(t)
	t.Parallel()
	ca, logA, logB := newAuthority(t), new(testenv.Log), new(testenv.Log)
	brief := func(c *transport.TLSConfig) { c.MaxAge = 200 * time.Millisecond }
	own := ca.listen("b", brief)
	a := start(t, swim.Config{Name: "a", Transport: ca.listen("a", brief), Logger: slog.New(slog.NewTextHandler(logA, nil))})
	b := start(t, swim.Config{Name: "b", Transport: own, Logger: slog.New(slog.NewTextHandler(logB, nil))})
	if err := errors.Join(b.Join(t.Context(), a.Local().Addr), own.SetTLS(ca.config("b", -time.Minute))); err != nil {
		t.Fatal(err)
	}
	for end := time.Now().Add(time.Minute); ; time.Sleep(20 * time.Millisecond) {
		named, expired, told := logA.Count(`certificate of \"b\"`), logA.Count("has expired"), logB.Count("expired certificate")
		if named > 0 && expired > 0 && told > 0 {
			return
		}
		if time.Now().After(end) {
			t.Fatalf("a names the certificate %d times and its expiry %d times, and b its own %d times", named, expired, told)
		}
	}
}

// expiring is a transport with streams that expire after a minute.
type expiring struct {
	*transport.Memory
	overdue *atomic.Int64 // the number of streams that were open after that
}

type expiringConn struct {
	net.Conn
	end   time.Time
	alarm *time.Timer
}

func (e expiring) wrap(c net.Conn, err error) (net.Conn, error) {
	if err != nil {
		return nil, err
	}
	return &expiringConn{c, time.Now().Add(time.Minute), time.AfterFunc(61*time.Second, func() { e.overdue.Add(1) })}, nil
}

func (e expiring) DialStream(ctx context.Context, to string) (net.Conn, error) {
	return e.wrap(e.Memory.DialStream(ctx, to))
}
func (e expiring) AcceptStream() (net.Conn, error) { return e.wrap(e.Memory.AcceptStream()) }

func (c *expiringConn) Expires() time.Time { return c.end }
func (c *expiringConn) Close() error       { c.alarm.Stop(); return c.Conn.Close() }

// Each side ends a watch in time by itself, and no member takes that for a crash.
func TestWatchesAreRenewed(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		overdue := new(atomic.Int64)
		a := n.start("a2", func(c *swim.Config) { c.Name, c.Transport = "a", expiring{n.listen("a"), overdue} })
		b := n.start("b")
		n.join(b, "a")
		unwatched := 0
		for range 600 {
			n.pass(time.Second)
			unwatched += 1 - a.Stats().Watched
		}
		suspicions := a.Stats().Protocol.Suspicions + b.Stats().Protocol.Suspicions
		if overdue.Load() != 0 || unwatched > 3 || suspicions != 0 {
			t.Errorf("%d streams were overdue, b was not watched for %d s, %d suspicions", overdue.Load(), unwatched, suspicions)
		}
	})
}

// keptAlive is a stream that counts the calls of SetKeepAliveConfig.
type keptAlive struct {
	net.Conn
	calls *atomic.Int64
}

func (k keptAlive) SetKeepAliveConfig(net.KeepAliveConfig) error { k.calls.Add(1); return nil }

func TestWrappedWatchesAreRenewedAndKeptAlive(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		overdue, keepAlives := new(atomic.Int64), new(atomic.Int64)
		wrap := func(c net.Conn) net.Conn { return struct{ net.Conn }{keptAlive{c, keepAlives}} }
		n.start("a2", func(c *swim.Config) { c.Name, c.Transport = "a", restreamed{expiring{n.listen("a"), overdue}, wrap} })
		n.join(n.start("b"), "a")
		if n.pass(5 * time.Minute); overdue.Load() != 0 || keepAlives.Load() == 0 {
			t.Errorf("%d streams were overdue, and %d got keep-alives", overdue.Load(), keepAlives.Load())
		}
	})
}
