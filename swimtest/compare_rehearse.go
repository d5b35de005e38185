package swimtest

import (
	"context"
	"reflect"
	"runtime/pprof"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/transport"
)

// The runtime ends the process if a channel or timer of a bubble is used outside
// of it. So each variant first runs briefly in real time, which shows whether
// it can run in a bubble.

const (
	// rehearsalLimit is the maximum duration of the join in a rehearsal.
	rehearsalLimit = 250 * time.Millisecond
	// rehearsalStuck is the time after which its nodes are abandoned.
	rehearsalStuck = 2 * time.Second
	// lingerChecks is the maximum number of looks at the goroutines that a
	// rehearsal has left, and lingerPause the time between two.
	lingerChecks, lingerPause = 40, 25 * time.Millisecond
	// maxLayerDepth is the maximum number of fields and pointers between a
	// layer and a channel that is found.
	maxLayerDepth = 8
)

// rehearsals numbers the rehearsals of the process, to label their goroutines.
var rehearsals atomic.Int64

// rehearse finds out whether v needs real time.
func (v *contender) rehearse(t *testing.T) {
	var traits variantTraits
	var stuck bool
	label := "rehearsal-" + strconv.FormatInt(rehearsals.Add(1), 10)
	pprof.Do(context.Background(), pprof.Labels("swimtest", label), func(context.Context) {
		v.failure = contained(t, new(atomic.Int64), stuckLimit, func(c *Cluster, _ *runTB) runResult {
			traits = v.inspect(c)
			return runResult{}
		}).failure
		if v.failure == "" && !traits.replaces {
			stuck = v.warmUp(t).stuck
		}
	})
	switch {
	case v.failure != "":
	case traits.replaces:
		v.replaces, v.realTime = true, true
	case traits.sharesChannel:
		v.needsRealTime("its layers share a channel; for virtual time, make them in each call of the variant")
	case !stuck && lingers(label): // a bubble finds a blocking layer sooner
		v.needsRealTime("a layer has goroutines that outlive its node")
	}
}

// variantTraits has the properties of a variant that rule out a bubble.
type variantTraits struct{ replaces, sharesChannel bool }

// inspect configures two nodes without starting them.
func (v *contender) inspect(c *Cluster) (traits variantTraits) {
	var channels [2][]uintptr
	var configs [2]swim.Config // keeps the channels from being freed
	for i := range configs {
		cfg, name := &configs[i], "node-"+strconv.Itoa(i)
		cfg.Name = name
		v.configureOn(c)(i, cfg)
		for _, layer := range []any{cfg.Transport, cfg.Codec, cfg.Selector, cfg.Disseminator, cfg.Sealer, cfg.Delegate} {
			channels[i] = emptyChannels(channels[i], reflect.ValueOf(layer), maxLayerDepth)
		}
		// A wrapper closes its endpoint, whatever its fields are.
		open := listens(c.Network, name)
		_ = cfg.Transport.Close()
		traits.replaces = traits.replaces || !open || listens(c.Network, name)
	}
	traits.sharesChannel = slices.ContainsFunc(channels[0], func(ch uintptr) bool { return slices.Contains(channels[1], ch) })
	return traits
}

// warmUp lets two nodes join. State that a layer makes on first use, such as
// the pool of a compressor, would otherwise belong to the first bubble. Errors
// are left to the runs, which have the time to find their cause.
func (v *contender) warmUp(t *testing.T) runResult {
	return contained(t, new(atomic.Int64), rehearsalStuck, func(c *Cluster, tb *runTB) runResult {
		tb.joinLimit = rehearsalLimit
		c.Start(v.configureOn(c))
		c.Start(v.configureOn(c))
		return runResult{}
	})
}

// emptyChannels appends the addresses of the empty channels in v to dst. A
// goroutine may be waiting on those, while one with content is a pool.
func emptyChannels(dst []uintptr, v reflect.Value, depth int) []uintptr {
	if depth == 0 {
		return dst
	}
	switch v.Kind() {
	case reflect.Chan:
		if !v.IsNil() && v.Len() == 0 {
			dst = append(dst, v.Pointer())
		}
	case reflect.Pointer, reflect.Interface:
		dst = emptyChannels(dst, v.Elem(), depth-1)
	case reflect.Struct:
		if v.Type().PkgPath() == "testing" || v.Type() == reflect.TypeFor[transport.Memory]() {
			break // shared, and safe in a bubble
		}
		for i := range v.NumField() {
			dst = emptyChannels(dst, v.Field(i), depth-1)
		}
	}
	return dst
}

// pointsToState reports whether layer is a pointer that no other layer can
// equal by chance, as those to empty structs do.
func pointsToState(layer any) bool {
	v := reflect.ValueOf(layer)
	return v.Kind() == reflect.Pointer && !v.IsNil() && v.Type().Elem().Size() > 0
}

// lingers reports whether goroutines with the given label keep running.
func lingers(label string) bool {
	for range lingerChecks {
		var profile strings.Builder
		_ = pprof.Lookup("goroutine").WriteTo(&profile, 1) // a Builder does not fail
		if !strings.Contains(profile.String(), strconv.Quote(label)) {
			return false
		}
		time.Sleep(lingerPause)
	}
	return true
}
