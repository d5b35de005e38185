package scenario

import (
	"fmt"
	"slices"
)

// promise is a guarantee of docs/guarantees.md. check returns the first case in
// which a history breaks it, or "".
type promise struct {
	name  string
	check func(*history) string
}

var promises = []promise{
	{"majority-ends", majorityEnds},
	{"majority-needs-standing", majorityNeedsStanding},
	{"majority-returns", majorityReturns},
	{"no-false-failure", noFalseFailure},
	{"pause-is-no-failure", pauseIsNoFailure},
	{"gone-is-dropped", goneIsDropped},
	{"alone-is-known", aloneIsKnown},
	{"leave-is-no-failure", leaveIsNoFailure},
	{"failure-is-told", failureIsTold},
	{"views-agree", func(h *history) string { return h.disagreement }},
	{"cold-start-unites", coldStartUnites},
	{"start-joins", startJoins},
	{"ready-is-prompt", readyIsPrompt},
	{"no-false-conflict", noFalseConflict},
	{"dismissal-spreads", dismissalSpreads},
	{"metadata-spreads", metadataSpreads},
	{"events-add-up", eventsAddUp},
	{"broadcast-once-in-order", broadcastOnceInOrder},
	{"broadcast-or-gap", broadcastOrGap},
	{"broadcast-arrives", broadcastArrives},
	{"send-once-in-order", sendOnceInOrder},
	{"send-nil-is-delivered", sendNilIsDelivered},
	{"send-succeeds", sendSucceeds},
	{"send-is-prompt", sendIsPrompt},
	{"send-keeps-connection", sendKeepsConnection},
	{"query-is-answered", queryIsAnswered},
	{"answer-is-prompt", answerIsPrompt},
	{"registry-one-writer", registryOneWriter},
	{"registry-is-local", registryIsLocal},
	{"registry-in-order", registryInOrder},
	{"registry-lifetime", registryLifetime},
	{"registry-returns", registryReturns},
	{"registry-converges", registryConverges},
	{"registry-changes", registryChanges},
	{"registry-ready", registryReady},
	{"registry-is-bounded", registryIsBounded},
	{"calls-return", callsReturn},
	{"traffic-idles", trafficIdles},
	{"nothing-is-left", nothingIsLeft},
}

// breach is a promise that a run broke.
type breach struct{ promise, how string }

func (b breach) String() string { return b.promise + ": " + b.how }

// check returns the promises that h breaks.
func check(h *history) (broken []breach) {
	if h.unmet != "" {
		broken = append(broken, breach{"expectation", h.unmet})
	}
	for _, p := range promises {
		if how := p.check(h); how != "" {
			broken = append(broken, breach{p.name, how})
		}
	}
	return broken
}

func trafficIdles(h *history) string {
	if h.idleRate > h.idleLimit {
		return fmt.Sprintf("each node sends %.1f times a second, %v after the views agreed", h.idleRate, h.aftermath-idleTime)
	}
	return ""
}

func nothingIsLeft(h *history) string {
	if len(h.leftOver) > 0 {
		return fmt.Sprintf("%v after Close there remain: %s", closeTime, h.leftOver[0])
	}
	return ""
}

// callsOf returns the calls of a method.
func (h *history) callsOf(method string) []*call {
	return slices.DeleteFunc(slices.Clone(h.calls), func(c *call) bool { return c.method != method })
}
