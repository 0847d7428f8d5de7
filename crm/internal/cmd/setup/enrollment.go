package setup

import (
	"cmp"
	"context"
	"fmt"
	"net/netip"
	"os"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/setup/enroll"
	"github.com/holdfast-ha/holdfast/crm/internal/node/ownaddress"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/plain"
	"github.com/holdfast-ha/holdfast/internal/program"
	"github.com/holdfast-ha/holdfast/internal/sleep"
)

// enrollment is one run of 'crm cluster add' or 'crm cluster init --nodes'.
type enrollment struct {
	app       *console.App
	ssh       string
	packages  []string
	dryRun    bool
	name      string   // of a single new node
	addresses []string // of the same

	files    []enroll.File
	machines []machine
}

type machine struct {
	*enroll.Host
	facts enroll.Facts
}

// enrolled is the plan of an enrollment, and its result.
type enrolled struct {
	Cluster   string        `json:"cluster"`
	Node      string        `json:"node"`
	Addresses []string      `json:"addresses"`
	Create    bool          `json:"create"`
	Hosts     []enroll.Step `json:"hosts"`
	Changed   bool          `json:"changed"`
}

func (p *enrolled) text() string {
	var rows [][]string
	if p.Create {
		rows = append(rows, []string{"  " + p.Node, "create the cluster at " + strings.Join(p.Addresses, ", ")})
	}
	for _, s := range p.Hosts {
		rows = append(rows, []string{"  " + s.Host, s.String()})
	}
	return fmt.Sprintf("Plan for cluster %s:\n%s", p.Cluster, console.Table(rows))
}

func (e *enrollment) flags(cmd *cobra.Command) {
	f := cmd.Flags()
	f.StringVar(&e.ssh, "ssh", "ssh", "the ssh command, with options")
	f.StringArrayVar(&e.packages, "package", nil, "deb, rpm or binary to install instead of this program; repeat for each kind of machine")
	f.BoolVar(&e.dryRun, "dry-run", false, "inspect the other machines and show the plan, but change nothing")
}

func (e *enrollment) close() {
	for _, m := range e.machines {
		m.Close()
	}
	e.files, e.machines = nil, nil
}

// onHost names the host in an error, and keeps the exit code.
func onHost(target string, err error) error {
	code, _ := exit.Outcome(err)
	return exit.Errorf(code, "%s: %w", target, err)
}

// inspect reads the packages and logs in to the targets. The list may include this node, which is skipped.
func (e *enrollment) inspect(ctx context.Context, self string, targets []string) error {
	ssh, err := program.Words(e.ssh)
	if err != nil || len(ssh) == 0 {
		return exit.Errorf(exit.Usage, "--ssh %q is not a command such as 'ssh -i KEY'", e.ssh)
	}
	for _, path := range e.packages {
		file, err := enroll.Identify(path)
		if err != nil {
			return err
		}
		e.files = append(e.files, file)
	}
	targets = strings.Fields(strings.ReplaceAll(strings.Join(targets, " "), ",", " "))
	if len(targets) == 0 {
		return exit.Errorf(exit.Usage, "the list of hosts is empty")
	}
	for i, target := range targets {
		name := target[strings.LastIndex(target, "@")+1:]
		ip, _ := netip.ParseAddr(name)
		if name == self || ip.IsGlobalUnicast() && ownaddress.Has(ip) || slices.Contains(targets[:i], target) {
			continue
		}
		e.app.Note("%s: connecting", target)
		host, err := enroll.NewHost(ssh, target)
		if err != nil {
			return err
		}
		facts, err := host.Inspect(ctx, e.app.ReadPassword)
		if e.machines = append(e.machines, machine{host, facts}); err != nil {
			return onHost(target, err)
		}
	}
	return nil
}

// run plans, asks and acts. Nothing changes unless every machine has a plan. create is nil if the cluster exists.
func (e *enrollment) run(ctx context.Context, c *api.Cluster, create func() error) error {
	own, err := os.Executable()
	if err != nil {
		return exit.Errorf(exit.Unavailable, "cannot determine the path of this program: %w", err)
	}
	planner := &enroll.Planner{Cluster: c, Own: enroll.File{Path: own, Arch: runtime.GOARCH}, Version: e.app.Version, Files: e.files}
	plan := &enrolled{Cluster: c.Name, Node: c.Self, Addresses: apitypes.MemberNamed(c.Members, c.Self).Addresses, Create: create != nil, Hosts: []enroll.Step{}}
	for _, m := range e.machines {
		step, err := e.plan(ctx, planner, m, plan.Addresses)
		if err != nil {
			return onHost(m.Target, err)
		}
		plan.Hosts = append(plan.Hosts, step)
	}
	if e.dryRun {
		return e.app.Show(plan, plan.text)
	}
	e.app.Note("%s", strings.TrimSpace(plan.text()))
	if plan.Changed = plan.Create || slices.ContainsFunc(plan.Hosts, func(s enroll.Step) bool { return s.Action != enroll.None }); plan.Changed {
		if err := e.app.Confirm("", "Continue?"); err != nil {
			return err
		}
	}
	if plan.Create {
		if err := create(); err != nil {
			return err
		}
	}
	return e.applyAll(ctx, plan)
}

