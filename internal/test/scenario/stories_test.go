package scenario

import (
	"testing"

	"github.com/swim-go/swim/internal/test/testenv"
)

// stories are plans that always run, each with all checkers. Add the shrunk
// plan of a failure here.
var stories = map[string]string{
	"one of 3 hosts remains":       "nodes=3; 15s vanish a=1-2",
	"two of 10 hosts remain":       "nodes=10; 15s vanish a=2-9",
	"two of 30 hosts remain":       "nodes=30; 15s vanish a=2-29",
	"four of 60 hosts remain":      "nodes=60; 15s vanish a=4-59",
	"one of 5 processes remains":   "nodes=5; 15s kill a=1-4",
	"three of 30 processes remain": "nodes=30; 15s kill a=3-29",
	"four of 60 processes remain":  "nodes=60; 15s kill a=4-59",
	"a crash without packets":      "nodes=5; 0s no-packets a=0-4 b=0-4 for=70s; 0s kill a=4",
	"the last of 2 leaves":         "nodes=2; 0s kill a=1; 0s leave a=0",
	"the last of 5 leaves":         "nodes=5; 0s kill a=1-4; 0s leave a=0",
	"broadcasts during a long cut": "nodes=3; 5s cut a=0-1 b=2 for=61s; 6s broadcast a=0 for=4ms every=1ms",
	"a dismissal during a pause":   "nodes=5; 1s pause a=3 for=30s; 2s vanish a=4; 15s dismiss a=0",

	"a join across a one-way cut":      "nodes=2; 15s one-way a=0 b=1 for=48s; 38s vanish a=0-1; 39s start-new a=0-1",
	"a deaf member contacts its seeds": "nodes=3 places=3 discover; 25s one-way a=1-2 b=0 for=1m38s; 38s meta a=0 n=10; 39s vanish a=2",
	"a newcomer beyond a one-way cut":  "nodes=2 places=4; 12s start-new a=2; 23s one-way a=0-1 b=2-3 for=23s; 38s start-new a=3",
	"a pause hides a vanished host":    "nodes=2; 4s pause a=1 for=11s; 4s vanish a=0",
	"an old comparison after a pause":  "nodes=3; 20s pause a=2 for=23s; 29s one-way a=1 b=0,2 for=26s",
	"a message before its sender":      "nodes=5; 33.343s no-packets a=0-4 b=0-4 for=1s; 34s kill a=4; 34s start-moved a=4; 35s send a=4 b=3 n=4000",
	"a mute process hears strangers":   "nodes=8; 4s one-way a=2 b=0-1,3-7 for=6s; 8s kill a=0-3,5-6; 8s start a=0-3,5-6",
	"a stranger answers for a member":  "nodes=5; 1s pause a=0-2 for=2m; 6s vanish a=3; 6s start-renamed a=3",
	"a beginning is asked for late":    "nodes=2 places=4; 27s cut a=2 b=0-1 for=19s; 32s no-packets a=0-3 b=0-3 for=6s; 33s start-new a=3; 33s broadcast a=1 for=1s every=1s n=20; 33.928s start-new a=2; 36s cut a=0,2 b=1,3 for=9s",
	"a restart during a pause":         "nodes=4; 679ms no-packets a=1 b=0,2-3 for=6s; 3s pause a=2 for=36s; 4.818s kill a=1; 24s start a=1",
	"old acks of a paused member":      "nodes=2; 4s pause a=0 for=32s; 10s one-way a=1 b=0 for=1m13s",
	"a return is heard one way":        "nodes=4; 40s one-way a=0 b=1-3 for=1m19s; 40s one-way a=2-3 b=0-1 for=1m24s",
	"an old stream after a pause":      "nodes=2; 5s pause a=0-1 for=1m10s; 33s vanish a=1; 40s one-way a=0 b=1 for=39s every=7.071s; 43s start-renamed a=1",
}

func TestStories(t *testing.T) {
	testenv.Long(t)
	for name, text := range stories {
		t.Run(name, func(t *testing.T) {
			p, err := parse(text)
			if err != nil {
				t.Fatal(err)
			}
			p.seed += testenv.Seed(t)
			for _, b := range broken(t, p, options{}) {
				t.Errorf("%v\nreplay: go test ./internal/test/scenario -run TestRandom -v -plan '%v'", b, p)
			}
		})
	}
}
