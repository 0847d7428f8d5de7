package sim

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/change/guard"
	"github.com/holdfast-ha/holdfast/crm/internal/change/preview"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/roller"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/internal/sites/protocol"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/internal/times"
)

// request is an operator's random command on its way through the API.
type request struct {
	*drawer
	state.Command
	on     *daemon
	lasts  time.Duration
	intent guard.Intent
	carry  func() // nil: the command is proposed
}

// complete sets the verb and the fields that the API would compute. It returns false where the API refuses a request
// before the safety rules see it. Other kinds of command pass as they were drawn.
func (r *request) complete() bool {
	c, in := &r.Command, &r.intent
	node := []string{r.node.Name}
	switch {
	case c.SetNode != nil:
		r.completeNode(c.SetNode)
	case c.SetResource != nil:
		return r.completeResource(c.SetResource)
	case c.SetCluster != nil:
		c.SetCluster.Maintenance = new(r.IntN(2) == 0)
		in.Verb = either(*c.SetCluster.Maintenance, guard.Hold, guard.Release)
	case c.AddRule != nil:
		c.AddRule.ID = "rule-" + r.resource + "-" + r.node.Name
		in.Verb, in.Resource, in.Nodes = either(c.AddRule.Score == "-INFINITY", guard.Ban, guard.Prefer), r.resource, node
	case c.StartMove != nil:
		in.Verb, in.Resource, in.Nodes = guard.Move, cmp.Or(lookup.CloneOf(r.s.Config.Policy, r.resource), r.resource), node
		*c.StartMove = state.Move{Resource: in.Resource, Node: r.node.Name, Until: r.s.Clock/1000 + 3600, Replaces: c.StartMove.Replaces}
	case c.ClearRules != nil, c.EndMove != nil:
		in.Verb, in.Resource = guard.Clear, r.resource
	case c.Restart != nil:
		c.Restart.Node = pick(r.Rand, "", r.node.Name)
		in.Verb, in.Resource = guard.Restart, r.resource
	case c.Cleanup != nil:
		*c.Cleanup = state.Cleanup{Resource: pick(r.Rand, "", r.resource), Node: pick(r.Rand, "", r.node.Name), Forget: c.Cleanup.Forget, Look: true}
		in.Verb, in.Resource = either(c.Cleanup.Forget, guard.Refresh, guard.Cleanup), c.Cleanup.Resource
	case c.ForgetFencings != nil:
		in.Verb, in.Nodes = guard.Cleanup, node
	case c.SetAttribute != nil:
		in.Verb = guard.Attribute
	case c.SetServer != nil:
		in.Verb, in.Resource = guard.SetServer, r.resource
	case c.SetTicket != nil:
		in.Verb = guard.Ticket
		c.SetTicket, _ = preview.TicketCommand(pick(r.Rand, siteTicket, "spare"), pick(r.Rand, "grant", "revoke", "standby", "activate", "delete"))
	case c.SetSite != nil:
		in.Verb, *c = guard.Ticket, siteStep(r.s, pick(r.Rand, protocol.Primary, protocol.Standby, protocol.Releasing, protocol.Released))
		c.By, c.SetSite.Asked = "operator", r.IntN(3) == 0
	case c.SetShutdown != nil:
		*c.SetShutdown = state.SetShutdown{Cancel: c.SetShutdown.Cancel}
		in.Verb = either(c.SetShutdown.Cancel, guard.Record, guard.Shutdown)
	case c.SetConfig != nil:
		r.completeConfig()
	case c.RestoreBackup != nil:
		o := &r.w.operator
		in.Verb, c.RestoreBackup, o.backup = guard.Restore, state.NewRestoreBackup(cmp.Or(o.backup, r.s).Saved(), c.RestoreBackup.Config, "a backup"), r.s
	case c.StartRoll != nil:
		return r.completeRoll(c.StartRoll)
	case c.FenceBegin != nil:
		in.Verb, in.Nodes, c.FenceBegin = guard.Fence, node, fenceRequest(r.s, r.node.Name)
		r.carry = func() {
			h := r.w.host(r.node.Name)
			h.blamed = times.Later(h.blamed, r.w.now.Add(r.lasts+r.w.grace()))
			r.on.propose(r.Command, 0, func(reply) {})
		}
		return c.FenceBegin != nil && r.s.HasDeviceFor(r.node.Name) && !r.on.view.Needs(r.node.Name)
	case c.FenceConfirm != nil: // the operator confirms only what is true
		in.Verb, in.Nodes, c.FenceConfirm.Boot = guard.Fence, node, r.node.Boot
		return (r.node.Phase == state.PhaseLost || len(r.node.Kept) > 0) && !r.w.host(r.node.Name).up
	case c.Leave != nil:
		in.Verb, in.Nodes, c.Leave, c.SetNode = guard.Leave, node, nil, &state.SetNode{Node: r.node.Name, Standby: new(true)}
		r.carry = func() { r.w.depart(r.w.host(r.node.Name), r.w.now.Add(r.lasts)) }
		return r.node.Phase == state.PhaseMember && r.w.mayReplace()
	case c.Forget != nil: // the operator first switches the machine off
		r.carry = func() { r.w.retire(r.w.host(r.node.Name), r.lasts) }
		return r.node.Phase != "" && r.w.mayReplace()
	}
	return true
}

