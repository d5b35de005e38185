package status

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/transport"
)

var pages = flag.String("pages", "", "write the page of some clusters to this folder, to look at them in a browser")

// This writes the pages that a person should look at after a change of
// page.html:
//
//	go test ./ops/status -run TestPages -pages /tmp
func TestPages(t *testing.T) {
	if *pages == "" {
		t.Skip("no -pages")
	}
	for _, n := range []int{3, 12, 200} {
		bubble(t, n, nil, func(t *testing.T, c *cluster) {
			c.Network.SetFaults(transport.Faults{MinDelay: 100 * time.Microsecond, MaxDelay: 400 * time.Microsecond})
			for i, node := range c.Nodes {
				meta := fmt.Sprintf("role=%s&zone=eu-%d", []string{"web", "db", "cache"}[i%3], i%4)
				if err := node.SetMeta(meta); err != nil {
					t.Fatal(err)
				}
			}
			time.Sleep(time.Minute)
			if n > 3 {
				c.Network.Cut([]string{"node-1"}, []string{"node-2"})
				c.Kill(n - 1)
				c.Vanish(n - 2)
				c.Await("both have failed", func() bool { return c.Nodes[0].Stats().Failed == 2 })
				time.Sleep(time.Minute)
				if err := c.Nodes[n-3].Leave(t.Context()); err != nil {
					t.Fatal(err)
				}
				c.Await("it has left", func() bool { return len(c.Nodes[0].Members(swim.Left)) == 1 })
			}
			body := request(c.statuses[0].Handler(), "GET", "/", "").Body.Bytes()
			if err := os.WriteFile(filepath.Join(*pages, fmt.Sprintf("page-%d.html", n)), body, 0o666); err != nil {
				t.Fatal(err)
			}
		})
	}
}
