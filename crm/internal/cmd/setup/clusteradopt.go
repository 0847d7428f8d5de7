package setup

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/daemon"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/clicodes"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/adopt"
	"github.com/holdfast-ha/holdfast/internal/plain"
	"github.com/holdfast-ha/holdfast/membership/identity"
	"github.com/holdfast-ha/holdfast/packaging"
)

func newClusterAdopt(app *console.App) *cobra.Command {
	node := &adoptedNode{app: app, member: member{version: app.Version, stateDir: daemon.DefaultConfig().StateDir}}
	var back, dry bool
	cmd := &cobra.Command{
		Use:   "adopt [-|@FILE]",
		Short: "Take over a running Pacemaker cluster, or return it to Pacemaker",
		Long: `Take over a running Pacemaker cluster without stopping a service. Run this command on
each node in turn. On the first node, it compares what Pacemaker and Holdfast would do,
asks for confirmation, and puts Pacemaker into maintenance. On each node, it replaces the
daemons and prints a token. Pass that token to the command on the next node, on standard
input ("-") or in a file ("@FILE"). On the last node, the command commits the
configuration, probes the services and turns maintenance off.

To return the cluster to Pacemaker with its current configuration, run the command with
--back on each node. This also undoes an unfinished adoption.

An interrupted command can be repeated. If the new manager would start, stop or move a
service, the cluster stays in maintenance unless you accept those actions with -F.

Exit codes: 0 this node is done; 107 refused, with the reasons.`,
		Example: "  crm cluster adopt --dry-run\n  crm cluster adopt\n  echo 1-prod-8f3k… | crm cluster adopt -\n  crm cluster adopt --back",
		Args:    console.Takes(0, 1, "at most one token source (- or @FILE)"),
		RunE: func(cmd *cobra.Command, args []string) error {
			switch {
			case len(args) > 0 && back:
				return exit.Errorf(exit.Usage, "--back needs no token")
			case len(args) > 0 && args[0] != "-" && !strings.HasPrefix(args[0], "@"):
				return exit.Errorf(exit.Usage, "other users can read a token that is passed as an argument; use: echo TOKEN | crm cluster adopt -")
			case len(args) > 0:
				token, _, err := joinToken(app, "crm cluster adopt", args)
				if err != nil {
					return err
				}
				node.token = &token
			}
			return clusterAdopt(cmd.Context(), app, node, back, dry)
		},
	}
	f := cmd.Flags()
	f.BoolVar(&back, "back", false, "return to Pacemaker")
	f.BoolVar(&dry, "dry-run", false, "show how Holdfast and Pacemaker would behave differently, and change nothing")
	f.StringSliceVar(&node.addresses, "address", nil, "address of this node, IP or IP:PORT, one per network (default: Corosync's)")
	f.IntVar(&node.port, "port", 7413, "port for addresses that do not specify one")
	return cmd
}

func clusterAdopt(ctx context.Context, a *console.App, node *adoptedNode, back, dry bool) (err error) {
	if os.Geteuid() != 0 {
		return exit.Errorf(exit.NoPermission, "crm cluster adopt replaces daemons: run it as root")
	}
	local, err := daemon.Agents(daemon.DefaultConfig())
	if err != nil {
		return err
	}
	defer local.Close()
	client := api.NewClient(a.Socket) // one that leaves texts as they are
	defer client.Close()
	declined := false
	run := &adopt.Adoption{
		Pacemaker: adopt.Installed(), Daemon: node, API: client, Agents: api.NewCatalog(local),
		Dir: filepath.Join(node.stateDir, "adopt"), Command: ownName() + " cluster adopt", DryRun: dry, Force: a.Force,
		Progress: func(text string) { a.Note("%s", plain.OneLine(text)) },
		Confirm: func(s *adopt.Survey, question string) error {
			err := confirmAdoption(a, s, question, node.token != nil)
			declined = err != nil
			return err
		},
	}
	move, command := run.Forward, run.Command
	if back {
		move, command = run.Back, command+" --back"
	}
	out, err := move(ctx)
	switch {
	case declined:
		return err
	case err != nil:
		return adoptionFailed(ctx, a, out, err, command)
	}
	return a.Show(out, func() string { return adoptionText(out, command) })
}

func confirmAdoption(a *console.App, s *adopt.Survey, question string, hasToken bool) error {
	if hasToken {
		return exit.Errorf(exit.Usage, "no adoption has begun in this cluster: the first node needs no token")
	}
	if s != nil && a.Output == console.Text {
		a.Note("%s", surveyText(s))
	}
	return a.Confirm(clicodes.Adoption, question)
}

// adoptionFailed shows the survey that led to a refusal, and says how to go on after other errors.
func adoptionFailed(ctx context.Context, a *console.App, out *adopt.Result, err error, command string) error {
	changes := out != nil && !out.DryRun
	switch {
	case ctx.Err() != nil && changes:
		return exit.Errorf(exit.Failure, "interrupted; the cluster may be in maintenance: run '%s' here again", command)
	case errors.As(err, new(adopt.Refusal)):
		if out != nil && out.Survey != nil && len(out.Survey.Obstacles) > 0 {
			if err := a.Show(out, func() string { return surveyText(out.Survey) }); err != nil {
				return err
			}
		}
		return exit.Refuse(exit.Unsafe, clicodes.Adoption, "%w", err)
	case changes:
		a.Note("Fix the cause of the error and run '%s' here again: it continues where it stopped.", command)
	}
	return err
}

