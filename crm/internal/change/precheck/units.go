package precheck

import (
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/coreos/go-systemd/v22/unit"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/systemd"
	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/language/lint"
	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// A unit may start the unit of another resource along with itself. Its agent refuses that where the other
// one does not run, so the two have to be tied together. Two units that stop each other have to be kept apart.

// puller is an agent whose resources start or stop systemd units beside their own.
type puller interface {
	PulledIn(context.Context, agents.Spec, map[string]string) []string
	Conflicts(context.Context, agents.Spec, map[string]string) []string
}

// UnitOwners returns the primitives that are systemd units, by the unit's complete name. A file system counts
// as the mount unit of its directory, which systemd makes of a line in fstab too (systemd.mount(5)).
func UnitOwners(c *policy.Config) map[string]string {
	owners, mounts := map[string]string{}, config.MountPoints(c)
	for _, name := range slices.Sorted(maps.Keys(mounts)) {
		owners[unit.UnitNamePathEscape(mounts[name])+".mount"] = name
	}
	state.EachResource(c, func(r *policy.Resource) {
		if r.Class != "systemd" {
			return
		}
		if name, err := systemd.UnitName(r.Type); err == nil {
			owners[name] = r.ID
		}
	})
	return owners
}

// unitTies judges what a unit does to the units of other resources.
type unitTies struct {
	owners       map[string]string
	apart, never func(a, b string) bool
}

func unitTiesOf(c *policy.Config) unitTies {
	t := unitTies{owners: UnitOwners(c)}
	if len(t.owners) < 2 {
		return unitTies{}
	}
	t.apart, t.never = config.Apart(c), config.NeverTogether(c)
	return t
}

// judge finds the units in an answer that start a resource which may run elsewhere, or stop one that may run on the same node.
func (t unitTies) judge(name string, a Answer) (out finding.List) {
	for _, u := range slices.Sorted(slices.Values(a.Pulls)) {
		if other := t.owners[u]; other != "" && other != name && t.apart(name, other) {
			out = append(out, finding.New(UnitStartsOther, finding.NeedsForce,
				"its unit also starts %s (resource %q), but no constraint links the two resources: put both into one group, with %[2]q first", u, other).About(name, ""))
		}
	}
	for _, u := range slices.Sorted(slices.Values(a.Conflicts)) {
		if other := t.owners[u]; other != "" && other != name && !t.never(name, other) {
			out = append(out, finding.New(UnitsConflict, finding.NeedsForce,
				"its unit conflicts with %s (resource %q, Conflicts=): keep the resources apart with a colocation with the score -INFINITY", u, other).About(name, ""))
		}
	}
	return slices.Compact(out)
}

// unitTies has those findings for the units of a change.
func (r *Round) unitTies() finding.List {
	if r.After == nil {
		return nil
	}
	ties, found := unitTiesOf(r.After), Remarks{}
	for name, c := range r.Cases {
		for node, a := range c.Answers {
			for _, f := range ties.judge(name, a) {
				found[f] = append(found[f], node)
			}
		}
	}
	return found.Findings()
}

// A plan takes a new resource for stopped. If its unit runs on several nodes, as under keepalived, the
// probes find that, and the cluster stops it on all of them. So the nodes are asked beforehand.

// askForActiveUnits asks about the units of new resources that are no part of a clone.
func (r *Round) askForActiveUnits(after *policy.Config) {
	const warning = " is active on all of these nodes, and would be stopped everywhere first; to keep %s running, stop the unit on the nodes that should not run it"
	active, requires := Remarks{}, static.InheritedMeta(after, "requires")
	deviceless := decide.FencingEnabled(after) && !static.HasFenceDevice(after)
	r.Judge(func() finding.List { // a unit on one node is adopted, unless it waits for a resource that cannot start
		return slices.DeleteFunc(active.Findings(), func(f finding.Finding) bool {
			return f.Node != "" && (f.Level == finding.Warn || r.Cases[f.Resource].Alone)
		})
	})
	for i := range after.Resources {
		if top := &after.Resources[i]; top.Kind == policy.Primitive || top.Kind == policy.Group {
			for _, name := range slices.Sorted(maps.Keys(state.Descendants(top))) {
				c := r.Cases[name]
				if c == nil || c.Agent.Class != "systemd" || state.FindResource(r.State.Config.Policy, name) != nil {
					continue
				}
				for node := range c.Answers {
					r.Ask(node, AskActiveUnit.About(name, "unit", c.Agent.Type), func(a Answer) {
						if a.Reason != "" && deviceless && !slices.Contains([]string{"nothing", "quorum"}, requires[name]) {
							f := finding.New(lint.NoFencing, finding.NeedsForce, "%s would stop, and cannot start without fencing: %s", a.Reason, static.FencingChoices).About(name, "")
							active[f] = append(active[f], node)
							return
						}
						if a.Reason != "" {
							a.Reason += fmt.Sprintf(warning, name)
						}
						active.Note(node, a, finding.Finding{Resource: name})
					})
				}
			}
		}
	}
}

// activeUnit answers with the unit's complete name if it is active.
func (Machine) activeUnit(_ context.Context, q Question) Answer {
	return activeIn("/run/systemd/units", q)
}

// activeIn looks for the link that systemd keeps in dir while a unit is active.
func activeIn(dir string, q Question) Answer {
	for _, unit := range []string{q.Params["unit"], q.Params["unit"] + ".service"} {
		if _, err := os.Lstat(filepath.Join(dir, "invocation:"+unit)); err == nil {
			return Answer{Reason: unit}
		}
	}
	return Answer{}
}

// The advice on timeouts goes by the units of the node that reads the configuration. A drop-in with a shorter
// TimeoutStopSec is easily forgotten on one node, which is then fenced when the service hangs. So all are asked,
// and those are named for which a timeout is too short that is enough for another.

// askForStopTimes asks about the units that are new, or whose stop timeout changes.
func (r *Round) askForStopTimes(before, after *policy.Config) {
	slow, enough := Remarks{}, map[string]bool{} // enough: the resource's timeout suits some node
	r.Judge(func() finding.List {
		return slices.DeleteFunc(slow.Findings(), func(f finding.Finding) bool { return !enough[f.Resource] })
	})
	ruledOut := sync.OnceValue(func() func(resource, node string) bool {
		next := *r.State
		next.Config.Policy, next.Removed = after, nil
		return policy.RuledOut(next.Allowed(r.Now))
	})
	known := map[string]time.Duration{}
	state.EachResource(before, func(res *policy.Resource) {
		if res.Class == "systemd" {
			known[res.ID] = config.Timeout(before, *res, policy.TaskStop)
		}
	})
	state.EachResource(after, func(res *policy.Resource) {
		if res.Class != "systemd" {
			return
		}
		timeout := config.Timeout(after, *res, policy.TaskStop)
		if timeout == known[res.ID] && r.Cases[res.ID] == nil {
			return
		}
		q := AskStopTime.About(res.ID, "unit", res.Type)
		q.Timeout = timeout
		for _, node := range r.Members() {
			r.Ask(node, q, func(a Answer) {
				if a.Reason == "" {
					enough[res.ID] = true
				} else if !ruledOut()(res.ID, node) && !ruledOut()(res.ID+":0", node) { // in a clone, only instances have names
					slow.Note(node, a, finding.Finding{Resource: res.ID})
				}
			})
		}
	})
}

// stopTime answers without a reason if the timeout is enough.
func (m Machine) stopTime(ctx context.Context, q Question) Answer {
	unit := agents.Spec{Class: "systemd", Type: q.Params["unit"]}
	agent, err := m.Agents(unit)
	if err != nil {
		return Answer{Code: agents.ErrInstalled}
	}
	meta, err := agent.Metadata(ctx, unit)
	if err != nil || ctx.Err() != nil {
		return Answer{Code: agents.ErrGeneric}
	}
	for _, def := range meta.Actions {
		if def.Name == policy.TaskStop && def.Timeout > q.Timeout {
			return Answer{Reason: fmt.Sprintf("%s needs a stop timeout of %gs, but %s allows only %gs before the node is fenced; give the unit the same TimeoutStopSec on all nodes", unit.Type, def.Timeout.Seconds(), q.Resource, q.Timeout.Seconds())}
		}
	}
	return Answer{}
}
