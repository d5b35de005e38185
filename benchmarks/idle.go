package main

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/swim-go/swim/benchmarks/internal/detect"
	"github.com/swim-go/swim/benchmarks/internal/peer"
	"github.com/swim-go/swim/benchmarks/internal/progress"
	"github.com/swim-go/swim/benchmarks/internal/report"
)

// idler is a cluster whose idle nodes are measured.
type idler struct{ experiment, library string }

var idlers = []idler{
	{"idle", detect.Plain},
	{"idle", detect.Memberlist},
	{"variants", detect.Sealed},
	{"variants", detect.MemberlistSealed},
	{"variants", detect.Uncompressed},
	{"variants", detect.MemberlistUncompressed},
}

const (
	// idleSettling is the time until the buffers of the joins are free, and each
	// node compares member lists at its regular interval.
	idleSettling = 30 * time.Second
	// idleWindow is the time for which CPU and traffic are measured. The heap
	// is measured after it.
	idleWindow = 15 * time.Second
)

// idle measures clusters in which nothing changes. Each node has a process of
// its own, since nodes in one process share their wake-ups, which are most of
// the cost. All clusters have the same window, and so the same load beside them.
func idle(ctx context.Context, o *report.Options) ([]report.Row, error) {
	n := pick(o, 8, nodes)
	var formed sync.WaitGroup
	formed.Add(len(idlers))
	each, err := progress.Together(idlers, func(_ int, i idler) (rows []report.Row, err error) {
		c := &detect.Cluster{Library: i.library, Costs: true}
		defer c.Kill()
		err = c.Form(ctx, n)
		formed.Done()
		if formed.Wait(); err == nil {
			err = c.Pass(ctx, pick(o, 2*time.Second, idleSettling))
		}
		setting := peer.Setting(detect.Peers[i.library], peer.Loopback(), n)
		if err == nil {
			err = c.Idle(ctx, pick(o, 2*time.Second, idleWindow), func(metric string, value float64, unit string) {
				rows = append(rows, report.Row{Experiment: i.experiment, Setting: setting, Metric: metric, Value: value, Unit: unit})
			})
		}
		if err != nil {
			err = fmt.Errorf("idle nodes of %s: %w", setting, err)
		}
		return rows, err
	})
	return slices.Concat(each...), err
}
