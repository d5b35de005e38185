package main

import (
	"cmp"
	"errors"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/security"
)

const (
	deployed = "../../ops/deploy/"
	unitFile = "systemd/swim.service"
)

// readDeployed returns a file of ops/deploy, with continued lines joined.
func readDeployed(t *testing.T, file string) string {
	t.Helper()
	text, err := os.ReadFile(deployed + file)
	if err != nil {
		t.Fatal(err)
	}
	return strings.NewReplacer("\\\r\n", " ", "\\\n", " ", "\r\n", "\n").Replace(string(text))
}

// allMatches returns the first group of each match of a pattern, in which ^ and $
// stand for the ends of a line. There must be a match.
func allMatches(t *testing.T, text, pattern string) (all []string) {
	t.Helper()
	for _, m := range regexp.MustCompile("(?m)"+pattern).FindAllStringSubmatch(text, -1) {
		all = append(all, m[1])
	}
	if all == nil {
		t.Fatalf("nothing matches %s", pattern)
	}
	return all
}

// The commands and flags in the unit, the manifest and the Dockerfile exist.
func TestDeployedFlagsExist(t *testing.T) {
	flags := regexp.MustCompile(`[ "]-([a-z-]+)`)
	for file, pattern := range map[string]string{
		unitFile:               `^Exec.*/bin/swim (.*)`,
		"kubernetes/swim.yaml": `args: \[(.*)`,
		"Dockerfile":           `^CMD \["(.*)`,
	} {
		found := 0
		for _, line := range allMatches(t, readDeployed(t, file), pattern) {
			command, help := allMatches(t, line, `^(\w+)`)[0], new(testenv.Log)
			if status := run(t.Context(), []string{command, "-h"}, help, help); status != 0 {
				t.Errorf("%s: swim %s -h: exit status %d", file, command, status)
			}
			for _, m := range flags.FindAllStringSubmatch(line, -1) {
				if found++; !regexp.MustCompile(`\n  -` + m[1] + `\s`).MatchString(help.String()) {
					t.Errorf("%s: swim %s has no flag -%s", file, command, m[1])
				}
			}
		}
		if found < 2 {
			t.Errorf("%s: only %d flags found", file, found)
		}
	}
}

// ancient stands for the version of a feature that systemd's NEWS do not
// announce, and that is in the manual of version 247.
const ancient = 0

// systemdSince has the first version of systemd with a feature, from its NEWS.
// A directive that ends in "=" takes any value.
var systemdSince = map[string]int{
	"Description=": ancient, "Wants=": ancient, "After=": ancient, "WantedBy=": ancient,
	"Type=notify": ancient, "ExecStart=": ancient, "ExecReload=": ancient, "SyslogIdentifier=": ancient,
	"Restart=on-failure": ancient, "RestartSec=": ancient, "UMask=": ancient, "SupplementaryGroups=": ancient,
	"PrivateTmp=yes": ancient, "CapabilityBoundingSet=": ancient, "NoNewPrivileges=yes": ancient, "WatchdogSec=": ancient,

	"TimeoutStopSec=":                188,
	"KillMode=mixed":                 209,
	"PrivateDevices=yes":             209,
	"SystemCallArchitectures=native": 209,
	"SystemCallErrorNumber=EPERM":    209,
	"RestrictAddressFamilies=":       211,
	"RuntimeDirectory=":              211,
	"ProtectHome=yes":                214,
	"ProtectHome=read-only":          214,
	"MemoryDenyWriteExecute=":        231,
	"ReadWritePaths=":                231,
	"RestrictRealtime=yes":           231,
	"DynamicUser=yes":                232,
	"ProtectControlGroups=yes":       232,
	"ProtectKernelModules=yes":       232,
	"ProtectKernelTunables=yes":      232,
	"ProtectSystem=strict":           232,
	"RestrictNamespaces=yes":         233,
	"LockPersonality=yes":            235,
	"StateDirectory=":                235,
	"StateDirectoryMode=":            235,
	"%S":                             236,

	"SystemCallFilter=@system-service": 241, // at the latest

	"ProtectHostname=yes":                    242,
	"RestrictSUIDSGID=yes":                   242,
	"OOMPolicy=continue":                     243,
	"ProtectKernelLogs=yes":                  244,
	"ProtectClock=yes":                       245,
	"LoadCredential=":                        247,
	"ProtectProc=invisible":                  247,
	"${CREDENTIALS_DIRECTORY} in ExecStart=": 247,

	"%d": 251,
	// Older versions load such a unit, and fail to start it.
	"${CREDENTIALS_DIRECTORY} in ExecStartPre=": 252,
}

// The unit, and the advice in its comments, use nothing newer than the version
// that it names.
func TestUnitNeedsNoNewerSystemd(t *testing.T) {
	const oldest = 247
	text := readDeployed(t, unitFile)
	if stated := allMatches(t, text, `systemd (\d+) or later`)[0]; stated != strconv.Itoa(oldest) {
		t.Errorf("the unit names version %s, want %d", stated, oldest)
	}
	var features []string
	for _, line := range append(allMatches(t, text, `^\s*(\w+\s*=.*)`), allMatches(t, text, `^#.* ([A-Z][a-z]\w+=[\w/-]+)`)...) {
		name, value, _ := strings.Cut(line, "=")
		if _, anyValue := systemdSince[name+"="]; anyValue {
			line = name + "="
		}
		features = append(append(features, line), regexp.MustCompile(`%.`).FindAllString(value, -1)...)
		for _, variable := range regexp.MustCompile(`\$\{?\w+\}?`).FindAllString(value, -1) {
			features = append(features, variable+" in "+name+"=")
		}
	}
	for _, feature := range features {
		if since, known := systemdSince[feature]; !known {
			t.Errorf("%s is not in systemdSince; look it up in the NEWS of systemd", feature)
		} else if since > oldest {
			t.Errorf("%s needs systemd %d", feature, since)
		}
	}
}

