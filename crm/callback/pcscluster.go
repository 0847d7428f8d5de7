package callback

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/sleep"
)

// pcs starts and stops other nodes through pcsd. No node can start or stop the daemon of another
// here, so these commands act on this node, and succeed only if the others are as requested.
// 'stop --all' that runs on every node, as in an Ansible play, stops them all. One node does not
// stop the others: its 'start --all' could not bring them back.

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
			return usage(missing + " is not online, and cannot be started remotely: run 'systemctl start holdfast' on that node")
		}
		if sleep.For(ctx, startPoll) != nil {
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
	if notConnected(err) { // Ansible looks for the first words
		return usage("cluster is not currently running on this node, so the state of the other nodes is unknown: run 'pcs cluster stop' on each node")
	}
	if err != nil {
		return err
	}
	if p.has("all") && len(p.words) == 0 && v.Cluster.Quorum {
		return p.stopTogether(ctx)
	}
	nodes, err := p.nodes(v.Status)
	if err != nil {
		return err
	}
	self := apitypes.MemberNamed(v.Cluster.Members, v.Cluster.Self)
	for _, n := range nodes {
		if n.Name != self.Name && (n.Online || n.Unclean) {
			return usage(n.Name + " cannot be stopped from here, so nothing was stopped: run 'pcs cluster stop' or 'systemctl stop holdfast' on each node")
		}
	}
	if !slices.ContainsFunc(nodes, func(n api.Node) bool { return n.Name == self.Name }) {
		return nil
	}
	others := slices.ContainsFunc(v.Nodes, func(n api.Node) bool { return n.Name != self.Name && n.Online })
	if others && v.Cluster.Voters > 2 && self.Needed && !p.yes {
		return usage("without " + self.Name + " the other nodes would lose quorum and stop their resources: use --force to continue")
	}
	p.line("%s: Stopping Cluster...", self.Name)
	return p.systemctl(ctx, "stop")
}

// togetherLimit is how long 'stop --all' waits for the same command on the other nodes. They look
// often, so that no service is started on a node that is about to stop too.
const togetherLimit, togetherPoll = 30 * time.Second, 50 * time.Millisecond

// stopTogether stops this node's daemon once every other node is stopped, or is to be stopped too.
func (p *pcsCall) stopTogether(ctx context.Context) error {
	v, err := p.snapshot(ctx)
	if err != nil {
		return err
	}
	self, err := nodeOf(v.Status, v.Cluster.Self)
	if err != nil {
		return err
	}
	mark := api.Attribute{Node: self.Name, Name: api.StoppingAttribute, Value: new(strconv.FormatUint(self.Incarnation, 10))}
	if err := p.set(ctx, mark); err != nil {
		return err
	}
	if err := p.awaitOthers(ctx, v.Nodes, self.Name); err != nil {
		mark.Value = nil
		return errors.Join(err, p.set(context.WithoutCancel(ctx), mark))
	}
	p.line("%s: Stopping Cluster...", self.Name)
	return p.systemctl(ctx, "stop")
}

func (p *pcsCall) awaitOthers(ctx context.Context, nodes []api.Node, self string) error {
	limit := togetherLimit
	if given, err := time.ParseDuration(strings.TrimPrefix(p.wait, "--wait=")); err == nil {
		limit = min(limit, given)
	}
	missing := kept(lists.Map(nodes, nodeName), func(name string) bool { return name != self })
	for end, told := time.Now().Add(limit), false; ; told = true {
		st, err := p.daemon.StateAsAllowed(ctx)
		if err != nil {
			return err
		}
		missing = slices.DeleteFunc(missing, func(name string) bool {
			n := st.Nodes[name]
			return n == nil || n.Phase == state.PhaseDown ||
				n.Phase == state.PhaseMember && (n.Leaving || n.Attributes[api.StoppingAttribute] == strconv.FormatUint(n.Incarnation, 10))
		})
		names := strings.Join(missing, ", ")
		switch {
		case len(missing) == 0:
			return nil
		case !time.Now().Before(end):
			return usage(names + " cannot be stopped from here, so nothing was stopped: run 'pcs cluster stop --all' on all nodes at the same time")
		case !told && p.byPerson():
			p.line("Waiting up to %v for the same command to be run on %s...", limit, names)
		}
		if sleep.For(ctx, togetherPoll) != nil {
			return ctx.Err()
		}
	}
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
	e, ok := errors.AsType[*api.Error](err)
	return ok && e.Kind == api.NotConnected
}

// isThisHost compares a name with the host's, for when no daemon can say which node this is.
func isThisHost(name string) bool {
	host, _ := os.Hostname()
	short, _, _ := strings.Cut(host, ".")
	return name == host || name == short
}
