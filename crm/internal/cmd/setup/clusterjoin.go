package setup

import (
	"context"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/daemon"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/membership/identity"
)

// joinLimit bounds the conversation with the members.
const joinLimit = time.Minute

// Joined is the answer of join.
type Joined struct {
	Cluster string `json:"cluster"`
	Node    string `json:"node"`
	Started bool   `json:"started"`
}

func newClusterJoin(app *console.App) *cobra.Command {
	m := &member{version: app.Version}
	cmd := &cobra.Command{
		Use:   "join [-|@FILE|TOKEN]",
		Short: "Make this machine a node of a cluster",
		Long: `Make this machine a node of a cluster, and start the daemon where systemd runs.

` + tokenHelp,
		Example: "  echo 1-prod-8f3k… | crm cluster join -\n  crm cluster join @/run/token --name n2 --link eth0,eth1\n  ssh n1 crm cluster token | crm cluster join -",
		RunE: func(cmd *cobra.Command, args []string) error {
			token, _, err := joinToken(app, "crm cluster join", args)
			if err != nil {
				return err
			}
			return clusterJoin(cmd.Context(), app, token, m)
		},
	}
	m.flags(cmd)
	cmd.Flags().BoolVar(&m.observer, "observer", false, "this node never votes: it may be far away, or come and go")
	return cmd
}

func clusterJoin(ctx context.Context, a *console.App, token identity.Token, m *member) error {
	if err := m.complete(a.Force); err != nil {
		return err
	}
	if err := m.vacant(); err != nil {
		return err
	}
	if err := m.writable(); err != nil {
		return err
	}
	if err := m.join(ctx, token); err != nil {
		return err
	}
	out := &Joined{Cluster: token.Cluster, Node: m.name}
	var err error
	if out.Started, err = startDaemon(ctx, a, m); err != nil {
		return err
	}
	return a.Show(out, func() string {
		s := fmt.Sprintf("Joined %q as %s.\n", out.Cluster, out.Node)
		if !out.Started {
			s += "Start the daemon of this node:\n  " + agentCommand(m) + "\n"
		}
		return s
	})
}

// join gets this machine its identity from a member.
func (m *member) join(ctx context.Context, token identity.Token) error {
	limited, cancel := context.WithTimeout(ctx, joinLimit)
	defer cancel()
	if _, err := daemon.JoinCluster(limited, m.place(), token); err != nil {
		return &exit.Error{Code: joinCode(err), Err: err}
	}
	return nil
}

// joinCode is the exit code of a join that failed.
func joinCode(err error) exit.Code {
	if code := placeCode(err); code != exit.CannotCreate {
		return code
	}
	if code := exit.CodeOf(err); code != exit.Failure {
		return code
	}
	return exit.Unavailable
}
