package setup

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"time"

	"github.com/holdfast-ha/holdfast/crm/daemon"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/internal/plain"
	"github.com/holdfast-ha/holdfast/membership/identity"
	"github.com/holdfast-ha/holdfast/packaging"
)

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
			return exit.Errorf(exit.Usage, "the adoption has begun on another node: run 'crm cluster token' on one that is done, and here: echo TOKEN | %s cluster adopt -", ownName())
		}
		token, _, err := joinToken(n.app, "crm cluster adopt", nil)
		if err != nil {
			return err
		}
		n.token = &token
	}
	if n.token.Cluster != cluster {
		return exit.Errorf(exit.Data, "the token is for the cluster %s, and this is %s", n.token.Cluster, cluster)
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
