package main

import (
	"encoding/json"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/swim-go/swim/internal/test/testenv"
)

// device is an output that takes a number of bytes. Then it fails with err, or
// blocks until it is repaired if err is nil.
type device struct {
	testenv.Log
	err      error
	repaired chan struct{}
	repair   func()
	room     int
}

func newDevice(room int, err error) *device {
	d := &device{err: err, room: room, repaired: make(chan struct{})}
	d.repair = sync.OnceFunc(func() { close(d.repaired) })
	return d
}

func (d *device) Write(p []byte) (int, error) {
	select {
	case <-d.repaired:
		return d.Log.Write(p)
	default:
	}
	n, _ := d.Log.Write(p[:min(len(p), d.room)])
	if d.room -= n; n == len(p) {
		return n, nil
	}
	if d.err != nil {
		return n, d.err
	}
	<-d.repaired
	_, _ = d.Log.Write(p[n:])
	return len(p), nil
}

var deviceFaults = map[string]error{"blocked": nil, "busy": syscall.EAGAIN, "full": syscall.ENOSPC, "no reader": syscall.EPIPE}

// An output fails within a line. When it works again, each record is either
// whole and in its place, or counted there, at any level.
func TestLogCountsLostRecords(t *testing.T) {
	testenv.Slow(t)
	const records, padding = 300, 10 << 10
	for name, err := range deviceFaults {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				d := newDevice(padding*3/2, err)
				log, flush := newLogTo(d, "json", slog.LevelError)
				defer flush()
				for i := range records {
					log.Warn("below the level")
					log.Error(strings.Repeat("x", padding), "n", i)
					synctest.Wait()
				}
				time.Sleep(time.Hour)
				d.repair()
				time.Sleep(retryPause)
				synctest.Wait()
				next, notices := 0, 0
				for line := range strings.Lines(d.String()) {
					var r struct{ N, Records int }
					switch err := json.Unmarshal([]byte(line), &r); {
					case err != nil, r.Records == 0 && r.N != next:
						t.Fatalf("record %d in place of %d: %v", r.N, next, err)
					case r.Records > 0:
						notices++
					}
					next += max(r.Records, 1)
				}
				if size := len(d.String()); next != records || notices != 1 || size < maxLogBytes || size > maxLogBytes+3*padding {
					t.Errorf("%d records are written or counted, with %d notices in %d bytes", next, notices, size)
				}
				if !strings.HasSuffix(d.String(), fmt.Sprintf("\"n\":%d}\n", records-1)) {
					t.Error("the newest record was dropped")
				}
			})
		})
	}
}

func TestOversizedRecordDisplacesNoOther(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := newDevice(0, nil)
		log, flush := newLogTo(d, "text", nil)
		log.Info("first")
		log.Info("second")
		log.Info(strings.Repeat("x", maxLogBytes))
		d.repair()
		flush()
		for _, want := range []string{"msg=first\n", "msg=second\n", " records=1\n"} {
			if !strings.Contains(d.String(), want) {
				t.Errorf("%q is missing in %.500s", want, d.String())
			}
		}
	})
}

// The flush waits for a slow output, but not for one that fails.
func TestFlushIsBounded(t *testing.T) {
	for _, test := range []struct {
		fault         string
		repair, takes time.Duration // since the flush began
	}{
		{"blocked", time.Hour, flushTime},
		{"busy", time.Hour, flushTime},
		{"no reader", time.Hour, 0},
		{"blocked", flushTime / 2, flushTime / 2},
		{"busy", busyPause * 5 / 2, 3 * busyPause},
		{"full", 0, 0},
	} {
		synctest.Test(t, func(t *testing.T) {
			d := newDevice(0, deviceFaults[test.fault])
			log, flush := newLogTo(d, "text", nil)
			log.Info("first")
			log.Info("last")
			synctest.Wait()
			if test.repair == 0 {
				d.repair()
			} else {
				time.AfterFunc(test.repair, d.repair)
			}
			began := time.Now()
			flush()
			if took := time.Since(began); took != test.takes || strings.HasSuffix(d.String(), "msg=last\n") != (test.repair < flushTime) {
				t.Errorf("%+v: took %v and wrote %q", test, took, d.String())
			}
			time.Sleep(2 * time.Hour) // the goroutine ends after the repair
		})
	}
}
