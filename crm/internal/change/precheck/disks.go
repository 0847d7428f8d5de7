package precheck

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/filesystem"
	"github.com/holdfast-ha/holdfast/agents/systemd"
	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
)

// The configuration refuses one disk for two resources by its name. But a disk has many:
// /dev/vg/data, /dev/mapper/vg-data, UUID=…, a link that somebody made, and the systemd unit that
// mounts it. So has a unit: Debian's mysql.service is mariadb.service. Only a node knows which
// of them are one. So each node that may run one of the resources is asked for the
// numbers of all such names. They are compared within one node: another one has other
// numbers for the same disks.
//
// Invariant: a change that gives a second resource a disk which any node knows to be
// taken is refused, unless forced.

// devices finds the numbers of the named devices and units. A disk that is dead may hold up the
// search: then it is left behind.
func (m Machine) devices(ctx context.Context, q Question) Answer {
	found := make(chan Answer, 1)
	go func() {
		a := Answer{Devices: map[string]string{}}
		for name := range q.Params {
			if number := m.number(ctx, name); number != "" {
				a.Devices[name] = number
			}
		}
		found <- a
	}()
	select {
	case a := <-found:
		return a
	case <-ctx.Done():
		return Answer{Status: agents.Cancelled}
	}
}

// namer is an agent that knows what the name of a unit stands for.
type namer interface {
	StandsFor(ctx context.Context, unit string) (systemd.Identity, error)
}

// number is what all names of one device or unit have in common; "" if the node has it not.
func (m Machine) number(ctx context.Context, name string) string {
	if strings.ContainsAny(name, "/=") || m.Agents == nil {
		return filesystem.Number(ctx, name)
	}
	agent, err := m.Agents(agents.Spec{Class: "systemd", Type: name})
	if err != nil {
		return ""
	}
	n, ok := agent.(namer)
	if !ok {
		return ""
	}
	switch is, err := n.StandsFor(ctx, name); {
	case err != nil || is.Unit == "":
		return ""
	case is.Device == "":
		return "unit " + is.Unit
	case slices.Contains([]string{"gfs2", "ocfs2"}, is.FSType):
		return "" // for several machines
	default:
		return filesystem.Number(ctx, is.Device)
	}
}

// disks are those of a configuration, and what the nodes say of them.
type disks struct {
	all     []config.Disk
	fresh   []bool                       // by index in all: the change brings it
	former  []config.Disk                // what the change takes from resources that may run now
	numbers map[string]map[string]string // by node and name
}

// Compare also asks which disks of a changed configuration are one device. What was so
// before is no reason to ask.
func (r *Round) Compare(before, after []config.Disk) {
	type key struct{ resource, top, name string }
	known := map[key]bool{}
	for _, d := range before {
		known[key{d.Resource, d.Top, d.Name}] = true
	}
	found := &disks{all: after, numbers: map[string]map[string]string{}}
	names, nodes := map[string]string{}, map[string]bool{}
	for _, d := range before {
		if !slices.ContainsFunc(after, func(a config.Disk) bool { return a.Resource == d.Resource && a.Name == d.Name }) && r.State.RunsElsewhere(d.Resource, "") {
			found.former = append(found.former, d)
			names[d.Name] = ""
		}
	}
	for _, d := range after {
		found.fresh = append(found.fresh, !known[key{d.Resource, d.Top, d.Name}])
		names[d.Name] = ""
		for _, node := range r.Places[d.Resource] {
			nodes[node] = true
		}
	}
	if len(names) < 2 || !slices.Contains(found.fresh, true) {
		return
	}
	r.Judge(found.findings)
	for node := range nodes {
		q := AskDevices.About("disks")
		q.Params, q.take = names, func(a Answer) { found.numbers[node] = a.Devices }
		r.Questions[node] = slices.Insert(r.Questions[node], 0, q) // it takes no time, and matters most
	}
}

// alike is a pair of disks that are one device or unit on some nodes. The first is an index in all,
// or beyond that in former; the second one in all.
type alike struct{ first, second int }

// pairs finds what is the same under two names, and the nodes that say so.
func (d *disks) pairs() ([]alike, map[alike][]string) {
	where := map[alike][]string{}
	list := slices.Concat(d.all, d.former)
	for _, node := range slices.Sorted(maps.Keys(d.numbers)) {
		same := map[string][]int{}
		for i, disk := range list {
			number := d.numbers[node][disk.Name]
			if number == "" {
				continue
			}
			for _, other := range same[number] {
				pair := alike{other, i}
				if i >= len(d.all) {
					pair = alike{i, other}
				}
				if list[other].Path != disk.Path && pair.second < len(d.all) {
					where[pair] = append(where[pair], node)
				}
			}
			same[number] = append(same[number], i)
		}
	}
	pairs := slices.SortedFunc(maps.Keys(where), func(a, b alike) int {
		return cmp.Or(cmp.Compare(a.second, b.second), cmp.Compare(a.first, b.first))
	})
	return pairs, where
}

// findings are the disks that two resources have, and the nodes that say so. One machine
// may mount a disk at several places, so the members of a group can share it. The same
// name twice is refused without the nodes.
//
// By the same name, a start waits until the former owner has stopped (state.FormerOwners).
func (d *disks) findings() finding.List {
	var out, handedOver finding.List
	pairs, where := d.pairs()
	for _, pair := range pairs {
		b, nodes := d.all[pair.second], where[pair]
		if pair.first >= len(d.all) {
			a := d.former[pair.first-len(d.all)]
			if d.fresh[pair.second] && a.Resource != b.Resource && a.Top != b.Top {
				handedOver = append(handedOver, aliased(b, nodes, fmt.Sprintf("%s is the same %s as %s, which %q still uses, so both resources could be active; use the name %s, or stop %q first",
					b.Name, kindOf(a, b), a.Name, a.Resource, a.Name, a.Resource)))
			}
			continue
		}
		a := d.all[pair.first]
		if a.Top == b.Top || !d.fresh[pair.first] && !d.fresh[pair.second] {
			continue
		}
		if !d.fresh[pair.second] {
			a, b = b, a // what is new is to blame
		}
		out = append(out, aliased(b, nodes, fmt.Sprintf("%s is the same %s as %s, which %q already uses (%s): %s", b.Name, kindOf(a, b), a.Name, a.Resource, a.Pos, harm(a, b))))
	}
	return append(out, handedOver...)
}

func aliased(d config.Disk, nodes []string, text string) finding.Finding {
	f := finding.Finding{Code: DiskAlias, Level: finding.NeedsForce, Resource: d.Resource, Object: "device", Text: text}
	if d.Slots {
		f.Object = "devices"
	}
	if d.IsUnit() {
		f.Object = "unit"
	}
	if d.IsUnit() && !d.IsMount() {
		f.Code = UnitAlias
	}
	return OnNodes(nodes, f)
}

// kindOf is what two names both stand for.
func kindOf(a, b config.Disk) string {
	if a.IsUnit() && b.IsUnit() && !a.IsMount() {
		return "unit"
	}
	return "device"
}

func harm(a, b config.Disk) string {
	if a.Slots || b.Slots {
		return config.SlotsHarm
	}
	if kindOf(a, b) == "unit" {
		return "stopping one resource would also stop the other, and the unit could run on two nodes"
	}
	return "mounting the device on two machines would destroy its file system"
}
