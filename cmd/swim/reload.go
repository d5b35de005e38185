package main

import (
	"context"
	"crypto/tls"
	"errors"
	"log/slog"
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/control"
	"github.com/swim-go/swim/internal/files/secret"
	"github.com/swim-go/swim/security"
	"github.com/swim-go/swim/transport"
)

// reloadable has the parts of an agent that only a reload changes.
type reloadable struct {
	reloading sync.Mutex // one reload at a time
	level     slog.LevelVar
	tls       *transport.TLS // nil with another transport
}

// reloaded is the response to POST /v1/reload.
type reloaded struct {
	// Applied has those of "keys", "certificates", "tags", "log level" and
	// "handlers" that the agent has read again and now uses.
	Applied []string `json:"applied"`
	// Restart has the flags that differ from those of the running agent.
	Restart  []string  `json:"restart"`
	Warnings []warning `json:"warnings,omitempty"`
}

func reloadCommand(c *call) func(context.Context, []string) error {
	return func(ctx context.Context, args []string) error {
		if err := want(args, 0, 0, "reload"); err != nil {
			return err
		}
		var r reloaded
		if err := c.ask(ctx, "/v1/reload", struct{}{}, &r); err != nil {
			return err
		}
		if c.json {
			return c.print(r)
		}
		c.printf("applied: %s\n", strings.Join(r.Applied, ", "))
		if len(r.Restart) > 0 {
			c.printf("needs a restart: %s\n", strings.Join(r.Restart, ", "))
		}
		for _, w := range r.Warnings {
			c.printf("warning: %s: %s; %s\n", w.Flag, w.Problem, w.Remedy)
		}
		return nil
	}
}

// serveReload serves POST /v1/reload.
func (a *agent) serveReload(context.Context, *struct{}) (reloaded, error) {
	r, err := a.reload()
	if err != nil {
		err = &control.Error{Status: http.StatusUnprocessableEntity, Err: errors.New(secret.HideKeys(err.Error()) + "; nothing was changed")}
	}
	return r, err
}

// reload reads all files again, and logs the result.
func (a *agent) reload() (reloaded, error) {
	a.reloading.Lock()
	defer a.reloading.Unlock()
	next, err := a.options.reread()
	var r reloaded
	if err == nil {
		r.Applied, err = a.apply(next)
	}
	if err != nil {
		a.log.Error("the reload failed: nothing was changed", "error", secret.HideKeys(err.Error()))
		return r, err
	}
	next.reviewScripts(a.options)
	r.Restart, r.Warnings = a.needRestart(next), next.warnings
	for _, part := range r.Applied {
		a.log.Info("reloaded the " + part)
	}
	next.logWarnings(a.log)
	if len(r.Restart) > 0 {
		a.log.Warn("changed settings need a restart", "flags", strings.Join(r.Restart, " "))
	}
	return r, nil
}

// apply makes the agent use the parts of next that can change while it runs,
// and returns their names. After an error, nothing has changed.
func (a *agent) apply(next *options) (applied []string, err error) {
	// Check everything, also the settings for the next start.
	cfg, err := next.config(a.log)
	if err != nil {
		return nil, err
	}
	// A rotation writes to the first path, so another one needs a restart.
	keyFile := a.options.keyFile
	hasKeys := a.keys != nil && (next.keyFile == keyFile || fileExists(keyFile))
	if hasKeys {
		if _, err := security.LoadKeyring(keyFile); err != nil {
			return nil, withFlags(err)
		}
	}
	var credentials *tls.Config
	if a.reloadsTLS(next) {
		if credentials, _, err = next.readTLS(a.node.Local().Name); err != nil {
			return nil, err
		}
	}

	// Only the running node knows whether the tags fit, so they come first.
	before := a.node.Local().Meta
	if err := a.node.SetMeta(cfg.Meta); err != nil {
		return nil, withFlags(&swim.ConfigError{Field: "Meta", Err: err})
	}
	if hasKeys {
		if err := a.keys.Reload(keyFile); err != nil { // the file has changed meanwhile
			_ = a.node.SetMeta(before)
			return nil, withFlags(err)
		}
		applied = append(applied, "keys")
	}
	if credentials != nil && a.tls.SetTLS(credentials) == nil {
		a.logCertificate(credentials)
		applied = append(applied, "certificates")
	}
	a.level.Set(next.logLevel)
	a.post.scripts.Set(next.scripts, next.handlerTimeout)
	return append(applied, "tags", "log level", "handlers"), nil
}

// reloadsTLS reports whether a reload reads the certificates of next.
func (a *agent) reloadsTLS(next *options) bool {
	return a.tls != nil && next.transport == "tls"
}

// needRestart returns the flags of next that the agent does not run with.
func (a *agent) needRestart(next *options) []string {
	exempt := []string{"tag", "log-level", "handler", "handler-timeout", "json", "timeout"} // the last two do nothing
	if a.reloadsTLS(next) {
		exempt = append(exempt, "tls-cert", "tls-key", "tls-ca")
	}
	flags := []string{}
	for _, name := range slices.Sorted(maps.Keys(next.values)) {
		if old := a.options.values[name]; old != nil && old.String() != next.values[name].String() && !slices.Contains(exempt, name) {
			flags = append(flags, "-"+name)
		}
	}
	return flags
}

func (o *sources) logWarnings(log *slog.Logger) {
	for _, w := range o.warnings {
		if w.always || log.Enabled(context.Background(), slog.LevelWarn) {
			warnAtAnyLevel(log.Handler(), w.Problem, "flag", w.Flag, "remedy", w.Remedy)
		}
	}
}
