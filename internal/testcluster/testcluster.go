// Package testcluster forms a cluster with the crm commands that an administrator would use. Tests, benchmarks,
// 'crm demo' and 'crm lab' supply the function that runs a command on a node.
package testcluster

import (
	"context"
	"net/netip"
	"strings"
)

// Cluster describes the cluster to form.
type Cluster struct {
	Name  string
	Nodes []Node // the first one creates the cluster and issues the tokens

	// Run runs a command line, which begins with "crm", on a node and returns its output.
	Run func(ctx context.Context, node string, argv ...string) (string, error)
	// Start, if set, starts the daemon of a new member where no service manager does. For the first node, it must
	// return only when the daemon can issue tokens.
	Start func(ctx context.Context, node string) error
}

// Node is a future member.
type Node struct {
	Name      string
	Addresses []string // one for each link
	Observer  bool
	Witness   bool
}

// Hosts are the machines of a lab, such as those of package crm/hosts.
type Hosts interface {
	Address(host string, link int) netip.Addr
	Exec(ctx context.Context, host string, argv ...string) (string, error)
}

// OnHosts describes a cluster of the named hosts, which uses the given number of links.
func OnHosts(name string, lab Hosts, hosts []string, links int) Cluster {
	c := Cluster{Name: name, Run: lab.Exec}
	for _, host := range hosts {
		node := Node{Name: host}
		for link := range links {
			node.Addresses = append(node.Addresses, lab.Address(host, link).String())
		}
		c.Nodes = append(c.Nodes, node)
	}
	return c
}

// Form adds the nodes one after the other. It does not wait until they vote.
func (c Cluster) Form(ctx context.Context) error {
	for _, node := range c.Nodes {
		if err := c.Add(ctx, node); err != nil {
			return err
		}
	}
	return nil
}

// Add creates the cluster on the first node, or joins another node to it. Nodes may join concurrently.
func (c Cluster) Add(ctx context.Context, node Node) error {
	argv := []string{"crm", "cluster", "init", c.Name}
	if first := c.Nodes[0].Name; node.Name != first {
		token, err := c.Run(ctx, first, "crm", "cluster", "token")
		if err != nil {
			return err
		}
		kind := "cluster"
		if node.Witness {
			kind = "witness"
		}
		argv = []string{"crm", kind, "join", strings.TrimSpace(token)}
		if node.Observer {
			argv = append(argv, "--observer")
		}
	}
	argv = append(argv, "--name", node.Name)
	for _, address := range node.Addresses {
		argv = append(argv, "--address", address)
	}
	if c.Start != nil {
		argv = append(argv, "--no-start")
	}
	if _, err := c.Run(ctx, node.Name, argv...); err != nil || c.Start == nil {
		return err
	}
	return c.Start(ctx, node.Name)
}
