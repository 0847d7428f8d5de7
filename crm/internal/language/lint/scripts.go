package lint

import (
	"cmp"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/crm/internal/service/track"
	"github.com/holdfast-ha/holdfast/internal/trait"
	"github.com/holdfast-ha/holdfast/policy"
)

// outweighsAll is a score that no usual stickiness stands against.
const outweighsAll = 10000

// isWeight reports whether a rule only adds a few points, as for a tracked script with a weight.
func isWeight(r policy.Rule) bool {
	return static.Score(r.Score) > 0 && static.Score(r.Score) < outweighsAll
}

// attributeLocations place a resource, or a part of it, by a node attribute other than the node's name.
func (c *config) attributeLocations(top *policy.Resource) []*policy.Location {
	return slices.DeleteFunc(slices.Clone(c.placing[top]), func(l *policy.Location) bool {
		return !slices.ContainsFunc(policy.TestedAttributes(l.Rules...), func(a string) bool { return a != "#uname" })
	})
}

// testerOf is the clone's primitive that sets an attribute which a location reads, or nil.
func (c *config) testerOf(l *policy.Location) *primitive {
	for _, name := range policy.TestedAttributes(l.Rules...) {
		if p := c.byID[name]; p != nil && p.cloned && track.SetsAttribute(&p.Resource) {
			return p
		}
	}
	return nil
}

// wrongLoops finds an edited shell loop of an older import that cannot work. Its script would count as failed on all nodes, or never.
func wrongLoops(c *config) (out finding.List) {
	var tested []string
	for _, l := range c.locations() {
		tested = append(tested, policy.TestedAttributes(l.Rules...)...)
	}
	for _, p := range c.primitives {
		script, _ := track.Read(p.ID, p.spec(), p.params)
		if why := script.LoopFault(tested); why != "" {
			out = append(out, raise(finding.NeedsForce, p.warnAt(script.Parameter, "%s", why), why))
		}
	}
	return out
}

// addedStickiness finds stickiness that a resource gets from one that goes with it. With a stickiness of 0
// and a weighted rule on a node attribute, the resource is meant to follow that rule.
func addedStickiness(c *config) (out finding.List) {
	for _, k := range c.colocations() {
		primary, follower := c.tops[k.With], c.tops[k.Resource]
		if static.Score(cmp.Or(k.Score, static.Infinity)) <= 0 || primary == nil || follower == nil || primary == follower || primary.Kind == policy.Clone {
			continue
		}
		critical := c.view.Meta(follower, "critical").Text
		own, added := c.view.OwnMeta(primary, stickiness).Text, c.view.Meta(follower, stickiness).Text
		if !policy.IsTrue(cmp.Or(k.Influence, critical, "true")) || own != "0" || static.Score(added) <= 0 {
			continue
		}
		for _, l := range c.attributeLocations(primary) {
			if slices.ContainsFunc(l.Rules, isWeight) {
				out = append(out, warnOf(follower, "the stickiness %s of %q also applies to %q, so the location %q may fail to cause a move; write meta { resource-stickiness = 0 } here",
					added, follower.ID, primary.ID, l.ID))
				break
			}
		}
	}
	return out
}

// outweighedScripts finds a resource whose own stickiness or preference keeps it on a node where its tracked script fails.
func outweighedScripts(c *config) (out finding.List) {
	for _, l := range c.locations() {
		top := c.tops[l.Resource]
		if top == nil || top.Kind == policy.Clone || c.testerOf(l) == nil {
			continue
		}
		held, lead := 0, c.leadOf(top)
		for _, r := range static.Primitives(*top) {
			held += static.Score(c.view.Meta(&r, stickiness).Text)
		}
		outweighed := func(r policy.Rule) bool { return static.Score(r.Score) > 0 && static.Score(r.Score) <= held+lead }
		if i := slices.IndexFunc(l.Rules, outweighed); held > 0 && i >= 0 {
			out = append(out, warnOf(top, "the total stickiness of %q is %d, so the score %s of the location %q may be too low to move it; raise that score above %d",
				top.ID, held, l.Rules[i].Score, l.ID, held+lead))
		} else if held <= 0 && len(l.Rules) == 1 && isWeight(l.Rules[0]) && c.weightsOf(top) <= lead {
			out = append(out, warnOf(top, "%q has a node preference of %d, so the score %s of the location %q is too low to move the resource; raise that score above %[2]d",
				top.ID, lead, l.Rules[0].Score, l.ID))
		}
	}
	return out
}

