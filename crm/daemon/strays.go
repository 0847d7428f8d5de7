package daemon

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// A resource that the cluster runs on another node can be started here by hand, or as a
// dependency of a unit. No monitor covers that copy. Two copies can destroy data, and only an
// operator knows which one is wanted, so the status reports it and nothing is stopped.

const (
	strayEvery = 5 * time.Second
	strayBatch = 25 // how many resources are asked for at a time
)

// strays are such second copies on this node.
type strays struct {
	mu    sync.Mutex
	found map[string]string // by resource, what to say
}

func (s *strays) list() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	var out []string
	for _, name := range slices.Sorted(maps.Keys(s.found)) {
		out = append(out, s.found[name])
	}
	return out
}

// note stores a finding about a resource, or "" for none, and reports whether it is new.
func (s *strays) note(resource, text string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if text == "" {
		delete(s.found, resource)
		return false
	}
	if s.found == nil {
		s.found = map[string]string{}
	}
	news := s.found[resource] != text
	s.found[resource] = text
	return news
}

// keep drops the findings about all other resources.
func (s *strays) keep(names map[string]bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	maps.DeleteFunc(s.found, func(name, _ string) bool { return !names[name] })
}

// runStrays looks for second copies, a few resources at a time.
func (d *Daemon) runStrays(ctx context.Context) {
	var all []policy.Action
	var known uint64 // the configuration and nodes that all is made of
	next := 0
	tick := time.NewTicker(strayEvery)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		st := d.machine.State()
		if changed := max(st.Changed["config"], st.Changed["nodes"]); changed != known {
			all, known, next = cheap(st, d.name), changed, 0
			names := map[string]bool{}
			for _, a := range all {
				names[a.Resource] = true
			}
			d.strays.keep(names)
		}
		for range min(strayBatch, len(all)) {
			if next >= len(all) {
				next = 0
			}
			d.lookForStray(ctx, &all[next])
			next++
		}
		d.publishProblems(ctx)
	}
}

// publishProblems publishes this node's problems in a node attribute, so that the status shows them
// on every node.
func (d *Daemon) publishProblems(ctx context.Context) {
	view, c := d.member.View(), d.Cluster()
	me := d.machine.State().Nodes[d.name]
	if !view.Quorum || me == nil || me.Phase != state.PhaseMember {
		return
	}
	if text := c.ForOthers(); me.Attributes[api.AilmentsAttribute] != text {
		if err := (databaseCluster{d}).SetAttribute(ctx, d.name, api.AilmentsAttribute, text); err != nil {
			d.log.Debug("the others do not hear what is wrong here", "error", err)
		}
	}
}

// cheap returns the single-instance resources that are cheap to probe.
func cheap(st *state.State, node string) []policy.Action {
	var out []policy.Action
	for a := range policy.Validations(st.Input(time.Now(), "", true)) {
		ours := a.Class == "systemd" || a.Class == agents.BuiltIn && (a.Type == "filesystem" || a.Type == "vip")
		if a.Node == node && ours && !strings.Contains(a.Resource, ":") && !clonedIn(st.Config.Policy, a.Resource) {
			out = append(out, a)
		}
	}
	return out
}

// clonedIn says whether a primitive is part of a clone.
func clonedIn(c *policy.Config, name string) bool {
	return slices.ContainsFunc(c.Resources, func(r policy.Resource) bool { return r.Kind == policy.Clone && state.Descendants(&r)[name] })
}

// lookForStray asks whether a resource runs here that the cluster runs elsewhere.
func (d *Daemon) lookForStray(ctx context.Context, a *policy.Action) {
	there := ranOnlyElsewhere(d.machine.State(), a.Resource, d.name)
	if there == "" || d.leftAlone(a.Resource) {
		d.strays.note(a.Resource, "")
		return
	}
	r, err := d.cfg.machine(d.name, d.agents.Lookup).Run(ctx, agents.Request{
		Resource: a.Resource, Agent: agents.Spec{Class: a.Class, Provider: a.Provider, Type: a.Type},
		Action: agents.Monitor, Timeout: strayEvery, Params: a.Params, Meta: a.Meta, Node: d.name,
	})
	if err != nil || r.Status != agents.Done || r.Code != agents.OK || ranOnlyElsewhere(d.machine.State(), a.Resource, d.name) != there {
		d.strays.note(a.Resource, "")
		return
	}
	text := fmt.Sprintf("%s runs on %s, and here too, where the cluster did not start it: %s", a.Resource, there, remedyFor(a))
	if d.strays.note(a.Resource, text) {
		d.log.Warn("a second copy", "text", text)
	}
}

// remedyFor tells an operator how to stop the local copy.
func remedyFor(a *policy.Action) string {
	switch {
	case a.Class == "systemd":
		return "systemctl stop " + a.Type
	case a.Type == "filesystem":
		return "umount " + a.Params["directory"]
	}
	return "remove " + a.Params["ip"] + " from its interface"
}

// ranOnlyElsewhere names the node on which a resource runs, if it does, and is not here, nor on its
// way.
func ranOnlyElsewhere(st *state.State, name, here string) string {
	for _, op := range st.Pending {
		if state.BaseName(op.Action.Resource) == name {
			return ""
		}
	}
	if me := st.Nodes[here]; me == nil || me.MayRun(name) {
		return ""
	}
	for _, node := range slices.Sorted(maps.Keys(st.Nodes)) {
		if n := st.Nodes[node]; node != here && n.Phase == state.PhaseMember && n.MayRun(name) {
			return node
		}
	}
	return ""
}
