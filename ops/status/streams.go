package status

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"maps"
	"slices"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/query"
)

// A member tests its streams to another one only when the two compare their
// lists. So it reports a firewall for minutes or hours after the repair. Examine
// tests these paths again: the member behind the firewall requests an answer
// that fits into no packet from those that reported it.
const (
	// retestQuestion has the reporters of each member as its payload.
	retestQuestion = "swim/status/retest"
	// longQuestion has an answer of longBytes.
	longQuestion = "swim/status/long"
	longBytes    = 64 << 10
	// maxRetested is the maximum number of members that are tested, and
	// maxReporters that of the paths to each.
	maxRetested  = 256
	maxReporters = 4
)

// blockedStreams returns the members that streams do not reach, each with the
// members that report it.
func (r *Report) blockedStreams() map[string][]string {
	by := make(map[string][]string)
	for _, v := range r.Views {
		for _, p := range v.Peers {
			if p.StreamsBlocked && p.State == swim.Alive {
				by[p.Name] = append(by[p.Name], v.Name)
			}
		}
	}
	return by
}

// retestStreams clears StreamsBlocked for members that streams reach again.
func (s *Status) retestStreams(ctx context.Context, r *Report, wait time.Duration) {
	tested := make(map[string][]string)
	for name, by := range r.blockedStreams() {
		if len(tested) < maxRetested {
			tested[name] = by[:min(len(by), maxReporters)]
		}
	}
	question, err := json.Marshal(tested)
	if err != nil || len(tested) == 0 || s.queries == nil {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	reached := make(map[string]bool)
	for answer := range s.queries.Ask(ctx, retestQuestion, question, query.To(slices.Collect(maps.Keys(tested))...)) {
		reached[answer.From.Name] = answer.Err == nil
	}
	for _, v := range r.Views {
		for i := range v.Peers {
			if p := &v.Peers[i]; reached[p.Name] {
				p.StreamsBlocked = false
			}
		}
	}
}

// answerRetest returns an error unless the streams of its reporters reach this
// node.
func (s *Status) answerRetest(ctx context.Context, _ swim.Member, payload []byte) ([]byte, error) {
	var tested map[string][]string
	if err := json.Unmarshal(payload, &tested); err != nil {
		return nil, err
	}
	by := tested[s.node.Local().Name]
	for answer := range s.queries.Ask(ctx, longQuestion, nil, query.To(by[:min(len(by), maxReporters)]...)) {
		if answer.Err != nil {
			return nil, answer.Err
		}
	}
	return nil, nil
}

func answerLong(context.Context, swim.Member, []byte) ([]byte, error) {
	long := make([]byte, longBytes)
	_, err := rand.Read(long) // zeros could be compressed
	return long, err
}
