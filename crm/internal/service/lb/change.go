package lb

import (
	"fmt"
	"iter"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/holdfast-ha/holdfast/agents/balance"
	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// Outlook is the cluster once a plan has been carried out.
type Outlook struct {
	View
	Nodes map[string][]string // on which each primitive runs then

	// Unmanaged are the primitives that are left alone then, as in maintenance.
	Unmanaged map[string]bool
}

// members are the servers of a service then.
func (o Outlook) members(s balance.Service) []balance.Server {
	var nodes []string
	if clone := o.Find(s.Clone); clone != nil {
		nodes = slices.Sorted(maps.Keys(o.State.Nodes))
		for part := range state.Descendants(clone) {
			if o.Find(part).Kind == policy.Primitive {
				nodes = slices.DeleteFunc(nodes, func(node string) bool { return !slices.Contains(o.Nodes[part], node) })
			}
		}
	}
	return s.Members(o.serversAt(nodes))
}

// service is what a virtual server balances then.
func (o Outlook) service(r *policy.Resource) (balance.Service, bool) {
	if o.Unmanaged[r.ID] {
		return o.InUse(r)
	}
	return Service(r)
}

// Effects is what a change does to the virtual servers that run before and after it, in sentences.
type Effects struct {
	Resource  string
	Unserved  []string // it is left without a server
	Undrained []string // servers that get other connections than meant: unchecked, drained under another name, or with a weight set by hand
	Resets    []string // connections that it ends, and ports that it closes
	Adopted   bool     // a new director takes its connections over
	Deferred  []string // its change waits for the end of a maintenance
}

// Compare tells the effects of a change from the outlooks without and with it, and from the actions that it adds.
func Compare(without, with Outlook, actions []policy.Action) (all []Effects) {
	ways := sync.OnceValue(with.waysTo)
	state.EachResource(with.State.Config.Policy, func(r *policy.Resource) {
		s, ok := with.service(r)
		if !ok {
			return
		}
		all = append(all, Effects{Resource: r.ID})
		e := &all[len(all)-1]
		if len(with.Nodes[r.ID]) == 0 {
			if len(without.Nodes[r.ID]) > 0 && without.addressStays(s, actions) {
				e.Resets = append(e.Resets, r.ID+" stops while its address stays up: open connections are reset, and new ones are refused unless a local service listens on the port")
			}
			return
		}
		id, old := without.predecessor(r.ID, s)
		if id == "" {
			return
		}
		c := change{without, with, id, r.ID, old}
		e.add("", c, s)
		if why := with.LeftBehind(r.ID, s.Address.String()); why != "" && without.LeftBehind(id, old.Address.String()) == "" {
			e.Unserved = append(e.Unserved, why)
		}
		if !with.Unmanaged[r.ID] && without.brings(old) && !with.brings(s) {
			e.Unserved = append(e.Unserved, fmt.Sprintf("%s listens on %s, which no vip provides: change the virtual server and its vip together", r.ID, s.Address))
		}
		stops := func(a policy.Action) bool { return a.Task == policy.TaskStop && a.Resource == id }
		if stopped := slices.ContainsFunc(actions, stops); stopped && id != r.ID {
			e.Resets = append(e.Resets, id+" stops and "+r.ID+" starts in its place, which may reset all its connections")
		} else if stopped && old.Adopts() && (s.Address != old.Address || !s.Adopts()) {
			e.Resets = append(e.Resets, id+" stops and starts again, which resets all its connections")
		} else if stopped && old.Adopts() && without.addressStays(old, actions) {
			e.Resets = append(e.Resets, id+" restarts while its address stays up, which may reset all its connections")
		} else if stopped {
			e.Resets = append(e.Resets, restartResets(id, old, without.members(old), without.Settings(id))...)
			if old.Adopts() {
				e.Adopted = true
				if with.addressFirst(id, s, actions) {
					e.Resets = append(e.Resets, id+" is not ordered before its address; if the address starts first, active connections are reset")
				}
				if c.movesSlots(s) {
					e.Resets = append(e.Resets, id+" restarts with different servers, weights or slots, which resets some of its connections")
				}
				if text := with.sharedPort(id, s, ways()); text != "" {
					e.Resets = append(e.Resets, text)
				}
			}
		}
		if gone := c.waysBackGone(); old.Adopts() && s.Adopts() && gone != "" {
			e.Resets = append(e.Resets, fmt.Sprintf("%s leaves the group of %s: servers that use this address as their gateway will be unable to reply to clients, now or after the next move", gone, r.ID))
		}
		if down := c.waysBackStopped(); s.Adopts() && down != "" {
			e.Resets = append(e.Resets, fmt.Sprintf("%s runs without %s: servers that use this address as their gateway will be unable to reply to clients, now or after the next move", r.ID, down))
		}
		if text := c.gatewayStops(s, actions, slices.ContainsFunc(actions, stops)); text != "" {
			e.Resets = append(e.Resets, text)
		}
		if text := c.cloneStops(actions); text != "" {
			e.Resets = append(e.Resets, text)
		}
		e.ownServers(c, s, actions)
		if text := c.unstartedClone(s); text != "" {
			e.Resets = append(e.Resets, text)
		}
		edited := !maps.Equal(Params(r), Params(state.FindResource(without.State.Config.Policy, r.ID)))
		if configured, ok := Service(r); ok && edited && with.Unmanaged[r.ID] && with.Outdated(r) {
			e.Deferred = append(e.Deferred, r.ID+" is in maintenance or unmanaged: it keeps its current servers and checks until the cluster manages it again")
			e.add("after the maintenance ", c, configured)
		}
	})
	for _, r := range with.VirtualServers() {
		if with.Deleted(r.ID) && !without.Deleted(r.ID) && with.Unmanaged[r.ID] {
			all = append(all, Effects{Resource: r.ID, Deferred: []string{r.ID + " is in maintenance or unmanaged: it keeps running, and will stop when the cluster manages it again"}})
		}
	}
	return all
}

// LeftBehind says that a virtual server and its address are on different nodes because one of them is left alone, or is "".
func (o Outlook) LeftBehind(id, address string) (why string) {
	here := o.Nodes[id]
	state.EachResource(o.State.Config.Policy, func(vip *policy.Resource) {
		there, held := o.Nodes[vip.ID], id
		if !o.Unmanaged[id] {
			held = vip.ID
		}
		if o.Unmanaged[held] && len(here) == 1 && len(there) == 1 && here[0] != there[0] && slices.Contains(AddressesOf(vip), address) {
			why = fmt.Sprintf("%s is unreachable, because it is on %s while its address %s is on %s: %s cannot move while unmanaged or in maintenance", id, here[0], address, there[0], held)
		}
	})
	return why
}

// brings reports whether a resource of the configuration has the virtual address.
func (v View) brings(s balance.Service) bool {
	return slices.Contains(AddressesOf(&policy.Resource{Children: v.State.Config.Policy.Resources}), s.Address.String())
}

// addressStays reports whether a resource has the virtual address, and no action stops it. The node then
// resets the connections while it does not balance.
func (o Outlook) addressStays(s balance.Service, actions []policy.Action) (stays bool) {
	state.EachResource(o.State.Config.Policy, func(r *policy.Resource) {
		if r.Kind == policy.Primitive && slices.Contains(AddressesOf(r), s.Address.String()) {
			stays = !slices.ContainsFunc(actions, func(a policy.Action) bool { return a.Task == policy.TaskStop && a.Resource == r.ID })
		}
	})
	return stays
}

// addressFirst reports whether the virtual address starts without waiting for the start of its virtual server.
func (o Outlook) addressFirst(id string, s balance.Service, actions []policy.Action) bool {
	behind := decide.Behind(actions, func(a *policy.Action) bool { return a.Task == policy.TaskStart && a.Resource == id })
	return len(behind) > 0 && slices.ContainsFunc(actions, func(a policy.Action) bool {
		if a.Task != policy.TaskStart || behind[a.ID] {
			return false
		}
		r := o.Find(a.Resource)
		return r != nil && r.Kind == policy.Primitive && slices.Contains(AddressesOf(r), s.Address.String())
	})
}

// change is that of one virtual server, which is old under the name oldID before it.
type change struct {
	without, with Outlook
	oldID, id     string
	old           balance.Service
}

// movesSlots reports whether some clients' slots name another server when the virtual server becomes s.
func (c change) movesSlots(s balance.Service) bool {
	return s.Sticky != c.old.Sticky || s.Slots != c.old.Slots ||
		!maps.Equal(shares(c.old.Decide(c.without.members(c.old), nil, nil)), shares(s.Decide(c.with.members(s), nil, nil)))
}

// unstartedClone says what follows when the servers become those of a clone that has yet to start, or is "".
func (c change) unstartedClone(s balance.Service) string {
	switch {
	case s.Clone == "" || s.Clone == c.old.Clone || len(c.without.Members(s)) > 0 || len(c.with.members(s)) == 0:
		return ""
	case c.old.Clone != "" && len(c.with.members(c.old)) == 0:
		return fmt.Sprintf("%s will have no server between the stop of %s and the start of %s; to avoid this, start %[3]s in an earlier change", c.id, c.old.Clone, s.Clone)
	case len(s.Checks) > 0:
		return fmt.Sprintf("%s switches to %s when the checks pass, or just before the reload times out even if they fail; to be safe, start %[2]s in an earlier change", c.id, s.Clone)
	}
	return fmt.Sprintf("%s sends clients to %s as soon as it starts, so connections are refused until it is ready; start %[2]s in an earlier change", c.id, s.Clone)
}

// add tells what follows when the virtual server becomes s. Each sentence begins with when.
func (e *Effects) add(when string, c change, s balance.Service) {
	settings, verdicts := c.without.Settings(c.oldID), c.old.Assign(c.without.members(c.old), c.without.Verdicts(c.oldID))
	before := c.old.Decide(c.without.members(c.old), settings, verdicts)
	members, formerly := c.with.members(s), map[string]string{}
	for _, m := range members {
		if i := slices.IndexFunc(before.Servers, func(o balance.ServerStatus) bool { return c.old.Target(o.Server) == s.Target(m) }); i >= 0 {
			formerly[m.Name] = before.Servers[i].Name
		}
	}
	after := s.Decide(members, c.with.Settings(c.id), verdicts)
	// In maintenance a new clone does not start, and the plan does not say where it will.
	unplaced := c.with.Unmanaged[c.id] && s.Clone != c.old.Clone && s.Clone != "" && len(members) == 0
	if LosesLastServer(before, after) && !unplaced {
		e.Unserved = append(e.Unserved, when+unserved(c.id, s, after))
	} else if losesQuorum(before, after) && !unplaced {
		e.Unserved = append(e.Unserved, when+belowQuorum(c.id, s, s.Clone != "" && s.Clone == c.old.Clone))
	}
	if silent := c.without.Silent(c.oldID); s.Return == c.old.Return && LeavesOnlySilent(silent, before, after) {
		e.Unserved = append(e.Unserved, fmt.Sprintf("%s%s would have only servers that do not respond to clients (%s)", when, c.id, strings.Join(silent, ", ")))
	}
	if text := resets(c.id, c.old, s); text != "" && !c.without.State.HasFirstDirector(c.oldID) {
		e.Resets = append(e.Resets, when+text)
	}
	if closed := closedPorts(c.old, c.with.services(c.id, s)); closed != "" {
		e.Resets = append(e.Resets, fmt.Sprintf("%s%s no longer takes connections at %s %s", when, c.id, c.old.Address, closed))
	}
	if len(c.old.Checks) > 0 && len(s.Checks) == 0 {
		e.Undrained = append(e.Undrained, when+c.id+" no longer has a health check, so failed servers will also receive connections")
	}
	if c.old.Sticky && s.Sticky && before.Good > 0 && !maps.Equal(shares(before), shares(after)) {
		e.Undrained = append(e.Undrained, when+c.id+" is sticky, but this change sends new connections of some clients to a different server")
	}
	if s.Quorum > c.old.Quorum && s.Quorum > notFailed(after) && !unplaced {
		e.Undrained = append(e.Undrained, fmt.Sprintf("%s%s is degraded: its quorum is %d servers, but it has at most %d available", when, c.id, s.Quorum, notFailed(after)))
	}
	if s.Adopts() && len(members) > 0 && (!c.old.Adopts() || onlyNewMachines(before, after)) {
		e.Undrained = append(e.Undrained, when+c.id+" has no server with a tested return path; health checks do not verify that replies reach clients, so test from a client now")
	}
	e.overridden(when, c, members)
	for _, server := range after.Servers {
		switch was := formerly[server.Name]; {
		case server.State == balance.Drained && !settings[was].Drained && was != server.Name && s.Clone == "":
			e.Undrained = append(e.Undrained, fmt.Sprintf("%s%s of %s is still drained, and gets no connections until 'crm lb ready %[3]s %[2]s'", when, server.Name, c.id))
		case len(s.Checks) == 0 && server.InRotation && stateOf(before, was) == balance.Failed:
			e.Undrained = append(e.Undrained, fmt.Sprintf("%s%s of %s fails its checks now, but gets connections again after this change", when, server.Name, c.id))
		case !server.InRotation || was == server.Name && c.oldID == c.id:
		case settings[was].Drained:
			e.Undrained = append(e.Undrained, fmt.Sprintf("%s%s is drained under the name %s in %s, but will get connections under the name %s in %s, because drains apply by name", when, server.Endpoint(), was, c.oldID, server.Name, c.id))
		case settings[was].Weight != nil && *settings[was].Weight != server.Weight:
			e.Undrained = append(e.Undrained, fmt.Sprintf("%s%s was given weight %d under the name %s in %s, but will have weight %d under the name %s in %s",
				when, server.Endpoint(), *settings[was].Weight, was, c.oldID, server.Weight, server.Name, c.id))
		}
	}
}

// onlyNewMachines reports whether connections go only to addresses that had no server before.
func onlyNewMachines(before, after balance.Status) bool {
	return after.Fallback == "" && !slices.ContainsFunc(after.Servers, func(s balance.ServerStatus) bool {
		return s.InRotation && slices.ContainsFunc(before.Servers, func(o balance.ServerStatus) bool { return o.Address == s.Address })
	})
}

func stateOf(st balance.Status, server string) (none balance.State) {
	if i := slices.IndexFunc(st.Servers, func(s balance.ServerStatus) bool { return s.Name == server }); i >= 0 {
		return st.Servers[i].State
	}
	return none
}

// shares are the weights of the servers that get connections, or will once they have passed their checks.
func shares(st balance.Status) map[string]int {
	weights := map[string]int{}
	for _, server := range st.Servers {
		if server.InRotation || server.State == balance.Unchecked && server.Weight > 0 {
			weights[server.Endpoint()] = server.Weight
		}
	}
	return weights
}

// services are those that run then, with s as that of the named virtual server.
func (o Outlook) services(id string, s balance.Service) iter.Seq[balance.Service] {
	return func(yield func(balance.Service) bool) {
		if !yield(s) {
			return
		}
		for _, r := range o.VirtualServers() {
			if other, ok := o.service(r); ok && r.ID != id && len(o.Nodes[r.ID]) > 0 && !yield(other) {
				return
			}
		}
	}
}

// cloneStops says what follows when the clone stops on nodes that get connections now, or is "".
// That it stops for good on all of them is told as unserved.
func (c change) cloneStops(actions []policy.Action) string {
	clone := c.without.Find(c.old.Clone)
	if clone == nil || len(c.with.members(c.old)) == 0 {
		return ""
	}
	parts := state.Descendants(clone)
	now := c.old.Decide(c.without.members(c.old), c.without.Settings(c.oldID), c.without.Verdicts(c.oldID))
	var stopping []string
	all := true
	for _, server := range now.Servers {
		stops := slices.ContainsFunc(actions, func(a policy.Action) bool {
			return a.Task == policy.TaskStop && a.Node == server.Name && parts[state.BaseName(a.Resource)]
		})
		if server.InRotation && stops {
			stopping = append(stopping, server.Name)
		} else if server.InRotation {
			all = false
		}
	}
	switch {
	case now.Fallback != "" || len(stopping) == 0:
		return ""
	case all:
		text := fmt.Sprintf("%s has no server until %s has started again: all instances stop simultaneously, which closes their connections", c.id, c.old.Clone)
		if now.Quorum > 0 && now.Good >= now.Quorum {
			text += "; " + c.id + " then has fewer servers than its quorum, and is treated as failed"
		}
		return text
	}
	return fmt.Sprintf("%s stops on %s, which closes the connections of %s there; to let them finish, first run 'crm lb drain %[3]s %[4]s --wait'", c.old.Clone, strings.Join(stopping, ", "), c.oldID, stopping[0])
}

// overridden tells of new weights in the text that do not count, because an operator has set others.
func (e *Effects) overridden(when string, c change, members []balance.Server) {
	old := c.without.members(c.old)
	for _, m := range members {
		set := c.with.Settings(c.id)[m.Name].Weight
		unchanged := slices.ContainsFunc(old, func(o balance.Server) bool { return o.Name == m.Name && o.Weight == m.Weight })
		if set != nil && *set != m.Weight && !unchanged {
			e.Undrained = append(e.Undrained, fmt.Sprintf("%s%s of %s keeps its manually set weight %d; to use the configured weight %d, run 'crm lb weight %s %s default'",
				when, m.Name, c.id, *set, m.Weight, c.id, m.Name))
		}
	}
}

// restartResets says which connections a stop and start ends: all, unless the next director adopts them.
// That one finds a connection's server by the present slots, which drains and weights have moved.
func restartResets(resource string, s balance.Service, members []balance.Server, settings map[string]balance.Setting) (texts []string) {
	var drained, weighted []string
	for _, m := range members {
		if set := settings[m.Name]; set.Drained && !set.Stopping {
			drained = append(drained, m.Name)
		} else if set.Weight != nil && *set.Weight != m.Weight {
			weighted = append(weighted, m.Name)
		}
	}
	const resets = " stops and starts again, which resets "
	if len(drained) > 0 && !s.Adopts() {
		texts = append(texts, resource+resets+"all its connections, including those to drained servers: "+strings.Join(drained, ", "))
	} else if !s.Adopts() {
		texts = append(texts, resource+resets+"all its connections")
	} else if len(drained) > 0 {
		texts = append(texts, resource+resets+"the remaining connections to drained servers ("+strings.Join(drained, ", ")+"); 'crm lb "+resource+"' shows how many")
	}
	if len(weighted) > 0 && s.Adopts() {
		texts = append(texts, resource+resets+"some connections (to any server) that were opened before the weight was set for "+strings.Join(weighted, ", "))
	}
	return texts
}

// resets says which connections a change ends because the director has not seen them yet, or is "".
func resets(resource string, old, s balance.Service) string {
	var gone []string
	for _, server := range old.Servers {
		if !slices.ContainsFunc(s.Servers, func(kept balance.Server) bool { return old.Target(server) == s.Target(kept) }) {
			gone = append(gone, server.Endpoint())
		}
	}
	const which = "that have been idle since it last moved between nodes; run 'ss -tn' on a server to list connections"
	switch {
	case !old.Adopts():
	case old.Sticky != s.Sticky || old.Slots != s.Slots || !s.Adopts():
		return fmt.Sprintf("%s resets connections %s", resource, which)
	case len(gone) > 0:
		return fmt.Sprintf("%s resets the connections to %s %s", resource, strings.Join(gone, ", "), which)
	}
	return ""
}

// predecessor is the running virtual server of that name, or else one that has the address and a port of s.
func (o Outlook) predecessor(name string, s balance.Service) (id string, old balance.Service) {
	state.EachResource(o.State.Config.Policy, func(r *policy.Resource) {
		other, ok := o.service(r)
		if !ok || id == name || o.Director(r.ID) == "" {
			return
		}
		if r.ID == name || other.Address == s.Address && slices.ContainsFunc(other.Listen, func(l balance.Listen) bool { return slices.Contains(s.Listen, l) }) {
			id, old = r.ID, other
		}
	})
	return id, old
}
