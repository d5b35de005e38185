package gauge

import (
	"bytes"
	"fmt"
	"log/slog"
	"os"
	"runtime"
	"strconv"
	"strings"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/codec"
	"github.com/swim-go/swim/disseminator"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/protocol/envelope"
	"github.com/swim-go/swim/transport"
	"github.com/swim-go/swim/wire"
)

// PeakBytes returns the peak memory of this process as the system reports it, or else
// the memory that the runtime has requested.
func PeakBytes() float64 {
	status, _ := os.ReadFile("/proc/self/status")
	for line := range bytes.Lines(status) {
		if after, ok := bytes.CutPrefix(line, []byte("VmHWM:")); ok {
			kib, err := strconv.ParseFloat(string(bytes.TrimSuffix(bytes.TrimSpace(after), []byte(" kB"))), 64)
			if err == nil {
				return kib * (1 << 10)
			}
		}
	}
	var mem runtime.MemStats
	runtime.ReadMemStats(&mem)
	return float64(mem.Sys)
}

// tellTime is the maximum time until a node has processed the last packet.
const tellTime = 10 * time.Second

// HeapOfMembers returns the heap that n members take in a node.
func HeapOfMembers(n, metaBytes int) (bytes float64, err error) {
	net := transport.NewMemoryNetwork(1)
	own, err := net.Listen("a")
	if err != nil {
		return 0, err
	}
	teller, err := net.Listen("b")
	if err != nil {
		return 0, err
	}
	node, err := swim.Start(swim.Config{
		Name: "a", Transport: own, Logger: slog.New(slog.DiscardHandler),
		Timing: swim.Timing{ProbeInterval: time.Minute, SyncInterval: -1},
		// The gossip about the members would count too, since no time passes.
		Disseminator: &disseminator.Piggyback{Max: 1},
	})
	if err != nil {
		return 0, err
	}
	defer node.Close()
	alone := settledHeap()
	const perPacket = 8
	for told := 0; told < n; told += perPacket {
		if err := tell(teller, told, min(perPacket, n-told), metaBytes); err != nil {
			return 0, err
		}
		for node.Stats().PacketsIn <= uint64(told/perPacket) {
			runtime.Gosched() // the inbox may be full
		}
	}
	for end := time.Now().Add(tellTime); len(node.Members()) <= n && time.Now().Before(end); {
		runtime.Gosched() // the last packet was read, and may not have been processed
	}
	if known := len(node.Members()); known != n+1 {
		return 0, fmt.Errorf("the node knows %d members, and was told of %d", known, n)
	}
	return settledHeap() - alone, nil
}

// tell sends a packet of gossip about some members, numbered from first.
func tell(t *transport.Memory, first, count, metaBytes int) error {
	msg := wire.Message{Kind: protocol.Gossip, Sender: wire.Sender{Name: "b", Epoch: 1}}
	for i := range count {
		msg.Updates = append(msg.Updates, wire.Update{Member: wire.Member{
			Name: fmt.Sprintf("member-%05d", first+i), Addr: fmt.Sprintf("10.0.%d.%d:7946", (first+i)>>8, (first+i)&255),
			Meta: strings.Repeat("m", metaBytes), Epoch: 1, State: wire.Alive,
		}})
	}
	plain, err := codec.Msgpack{}.Append(nil, &msg)
	if err != nil {
		return err
	}
	packet, err := envelope.New("", nil).Seal(nil, plain)
	if err != nil {
		return err
	}
	return t.WritePacket(packet, "a")
}

// settledHeap returns the size of the heap without the memory of pools, which takes
// two collections to free.
func settledHeap() float64 {
	runtime.GC()
	return float64(HeapBytes())
}
