package advice

import (
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/policy"
)

// inTheWay names one change for each thing that keeps the resource from a node,
// and under "" for what stops it everywhere.
func inTheWay(in policy.Input, x *policy.Explanation) map[string][]Change {
	f := &fixer{in: in, x: x}
	out := map[string][]Change{}
	add := func(key string, c Change) {
		if c.Text != "" && !mentioned(out[key], c) {
			out[key] = append(out[key], c)
		}
	}
	for _, r := range x.Stopped {
		add("", f.change(r, ""))
	}
	if len(x.Stopped) == 0 {
		add("", f.first(x.Nodes))
	}
	for _, n := range x.Nodes {
		switch n.Word {
		case policy.Impossible:
			for i, r := range n.Why {
				if i+1 < len(n.Why) && r.Rule == "colocation-follower" {
					continue // what follows says why it may not be there
				}
				add(n.Node, f.change(r, n.Node, n.Why...))
			}
			slices.SortStableFunc(out[n.Node], func(a, b Change) int { return moves(a) - moves(b) })
		case policy.Beaten:
			for _, c := range f.prefer(n) {
				add(n.Node, c)
			}
		}
	}
	return out
}

type fixer struct {
	in policy.Input
	x  *policy.Explanation
}

// moves sorts what can only succeed once the rest is done to the end.
func moves(c Change) int {
	if c.move {
		return 1
	}
	return 0
}

// prefer is what brings a resource to a node that another one was preferred to.
func (f *fixer) prefer(n policy.NodeVerdict) []Change {
	if len(n.Why) == 0 {
		return nil // no node was chosen by score: the plan says why
	}
	if n.Why[0].Rule == "clone-max" {
		return []Change{f.change(n.Why[0], n.Node)}
	}
	var list []Change
	for _, r := range n.Why {
		switch r.Rule {
		case "must-be-there": // no move is stronger
			list = append(list, command(func(w *imagined) { w.ban(f.x.Resource, r.Object) }, "resource", "ban", f.x.Resource, r.Object))
		case "utilization":
			list = append(list, f.change(r, n.Node))
		}
	}
	return append(list, move(f.x.Resource, n.Node, ""))
}

func move(resource, node, note string) Change {
	c := command(func(w *imagined) { w.move(resource, node) }, "resource", "move", resource, node)
	c.Text, c.move = c.Text+note, true
	return c
}

// command is a change that crm makes when it is given these words.
func command(do func(*imagined), words ...string) Change {
	return Change{Text: "crm " + strings.Join(words, " "), Command: words, do: do}
}

