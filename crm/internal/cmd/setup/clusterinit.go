package setup

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/daemon"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/clicodes"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/membership"
	"github.com/holdfast-ha/holdfast/membership/identity"
)

// member is what init and join need to know of this machine.
type member struct {
	version   string // of this program
	stateDir  string
	name      string
	addresses []string
	links     []string
	port      int
	noStart   bool
	observer  bool
}

func (m *member) flags(cmd *cobra.Command) {
	f := cmd.Flags()
	f.StringVar(&m.stateDir, "state-dir", console.StateDir(), "directory for the node's identity, log and secrets (HOLDFAST_STATE)")
	f.StringVar(&m.name, "name", "", "name of this node (default: the host's name)")
	f.StringSliceVar(&m.addresses, "address", nil, "address of this node, IP or IP:PORT, one per network (default: the source address of the default route)")
	f.StringSliceVar(&m.links, "link", nil, "network interfaces to use, instead of --address: eth0,eth1")
	f.IntVar(&m.port, "port", 7413, "port for addresses that do not specify one")
	f.BoolVar(&m.noStart, "no-start", false, "do not start the daemon")
}

// complete fills in the defaults. With force the addresses may be another
// machine's, for which the files are prepared.
func (m *member) complete(force bool) error {
	var err error
	if m.stateDir, err = filepath.Abs(m.stateDir); err != nil {
		return exit.Errorf(exit.Usage, "%w", err)
	}
	if err := m.completeName(); err != nil {
		return err
	}
	if m.addresses, err = addresses(m.addresses, m.links, m.port); err != nil || force {
		return err
	}
	return haveAddresses(m.addresses)
}

func (m *member) completeName() error {
	if m.name == "" {
		host, err := os.Hostname()
		if err != nil {
			return exit.Errorf(exit.Unavailable, "cannot get the host name: %w; name the node with --name", err)
		}
		m.name, _, _ = strings.Cut(host, ".")
	}
	if err := identity.CheckName("node name", m.name); err != nil {
		return exit.Errorf(exit.Usage, "%w", err)
	}
	return nil
}

// vacant refuses a machine that belongs to a cluster.
func (m *member) vacant() error {
	id, err := identity.Load(m.stateDir)
	switch {
	case errors.Is(err, identity.ErrNone):
		return nil
	case errors.Is(err, fs.ErrPermission):
		return exit.Errorf(exit.NoPermission, "%w: run this as root", err)
	case err != nil:
		return exit.Errorf(exit.Config, "%w", err)
	}
	return exit.Refuse(exit.Exists, clicodes.AlreadyMember, "this machine is already node %s of cluster %s: run 'crm cluster leave' first, or 'crm cluster leave -F' if it never finished joining", id.Node(), id.ClusterName())
}

// writable makes the state folder, and says what is wrong when that fails.
func (m *member) writable() error {
	err := os.MkdirAll(m.stateDir, 0o700)
	switch {
	case errors.Is(err, fs.ErrPermission):
		return exit.Errorf(exit.NoPermission, "%w: run this as root, or choose another directory with --state-dir", err)
	case err != nil:
		return exit.Errorf(exit.CannotCreate, "%w", err)
	}
	return nil
}

func (m *member) place() daemon.Place {
	return daemon.Place{StateDir: m.stateDir, Node: m.name, Addresses: m.addresses, Version: m.version, Observer: m.observer}
}

// placeCode is the exit code of an error that came from the state folder.
func placeCode(err error) exit.Code {
	switch {
	case errors.Is(err, membership.ErrExists):
		return exit.Exists
	case errors.Is(err, fs.ErrPermission):
		return exit.NoPermission
	}
	return exit.CannotCreate
}

// Founded is the answer of init.
type Founded struct {
	Cluster   string     `json:"cluster"`
	Node      string     `json:"node"`
	Addresses []string   `json:"addresses"`
	Started   bool       `json:"started"`
	Token     *api.Token `json:"token,omitempty"`
}