// weightsOf adds up what a node loses if all scripts of a resource fail there.
func (c *config) weightsOf(top *policy.Resource) (sum int) {
	for _, l := range c.attributeLocations(top) {
		for _, r := range l.Rules {
			if isWeight(r) {
				sum += static.Score(r.Score)
			}
		}
	}
	return sum
}

// leadOf is by how much a resource prefers its best node to the next.
func (c *config) leadOf(top *policy.Resource) int {
	best, next := 0, 0
	for _, l := range c.placing[top] {
		if l.Node != "" {
			score := static.Score(l.Score)
			best, next = max(best, score), max(next, min(best, score))
		}
	}
	return best - next
}

// trackedServices finds a service that a change puts under a test: it may start only where that passes. If the test
// asks this service, neither recovers. That needs -F for a tracked script, unless that declares other subjects.
func trackedServices(c *config) (out finding.List) {
	known := map[testedService]bool{}
	if c.old != nil {
		for _, t := range c.old.testedServices() {
			known[t] = true
		}
	}
	for _, t := range c.testedServices() {
		if !known[t] {
			known[t] = true
			out = append(out, raiseIf(t.script, c.byID[t.service].warn("%q may start only where the script of %q passes: if that script tests this service, the service can never restart after a failure", t.service, t.tester), t.tester))
		}
	}
	return out
}

type testedService struct {
	service, tester string
	script          bool // the tester is a tracked script, and not just any process
}

func (c *config) testedServices() (out []testedService) {
	waitingFor := c.waiting()
	for _, l := range c.locations() {
		tester := c.testerOf(l)
		if tester == nil || !slices.ContainsFunc(l.Rules, func(r policy.Rule) bool { return r.Score == "-"+static.Infinity }) {
			continue
		}
		script, isScript := track.Read(tester.ID, tester.spec(), tester.params)
		declared := isScript && !script.IsLoop() && len(script.Tests) > 0
		for _, p := range waitingFor(l.Resource) {
			if p.isService() && (!declared || script.TestsResource(&p.Resource)) {
				out = append(out, testedService{p.ID, tester.ID, isScript && !script.IsHandWritten()})
			}
		}
	}
	return out
}

// waiting returns a search for the primitives that cannot start without a resource, with all that it is a part of.
func (c *config) waiting() func(resource string) []*primitive {
	top := func(name string) string {
		if r := c.tops[name]; r != nil {
			return r.ID
		}
		return name
	}
	needs := map[string][]string{} // who needs each
	for _, con := range c.Config.Constraints {
		if k := con.Colocation; k != nil && cmp.Or(k.Score, static.Infinity) == static.Infinity {
			needs[top(k.With)] = append(needs[top(k.With)], top(k.Resource))
		} else if o := con.Order; o != nil && cmp.Or(o.Kind, "Mandatory") == "Mandatory" && o.Score != "0" {
			needs[top(o.First)] = append(needs[top(o.First)], top(o.Then))
		}
	}
	inside := map[string][]*primitive{}
	for _, p := range c.primitives {
		inside[p.top.ID] = append(inside[p.top.ID], p)
	}
	return func(resource string) (out []*primitive) {
		held := map[string]bool{}
		for next := []string{top(resource)}; len(next) > 0; next = next[1:] {
			if name := next[0]; !held[name] {
				held[name], next, out = true, append(next, needs[name]...), append(out, inside[name]...)
			}
		}
		return out
	}
}

// isService leaves out what an import from keepalived puts beside a service: addresses, virtual servers,
// tracked scripts and notify scripts.
func (p *primitive) isService() bool {
	notifies := p.is(trait.Process) && strings.HasPrefix(p.params["environment"], "MASTER=")
	return !notifies && !p.is(trait.Address|trait.Balancer|trait.NodeTest)
}
