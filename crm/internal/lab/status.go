package lab

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/hosts"
	"github.com/holdfast-ha/holdfast/crm/internal/lab/guest"
	"github.com/holdfast-ha/holdfast/crm/internal/lab/vm"
)

// Status is a lab as it is.
type Status struct {
	Name  string    `json:"name"`
	Since time.Time `json:"since"`
	Hosts []Host    `json:"hosts"`
	Disks []string  `json:"disks,omitempty"` // that all nodes share
	Cuts  []string  `json:"cuts,omitempty"`  // what is cut, in words
	// Fencing is how the fence device misbehaves, in words.
	Fencing []string `json:"fencing,omitempty"`
	// Cluster is what a node with a majority says of it, or else any node; nil where
	// no daemon answers, and in a lab with sites.
	Cluster *Cluster `json:"cluster,omitempty"`
	// Sites are the names of the sites, and Clusters are those of their clusters in which a daemon answers.
	Sites    []string   `json:"sites,omitempty"`
	Clusters []*Cluster `json:"clusters,omitempty"`
	// Accel is the accelerator of the virtual machines; empty if the hosts are containers.
	Accel string `json:"accel,omitempty"`
}

// Host is one machine of a lab.
type Host struct {
	Name      string   `json:"name"`
	Site      string   `json:"site,omitempty"`
	On        bool     `json:"on"`
	Init      int      `json:"init,omitempty"` // its process 1, as this machine numbers it
	Addresses []string `json:"addresses"`      // one for each link
	// View is what the host's own daemon says, in a few words.
	View string `json:"view,omitempty"`
	// VM is set if the host is a virtual machine. Init is then 0.
	VM *vm.Status `json:"vm,omitempty"`
}

// responsive reports whether the host can run a command, if necessary after it has finished booting.
func (h *Host) responsive() bool {
	return h.On && (h.VM == nil || h.VM.State == vm.Running || h.VM.State == vm.Booting)
}

// daemonSocket returns the path at which this machine reaches the host's daemon.
func (h *Host) daemonSocket() string {
	if h.VM != nil {
		return h.VM.DaemonSocket
	}
	return fmt.Sprintf("/proc/%d/root%s", h.Init, guest.DaemonSocket)
}

// Cluster is a cluster in a few words.
type Cluster struct {
	Name    string     `json:"name"`
	Health  api.Health `json:"health"`
	Reasons []string   `json:"reasons,omitempty"`
	Online  int        `json:"online"`
	Nodes   int        `json:"nodes"`
}

// everybody is every host at the switch.
func (k *keeper) everybody() []string { return append(k.lab.Hosts(), hosts.Client) }

// status is what the keeper knows. What the daemons say is asked by the client, so
// that one that hangs keeps nobody else waiting.
func (k *keeper) status() *Status {
	k.changing.Lock()
	s := &Status{Name: k.options.Name, Since: k.began, Cuts: k.wires.describe(k.everybody(), k.options.Links), Fencing: describeFaults(k.faults)}
	k.changing.Unlock()
	s.Sites = slices.DeleteFunc(k.options.sites(), func(site string) bool { return site == "" })
	s.Disks = k.options.diskPaths()
	if k.options.VM != nil {
		s.Accel = k.options.VM.Accel
	}
	for _, name := range k.everybody() {
		s.Hosts = append(s.Hosts, *k.host(name))
	}
	return s
}

func (k *keeper) host(name string) *Host {
	h := &Host{Name: name, Site: k.options.siteOf(name), Init: k.lab.Init(name)}
	h.On = h.Init > 0
	if k.vms != nil && name != hosts.Client {
		h.VM = k.vms.Machine(name).Status()
		h.On = h.VM.State != vm.Off
	}
	for link := range k.options.Links {
		h.Addresses = append(h.Addresses, k.lab.Address(name, link).String())
	}
	return h
}

// viewLimit is how long a daemon may take to say how it sees its cluster.
const viewLimit = 2 * time.Second

// askDaemons adds what the hosts' daemons say.
func (s *Status) askDaemons(ctx context.Context) {
	limit := viewLimit
	if s.Accel == vm.TCG {
		limit *= 5
	}
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	said := make([]*api.Status, len(s.Hosts))
	var all sync.WaitGroup
	for i := range s.Hosts {
		h := &s.Hosts[i]
		if h.On && (h.VM == nil || h.VM.State == vm.Running) && h.Name != hosts.Client && h.Name != Witness {
			all.Go(func() { said[i], h.View = h.ask(ctx) })
		}
	}
	all.Wait()
	s.Cluster = s.summarize("", said)
	for _, site := range s.Sites {
		if c := s.summarize(site, said); c != nil {
			s.Clusters = append(s.Clusters, c)
		}
	}
}

// summarize describes the cluster of a site, given the answer of each host.
func (s *Status) summarize(site string, said []*api.Status) (summary *Cluster) {
	for i, c := range said {
		if c == nil || s.Hosts[i].Site != site || summary != nil && !c.Cluster.Quorum {
			continue
		}
		summary = &Cluster{Name: c.Cluster.Name, Health: c.Health, Reasons: c.Reasons, Nodes: len(c.Nodes)}
		for _, n := range c.Nodes {
			if n.Online {
				summary.Online++
			}
		}
		if c.Cluster.Quorum {
			break
		}
	}
	return summary
}

// ask is what a host's daemon says, and that in a few words.
func (h *Host) ask(ctx context.Context) (*api.Status, string) {
	client := api.NewClient(h.daemonSocket())
	defer client.Close()
	s, err := client.Status(ctx)
	switch {
	case err != nil && ctx.Err() != nil:
		return nil, "its daemon does not answer"
	case err != nil:
		return nil, "no daemon"
	case !s.Cluster.Quorum:
		return s, "no quorum"
	}
	i := slices.IndexFunc(s.Nodes, func(n api.Node) bool { return n.Name == h.Name })
	switch {
	case i < 0 || !s.Nodes[i].Online:
		return s, "joining"
	case s.Nodes[i].DC:
		return s, "online, DC"
	}
	return s, "online"
}

// list is "n1, n2 and n3".
func list(names []string) string {
	if len(names) < 2 {
		return strings.Join(names, "")
	}
	last := len(names) - 1
	return strings.Join(names[:last], ", ") + " and " + names[last]
}

// are is "n1, n2 and n3 are".
func are(names []string) string {
	if len(names) == 1 {
		return names[0] + " is"
	}
	return list(names) + " are"
}
