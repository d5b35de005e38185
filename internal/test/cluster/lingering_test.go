package cluster_test

import (
	"errors"
	"fmt"
	"log/slog"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/swimtest"
)

// A dead member must not stay listed because of nodes that do not admit it, or
// that are not admitted themselves.

// rejecting configures a node that admits all members but one.
func rejecting(name string) func(int, *swim.Config) {
	return func(i int, cfg *swim.Config) {
		withoutLog(i, cfg)
		cfg.Admit = func(m swim.Member, _ string) error {
			if m.Name == name {
				return errors.New("its token has expired")
			}
			return nil
		}
	}
}

// wantDropped checks the time until a node reports a member as failed.
func wantDropped(t *testing.T, node *swim.Node, name string, within time.Duration) {
	t.Helper()
	if m, _ := node.Member(name); m.State != swim.Alive {
		t.Fatalf("%s is %v before the test", name, m.State)
	}
	time.Sleep(within)
	if m, _ := node.Member(name); m.State != swim.Failed {
		t.Errorf("%s is %v after %v", name, m.State, within)
	}
}

// The other nodes do not know the member, so there is no second accuser.
func TestMemberThatOneNodeAdmitsIsDropped(t *testing.T) {
	for name, end := range map[string]func(*swimtest.Cluster, int){
		"vanish": (*swimtest.Cluster).Vanish, "kill": (*swimtest.Cluster).Kill, "pause": (*swimtest.Cluster).Pause,
	} {
		t.Run(name, func(t *testing.T) {
			testenv.Virtual(t, func(t *testing.T) {
				c := swimtest.NewCluster(t, 2, withoutLog)
				c.Start(rejecting("node-1"))
				c.Start(rejecting("node-1"))
				time.Sleep(30 * time.Second)
				end(c, 1)
				wantDropped(t, c.Nodes[0], "node-1", 15*time.Second)
			})
		})
	}
}

// All other hosts vanish, while rejected processes keep asking their seed.
func TestRejectedJoinersAreNoContact(t *testing.T) {
	for size, within := range map[int]time.Duration{2: 7 * time.Second, 3: 32 * time.Second} {
		t.Run(fmt.Sprint(size), func(t *testing.T) {
			testenv.Virtual(t, func(t *testing.T) {
				c := swimtest.NewCluster(t, size, rejecting("outsider"))
				tr, err := c.Network.Listen("outsider")
				if err != nil {
					t.Fatal(err)
				}
				outsider, err := swim.Start(swim.Config{Name: "outsider", Transport: tr, Logger: slog.New(slog.DiscardHandler)})
				if err != nil {
					t.Fatal(err)
				}
				t.Cleanup(func() { _ = outsider.Close() })
				go func() {
					for t.Context().Err() == nil {
						if err := outsider.Join(t.Context(), "node-0"); err == nil {
							t.Error("the outsider has joined")
						}
						select {
						case <-time.After(2 * time.Second):
						case <-t.Context().Done():
						}
					}
				}()
				time.Sleep(10 * time.Second)
				for i := 1; i < size; i++ {
					c.Vanish(i)
				}
				wantDropped(t, c.Nodes[0], "node-1", within)
			})
		})
	}
}
