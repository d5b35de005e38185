package status

import (
	"context"
	"encoding/json"
	"math"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
)

// reportWith makes node-1 answer with a view, and returns what node-0 reports.
func (c *cluster) reportWith(view []byte) (r Report) {
	c.statuses[1].queries.Handle(viewQuestion, func(context.Context, swim.Member, []byte) ([]byte, error) { return view, nil })
	time.Sleep(reportAge)
	h := c.statuses[0].Control()
	page, report := request(h, "GET", "/", ""), request(h, "GET", "/v1/examine", "")
	if err := json.Unmarshal(report.Body.Bytes(), &r); err != nil || report.Code != 200 || page.Code != 200 {
		c.t.Fatalf("%s: statuses %d and %d, %v", view, page.Code, report.Code, err)
	}
	return r
}

func TestMalformedViewIsNamed(t *testing.T) {
	bubble(t, 3, nil, func(t *testing.T, c *cluster) {
		for _, view := range []string{
			`{"name":"node-1","peers":[{"name":"node-0"}]}`, `{"name":"node-1","peers":[null]}`,
			`{"name":"node-1","now":"2026-01-01T00:00:00+24:00"}`, `{"name":"node-2"}`, `null`, `{`,
		} {
			r := c.reportWith([]byte(view))
			named := slices.ContainsFunc(r.Findings, func(f Finding) bool { return strings.Contains(f.Text, "node-1 answered with a malformed") })
			if len(r.Views) != 2 || !slices.Equal(r.Silent, []string{"node-1"}) || !named {
				t.Errorf("%s: %+v", view, r)
			}
		}
	})
}

func TestNoViewBreaksTheReport(t *testing.T) {
	bubble(t, 3, nil, func(t *testing.T, c *cluster) {
		for _, seed := range testenv.Seeds(30, 1000) {
			var v View
			scramble(reflect.ValueOf(&v).Elem(), rand.New(rand.NewPCG(seed, 0)))
			v.Name, v.Findings = "node-1", slices.DeleteFunc(v.Findings, func(f Finding) bool { return !f.plausible() })
			view, _ := json.Marshal(v)
			if r := c.reportWith(view); len(r.Views) != 3 {
				t.Errorf("seed %d: %s: %+v", seed, view, r)
			}
		}
	})
}

// scramble gives all fields of v unlikely values.
func scramble(v reflect.Value, r *rand.Rand) {
	texts := []string{"", "node-0", "node-1", "node-2", "KEY", "UnknownKey", "Certificate", "Refused", "\x00\u202e", "[:", "%s"}
	number := []int64{0, 0, 1, -1, 100, math.MaxInt64, math.MinInt64}[r.IntN(7)]
	switch {
	case v.Type() == reflect.TypeFor[swim.State]():
		v.Set(reflect.ValueOf([]swim.State{swim.Alive, swim.Alive, swim.Suspect, swim.Failed, swim.Left}[r.IntN(5)]))
	case v.Type() == reflect.TypeFor[time.Time]():
		v.Set(reflect.ValueOf(time.Now().UTC().Add(time.Duration(number))))
	case v.Kind() == reflect.Struct:
		for _, field := range v.Fields() {
			scramble(field, r)
		}
	case v.Kind() == reflect.Slice:
		for i := range r.IntN(5) {
			v.Set(reflect.Append(v, reflect.Zero(v.Type().Elem())))
			scramble(v.Index(i), r)
		}
	case v.Kind() == reflect.String:
		v.SetString(texts[r.IntN(len(texts))])
	case v.Kind() == reflect.Bool:
		v.SetBool(r.IntN(2) == 0)
	default:
		v.Set(reflect.ValueOf(number).Convert(v.Type()))
	}
}
