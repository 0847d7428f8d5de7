package render

import (
	"fmt"
	"strconv"

	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/policy"
)

// lookup answers questions about a view quickly.
type lookup struct {
	config    *policy.Config
	values    *static.View
	nodes     map[string]policy.NodeView
	members   int // nodes that are not remote
	exact     map[string][]policy.Placement
	instances map[string][]policy.Placement // by base name
	guests    map[string]bool
	unique    map[string]bool   // primitives in clones whose instances differ
	agents    map[string]string // of configured primitives, the parts of bundles included

	maintained map[string]bool // resources in maintenance, by their own meta-attribute or an inherited one
}

func newLookup(v View) lookup {
	l := lookup{
		config:    v.Config,
		nodes:     make(map[string]policy.NodeView),
		exact:     placesBy(v.Placement, func(resource string) string { return resource }),
		instances: placesBy(v.Placement, baseName),
		guests:    make(map[string]bool),
		agents:    make(map[string]string),
		unique:    make(map[string]bool),
	}
	if l.config == nil {
		l.config = &policy.Config{}
	}
	for _, n := range v.Nodes {
		l.nodes[n.Name] = n
		if !n.Remote {
			l.members++
		}
	}
	l.values, l.maintained = static.Read(l.config), make(map[string]bool)
	for r := range static.All(l.config.Resources) {
		if l.values.Meta(r, "maintenance").True() {
			l.maintained[r.ID] = true
		}
		l.noteGuests(*r)
	}
	for r := range static.All(l.config.Resources) {
		l.noteAgents(*r)
	}
	l.findUnique(l.config.Resources)
	return l
}

// placesBy sorts placements by a name that follows from the resource's. Those of
// one name mostly stand together, and then their part of the list is taken as it is.
func placesBy(list []policy.Placement, name func(resource string) string) map[string][]policy.Placement {
	by := make(map[string][]policy.Placement, len(list))
	for start, end := 0, 0; start < len(list); start = end {
		n := name(list[start].Resource)
		for end < len(list) && name(list[end].Resource) == n {
			end++
		}
		part := list[start:end:end]
		if before := by[n]; before != nil {
			part = append(before, part...)
		}
		by[n] = part
	}
	return by
}

// noteGuests notes the names of the nodes that live in a resource.
func (l *lookup) noteGuests(r policy.Resource) {
	if name := l.values.OwnMeta(&r, "remote-node").Text; name != "" {
		l.guests[name] = true
		l.agents[name] = "ocf:pacemaker:remote"
	}
	for k := range replicas(r) {
		l.guests[fmt.Sprintf("%s-%d", r.ID, k)] = true
	}
}

// findUnique notes which primitives have instances with their own identity.
func (l *lookup) findUnique(resources []policy.Resource) {
	for _, r := range resources {
		if r.Kind != policy.Clone || len(r.Children) == 0 || !l.isUnique(r.Children[0]) {
			continue
		}
		l.unique[r.Children[0].ID] = true
		for _, m := range r.Children[0].Children {
			l.unique[m.ID] = true
		}
	}
}

// noteAgents notes the agent of a primitive, or those of the parts of a bundle.
func (l *lookup) noteAgents(r policy.Resource) {
	if r.Kind == policy.Primitive {
		l.agents[r.ID] = l.agent(r)
	}
	for k := range replicas(r) {
		l.agents[containerName(r, strconv.Itoa(k))] = "ocf:heartbeat:" + r.Bundle.Runtime
		l.agents[fmt.Sprintf("%s-%d", r.ID, k)] = "ocf:pacemaker:remote"
		if address := bundleAddress(r, k); address != "" {
			l.agents[r.ID+"-ip-"+address] = "ocf:heartbeat:IPaddr2"
		}
	}
}

// agent is "ocf:heartbeat:IPaddr2", or "systemd:nginx".
func (l *lookup) agent(r policy.Resource) string {
	spec := static.Agent(&r, l.config)
	return Agent(spec.Class, spec.Provider, spec.Type)
}

// Agent joins the parts of an agent's name.
func Agent(class, provider, kind string) string {
	if provider != "" && class == "ocf" {
		return class + ":" + provider + ":" + kind
	}
	return class + ":" + kind
}

// count reads a number of instances; absent or unreadable is fallback.
func count(text string, fallback int) int {
	if n, err := strconv.Atoi(text); err == nil && n >= 0 {
		return min(n, maxInstances)
	}
	return fallback
}

// maxInstances bounds what a display counts to, whatever a document says.
const maxInstances = 10000

// instanceCount is the number of primitive instances that are configured.
func (l *lookup) instanceCount() int {
	total := 0
	for _, r := range l.config.Resources {
		total += l.count(r)
	}
	return total
}

func (l *lookup) count(r policy.Resource) int {
	children := 0
	for _, c := range r.Children {
		children += l.count(c)
	}
	switch r.Kind {
	case policy.Primitive:
		return 1
	case policy.Group:
		return children
	case policy.Clone:
		return children * max(l.cloneMax(r), 1)
	case policy.Bundle:
		each := 1 + 2*min(children, 1) // the container; the connection and the primitive
		if bundleAddress(r, 0) != "" {
			each++
		}
		return each * replicas(r)
	}
	return 0
}

func (l *lookup) cloneMax(r policy.Resource) int {
	return count(l.values.Meta(&r, "clone-max").Text, max(len(l.nodes)-len(l.guests), l.members))
}