func newClusterInit(app *console.App) *cobra.Command {
	m, e := &member{version: app.Version}, &enrollment{app: app}
	var nodes []string
	cmd := &cobra.Command{
		Use:   "init [NAME]",
		Short: "Create a cluster with this machine as its first node",
		Long: `Create a cluster with this machine as its first node, start the daemon if systemd
is running, and print the command that other machines use to join.

With --nodes, also install Holdfast on those machines and join them, as 'crm cluster add'
does. The cluster then uses the network over which ssh reaches the first of them, unless
you specify --address or --link. If the command fails or is interrupted, repeat it.`,
		Example: "  crm cluster init prod --nodes n2,n3\n  crm cluster init prod --link eth0,eth1\n  crm cluster init lab --name n1 --address 127.0.0.1:7501 --state-dir /tmp/n1",
		Args:    console.Takes(0, 1, "at most one argument, the cluster name"),
		RunE: func(cmd *cobra.Command, args []string) error {
			name := "holdfast"
			if len(args) > 0 {
				name = args[0]
			}
			if err := identity.CheckName("cluster name", name); err != nil {
				return exit.Errorf(exit.Usage, "%w", err)
			}
			switch given := cmd.Flags().Changed; {
			case given("nodes"):
				return initWithNodes(cmd.Context(), e, name, m, nodes)
			case given("ssh") || given("package") || e.dryRun:
				return exit.Errorf(exit.Usage, "--ssh, --package and --dry-run require --nodes")
			}
			return clusterInit(cmd.Context(), app, name, m)
		},
	}
	m.flags(cmd)
	e.flags(cmd)
	cmd.Flags().StringSliceVar(&nodes, "nodes", nil, "other machines to set up through ssh, each as [USER@]HOST")
	_ = cmd.RegisterFlagCompletionFunc("nodes", cobra.NoFileCompletions) // the flag exists
	return cmd
}

// mayCreate refuses a machine that is a node, or has left a running cluster of that name.
func (m *member) mayCreate(ctx context.Context, name string, force bool) error {
	if err := m.vacant(); err != nil {
		return err
	}
	if node, at := daemon.StillThere(ctx, m.stateDir, name); node != "" && !force {
		return exit.Refuse(exit.Unsafe, clicodes.ClusterExists, "this machine has left cluster %s, whose node %s still answers at %s: to rejoin, run 'crm cluster token' on that node; -F creates a new cluster", name, node, at)
	}
	return nil
}

// create creates the cluster, and starts the daemon if it can.
func (m *member) create(ctx context.Context, a *console.App, name string) (started bool, err error) {
	if err := m.writable(); err != nil {
		return false, err
	}
	if err := daemon.InitCluster(m.place(), name, time.Now()); err != nil {
		return false, &exit.Error{Code: placeCode(err), Err: err}
	}
	return startDaemon(ctx, a, m)
}

func clusterInit(ctx context.Context, a *console.App, name string, m *member) error {
	if err := m.complete(a.Force); err != nil {
		return err
	}
	if err := m.mayCreate(ctx, name, a.Force); err != nil {
		return err
	}
	var err error
	out := &Founded{Cluster: name, Node: m.name, Addresses: m.addresses}
	if out.Started, err = m.create(ctx, a, name); err != nil {
		return err
	}
	if out.Started {
		if out.Token, err = a.API().Token(ctx, 0); err != nil {
			return err
		}
	}
	return a.Show(out, func() string { return foundedText(out, m) })
}

func foundedText(f *Founded, m *member) string {
	var b strings.Builder
	fmt.Fprintf(&b, "Links      %s\n", strings.Join(f.Addresses, "   "))
	b.WriteString("Fencing    none yet: services with data need a fence device; a floating address does not (see 'crm new')\n")
	if !f.Started {
		fmt.Fprintf(&b, "Cluster %q was created, with node %s. Start its daemon:\n  %s\nThen, for each other machine: crm cluster token\n", f.Cluster, f.Node, agentCommand(m))
		return b.String()
	}
	fmt.Fprintf(&b, "Cluster %q is up. To add a machine, run this on it within 1 h:\n  %s\nEach machine needs its own token: crm cluster token\n", f.Cluster, f.Token.Command)
	return b.String()
}

func agentCommand(m *member) string {
	if m.stateDir == "/var/lib/holdfast" {
		return "crm agent"
	}
	return "crm agent --state-dir " + m.stateDir + " --run-dir DIR"
}
