// Command node is one member for the command upgrade. It is compiled with two
// versions of swim, so it uses only the API of the older one. Its arguments are
// seeds. It prints its events, and each line of its standard input is a
// broadcast. It leaves at the line "leave", and ends with the input.
package main

import (
	"bufio"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"os"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/security"
	"github.com/swim-go/swim/transport"
)

type listener func(bind string, certificates *tls.Config) (swim.Transport, error)

// transports has all but the default, by their names for -transport.
var transports = map[string]listener{
	"tcp": func(bind string, _ *tls.Config) (swim.Transport, error) {
		return transport.ListenTCP(transport.TCPConfig{Bind: bind})
	},
	"tls": func(bind string, certificates *tls.Config) (swim.Transport, error) {
		return transport.ListenTLS(transport.TLSConfig{TCPConfig: transport.TCPConfig{Bind: bind}, TLS: certificates})
	},
}

func main() {
	cfg := swim.Config{
		Timing: swim.Timing{SuspicionMult: 5}, // for busy machines
		Delegate: swim.DelegateFuncs{
			Event:     func(e swim.Event) { fmt.Println(e.Kind, e.Member.Name) },
			Message:   func(_ swim.Member, payload []byte) { fmt.Println("packet", string(payload)) },
			Broadcast: func(_ swim.Member, _ string, payload []byte) { fmt.Println("received", string(payload)) },
		},
	}
	flag.StringVar(&cfg.Name, "name", "", "the name of the member")
	flag.StringVar(&cfg.Bind, "bind", "127.0.0.1:0", "the address to listen on")
	flag.StringVar(&cfg.Snapshot, "snapshot", "", "the snapshot file")
	keyFile := flag.String("keys", "", "the key file; without one, messages are not sealed")
	over := flag.String("transport", "", "the transport; by default UDP")
	pem := flag.String("certificate", "", "the file with the key, its certificate and the authority, for -transport")
	flag.Parse()
	cfg.Seeds = flag.Args()
	if *keyFile != "" {
		cfg.Sealer = security.NewSealer(keyring(*keyFile))
	}
	if *over != "" {
		t, err := transports[*over](cfg.Bind, certificates(*pem))
		check(err)
		cfg.Bind, cfg.Transport = "", t
	}
	node, err := swim.Start(cfg)
	check(err)
	fmt.Println("started", cfg.Name)
	go report(node)
	lines := bufio.NewScanner(os.Stdin)
	for lines.Scan() && lines.Text() != "leave" {
		check(node.Broadcast(context.Background(), "upgrade", lines.Bytes()))
	}
	check(node.Leave(context.Background()))
	lines.Scan()
	check(node.Close())
}

func certificates(path string) *tls.Config {
	text, err := os.ReadFile(path)
	check(err)
	own, err := tls.X509KeyPair(text, text)
	check(err)
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(text)
	return &tls.Config{Certificates: []tls.Certificate{own}, RootCAs: roots}
}

// keyring loads or creates a key file. It also saves it, so that the next
// process reads a file of this version.
func keyring(path string) *security.Keyring {
	if _, err := os.Stat(path); errors.Is(err, fs.ErrNotExist) {
		check(security.NewKeyring(security.GenerateKey(), security.GenerateKey()).Save(path))
	}
	keys, err := security.LoadKeyring(path)
	check(err)
	check(keys.Save(path))
	return keys
}

// report keeps sending the process ID to all members, because streams would
// hide a broken packet format. It also prints the first drop of plain text.
func report(node *swim.Node) {
	dropped := false
	for range time.Tick(100 * time.Millisecond) {
		for _, m := range node.Members() {
			_ = node.SendPacket(context.Background(), m.Name, fmt.Append(nil, os.Getpid()))
		}
		if !dropped && node.Stats().Drops.Unsealed > 0 {
			dropped = true
			fmt.Println("dropped unsealed")
		}
	}
}

func check(err error) {
	if err != nil {
		fmt.Println("error", err)
		os.Exit(1)
	}
}
