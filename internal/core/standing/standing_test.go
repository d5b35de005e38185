package standing_test

import (
	"testing"
	"time"

	"github.com/swim-go/swim/internal/core/standing"
	"github.com/swim-go/swim/internal/protocol"
)

func TestPause(t *testing.T) {
	for _, test := range []struct {
		members int
		pause   time.Duration
		want    standing.Reason
	}{
		{0, time.Minute, standing.Counted},
		{2, 5 * time.Second, standing.Counted},
		{1, 6 * time.Second, standing.Unheard},
		{2, 6 * time.Second, standing.Unheard},
		{70, time.Minute, standing.Unheard},
	} {
		b := among(t, test.members, time.Duration(test.members)*3*time.Second)
		b.M.Resumed(b.Now, test.pause)
		if got := b.M.Standing(b.Now).Reason; got != test.want {
			t.Errorf("%+v: the reason is %d", test, got)
		}
		if test.members == 0 {
			continue
		}
		b.Ack(b.Next(protocol.Ping).Packet)
		if got := b.M.Standing(b.Now).Reason; got != standing.Counted {
			t.Errorf("%+v: after an answer, the reason is %d", test, got)
		}
	}
}
