package config

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/hcl/v2"

	"github.com/holdfast-ha/holdfast/crm/internal/change/static"
	"github.com/holdfast-ha/holdfast/fencing"
	"github.com/holdfast-ha/holdfast/policy"
)

// Some warnings are about what nobody should set without knowing what it gives up. They
// refuse nothing, for a script may mean it; a person who sits there is asked.
const (
	fencingDisabled = "Fencing disabled"
	majorityIgnored = "Majority ignored"
	hopelessTimeout = "Hopeless timeout"
	withoutMount    = "Without its file system"
	endlessWait     = "Endless wait"
)

// Grave are those warnings on which a person should be asked.
func (ds Diagnostics) Grave() Diagnostics {
	var out Diagnostics
	for _, d := range ds {
		if slices.Contains([]string{fencingDisabled, majorityIgnored, hopelessTimeout, endlessWait, withoutMount}, d.Title) {
			out = append(out, d)
		}
	}
	return out
}

// FencingOff is whether a configuration with these findings does without fencing.
func (ds Diagnostics) FencingOff() bool {
	return slices.ContainsFunc(ds, func(d Diagnostic) bool { return d.Title == fencingDisabled })
}

// lintIgnoredMajority warns where a node without a majority goes on.
func (d *decoder) lintIgnoredMajority() {
	for _, s := range d.out.Policy.Options {
		for _, p := range s.Pairs {
			if p.Name != "no-quorum-policy" || !strings.EqualFold(p.Value, "ignore") {
				continue
			}
			text := "a node that is cut off from the majority goes on with what it runs; only fencing keeps that from running twice"
			if d.fencingOff() {
				text = "a node that is cut off from the majority goes on with what it runs, and without fencing the others start it as well: both write the same data"
			}
			d.cautionf(d.lineRange(p.Pos), majorityIgnored, "%s", text)
		}
	}
}

// shortestTimeout is what an operation needs at least: agents are programs that start others,
// and a busy machine takes its time.
const shortestTimeout = time.Second

// lintHopeless warns of timeouts that no agent can keep.
func (d *decoder) lintHopeless(r policy.Resource) {
	if r.Kind != policy.Primitive {
		return
	}
	for _, name := range []string{"start", "stop", "promote", "demote", "monitor"} {
		have := d.timeout(r, name)
		if have <= 0 || have >= shortestTimeout {
			continue
		}
		what := "each one would fail"
		if name == "stop" {
			what = "each one would fail, and its node be fenced"
		}
		text := fmt.Sprintf("no agent can be sure to %s %s within %s: %s", name, r.ID, static.Spell(have), what)
		at, common := d.commonTimeout(r, name)
		if common {
			text = fmt.Sprintf("no agent can be sure to do anything within %s: each stop could fail, and its node be fenced", static.Spell(have))
		} else {
			at = d.rangeOf(r.ID)
		}
		switch had := d.timeoutInForce(r.ID, name); {
		case had == 0 && d.timeout(r, "stop") < shortestTimeout && d.timeout(r, "stop") > 0 && d.opt.ToRun && d.opt.InForce != nil && !d.opt.Force && !d.shortened: // taking it back would cost the node
			d.shortened = true
			d.refusef(at, hopelessTimeout, "%s (-F takes it all the same)", text)
		case had < shortestTimeout || !d.opt.ToRun || d.opt.Force:
			if key := fmt.Sprint(at, hopelessTimeout); common && !d.advised[key] {
				d.advised[key] = true
				d.cautionf(at, hopelessTimeout, "%s", text)
			} else if !common {
				d.advise(r.ID, hopelessTimeout, "%s", text)
			}
		case !d.shortened: // what runs well would fail for a slip of the keyboard
			d.shortened = true
			d.refusef(at, hopelessTimeout, "%s; %s has %s now (-F takes it all the same)", text, r.ID, static.Spell(had))
		}
		return // it is mostly one default for all
	}
}

// lintHopelessFencing warns of a time for fencing that no device can keep, and refuses it where it is new.
func (d *decoder) lintHopelessFencing() {
	for _, s := range d.out.Policy.Options {
		for _, p := range s.Pairs {
			have, err := fencing.ParseDuration(p.Value)
			if p.Name != "stonith-timeout" && p.Name != "fencing-timeout" || err != nil || have <= 0 || have >= shortestTimeout {
				continue
			}
			text := fmt.Sprintf("no fence device can be sure to answer within %s: fencing would fail, and no service fail over", static.Spell(have))
			same := func(set policy.NVSet) bool {
				return slices.ContainsFunc(set.Pairs, func(q policy.Pair) bool { return q.Name == p.Name && q.Value == p.Value })
			}
			if d.opt.ToRun && !d.opt.Force && d.opt.InForce != nil && !slices.ContainsFunc(d.opt.InForce.Options, same) {
				d.refusef(d.lineRange(p.Pos), hopelessTimeout, "%s (-F takes it all the same)", text)
			} else {
				d.cautionf(d.lineRange(p.Pos), hopelessTimeout, "%s", text)
			}
		}
	}
}

// commonTimeout is the line with the default that an operation's timeout comes from, if it has none of
// its own.
func (d *decoder) commonTimeout(r policy.Resource, name string) (at hcl.Range, found bool) {
	for _, op := range d.ops(r) {
		if op.Name == name && slices.ContainsFunc(op.Attributes, func(a policy.Pair) bool { return a.Name == "timeout" }) {
			return hcl.Range{}, false
		}
	}
	for _, set := range d.out.Policy.OpDefaults {
		for _, p := range set.Pairs {
			if p.Name == "timeout" {
				return d.lineRange(p.Pos), true
			}
		}
	}
	return hcl.Range{}, false
}

// timeoutInForce is how long an operation of a resource has in the cluster, 0 if there is none.
func (d *decoder) timeoutInForce(id, name string) time.Duration {
	if d.opt.InForce == nil {
		return 0
	}
	if d.running == nil { // once for all who ask: one default may be about thousands
		d.running = map[string]policy.Resource{}
		for _, w := range fullResources(d.opt.InForce) {
			d.running[w.id] = w.written
		}
	}
	r, known := d.running[id]
	if !known {
		return 0
	}
	return static.Timeout(d.opt.InForce, r, name)
}
