package callback

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
)

// pcs starts and stops other nodes through pcsd. No node can start or stop the daemon of another
// here, so these commands act on this node, and succeed only if the others are as requested.

// startPoll is how often 'pcs cluster start --wait' looks whether the nodes are online.
const startPoll = 500 * time.Millisecond

// startCluster starts this node's daemon if it is meant and does not run.
func (p *pcsCall) startCluster(ctx context.Context) error {
	_, err := p.members(ctx)
	if notConnected(err) && (len(p.words) == 0 || slices.ContainsFunc(p.words, isThisHost)) {
		p.line("Starting Cluster...")
		err = p.systemctl(ctx, "start")
	}
	if err != nil {
		return err
	}
	limit := time.Duration(0)
	if p.has("wait") {
		if limit, err = time.ParseDuration(cmp.Or(strings.TrimPrefix(strings.TrimPrefix(p.wait, "--wait"), "="), "15m")); err != nil {
			return usage("--wait takes seconds")
		}
	}
	for end := time.Now().Add(limit); ; {
		missing, err := p.notOnline(ctx)
		if err != nil || missing == "" {
			return err
		}
		if !time.Now().Before(end) {
			return usage(missing + " is not online, and is not started from here: 'systemctl start holdfast' on that node")
		}
		select {
		case <-time.After(startPoll):
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// notOnline names one of the nodes that is not online, or "". This node counts as soon as its
// daemon answers: it cannot join before a majority runs.
func (p *pcsCall) notOnline(ctx context.Context) (string, error) {
	v, err := p.look(ctx, display{})
	if err != nil {
		return "", err
	}
	nodes, err := p.nodes(v.Status)
	for _, n := range nodes {
		self := n.Name == v.Cluster.Self
		if !n.Online && (!self || v.Cluster.Quorum && p.has("wait")) {
			return n.Name, nil
		}
	}
	for _, n := range nodes {
		p.line("%s: Started", n.Name)
	}
	return "", err
}

// stopCluster stops this node's daemon, which moves its resources away first.
func (p *pcsCall) stopCluster(ctx context.Context) error {
	v, err := p.look(ctx, display{})
	if notConnected(err) && !p.has("all") && !slices.ContainsFunc(p.words, func(name string) bool { return !isThisHost(name) }) {
		return p.systemctl(ctx, "stop") // it may be about to start again
	}
	if err != nil {
		return fmt.Errorf("%w; 'systemctl stop holdfast' on each node stops the cluster", err)
	}
	nodes, err := p.nodes(v.Status)
	if err != nil {
		return err
	}
	self := memberOf(&v.Cluster, v.Cluster.Self)
	for _, n := range nodes {
		if n.Name != self.Name && (n.Online || n.Unclean) {
			return usage(n.Name + " is not stopped from here, so nothing was stopped: 'pcs cluster stop' or 'systemctl stop holdfast' on each node")
		}
	}
	if !slices.ContainsFunc(nodes, func(n api.Node) bool { return n.Name == self.Name }) {
		return nil
	}
	others := slices.ContainsFunc(v.Nodes, func(n api.Node) bool { return n.Name != self.Name && n.Online })
	if others && v.Cluster.Voters > 2 && self.Needed && !p.yes {
		return usage("without " + self.Name + " the other nodes lose quorum, and stop their resources: give --force to go on")
	}
	p.line("%s: Stopping Cluster...", self.Name)
	return p.systemctl(ctx, "stop")
}

func (p *pcsCall) systemctl(ctx context.Context, verb string) error {
	cmd := exec.CommandContext(ctx, "systemctl", verb, "holdfast.service")
	cmd.Stdout, cmd.Stderr = p.out, p.errs
	if err := cmd.Run(); err != nil {
		return fmt.Errorf("systemctl %s holdfast: %w", verb, err)
	}
	return nil
}

func notConnected(err error) bool {
	var e *api.Error
	return errors.As(err, &e) && e.Kind == api.NotConnected
}

// isThisHost compares a name with the host's, for when no daemon can say which node this is.
func isThisHost(name string) bool {
	host, _ := os.Hostname()
	short, _, _ := strings.Cut(host, ".")
	return name == host || name == short
}