func either(first bool, a, b guard.Verbs) guard.Verbs {
	if first {
		return a
	}
	return b
}

func (r *request) completeNode(set *state.SetNode) {
	*set = state.SetNode{Node: set.Node, Also: set.Also}
	switch r.intent.Verb = pick(r.Rand, guard.Standby, guard.Standby, guard.Online, guard.Hold, guard.Release); r.intent.Verb {
	case guard.Standby:
		*pick(r.Rand, &set.Standby, &set.Standby, &set.StandbyReboot) = new(true)
	case guard.Online:
		set.Standby, set.StandbyReboot = new(false), new(false)
	default:
		set.Maintenance = new(r.intent.Verb == guard.Hold)
	}
	if r.IntN(6) == 0 {
		set.Also = strings.Join(mapkeys.Sorted(r.s.Nodes), ",")
	}
	r.intent.Nodes = strings.FieldsFunc(set.Node+","+set.Also, func(c rune) bool { return c == ',' })
}

func (r *request) completeResource(set *state.SetResource) bool {
	type form struct {
		verb guard.Verbs
		set  state.SetResource
	}
	f := pick(r.Rand,
		form{guard.Start, state.SetResource{TargetRole: new("")}}, form{guard.Stop, state.SetResource{TargetRole: new("Stopped")}},
		form{guard.Promote, state.SetResource{TargetRole: new(pick(r.Rand, "Promoted", "Unpromoted"))}},
		form{guard.Hold, state.SetResource{Maintenance: new("true")}}, form{guard.Release, state.SetResource{Maintenance: new("")}},
		form{guard.Hold, state.SetResource{Managed: new("false")}}, form{guard.Manage, state.SetResource{Managed: new("")}})
	*set, r.intent.Verb, r.intent.Resource = f.set, f.verb, r.resource
	set.Resource = r.resource
	return f.verb != guard.Promote || lookup.Promotable(r.s.Config.Policy, r.resource)
}

// completeConfig replaces the generated document.
func (r *request) completeConfig() {
	w := r.w
	was, is := w.file.blocks, w.drawBlocks(r.Rand)
	w.file.blocks = is
	r.intent.Verb, r.SetConfig = guard.Apply, w.setConfig(r.s)
	w.file.blocks = was
	r.carry = func() {
		w.file.blocks = is
		w.applyFile()
	}
}

func (r *request) completeRoll(start *state.StartRoll) bool {
	w := r.w
	if w.opts.Rolls && r.IntN(2) == 0 {
		*start = *w.drawRoll()
		r.intent.Verb, start.Force = guard.Roll, r.intent.Force
		return w.mayStartRoll()
	}
	parts := r.s.PrimitivesOf(pick(r.Rand, proxies, "replicas"))
	if len(parts) == 0 {
		return false
	}
	start.Spec, start.Nodes = roller.ServiceDefaults(), lists.Filter(mapkeys.Sorted(r.s.Nodes), func(node string) bool { return r.s.MayRunAny(node, parts) })
	start.Restart, start.Force, start.Settle = lookup.CloneOf(r.s.Config.Policy, parts[0]), r.intent.Force, 0
	return len(start.Nodes) > 1 && w.opts.Files
}

// mayReplace reports whether a node may go. A new machine then takes its name, which reservations do not allow.
func (w *world) mayReplace() bool {
	return !w.opts.Disks && !slices.ContainsFunc(w.hosts, func(h *host) bool { return h.gone != nil || h.leaving })
}

// depart is "crm cluster leave": the node is removed as soon as it is drained.
func (w *world) depart(h *host, until time.Time) {
	h.leaving = true
	if n := w.truth.state.Nodes[h.name]; n != nil && n.Phase != state.PhaseDown && w.now.Before(until) {
		w.after(10*time.Millisecond, func() { w.depart(h, until) })
		return
	}
	exchange(w, Fault{}, h, nil)
}

// retire takes the power from a machine, and removes its node as soon as the cluster knows that it is off.
// With even seeds the operator confirms that, without waiting for the fence device.
func (w *world) retire(h *host, during time.Duration) {
	w.rolls.inject(Fault{Kind: "crash", For: during, Node: w.number(h), With: 1})
	var await func()
	await = func() {
		if n := w.truth.state.Nodes[h.name]; n != nil && n.Phase == state.PhaseDown && !h.up && w.mayReplace() {
			h.leaving = true
			w.dismiss(h)
		} else if h.broken {
			if n != nil && n.Phase == state.PhaseLost && !h.up && w.opts.Seed%2 == 0 {
				w.confirmOff(n, time.Time{}, w.now) // the operator insists, however recent the last heartbeat is
			}
			w.after(50*time.Millisecond, await)
		}
	}
	await()
}