// change is what takes one of several reasons away; without text if nobody can.
func (f *fixer) change(r policy.Reason, node string, all ...policy.Reason) Change {
	name := base(r.Object)
	switch r.Rule {
	case "standby", "standby-on-fail":
		return command(func(w *imagined) { w.setNode(r.Object, "standby", "false") }, "node", "online", r.Object)
	case "maintenance":
		return command(func(w *imagined) { w.setNode(r.Object, "maintenance", "false") }, "node", "ready", r.Object)
	case "offline", "joining", "shutdown":
		return Change{Text: "start the cluster on " + r.Object + " again, or reboot it if its daemon is running but has not joined", do: func(w *imagined) { w.nodeJoins(r.Object) }}
	case "node-lost":
		return Change{
			Text: "wait until " + r.Object + " has been fenced and has rejoined (if you are sure it is off: crm node confirm-off " + r.Object + ")",
			do:   func(w *imagined) { w.nodeJoins(r.Object) },
		}
	case "health":
		return Change{Text: "fix the problems that the #health attributes of " + node + " report", do: func(w *imagined) { w.heal(node) }}
	case "unprotected":
		return Change{Text: "make sure that a fence device can fence " + r.Object + ": crm fence devices"}
	case "no-access":
		return Change{Text: "fix the problems that the fence devices report for " + node + " (see crm status)", do: func(w *imagined) { w.letIn(node) }}
	case "utilization":
		return Change{Text: "raise the capacity of " + node + ", or lower the utilization of the resource", do: func(w *imagined) { w.enlarge(node) }}
	case "connection":
		return Change{Text: "make sure that the node's connection resource is running: crm explain " + r.Object}
	case "location":
		if script := f.failingScript(r.Object, node); script != "" {
			return Change{Text: "make sure that the tracked script " + script + " runs and passes on " + node + ": crm check " + script, do: func(w *imagined) { w.pass(script, node) }}
		}
		if c := f.awaitAgent(r, node); c.Text != "" {
			return c
		}
		return Change{Text: "remove location " + r.Object + place(r), do: func(w *imagined) { w.remove(r.Object) }}
	case "manual-rule":
		return command(nil, "resource", "clear", r.Object)
	case "colocation", "colocation-follower", "colocation-preference":
		return f.changeColocation(r, node, all)
	case "resource-discovery":
		return Change{Text: "add a location constraint with resource-discovery=exclusive for " + r.Object + " on " + node, do: func(w *imagined) { w.allow(r.Object, node, "exclusive") }}
	case "opt-in":
		return Change{Text: "add a location constraint that allows " + r.Object + " on " + node, do: func(w *imagined) { w.allow(r.Object, node, "") }}
	case "failed-too-often", "failed", "blocked":
		return command(func(w *imagined) { w.cleanup(name) }, strings.Fields("resource cleanup "+name)...)
	case "clone-max":
		return Change{Text: "raise clone-max of " + r.Object + place(r), do: func(w *imagined) { w.setMeta(r.Object, "clone-max", "99") }}
	case "instances":
		return Change{Text: "raise clone-node-max of " + r.Object + place(r), do: func(w *imagined) { w.setMeta(r.Object, "clone-node-max", "99") }}
	case "ticket":
		return f.changeTicket(r.Object)
	}
	return f.changeStopped(r, name)
}

// changeStopped is for reasons that concern the resource on all nodes.
func (f *fixer) changeStopped(r policy.Reason, name string) Change {
	switch r.Rule {
	case "target-role":
		return command(func(w *imagined) { w.setMeta(r.Object, "target-role", "Started") }, "resource", "start", r.Object)
	case "stop-all":
		return Change{Text: "set option stop-all-resources to false", do: func(w *imagined) { w.setOption("stop-all-resources", "false") }}
	case "maintenance-mode":
		return command(func(w *imagined) { w.setOption("maintenance-mode", "false") }, "maintenance", "off")
	case "no-quorum":
		return Change{Text: "bring back enough nodes for a quorum", do: func(w *imagined) { w.Status.Quorum = true }}
	case "resource-maintenance":
		return command(func(w *imagined) { w.setMeta(r.Object, "maintenance", "false") }, "resource", "maintenance", r.Object, "off")
	case "unmanaged":
		return command(func(w *imagined) { w.setMeta(name, "is-managed", "true") }, "resource", "manage", name)
	case "no-fencing":
		return Change{Text: "configure a fence device", do: func(w *imagined) { w.setOption("have-watchdog", "true") }}
	case "multiple-active":
		return Change{Text: "stop all but one instance manually, then run: crm resource cleanup " + name}
	}
	return Change{}
}

func place(r policy.Reason) string {
	if pos := r.Pos.String(); pos != "" {
		return " (" + pos + ")"
	}
	return ""
}

// base is the configured name of an instance.
func base(name string) string {
	name, _, _ = strings.Cut(name, ":")
	return name
}

// changeTicket gives no command to run for a grant, because only the operator knows whether another site holds the ticket.
func (f *fixer) changeTicket(name string) Change {
	grant := func(w *imagined) { w.grant(name) }
	for _, t := range f.in.Status.Tickets {
		if t.ID == name && t.Granted && t.Standby {
			return command(grant, "ticket", "activate", name)
		}
		if t.ID == name && t.Unconfirmed {
			return Change{Text: "restore the link to the other site, or if that site is off: crm site takeover", do: grant}
		}
	}
	return Change{Text: "if no other site holds the ticket: crm ticket grant " + name + " (with a site block: crm site switchover)", do: grant}
}
