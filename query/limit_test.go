package query

import (
	"context"
	"errors"
	"iter"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
)

func TestAskRefuses(t *testing.T) {
	if err := only(t, New(nil).Ask(t.Context(), "name", nil)); err == nil || !strings.Contains(err.Error(), "call Start first") {
		t.Errorf("without a node: %v", err)
	}
	inCluster(t, 1, func(t *testing.T, c *cluster) {
		q := c.queries[0]
		many := make([]string, maxNames+1)
		for name, answers := range map[string]iter.Seq[Answer]{
			"no name":       q.Ask(t.Context(), "", nil),
			"long name":     q.Ask(t.Context(), strings.Repeat("n", maxNameBytes+1), nil),
			"large payload": q.Ask(t.Context(), "name", make([]byte, maxPayloadBytes+1)),
			"many names":    q.Ask(t.Context(), "name", nil, To(many...)),
			"long tag":      q.Ask(t.Context(), "name", nil, Tagged("k", strings.Repeat("v", 1<<11))),
		} {
			if err := only(t, answers); err == nil || errors.Is(err, ErrNoAnswer) {
				t.Errorf("%s: %v", name, err)
			}
		}
		if s := q.Stats(); s.Asked != 0 || q.open() != 0 {
			t.Errorf("%+v, %d questions wait", s, q.open())
		}
	})
}

// only returns the error of the only answer, which comes from no member.
func only(t *testing.T, answers iter.Seq[Answer]) (err error) {
	t.Helper()
	n := 0
	for a := range answers {
		n++
		err = a.Err
		if a.From != (swim.Member{}) {
			t.Errorf("an answer from %+v", a.From)
		}
	}
	if n != 1 {
		t.Errorf("%d answers, want 1", n)
	}
	return err
}

// open returns the number of questions that wait for answers.
func (q *Queries) open() int {
	q.mu.Lock()
	defer q.mu.Unlock()
	return len(q.asked)
}

// A member that runs its maximum number of functions replies that it is busy.
func TestBusy(t *testing.T) {
	inCluster(t, 1, func(t *testing.T, c *cluster) {
		q := c.queries[0]
		q.Handle("wait", func(ctx context.Context, _ swim.Member, _ []byte) ([]byte, error) {
			<-ctx.Done()
			return nil, ctx.Err()
		})
		ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
		for range maxServing {
			q.Ask(ctx, "wait", nil)
		}
		if a := c.ask(0, "wait")["node-0"]; a.Err != errBusy {
			t.Errorf("%+v", a)
		}
		synctest.Wait()
		if s := q.Stats(); q.serving.len() != maxServing || q.open() != maxServing || s.Dropped != 1 {
			t.Errorf("%+v", s)
		}
		cancel()
		synctest.Wait()
		if s := q.Stats(); q.open() != 0 {
			t.Errorf("%+v", s)
		}
	})
}

func TestTooManyQueries(t *testing.T) {
	inCluster(t, 2, func(t *testing.T, c *cluster) {
		c.queries[1].Handle("wait", func(ctx context.Context, _ swim.Member, _ []byte) ([]byte, error) {
			<-ctx.Done()
			return nil, nil
		})
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		for range maxQuestions - 1 {
			c.askAndWait(ctx)
		}
		answers := c.askAndWait(ctx)
		if err := only(t, c.queries[0].Ask(ctx, "wait", nil)); err == nil || !strings.Contains(err.Error(), "more than 256 questions") {
			t.Errorf("one more: %v", err)
		}
		// Leaving the loop ends the question.
		for range answers {
			break
		}
		synctest.Wait()
		for a := range c.askAndWait(ctx) {
			if a.From.Name != "unknown" {
				t.Errorf("after one has ended: %+v", a)
			}
			break
		}
		cancel()
	})
}

// askAndWait asks a question to which there is one answer at once, about the
// unknown member, and one that does not come.
func (c *cluster) askAndWait(ctx context.Context) iter.Seq[Answer] {
	return c.queries[0].Ask(ctx, "wait", nil, To("node-1", "unknown"))
}

// The memory for unread answers is limited. Errors replace those that exceed
// it.
func TestUnreadAnswersAreBounded(t *testing.T) {
	testenv.Long(t)
	const room = maxUnreadBytes / maxAnswerBytes
	inCluster(t, room+2, func(t *testing.T, c *cluster) {
		for _, q := range c.queries {
			q.Handle("large", func(context.Context, swim.Member, []byte) ([]byte, error) {
				return make([]byte, maxAnswerBytes), nil
			})
		}
		answers := c.queries[0].Ask(t.Context(), "large", nil)
		time.Sleep(2 * defaultTimeout) // virtual time, until the question has ended
		whole, unread := 0, 0
		for a := range answers {
			switch {
			case a.Err == nil && len(a.Payload) == maxAnswerBytes:
				whole++
			case a.Err == errUnread:
				unread++
			}
		}
		if whole != room || unread != 2 || c.queries[0].Stats().Dropped != 2 {
			t.Errorf("%d answers and %d errors, %+v", whole, unread, c.queries[0].Stats())
		}
	})
}

// node-1 does not reach node-0, so its answers wait. It still answers node-2.
func TestOneWayLinkSparesOtherAskers(t *testing.T) {
	inCluster(t, 4, func(t *testing.T, c *cluster) {
		c.Network.Cut([]string{"node-1"}, []string{"node-0"})
		for range 2 * maxServing {
			c.queries[0].Ask(t.Context(), "name", nil, To("node-1"))
			time.Sleep(20 * time.Millisecond)
		}
		c.want(c.ask(2, "name", To("node-1")), 2, 1)
	})
}

// Askers that take all slots that they can get leave some for another one.
func TestGreedyAskersLeaveSlots(t *testing.T) {
	for _, askers := range []int{1, 4, 100} {
		var s slots
		for i := range askers * maxSlots {
			s.take(strconv.Itoa(i % askers))
		}
		if s.held["0"] > maxServing || !s.take("another") {
			t.Errorf("%d askers hold %d slots, the first %d", askers, s.used, s.held["0"])
		}
		for i := range 2 * maxSlots {
			s.take("new-" + strconv.Itoa(i))
		}
		if s.used != maxSlots {
			t.Errorf("%d slots are used, want %d", s.used, maxSlots)
		}
		for asker, held := range s.held {
			for range held {
				s.free(asker)
			}
		}
		if s.used != 0 || len(s.held) != 0 {
			t.Errorf("%d slots of %d askers are left", s.used, len(s.held))
		}
	}
}

func (s *slots) len() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.used
}

// Moving the other answers forward would make a late reader quadratic.
func TestReadingAnAnswerMovesNoOther(t *testing.T) {
	unread := []Answer{{Payload: []byte("first")}, {Payload: []byte("second")}}
	a := &asking{unread: unread}
	if first, _ := a.next(); string(first.Payload) != "first" || unread[0].Payload != nil || &a.unread[0] != &unread[1] {
		t.Errorf("after %q, the queue has %q and %q", first.Payload, unread[0].Payload, unread[1].Payload)
	}
}
