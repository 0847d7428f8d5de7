package names

import (
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/fault"
	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/crm/internal/service/lb"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/check"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/internal/trait"
	"github.com/holdfast-ha/holdfast/policy"
)

// instances says for each primitive on which nodes it serves, and whether it is promoted there.
type instances map[string]map[string]bool

// serving finds the instances that clients may be sent to.
//
// Invariant: none is on a node that is lost, has failed, has a check that does not pass, or is being taken down.
func serving(s *state.State) instances {
	ending := map[[2]string]bool{}
	for _, op := range s.Pending {
		if task := op.Action.Task; task == policy.TaskStop || task == policy.TaskDemote || task == policy.TaskMigrateTo {
			ending[[2]string{op.Node, op.Action.HistoryID}] = true
		}
	}
	primitives := map[string]*policy.Resource{}
	for _, top := range s.Config.Policy.Resources {
		for _, r := range static.Primitives(top) {
			primitives[r.ID] = &r
		}
	}
	in := instances{}
	for node, n := range s.Nodes {
		for instance := range n.History {
			r := primitives[state.BaseName(instance)]
			switch {
			case r == nil || !n.RunsWell(instance) || n.LastFailed(instance) || ending[[2]string{node, instance}]:
			case trait.Database.Of(r) && n.Attributes[r.ID+"-serves"] != "yes":
			case checksPass(r, n, instance, s.Unwatched[r.ID]):
				if in[r.ID] == nil {
					in[r.ID] = map[string]bool{}
				}
				in[r.ID][node] = in[r.ID][node] || n.Promoted(instance)
			}
		}
	}
	return in
}

// checksPass is false while a check is in its grace, and from a start or a change of role until the
// first one has answered. Nothing checks a resource in maintenance, so that waits for no answer.
func checksPass(r *policy.Resource, n *state.Node, instance string, unwatched bool) bool {
	h, answered := n.History[instance], map[string]bool{}
	for id, record := range h.Records {
		if !record.Ended && fault.CheckNotPassed(record) {
			return false
		}
		if !state.IsLastFailure(id) {
			answered[strconv.FormatInt(record.IntervalMS, 10)+"ms"] = true
		}
	}
	last, _ := h.LastRecord(instance)
	if last.Operation == policy.TaskMigrateTo {
		return false
	}
	waits := false
	for _, op := range r.Operations.List {
		if op.Check() != "" && (op.Role() == string(policy.RolePromoted)) == n.Promoted(instance) {
			if answered[op.Interval] {
				return true
			}
			waits = true
		}
	}
	return !waits || unwatched || last.Operation == policy.TaskMonitor
}

// endpoints lists where a resource answers: in any role, promoted, and not promoted. group is the one that it is part of, or nil.
func (in instances) endpoints(r, group *policy.Resource, links map[string][]string) (all, promoted, unpromoted []Endpoint) {
	parts := static.Primitives(*r)
	if len(parts) == 0 {
		return nil, nil, nil
	}
	holders, port := withAddress(parts), portOf(parts)
	if len(holders) == 0 && group != nil {
		holders = withAddress(static.Primitives(*group))
	}
	for _, node := range mapkeys.Sorted(in[parts[0].ID]) {
		if slices.ContainsFunc(parts, func(p policy.Resource) bool { return !in.on(p.ID, node) }) {
			continue
		}
		role := &unpromoted
		if slices.ContainsFunc(parts, func(p policy.Resource) bool { return in[p.ID][node] }) {
			role = &promoted
		}
		for _, address := range in.addresses(holders, node, links[node]) {
			e := Endpoint{Address: address, Port: port, Weight: 1, Node: node}
			all, *role = append(all, e), append(*role, e)
		}
	}
	return all, promoted, unpromoted
}

func (in instances) on(primitive, node string) bool {
	_, serves := in[primitive][node]
	return serves
}

// addresses are those of the holders that serve on a node. While they are down there is none: clients
// that got the node's own would stay with it. Without holders it is the node's in the first network.
func (in instances) addresses(holders []policy.Resource, node string, links []string) (out []netip.Addr) {
	for i := range holders {
		if a := virtualAddress(&holders[i]); in.on(holders[i].ID, node) && !slices.Contains(out, a) {
			out = append(out, a)
		}
	}
	if len(holders) == 0 && len(links) > 0 {
		out = append(out, static.IP(links[0]).Unmap())
	}
	return slices.DeleteFunc(out, func(a netip.Addr) bool { return !isHost(a) })
}

func withAddress(parts []policy.Resource) []policy.Resource {
	return slices.DeleteFunc(slices.Clone(parts), func(p policy.Resource) bool { return !(trait.Address | trait.Balancer).Of(&p) })
}

// virtualAddress is that of a floating address or a virtual server. It is invalid if a rule chooses it.
func virtualAddress(r *policy.Resource) netip.Addr {
	if service, ok := lb.Service(r); ok {
		return service.Address
	}
	text, _ := static.Value(r.Params, "ip")
	text, _, _ = strings.Cut(text, "/")
	return static.IP(text).Unmap()
}

// portOf is the port of the last part that has one, since a group ends with what its clients use.
func portOf(parts []policy.Resource) uint16 {
	for _, r := range slices.Backward(parts) {
		if port := ownPort(&r); port != 0 {
			return port
		}
	}
	return 0
}

// ownPort is what a primitive's parameters say, or else its first check, or else its database's protocol.
func ownPort(r *policy.Resource) uint16 {
	if service, ok := lb.Service(r); ok && len(service.Listen) > 0 {
		return service.Listen[0].First
	}
	text, _ := static.Value(r.Params, "port")
	if port, err := strconv.ParseUint(text, 10, 16); err == nil {
		return uint16(port)
	}
	for _, op := range r.Operations.List {
		if checks, _ := check.Parse(op.Check()); len(checks) > 0 && checks[0].AsksPort() { // the language has read them
			return uint16(checks[0].Resolve(check.Target{}).Port)
		}
	}
	if trait.Database.Of(r) {
		return map[string]uint16{"postgres": 5432, "mariadb": 3306, "mysql": 3306, "redis": 6379}[r.Type]
	}
	return 0
}

// isHost says whether a client can connect to an address as DNS carries it.
func isHost(a netip.Addr) bool {
	return a.IsValid() && !a.IsUnspecified() && !a.IsMulticast() && a.Zone() == ""
}
