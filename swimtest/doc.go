// Package swimtest starts clusters in memory for tests, and tests and measures
// layers of your own.
//
// # Clusters
//
//	func TestFailure(t *testing.T) {
//		synctest.Test(t, func(t *testing.T) {
//			c := swimtest.NewCluster(t, 3, nil)
//			c.Kill(2)
//			c.AwaitMembers()
//			if m, _ := c.Nodes[0].Member("node-2"); m.State != swim.Failed {
//				t.Errorf("node-2 is %v, want failed", m.State)
//			}
//		})
//	}
//
// In a bubble of testing/synctest time is virtual, so a timeout of a minute
// takes milliseconds, and a busy machine does not make the test fail. Without a
// bubble the cluster runs in real time. In Go's FIPS 140-3 mode, crypto/rand can
// panic in a bubble, because it takes entropy from the clock.
//
// # Layers
//
// There is one test suite for each interface that a layer implements:
//
//	func TestContract(t *testing.T) {
//		swimtest.TestCodec(t, func() swim.Codec { return jsonCodec{} })
//	}
//
// A suite tests the duties in the documentation of the interface. A failed
// sub-test names the broken rule, and quotes that documentation. Optional
// methods, such as those of a [swim.StreamTransport], are tested if the layer
// has them.
//
// A suite tries samples, so it can prove a layer wrong but not right. Run it with
// the race detector, which finds most mistakes of layers that are called
// concurrently. A suite takes about a second, or up to a minute with the race
// detector and a slow layer. Do not call a suite in a bubble of
// testing/synctest: it makes its own where it needs them.
//
// # Measuring
//
// [Compare] logs a table of your layer beside the default: the time until all
// members know of a change, a kill and a vanished host, the bytes that they
// send, and false failures. The table shows only with go test -v:
//
//	variant := func(_ int, cfg *swim.Config) { cfg.Codec = jsonCodec{} }
//	if testing.Verbose() {
//		swimtest.Compare(t, 32, map[string]func(int, *swim.Config){"json": variant})
//	}
//
// [Cluster.Measure] returns the same figures for one cluster, so that a test
// can set limits for them.
package swimtest