func (e *enrollment) plan(ctx context.Context, planner *enroll.Planner, m machine, own []string) (step enroll.Step, err error) {
	var chosen []string
	switch {
	case m.facts.Identity != enroll.Identity{}: // it has addresses already
	case len(e.addresses) == 0:
		chosen, err = m.Addresses(ctx, own)
	case len(e.addresses) != len(own):
		err = exit.Errorf(exit.Usage, "the cluster has %s: specify one --address for each", plain.Count(len(own), "link"))
	default:
		first, _ := netip.ParseAddrPort(own[0]) // the daemon listens there
		chosen, err = addresses(e.addresses, nil, int(first.Port()))
	}
	if err != nil {
		return step, err
	}
	m.facts.Name = cmp.Or(e.name, m.facts.Name)
	if step, err = planner.Plan(m.Target, m.facts, chosen); err != nil || e.app.Force {
		return step, err
	}
	return step, enroll.CheckPorts(ctx, chosen, false)
}

// applyAll starts the existing members first, because a join needs quorum.
func (e *enrollment) applyAll(ctx context.Context, plan *enrolled) error {
	for _, action := range []enroll.Action{enroll.Start, enroll.None, enroll.Join} {
		for i, step := range plan.Hosts {
			if step.Action != action {
				continue
			}
			if err := e.apply(ctx, e.machines[i], step); err != nil {
				return onHost(step.Host, err)
			}
		}
	}
	c, err := e.app.API().Cluster(ctx)
	if err != nil {
		return err
	}
	return e.app.Show(plan, func() string {
		return fmt.Sprintf("Cluster %q has %s.\n", c.Name, plain.Count(len(c.Members), "member"))
	})
}

func (e *enrollment) apply(ctx context.Context, m machine, step enroll.Step) (err error) {
	if step.Install != "" {
		e.app.Note("%s: installing", step.Host)
		if err := m.Install(ctx, step); err != nil {
			return err
		}
	}
	switch step.Action {
	case enroll.Start:
		e.app.Note("%s: starting", step.Host)
		err = m.Start(ctx, step)
	case enroll.Join:
		e.app.Note("%s: joining", step.Host)
		err = e.join(ctx, m, step)
	}
	if err != nil {
		return err
	}
	if err := enroll.CheckPorts(ctx, step.Addresses, true); err != nil {
		return err
	}
	return e.awaitOnline(ctx, step)
}

func (e *enrollment) join(ctx context.Context, m machine, step enroll.Step) error {
	if err := awaitQuorum(ctx, e.app); err != nil {
		return err
	}
	token, err := e.app.API().Token(ctx, 5*joinLimit)
	if err != nil {
		return err
	}
	if err = m.Join(ctx, step, token.Token); err != nil && ctx.Err() == nil {
		e.app.Note("Check that the nodes can reach each other's cluster port over TCP and UDP. Repeat the command to continue.")
	}
	return err
}

// awaitOnline waits until a node is online on all links, so that the next command can use it.
func (e *enrollment) awaitOnline(ctx context.Context, step enroll.Step) error {
	limit, cancel := context.WithTimeout(ctx, socketWait)
	defer cancel()
	for {
		c, err := e.app.API().Cluster(ctx)
		if err != nil {
			return err
		}
		status, err := e.app.API().Status(ctx)
		if err != nil {
			return err
		}
		var problem string
		switch {
		case slices.ContainsFunc(apitypes.MemberNamed(c.Members, step.Node).Links, func(l api.Link) bool { return !l.Up }):
			problem = "heartbeats do not pass: open the cluster port for UDP on all nodes, and see 'crm cluster links'"
		case !slices.ContainsFunc(status.Nodes, func(n api.Node) bool { return n.Name == step.Node && n.Phase == string(state.PhaseMember) }):
			problem = "is not online: see 'crm status'"
		default:
			return nil
		}
		if sleep.For(limit, 100*time.Millisecond) != nil {
			return cmp.Or(ctx.Err(), exit.Errorf(exit.Timeout, "it has joined, but %s", problem))
		}
	}
}
