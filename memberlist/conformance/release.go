package main

import (
	"archive/zip"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"
)

const rootModule = "github.com/swim-go/swim"

// release serves the next version of both modules from a folder, as a module proxy
// would, and does what a user does: it adds the replace line to a program that uses
// memberlist. The program has to do the same before and after.
func release(options) error {
	dir, err := os.MkdirTemp("", "conformance")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	root, err := filepath.Abs("../..")
	if err != nil {
		return err
	}
	// Both have the version that the go.mod of the module memberlist requires.
	version, err := command("..", "go", "list", "-m", "-f", "{{.Version}}", rootModule)
	if err != nil {
		return err
	}
	version = strings.TrimSpace(version)
	for module, folder := range map[string]string{rootModule: ".", rootModule + "/memberlist": "memberlist"} {
		if err := publish(filepath.Join(dir, "proxy"), module, version, filepath.Join(root, folder)); err != nil {
			return err
		}
	}
	program := filepath.Join(dir, "program")
	if err := os.CopyFS(program, os.DirFS("testdata/program")); err != nil {
		return err
	}
	run := func(line string) (string, error) {
		c := exec.Command("sh", "-c", line)
		c.Dir, c.Env = program, userEnvironment(dir)
		out, err := c.CombinedOutput()
		if err != nil {
			err = fmt.Errorf("%s: %w\n%s", line, err, out)
		}
		return string(out), err
	}
	theirs, ours := theirPath, ourPath+"@"+version
	var outputs []string
	for _, line := range []string{
		"go mod init example.org/program && go get " + theirs + "@v0.7.0 && go mod tidy && go build -o before",
		"go mod edit -replace=" + theirs + "=" + ours + " && go mod tidy && go build -o after",
		"./before", "./after",
	} {
		began := time.Now()
		out, err := run(line)
		if err != nil {
			return err
		}
		fmt.Printf("$ %s    # %.0f s\n", line, time.Since(began).Seconds())
		outputs = append(outputs, out)
	}
	if before, after := outputs[2], outputs[3]; before != after {
		return fmt.Errorf("the program prints something else over swim: %s\nand before: %s", after, before)
	}
	fmt.Printf("the program prints the same %d lines over both\n", strings.Count(outputs[3], "\n"))
	return nil
}

// userEnvironment returns the environment of a user who has nothing of swim yet.
// Other modules come from the cache of this user, if they are there.
func userEnvironment(dir string) []string {
	value := func(name string) string {
		out, _ := exec.Command("go", "env", name).Output()
		return strings.TrimSpace(string(out))
	}
	return append(os.Environ(),
		"GOPROXY=file://"+filepath.Join(dir, "proxy")+",file://"+value("GOMODCACHE")+"/cache/download,"+value("GOPROXY"),
		"GOMODCACHE="+filepath.Join(dir, "modules"), "GOFLAGS=-modcacherw", "GONOSUMDB="+rootModule, "GOWORK=off")
}

// publish adds the module in a folder of this repository to a folder that serves as
// a module proxy. Modules inside of it are not part of it.
func publish(proxy, module, version, folder string) error {
	versions := filepath.Join(proxy, filepath.FromSlash(module), "@v")
	if err := os.MkdirAll(versions, 0o755); err != nil {
		return err
	}
	list, err := command(folder, "git", "ls-files", "--cached", "--others", "--exclude-standard")
	if err != nil {
		return err
	}
	files := strings.Split(strings.TrimSpace(list), "\n")
	var inner []string
	for _, f := range files {
		if nested, ok := strings.CutSuffix(f, "/go.mod"); ok {
			inner = append(inner, nested+"/")
		}
	}
	archive, err := os.Create(filepath.Join(versions, version+".zip"))
	if err != nil {
		return err
	}
	defer archive.Close()
	w := zip.NewWriter(archive)
next:
	for _, f := range files {
		for _, folder := range inner {
			if strings.HasPrefix(f, folder) {
				continue next
			}
		}
		if err := add(w, module+"@"+version+"/"+f, filepath.Join(folder, f)); err != nil {
			return err
		}
	}
	if err := w.Close(); err != nil {
		return err
	}
	requirements, err := os.ReadFile(filepath.Join(folder, "go.mod"))
	if err != nil {
		return err
	}
	if err := os.WriteFile(filepath.Join(versions, version+".mod"), requirements, 0o600); err != nil {
		return err
	}
	info := fmt.Sprintf(`{"Version": %q, "Time": %q}`, version, time.Now().UTC().Format(time.RFC3339))
	return os.WriteFile(filepath.Join(versions, version+".info"), []byte(info), 0o600)
}

func add(w *zip.Writer, name, path string) error {
	content, err := os.Open(path)
	if os.IsNotExist(err) { // removed, and not committed yet
		return nil
	}
	if err != nil {
		return err
	}
	defer content.Close()
	entry, err := w.Create(name)
	if err != nil {
		return err
	}
	_, err = io.Copy(entry, content)
	return err
}