// The Dockerfile builds the image that the manifest runs. test/image.sh in
// ops/deploy runs both.
func TestImageFitsTheManifest(t *testing.T) {
	docker, manifest := readDeployed(t, "Dockerfile"), readDeployed(t, "kubernetes/swim.yaml")
	inDocker := func(pattern string) string { return allMatches(t, docker, pattern)[0] }
	inManifest := func(pattern string) string { return allMatches(t, manifest, pattern)[0] }
	var ports []string
	for _, p := range allMatches(t, manifest, `containerPort: (.*)}`) {
		number, protocol, _ := strings.Cut(p, ", protocol: ")
		ports = append(ports, number+"/"+strings.ToLower(cmp.Or(protocol, "TCP")))
	}
	binary, http := inDocker(`^COPY --from=build /out/swim (\S+)`), inManifest(`name: http, containerPort: (\d+)`)
	for _, c := range []struct{ subject, a, b string }{
		{"version of Go", inDocker(`^FROM golang:(\S+)`), allMatches(t, readDeployed(t, "../../go.mod"), `^go (\d+\.\d+)`)[0]},
		{"name of the image", inDocker(` -t (\S+)`), inManifest(`image: (\S+)`)},
		{"user", inDocker(`^USER (\S+)`), inManifest(`runAsUser: (\d+)`) + ":" + inManifest(`runAsGroup: (\d+)`)},
		{"owner of the socket's folder", inDocker(`--chown=(\S+)`), inDocker(`^USER (\S+)`)},
		{"ports", inDocker(`^EXPOSE (.*)`), strings.Join(ports, " ")},
		{"port of -http in the manifest", inManifest(`-http=:(\d+)`), http},
		{"port of -http in the image", inDocker(`-http=:(\d+)`), http},
		{"port to scrape", allMatches(t, readDeployed(t, "prometheus/scrape.yml"), `targets: .*:(\d+)`)[0], http},
		{"command", path.Base(binary), inManifest(`command: \[(\w+)`)},
		{"entry point", path.Base(binary), inDocker(`^ENTRYPOINT \["(\w+)`)},
		{"folder of the command", path.Dir(binary), inDocker(`^ENV PATH=([^:]+)`)},
		{"folder of the socket in the image", inDocker(`--chown=.* (\S+)$`), path.Dir(systemSocket)},
		{"folder of the socket in the pod", inManifest(`name: run, mountPath: ([^,}]+)`), path.Dir(systemSocket)},
		{"name of the Secret", inManifest(`secretName: ([^,}]+)`), inManifest(`secret generic (\S+)`)},
		{"key file", inManifest(`-key-file=([^,]+)`), inManifest(`name: keys, mountPath: ([^,}]+)`) + "/" + inManifest(`--from-file=(\w+)`)},
		{"label of the PodMonitor", allMatches(t, readDeployed(t, "prometheus/podmonitor.yaml"), `matchLabels: \{(.*?)\}`)[0], inManifest(`metadata: \{labels: \{(.*?)\}`)},
	} {
		if c.a != c.b {
			t.Errorf("%s: %q and %q differ", c.subject, c.a, c.b)
		}
	}
}

// Root owns the files of a Secret, so the agent reads its key by the group.
func TestSecretHasAModeForTheAgent(t *testing.T) {
	manifest := readDeployed(t, "kubernetes/swim.yaml")
	allMatches(t, manifest, `fsGroup: (\d+)`)
	mode, err := strconv.ParseUint(allMatches(t, manifest, `defaultMode: (\d+)`)[0], 0, 32)
	if err != nil || mode&0o040 == 0 {
		t.Fatalf("the group cannot read the mode %#o: %v", mode, err)
	}
	file := filepath.Join(t.TempDir(), "swim")
	if err := errors.Join(os.WriteFile(file, []byte(security.GenerateKey().Secret()), 0o600), os.Chmod(file, os.FileMode(mode))); err != nil {
		t.Fatal(err)
	}
	if _, err := security.LoadKeyring(file); err != nil {
		t.Error(err)
	}
}

// systemd has nothing to complain about.
func TestUnit(t *testing.T) {
	testenv.Long(t)
	analyze, err := exec.LookPath("systemd-analyze")
	if err != nil {
		t.Skip("no systemd-analyze")
	}
	text, err := os.ReadFile(deployed + unitFile)
	if err != nil {
		t.Fatal(err)
	}
	unit := filepath.Join(t.TempDir(), "swim.service")
	installed := strings.ReplaceAll(string(text), "/usr/local/bin/swim", "/bin/true") // which has to exist
	if err := os.WriteFile(unit, []byte(installed), 0o600); err != nil {
		t.Fatal(err)
	}
	if out, err := exec.Command(analyze, "verify", unit).CombinedOutput(); strings.Contains(string(out), "swim.service") { // other lines are about the host
		t.Errorf("%v\n%s", err, out)
	}
}
