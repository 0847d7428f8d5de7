package setup

import (
	"context"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/setup/enroll"
	"github.com/holdfast-ha/holdfast/membership/identity"
	"github.com/holdfast-ha/holdfast/packaging"
)

// initWithNodes creates a cluster and adds other machines. If the cluster exists, it only adds them.
func initWithNodes(ctx context.Context, e *enrollment, name string, m *member, targets []string) error {
	if !m.starts() {
		return exit.Errorf(exit.Usage, "--nodes has to start the daemon: run it as root on a machine with systemd, without --no-start and --state-dir")
	}
	if id, err := identity.Load(m.stateDir); err == nil && id.ClusterName() == name {
		if err := resumeDaemon(ctx, e); err != nil {
			return err
		}
		return clusterAdd(ctx, e, targets)
	}
	if err := m.completeName(); err != nil {
		return err
	}
	if err := m.mayCreate(ctx, name, e.app.Force); err != nil {
		return err
	}
	defer e.close()
	if err := e.inspect(ctx, m.name, targets); err != nil {
		return err
	}
	if len(m.addresses) == 0 && len(m.links) == 0 && len(e.machines) > 0 {
		if ip, found := enroll.Source(ctx, e.machines[0].facts.Reached); found {
			m.addresses = []string{ip.String()}
		}
	}
	if err := m.complete(e.app.Force); err != nil {
		return err
	}
	future := &api.Cluster{Name: name, Self: m.name, Members: []api.Member{{Name: m.name, Addresses: m.addresses}}}
	return e.run(ctx, future, func() error {
		_, err := m.create(ctx, e.app, name)
		return err
	})
}

// resumeDaemon starts the daemon if an earlier run ended before it did. The plan needs its list of members.
func resumeDaemon(ctx context.Context, e *enrollment) error {
	if _, err := e.app.API().Cluster(ctx); err == nil || e.dryRun || exit.CodeOf(err) != exit.NotConnected {
		return err
	}
	if err := e.app.Confirm("", "The cluster exists, but the daemon of this node is not running. Start it?"); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, 2*socketWait)
	defer cancel()
	return startUnit(ctx, e.app, packaging.Node)
}
