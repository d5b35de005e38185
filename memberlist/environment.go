package memberlist

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/swim-go/swim/interop"
)

// What the original does not have is set by environment variables, since a
// program with another field in its Config would not compile without the line.
const (
	watchVariable = "SWIM_WATCH"
	healVariable  = "SWIM_HEAL"
	labelVariable = "SWIM_ANY_LABEL"
	stateVariable = "SWIM_STATE_BYTES"
)

// environment has their values.
type environment struct {
	watch      string // auto, swim, all or off
	heal       bool
	anyLabel   bool // SkipInboundLabelCheck accepts labels, as in Grafana's fork
	stateBytes int  // 0 for the default
}

func readEnvironment() (e environment, err error) {
	watch, watchErr := oneOf(watchVariable, "auto", "swim", "all", "off")
	heal, healErr := oneOf(healVariable, "on", "off")
	anyLabel, labelErr := oneOf(labelVariable, "off", "on")
	e.watch, e.heal, e.anyLabel = watch, heal == "on", anyLabel == "on"
	if text := os.Getenv(stateVariable); text != "" {
		if e.stateBytes, err = strconv.Atoi(text); err != nil || e.stateBytes < 1 || e.stateBytes > interop.MaxStateBytes {
			err = fmt.Errorf("the environment variable %s is %q; use a number of bytes from 1 to %d",
				stateVariable, text, interop.MaxStateBytes)
		}
	}
	return e, errors.Join(watchErr, healErr, labelErr, err)
}

// oneOf returns the value of a variable. The first of values is the default.
func oneOf(variable string, values ...string) (string, error) {
	value := cmp.Or(os.Getenv(variable), values[0])
	if !slices.Contains(values, value) {
		return "", fmt.Errorf("the environment variable %s is %q; use %s", variable, value, strings.Join(values, " or "))
	}
	return value, nil
}

// searchTime returns the time for which a node looks for a failed member, or 0
// for the default of swim. Without healing, that is as long as the original
// gossips to it.
func (e environment) searchTime(c *Config) time.Duration {
	if e.heal {
		return 0
	}
	return min(max(cmp.Or(c.GossipToTheDeadTime, 30*time.Second), time.Second), 24*time.Hour)
}
