package main

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"
)

// agentTime is the maximum time for which an agent runs.
const agentTime = 2 * time.Minute

var (
	routePattern = regexp.MustCompile(`"((?:GET|POST|PUT|PATCH|DELETE) /[\w/.-]*)(?:\{\$\})?"`)
	metricLabel  = regexp.MustCompile(`\w+="[^"]*"`)
)

// routesIn returns the HTTP patterns in the source of a tree. Only a running
// agent can tell which of them it serves, and where.
func routesIn(tree string) (routes []string, err error) {
	err = filepath.WalkDir(tree, func(name string, _ fs.DirEntry, err error) error {
		if err != nil || filepath.Ext(name) != ".go" || strings.HasSuffix(name, "_test.go") {
			return err
		}
		source, err := os.ReadFile(name)
		for _, match := range routePattern.FindAllSubmatch(source, -1) {
			routes = append(routes, string(match[1]))
		}
		return err
	})
	slices.Sort(routes)
	return slices.Compact(routes), err
}

// served runs program as an agent, and returns the routes that it serves at its
// port and at its socket, the top fields of their responses, and its metrics.
// It leaves out optional fields, which can differ from run to run.
func served(program string, routes, optional []string) (lines []string, err error) {
	dir, err := os.MkdirTemp("", "swim") // short enough for a socket
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	socket := filepath.Join(dir, "s")
	ctx, cancel := context.WithTimeout(context.Background(), agentTime)
	defer cancel()
	agent := exec.CommandContext(ctx, program, "agent", "-bind", "127.0.0.1:0", "-http", "127.0.0.1:0", "-socket", socket, "-log", "json")
	log, err := agent.StderrPipe()
	if err != nil {
		return nil, err
	}
	if err := agent.Start(); err != nil {
		return nil, err
	}
	defer func() {
		cancel()
		_ = agent.Wait() // it was killed
	}()
	port, err := pageAddr(log)
	if err != nil {
		return nil, err
	}
	const leave = "POST /v1/leave" // comes last, since it ends the agent
	routes = append(missing(routes, []string{leave}), leave)
	for _, l := range []listener{{"-http", "tcp", port}, {"-socket", "unix", socket}} {
		for _, route := range routes {
			found, err := l.request(ctx, route, optional)
			if err != nil {
				return nil, fmt.Errorf("%s at %s: %w", route, l.flag, err)
			}
			lines = append(lines, found...)
		}
	}
	slices.Sort(lines)
	return slices.Compact(lines), nil
}

// pageAddr reads the log of an agent until it has the address of -http.
func pageAddr(log io.Reader) (string, error) {
	var seen strings.Builder
	for lines := bufio.NewScanner(io.TeeReader(log, &seen)); lines.Scan(); {
		var record struct{ Msg, Addr string }
		if json.Unmarshal(lines.Bytes(), &record) == nil && record.Msg == "serving the status page" {
			return record.Addr, nil
		}
	}
	return "", fmt.Errorf("the agent has not logged the address of its status page:\n%s", &seen)
}

// listener is a place at which an agent serves HTTP.
type listener struct{ flag, network, addr string }

// request returns the lines of [served] for one route.
func (l listener) request(ctx context.Context, route string, optional []string) ([]string, error) {
	method, path, _ := strings.Cut(route, " ")
	request, err := http.NewRequestWithContext(ctx, method, "http://localhost"+path, strings.NewReader("{}"))
	if err != nil {
		return nil, err
	}
	client := http.Transport{DisableKeepAlives: true, DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, l.network, l.addr)
	}}
	response, err := client.RoundTrip(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	lines := []string{route + " at " + l.flag}
	switch status, hasJSON := response.StatusCode, strings.HasPrefix(response.Header.Get("Content-Type"), "application/json"); {
	case status == http.StatusNotFound || status == http.StatusMethodNotAllowed:
		// A handler may lack a member. The routers of earlier versions respond in text.
		if text, err := io.ReadAll(response.Body); !hasJSON || strings.Contains(string(text), "swim: no route ") {
			return nil, err
		}
	case path == "/metrics":
		text, err := io.ReadAll(response.Body)
		return append(lines, metricNames(string(text))...), err
	case hasJSON && status == http.StatusOK:
		body, err := io.ReadAll(response.Body)
		prefix, fields := topFields(body)
		for _, field := range missing(fields, optional) {
			lines = append(lines, "response to "+route+": "+prefix+field)
		}
		return lines, err
	}
	return lines, nil
}

// topFields returns the keys of a JSON object, or of the first object in a list.
func topFields(body []byte) (prefix string, keys []string) {
	var list []json.RawMessage
	if json.Unmarshal(body, &list) == nil && len(list) > 0 {
		prefix, body = "[].", list[0]
	}
	var fields map[string]json.RawMessage
	_ = json.Unmarshal(body, &fields) // other values have no keys
	return cmp.Or(prefix, "."), slices.Collect(maps.Keys(fields))
}

// metricNames returns the names, types and labels in the text format of
// Prometheus. Each label has a line of its own, so that labels can be added.
func metricNames(text string) (names []string) {
	for line := range strings.Lines(text) {
		if typed, ok := strings.CutPrefix(line, "# TYPE "); ok {
			names = append(names, "metric "+strings.TrimSpace(typed))
		} else if name, labels, ok := strings.Cut(line, "{"); ok && line[0] != '#' {
			for _, label := range metricLabel.FindAllString(labels, -1) {
				names = append(names, "metric "+name+"{"+label+"}")
			}
		}
	}
	return names
}
