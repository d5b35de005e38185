package main

import (
	"flag"
	"fmt"
	"reflect"
	"strings"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/core/params"
	"github.com/swim-go/swim/internal/protocol"
)

// tuning is the flag for a field of swim.Timing or swim.Limits.
type tuning struct{ field, flag, usage string }

var tunings = []tuning{
	{"Timing.ProbeInterval", "probe-interval", "`time` between two probes"},
	{"Timing.ProbeTimeout", "probe-timeout", "`time` after which a probe is repeated through other members; keep it above the longest round trip. With the presets local and lan, the default is at most half of -probe-interval"},
	{"Timing.IndirectProbes", "indirect-probes", "`number` of members that repeat a probe, or -1 for none"},
	{"Timing.GossipInterval", "gossip-interval", "`time` between two packets of updates, or -1 for off"},
	{"Timing.GossipFanout", "gossip-fanout", "`number` of members that each packet of updates goes to"},
	{"Timing.RetransmitMult", "retransmit-mult", "`factor` for how often an update is sent; increase it for lossy networks"},
	{"Timing.SuspicionMult", "suspicion-mult", "`factor` for the time that a suspect has to respond; increase it if healthy members fail on overloaded hosts"},
	{"Timing.ReturnDelay", "return-delay", "`time` that this member waits before it returns, after it was declared failed repeatedly, or -1 for none"},
	{"Timing.ReconnectInterval", "reconnect-interval", "`time` for one round of pings to failed members, or -1 for off"},
	{"Timing.SyncInterval", "sync-interval", "`time` between two comparisons of the member list, or -1 for off; only these comparisons find all updates that gossip missed"},
	{"Timing.SeedInterval", "seed-interval", "`time` between two look-ups of the seeds, or -1 for off"},
	{"Timing.ForgetAfter", "forget-after", "`time` for which failed and departed members are listed"},
	{"Timing.DisableCrashDetection", "disable-crash-detection", "do not keep the idle connections by which members notice a crash at once"},
	{"Timing.PauseGrace", "pause-grace", "longest `time` that a process can pause without failing, or -1 for none; it does not cover a paused virtual machine"},
	{"Timing.OutageGrace", "outage-grace", "longest `time` that a member can be silent without failing, as in a network outage or a paused virtual machine, or 0 for none; a vanished host is reported only after it"},
	{"Limits.PacketBytes", "packet-bytes", "maximum `bytes` of a packet; in a tunnel, its MTU minus 48"},
	{"Limits.StreamBytes", "stream-bytes", "maximum `bytes` of a message over a stream; the list of all members has to fit"},
	{"Limits.PayloadBytes", "payload-bytes", "maximum `bytes` of a broadcast, a query or an answer"},
	{"Limits.BroadcastBytes", "broadcast-bytes", "`bytes` of memory for broadcasts that are queued, or kept for members that missed them"},
	{"Limits.Members", "max-members", "maximum `number` of members, including failed and departed ones"},
	{"Limits.Streams", "max-streams", "maximum `number` of streams at a time in each direction; if set, it includes those that are kept for messages"},
	{"Limits.StreamTimeout", "stream-timeout", "maximum `time` of a request over a stream"},
	{"Limits.MemberRate", "member-rate", "maximum `number` of packets a second from each member, or -1 for no limit"},
	{"Limits.SourceRate", "source-rate", "maximum `number` of packets a second from each host that is not known to be a member, or -1 for no limit"},
	{"Limits.StreamRate", "stream-rate", "maximum `number` of streams a second from each unknown host, or -1 for no limit; a host with a member gets four times as many"},
}

// presetTimings has the presets that change the timing of the library.
var presetTimings = map[string]swim.Timing{"wan": swim.WAN(), "fast": swim.Fast()}

// libraryDefaults has the values that the library gives to zero fields. Only the
// help uses them.
var libraryDefaults = swim.Config{Timing: swim.Timing(params.LAN().Timing), Limits: swim.Limits(protocol.DefaultLimits())}

// defaults returns the default for the help, followed by the value under each
// preset that changes it.
func (t tuning) defaults() string {
	usual := t.format(&libraryDefaults)
	text := usual
	for _, preset := range []string{"wan", "fast"} {
		if value := t.format(&swim.Config{Timing: presetTimings[preset], Limits: libraryDefaults.Limits}); value != usual {
			text += fmt.Sprintf("; %s with -preset %s", value, preset)
		}
	}
	return text
}

// format returns the field in cfg as a user writes it: 1h, not 1h0m0s.
func (t tuning) format(cfg *swim.Config) string {
	return strings.NewReplacer("h0m0s", "h", "m0s", "m").Replace(fmt.Sprint(t.in(cfg)))
}

// in returns the field in cfg.
func (t tuning) in(cfg *swim.Config) reflect.Value {
	group, name, _ := strings.Cut(t.field, ".")
	return reflect.ValueOf(cfg).Elem().FieldByName(group).FieldByName(name)
}

// addTunings adds the flags that set the fields of tuned.
func addTunings(f *flag.FlagSet, tuned *swim.Config) {
	for _, t := range tunings {
		switch field := t.in(tuned).Addr().Interface().(type) {
		case *time.Duration:
			if t.in(&libraryDefaults).IsZero() {
				f.Var((*optionalDuration)(field), t.flag, t.usage)
			} else {
				f.Var((*duration)(field), t.flag, t.usage)
			}
		case *int:
			f.Var((*count)(field), t.flag, t.usage)
		case *bool:
			f.BoolVar(field, t.flag, false, t.usage)
		}
	}
}

// tune copies the fields that are set in tuned to cfg, over those of a preset.
func tune(cfg, tuned *swim.Config) {
	for _, t := range tunings {
		if value := t.in(tuned); !value.IsZero() {
			t.in(cfg).Set(value)
		}
	}
}
