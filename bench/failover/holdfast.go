package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/hosts"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/testcluster"
)

// holdfast runs its built-in agent as its own template has it.
type holdfast struct {
	failureTimeout string
}

const holdfastNodes = `
cluster "bench" { failure-timeout = %q }
fence "fence_hosts" "power" {
  targets = [n1, n2, n3]
  socket  = "` + hosts.FenceSocket + `"
  op "monitor" { interval = "20s" }
}
defaults "resource" { resource-stickiness = 100 }
`

func (h holdfast) start(ctx context.Context, b *bed) error {
	if err := testcluster.OnHosts("bench", b.lab, b.lab.Hosts(), 1).Form(ctx); err != nil {
		return err
	}
	if err := await(ctx, "three members", time.Minute, func(ctx context.Context) error { return h.settled(ctx, b) }); err != nil {
		return err
	}
	if err := b.lab.Install("n1", hosts.File{Path: "/root/nodes.hcl", Data: fmt.Appendf(nil, holdfastNodes, h.failureTimeout)}); err != nil {
		return err
	}
	_, err := b.run(ctx, "n1", `set -e
cd /root
for name in replicator redis; do printf secret | crm -y secret set $name; done
crm new $2 --var address=$1/24
crm -y apply nodes.hcl db.hcl`, serviceAddress, b.template)
	return err
}

func (holdfast) where() []string { return []string{serviceAddress} }

func (holdfast) status(ctx context.Context, b *bed, host string) (*api.Status, error) {
	client := api.NewClient(b.lab.Path(host, "/run/holdfast/crm.sock"))
	defer client.Close()
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	return client.Status(ctx)
}

// settled says that every host is a member that votes, and that nothing is left to do.
func (h holdfast) settled(ctx context.Context, b *bed) error {
	for _, host := range b.lab.Hosts() {
		s, err := h.status(ctx, b, host)
		if err != nil {
			return err
		}
		members := lists.Count(s.Nodes, func(n api.Node) bool { return n.Phase == "member" && n.Membership == "up" })
		if members < 3 || s.Cluster.Voters < 3 || len(s.Pending)+len(s.Next)+len(s.Fencing) > 0 {
			return fmt.Errorf("%s reports %d members, %d voters, and pending actions", host, members, s.Cluster.Voters)
		}
	}
	return nil
}

// ready also wants a replica that may take over.
func (h holdfast) ready(ctx context.Context, b *bed) error {
	if err := h.settled(ctx, b); err != nil {
		return err
	}
	s, err := h.status(ctx, b, "n1")
	if err == nil && (len(s.Replication) == 0 || len(s.Replication[0].Replicas) == 0) {
		return errors.New("no replica may take over")
	}
	return err
}

func (h holdfast) move(ctx context.Context, b *bed, primary string) error {
	s, err := h.status(ctx, b, primary)
	if err == nil {
		_, err = b.lab.Exec(ctx, primary, "crm", "-y", "resource", "move", s.Databases[0].Resource+"-clone")
	}
	return err
}
