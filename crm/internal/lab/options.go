package lab

import (
	"fmt"
	"net/netip"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/hosts"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/membership/identity"
)

// Options are what 'crm lab up' was told.
type Options struct {
	Name    string `json:"name"`
	Nodes   []Node `json:"nodes"`
	Links   int    `json:"links"` // networks between the hosts
	Disks   []Disk `json:"disks,omitempty"`
	Witness bool   `json:"witness,omitempty"` // a host that only votes
	// Cluster is the name of the cluster to form; empty: none is formed.
	Cluster string `json:"cluster,omitempty"`
	// Members is on how many links, from the first one, the cluster talks; 0: on all.
	Members int `json:"members,omitempty"`
	// Ports are those of the daemons on each link; none: the usual one.
	Ports []int `json:"ports,omitempty"`
	// Interfaces are their names on each link; "" or none: eth0, eth1 and so on.
	Interfaces []string `json:"interfaces,omitempty"`
	// Services are addresses that belong to no host.
	Services []netip.Addr `json:"services,omitempty"`
	// Folders are made on every host.
	Folders []string `json:"folders,omitempty"`
	// OwnFencing leaves the fence device to a configuration that comes later.
	OwnFencing bool `json:"own-fencing,omitempty"`
	// VM makes the hosts virtual machines; nil: they are containers.
	VM *VMOptions `json:"vm,omitempty"`
}

// Node is a host that is to be a node.
type Node struct {
	Name string `json:"name"`
	// Observer makes the node join without a vote. The first node is never one.
	Observer bool `json:"observer,omitempty"`
	// Site is empty in a lab without sites. The nodes of a site are adjacent, and form a cluster with its name.
	Site string `json:"site,omitempty"`
	// Addresses on each link; none: usual ones.
	Addresses [][]netip.Prefix `json:"addresses,omitempty"`
}

// Disk is a disk that all nodes share.
type Disk struct {
	Path string `json:"path"`
	Size int    `json:"size"`           // in MiB
	Type string `json:"type,omitempty"` // of the file system on it; empty: none
}

// Witness is the name of the host that only votes.
const Witness = "witness"

// maxNodes and maxDisk keep a slip of the finger from filling the machine.
const (
	maxNodes = 16
	maxDisk  = 4096 // MiB
)

// DefaultOptions make three hosts with a cluster and a disk that is large enough for a
// web site.
func DefaultOptions() Options {
	return Options{Name: DefaultName, Nodes: numbered(3), Links: 1, Disks: []Disk{{"/dev/shared", 64, "ext4"}}}
}

func numbered(n int) []Node {
	nodes := make([]Node, n)
	for i := range nodes {
		nodes[i].Name = "n" + strconv.Itoa(i+1)
	}
	return nodes
}

// ParseNodes reads a number of nodes, or their names: "3" or "db1,db2".
func ParseNodes(text string) ([]Node, error) {
	if n, err := strconv.Atoi(text); err == nil {
		if n < 1 || n > maxNodes {
			return nil, fmt.Errorf("%d nodes: a lab can have 1 to %d", n, maxNodes)
		}
		return numbered(n), nil
	}
	var nodes []Node
	for name := range strings.SplitSeq(text, ",") {
		nodes = append(nodes, Node{Name: strings.TrimSpace(name)})
	}
	return nodes, nil
}

// ParseDisk reads a shared disk: PATH, PATH:SIZE or PATH:SIZE:TYPE.
func ParseDisk(text string) (Disk, error) {
	d := Disk{Size: 64, Type: "ext4"}
	var size string
	d.Path, size, _ = strings.Cut(text, ":")
	if size != "" {
		size, kind, typed := strings.Cut(size, ":")
		n, err := strconv.Atoi(strings.TrimSuffix(size, "M"))
		if err != nil {
			return d, fmt.Errorf("%q is not a size in MiB", size)
		}
		d.Size = n
		if typed {
			d.Type = strings.TrimPrefix(kind, "none")
		}
	}
	return d, nil
}

// check says what is wrong with the options.
func (o *Options) check() error {
	if err := CheckName(o.Name); err != nil {
		return err
	}
	if len(o.Nodes) < 1 || len(o.Nodes) > maxNodes {
		return fail(api.BadRequest, "%d nodes: a lab can have 1 to %d", len(o.Nodes), maxNodes)
	}
	if o.Links < 1 || o.Links > 8 {
		return fail(api.BadRequest, "%d networks: a lab can have 1 to 8", o.Links)
	}
	var names []string
	for _, n := range o.Nodes {
		if err := identity.CheckName("node name", n.Name); err != nil {
			return fail(api.BadRequest, "%v", err)
		}
		if slices.Contains(append(names, hosts.Client, Witness), n.Name) {
			return fail(api.BadRequest, "the name %s is taken: host names must be unique, and %s and %s are reserved by the lab", n.Name, hosts.Client, Witness)
		}
		names = append(names, n.Name)
	}
	for i, d := range o.Disks {
		switch {
		case !strings.HasPrefix(d.Path, "/dev/") || path.Clean(d.Path) != d.Path:
			return fail(api.BadRequest, "a shared disk must be a path below /dev, such as /dev/shared, not %q", d.Path)
		case d.Size < 1 || d.Size > maxDisk:
			return fail(api.BadRequest, "the size of the disk %s must be between 1 and %d MiB, not %d", d.Path, maxDisk, d.Size)
		case slices.ContainsFunc(o.Disks[:i], func(e Disk) bool { return e.Path == d.Path }):
			return fail(api.BadRequest, "the disk %s is specified twice", d.Path)
		}
	}
	if o.VM != nil {
		return o.VM.check(o.Disks)
	}
	return nil
}

// diskPaths returns the paths of the shared disks.
func (o *Options) diskPaths() []string {
	return lists.Map(o.Disks, func(d Disk) string { return d.Path })
}

// machines are the hosts to make, the witness last.
func (o *Options) machines() []hosts.Machine {
	var list []hosts.Machine
	nodes := o.Nodes
	if o.Witness {
		nodes = append(slices.Clip(nodes), Node{Name: Witness})
	}
	taken := lists.Set(o.Services)
	for _, n := range nodes {
		for _, on := range n.Addresses {
			for _, a := range on {
				taken[a.Addr()] = true
			}
		}
	}
	for i, n := range nodes {
		m := hosts.Machine{Name: n.Name, Addresses: slices.Clone(n.Addresses)}
		for link := len(m.Addresses); link < o.Links; link++ {
			network := netip.PrefixFrom(netip.AddrFrom4([4]byte{10, 77, byte(link), 0}), 24)
			if first := slices.IndexFunc(nodes, func(n Node) bool { return link < len(n.Addresses) }); first >= 0 { // all hosts share a network
				network = nodes[first].Addresses[link][0].Masked()
			}
			m.Addresses = append(m.Addresses, []netip.Prefix{free(network, 11+i, taken)})
		}
		list = append(list, m)
	}
	return list
}

// free is an address of a network that nobody has: the one of that number, or the next
// free one.
func free(network netip.Prefix, number int, taken map[netip.Addr]bool) netip.Prefix {
	a := network.Addr()
	for range number {
		a = a.Next()
	}
	for taken[a] {
		a = a.Next()
	}
	taken[a] = true
	return netip.PrefixFrom(a, network.Bits())
}
