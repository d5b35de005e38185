package status

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/swim-go/swim"
)

// difference compares a value among views. It returns the members whose value is
// not the most common one, and a text such as "2 on eva, but 1 on the other 4
// members". It returns no members if all agree.
func difference(views []*View, read func(*View) string) (odd []string, text string) {
	holders := make(map[string][]string)
	for _, v := range views {
		value := read(v)
		holders[value] = append(holders[value], v.Name)
	}
	if len(holders) < 2 {
		return nil, ""
	}
	values := slices.SortedFunc(maps.Keys(holders), func(a, b string) int {
		return cmp.Or(len(holders[b])-len(holders[a]), cmp.Compare(a, b))
	})
	var parts, unlisted []string
	for i, value := range values[1:] {
		if odd = append(odd, holders[value]...); i < maxAlike {
			parts = append(parts, fmt.Sprintf("%.200s on %s", value, list(holders[value])))
		} else {
			unlisted = append(unlisted, holders[value]...)
		}
	}
	if len(unlisted) > 0 {
		parts = append(parts, "different again on "+list(unlisted))
	}
	rest := holders[values[0]]
	most := rest[0]
	if len(rest) > 1 {
		most = fmt.Sprintf("the other %d members", len(rest))
	}
	slices.SortFunc(odd, compareNames)
	return odd, fmt.Sprintf("%s, but %.200s on %s", strings.Join(parts, ", "), values[0], most)
}

// unreported stands for a value that a member does not have, or that its
// program has not put into Options.
const unreported = "not reported"

func findKeys(e *examination) {
	for _, v := range e.Views {
		if v.Rotating != "" {
			e.find("KEYS", fmt.Sprintf("a rotation to key %s has not ended", v.Rotating),
				"if no rotation is running, finish this one"+e.advice(" at the agent that began it", ": swim keys rotate"), v.Name)
			return
		}
	}
	const rotate = "finish the rotation: swim keys rotate"
	ids := func(v *View) string {
		return cmp.Or(strings.Join(slices.Sorted(slices.Values(v.Keys)), " "), unreported)
	}
	if names, text := difference(e.Views, ids); len(names) > 0 {
		e.find("KEYS", "the keys are "+text, e.advice("give all members the same keys, and pass them in status.Options.Keys", rotate), names...)
		return
	}
	primary := func(v *View) string {
		if len(v.Keys) == 0 {
			return unreported
		}
		return v.Keys[0]
	}
	if names, text := difference(e.Views, primary); len(names) > 0 {
		e.find("KEYS", "the key that encrypts is "+text, e.advice("call Keyring.Use with the same key on all members", rotate), names...)
	}
	if names, text := difference(e.Views, func(v *View) string { return quoted(v.Sealing) }); len(names) > 0 {
		e.note("SEALER", "the stage of encryption is "+text, "finish introducing encryption: take all members to the same stage", names...)
	}
}

// quoted returns the text of a member in quotes, or unreported.
func quoted(text string) string {
	if text == "" {
		return unreported
	}
	return strconv.Quote(text)
}

// maxSkew is the difference of two clocks that is reported. An answer is up to
// a few seconds old.
const maxSkew = 10 * time.Second

func findClocks(e *examination) {
	report := e.find
	if e.guest() { // its protocol has no times
		report = e.note
	}
	for _, v := range e.Views {
		if d := v.Now.Sub(e.At).Round(time.Second); d.Abs() > maxSkew {
			report("CLOCK", fmt.Sprintf("the clocks of %s and %s differ by %s", v.Name, e.By, d.Abs()),
				"synchronize both clocks"+e.either(": a Sealer rejects messages from clocks that differ by minutes", ""), v.Name)
		}
	}
}

// timingFields has the fields of swim.Timing in an answer, by name.
type timingFields map[string]json.RawMessage

// noteTiming records the fields of Timing in the answer of a member, unless it
// has all of them. A member of an earlier version has fewer.
func (r *Report) noteTiming(name string, answer []byte) {
	var view struct{ Timing timingFields }
	if json.Unmarshal(answer, &view) != nil || len(view.Timing) >= reflect.TypeFor[swim.Timing]().NumField() {
		return
	}
	if r.timings == nil {
		r.timings = make(map[string]timingFields)
	}
	r.timings[name] = view.Timing
}

// viewsWith returns the views of the members whose version has a field of Timing.
// All count for OutageGrace: a member without it defeats the grace of the others.
func (r *Report) viewsWith(field string) []*View {
	return slices.DeleteFunc(slices.Clone(r.Views), func(v *View) bool {
		fields, partial := r.timings[v.Name]
		return partial && fields[field] == nil && field != "OutageGrace"
	})
}

// findSettings reports members with another timing, which suspect others too
// early or too late.
func findSettings(e *examination) {
	var fields, texts, members []string
	timing := reflect.TypeFor[swim.Timing]()
	for i := range timing.NumField() {
		value := func(v *View) string {
			if field := reflect.ValueOf(v.Timing).Field(i); !field.CanInt() || field.Int() >= 0 {
				return fmt.Sprint(field)
			}
			return "off"
		}
		field := e.either(timing.Field(i).Name, guestSettings[timing.Field(i).Name])
		if names, text := difference(e.viewsWith(timing.Field(i).Name), value); len(names) > 0 && field != "" {
			field = e.either("Timing.", "Config.") + field
			fields, texts, members = append(fields, field), append(texts, field+" is "+text), append(members, names...)
		}
	}
	if len(fields) == 0 {
		return
	}
	same := fields[0]
	if len(fields) > 1 {
		same = e.either(e.advice("Config.Timing", "-preset and timing flags"), "values")
	}
	slices.SortFunc(members, compareNames)
	e.find("SETTINGS", strings.Join(texts, "; "), "use the same "+same+" on all members", slices.Compact(members)...)
}

func findVersions(e *examination) {
	if names, text := difference(e.Views, func(v *View) string { return quoted(v.Version) }); len(names) > 0 {
		e.note("VERSION", "the version of the program is "+text, "finish the upgrade", names...)
	}
}

func findMute(e *examination) {
	if len(e.Mute) == 0 {
		return
	}
	views, next := "their views", "they run memberlist or an earlier swim; build them with this version"
	if len(e.Mute) == 1 {
		views, next = "its view", "it runs memberlist or an earlier swim; build it with this version"
	}
	e.note("MUTE", list(e.Mute)+" cannot report "+views, e.either("call status.New of package ops/status in each program, with the Queries of its node", next), e.Mute...)
}
