package query

import (
	"context"
	"errors"
	"iter"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/effort"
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
		if s := q.Stats(); len(q.serving) != maxServing || q.open() != maxServing || s.Dropped != 1 {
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
	effort.Long(t)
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
