package main

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/hosts"
	"github.com/holdfast-ha/holdfast/internal/testcluster"
)

type holdfast struct {
	settings  string // of the cluster block
	fenceTime string // "" leaves it undeclared
	unfenced  bool
	plain     bool // no device, and an address that requires nothing
}

const holdfastConfig = `
cluster "bench" { %s }
%s
resource "vip" "address" {
  ip = "%s/24"
  meta { resource-stickiness = 100 }
  op "monitor" { interval = "10s" }
}
`

const fenceDevice = `fence "fence_hosts" "power" {
  targets = [%s]
  socket  = "` + hosts.FenceSocket + `"
  %s
}`

func (holdfast) unit() string { return "holdfast" }

func (h holdfast) start(ctx context.Context, lab *hosts.Lab, withIPv6 bool) error {
	if err := testcluster.OnHosts("bench", lab, lab.Hosts(), 1).Form(ctx); err != nil {
		return err
	}
	var meta string
	if h.fenceTime != "" {
		meta = fmt.Sprintf("meta { fence-time = %q }", h.fenceTime)
	}
	fencing := fmt.Sprintf(fenceDevice, strings.Join(lab.Hosts(), ", "), meta)
	if h.unfenced {
		fencing = "options { fencing-enabled = false }"
	}
	if h.plain {
		fencing = `defaults "resource" { requires = "nothing" }`
	}
	if withIPv6 {
		fencing += fmt.Sprintf("\nresource \"vip\" \"address6\" {\nip = \"%s/64\"\nwith = [address]\n}", service6)
	}
	if err := lab.Install("n1", hosts.File{Path: "/root/bench.hcl", Data: fmt.Appendf(nil, holdfastConfig, h.settings, fencing, service.Addr())}); err != nil {
		return err
	}
	_, err := lab.Exec(ctx, "n1", "crm", "-y", "apply", "/root/bench.hcl")
	return err
}

func (holdfast) ready(ctx context.Context, lab *hosts.Lab, _ string) bool {
	return !slices.ContainsFunc(lab.Hosts(), func(host string) bool {
		client := api.NewClient(lab.Path(host, "/run/holdfast/crm.sock"))
		defer client.Close()
		s, err := client.Status(ctx)
		if err != nil || s.Cluster.Voters < len(lab.Hosts()) || len(s.Pending)+len(s.Next)+len(s.Fencing) > 0 {
			return true
		}
		if s.Cluster.Voters == 2 && s.Cluster.Alone != api.AloneReady {
			return true
		}
		for _, n := range s.Nodes {
			if n.Phase != "member" || n.Membership != "up" {
				return true
			}
		}
		return false
	})
}

func (holdfast) move(ctx context.Context, lab *hosts.Lab, holder string) error {
	_, err := lab.Exec(ctx, holder, "sh", "-c", "crm -y resource move address && crm -y resource clear address")
	return err
}

func (holdfast) place(ctx context.Context, lab *hosts.Lab, holder string, onLeader bool) error {
	client := api.NewClient(lab.Path("n1", "/run/holdfast/crm.sock"))
	defer client.Close()
	c, err := client.Cluster(ctx)
	if err != nil || (holder == c.Leader) == onLeader {
		return err
	}
	all := lab.Hosts()
	host := all[slices.IndexFunc(all, func(h string) bool { return (h == c.Leader) == onLeader })]
	_, err = lab.Exec(ctx, "n1", "sh", "-c", `crm -y resource move address "$1" && crm -y resource clear address`, "sh", host)
	return err
}