// ownName is what the operator has to type for this program. On a machine with crmsh, "crm" is that.
func ownName() string {
	self, err := os.Executable()
	if err != nil {
		return "crm"
	}
	if found, err := exec.LookPath("crm"); err == nil {
		if found, err = filepath.EvalSymlinks(found); err == nil && found == self {
			return "crm"
		}
	}
	return self
}

func surveyText(s *adopt.Survey) string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s: %s\n", strings.TrimSpace("Cluster "+plain.OneLine(s.Cluster)), plain.OneLine(strings.Join(s.Nodes, ", ")))
	for _, r := range s.Remarks {
		fmt.Fprintf(&b, "note: %s\n", r)
	}
	if len(s.Plans) == 0 {
		return b.String()
	}
	rows := [][]string{{"IF", "PACEMAKER", "HOLDFAST"}}
	for _, c := range s.Plans {
		situation, theirs, ours := "nothing happens", orNoStep(c.Pacemaker), orNoStep(c.Holdfast)
		if c.Failed != "" {
			situation = c.Failed + " fails"
		}
		if c.Same() {
			ours = []string{"the same"}
		}
		for i := range max(len(theirs), len(ours)) {
			row := []string{situation, "", ""}
			if i < len(theirs) {
				row[1] = theirs[i]
			}
			if i < len(ours) {
				row[2] = ours[i]
			}
			rows, situation = append(rows, row), ""
		}
	}
	return b.String() + "\n" + console.Table(rows)
}

func orNoStep(steps []string) []string {
	if len(steps) == 0 {
		return []string{"does nothing"}
	}
	return steps
}

// adoptionText says where things stand, and what to type next.
func adoptionText(r *adopt.Result, command string) string {
	remaining := plain.OneLine(strings.Join(r.Remaining, ", "))
	switch {
	case r.Done:
		rows := [][]string{{"RESOURCE", "ROLE", "NODE"}}
		for _, p := range r.Running {
			rows = append(rows, []string{p.Resource, string(p.Role), p.Node})
		}
		if r.Maintenance {
			return console.Table(rows) + "\n" + r.Manager + " now controls the cluster, which remains in maintenance as before.\n"
		}
		return console.Table(rows) + "\n" + r.Manager + " manages the cluster.\n"
	case r.DryRun && r.Survey != nil:
		return surveyText(r.Survey) + "\nNo obstacles were found on this node, and nothing was changed. Next: " + command + "\n"
	case r.DryRun && remaining != "":
		return "Pacemaker has yet to be replaced on " + remaining + ". Nothing was changed.\n"
	case r.DryRun:
		return "Nothing was changed. Next: " + command + "\n"
	case r.Token != "":
		command = "echo " + r.Token + " | " + command + " -"
	}
	return fmt.Sprintf("This node is done. The cluster is in maintenance and will not recover failed services. Remaining nodes: %s.\nNext, on %s:\n  %s\n", remaining, plain.OneLine(r.Remaining[0]), command)
}

// adoptedNode is this machine's Holdfast, as an adoption needs it.
type adoptedNode struct {
	member
	app   *console.App
	token *identity.Token // nil: none was given
}

func (n *adoptedNode) Member() (bool, error) {
	_, err := identity.Load(n.stateDir)
	if errors.Is(err, identity.ErrNone) {
		return false, nil
	}
	return err == nil, err
}

func (n *adoptedNode) Enter(ctx context.Context, cluster, node string, addresses []string, first bool) error {
	if n.name = node; len(n.addresses) == 0 {
		n.addresses = addresses
	}
	if err := n.complete(false); err != nil {
		return err
	}
	if first {
		return daemon.InitCluster(n.place(), cluster, time.Now())
	}
	if n.token == nil {
		if !n.app.Interactive {
			return exit.Errorf(exit.Usage, "the adoption has begun on another node: run 'crm cluster token' on an adopted node, then run here: echo TOKEN | %s cluster adopt -", ownName())
		}
		token, _, err := joinToken(n.app, "crm cluster adopt", nil)
		if err != nil {
			return err
		}
		n.token = &token
	}
	if n.token.Cluster != cluster {
		return exit.Errorf(exit.Data, "the token is for the cluster %s, but this cluster is %s", n.token.Cluster, cluster)
	}
	return n.join(ctx, *n.token)
}

func (n *adoptedNode) Start(ctx context.Context) error {
	started, err := startDaemon(ctx, n.app, &n.member)
	if err == nil && !started {
		return exit.Errorf(exit.Unavailable, "an adoption needs systemd")
	}
	return err
}

// Retire also removes the daemon's notes of what it has started, which a later daemon would trust.
func (n *adoptedNode) Retire(ctx context.Context) error {
	const notLoaded = 5 // systemctl's exit code for a unit that was never written
	out, err := exec.CommandContext(ctx, "systemctl", "stop", packaging.Node).CombinedOutput()
	if ended, ok := errors.AsType[*exec.ExitError](err); err != nil && (!ok || ended.ExitCode() != notLoaded) {
		return exit.Errorf(exit.Unavailable, "stopping %s: %w: %s", packaging.Node, err, plain.OneLine(string(out)))
	}
	member, err := n.Member()
	if member {
		err = daemon.Abandon(n.stateDir)
	}
	if err != nil {
		return err
	}
	return os.RemoveAll(daemon.DefaultConfig().RunDir)
}
