// Migration shows how a program that used hashicorp/memberlist looks with swim:
// metadata, a table of services, a check of new members, and a graceful end.
// docs/migration.md maps the names.
package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"net"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/registry"
	"github.com/swim-go/swim/tags"
)

func main() {
	ctx := context.Background()
	ann := start(ctx, "ann", "production")
	seed := ann.node.Local().Addr
	bob := start(ctx, "bob", "production", seed)

	check(ann.services.Set("web", "10.0.0.1:80"))
	fmt.Println("bob sees that web is offered by", bob.await(ctx, "web", 1))
	check(bob.services.SetAll(map[string]string{"web": "10.0.0.2:80", "mail": "10.0.0.2:25"}))

	cid := start(ctx, "cid", "production", seed)
	fmt.Println("cid joined later: web is offered by", cid.await(ctx, "web", 2))

	eve, err := swim.Start(config("eve", "staging"))
	check(err)
	var refused *swim.RefusedError
	if errors.As(eve.Join(ctx, seed), &refused) {
		fmt.Println("eve was rejected:", refused.Reason)
	}

	check(stop(ctx, bob.node))
	fmt.Println("bob left: web is offered by", cid.await(ctx, "web", 1))
}

// member is a node, and the services that all members offer.
type member struct {
	node     *swim.Node
	services *registry.Registry
}

// start replaces Create and Join.
func start(ctx context.Context, name, env string, seeds ...string) member {
	services := registry.New(nil, registry.Options{})
	cfg := config(name, env)
	cfg.Delegate = services.Delegate() // was a Delegate with broadcasts and state
	node, err := swim.Start(cfg)
	check(err)
	check(node.Join(ctx, seeds...))
	return member{node, services}
}

// config replaces DefaultLANConfig and the fields set on it.
func config(name, env string) swim.Config {
	return swim.Config{
		Name:  name,
		Bind:  "127.0.0.1:0",                              // memberlist's default is ":7946"
		Meta:  tags.Encode(map[string]string{"env": env}), // was Delegate.NodeMeta
		Admit: admitOnly(env),                             // was AliveDelegate
	}
}

// stop replaces Leave and Shutdown.
func stop(ctx context.Context, node *swim.Node) error {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	return errors.Join(node.Leave(ctx), node.Close())
}

// admitOnly accepts members of one environment.
func admitOnly(env string) func(swim.Member, string) error {
	return func(m swim.Member, _ string) error {
		if got := tags.Get(m.Meta, "env"); got != env {
			return fmt.Errorf("environment is %q, want %q", got, env)
		}
		return nil
	}
}

// seedsOf returns a Config.Discover that finds other nodes on the hosts that
// memberlist knows, while both run side by side: hosts returns the Addr of each
// of its Members.
func seedsOf(hosts func() []net.IP) func(context.Context) ([]string, error) {
	return func(context.Context) ([]string, error) {
		var seeds []string
		for _, ip := range hosts() {
			seeds = append(seeds, net.JoinHostPort(ip.String(), "7956")) // memberlist uses 7946
		}
		return seeds, nil
	}
}

// await returns the members that offer a service, as soon as they are n.
func (m member) await(ctx context.Context, service string, n int) (names []string) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	for changes := m.services.Changes(ctx, service); ; <-changes {
		names = names[:0]
		for e := range m.services.Lookup(service) {
			names = append(names, e.Owner)
		}
		if len(names) == n {
			return names
		}
	}
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
