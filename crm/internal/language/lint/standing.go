package lint

import (
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/internal/trait"
	"github.com/holdfast-ha/holdfast/policy"
)

// A change is judged once, and its harm may come with a failover weeks later. So the lints that cost data or a service
// also run on the configuration in force. That a service once had a disk is not in the text, so the log remembers it.

// Separation is a service that a change has untied from its file system, or an address from its service.
type Separation struct{ Resource, From string }

// Separations are those that last after a change: its own, and the earlier ones that it does not mend.
func Separations(inForce, next *policy.Config, earlier []Separation) (out []Separation) {
	c := newConfig(Input{Config: next, InForce: inForce})
	lasts, seen := c.separationLasts(), map[Separation]bool{}
	for _, x := range slices.Concat(earlier, c.partedServices(), c.partedAddresses()) {
		if !seen[x] && lasts(x) {
			seen[x], out = true, append(out, x)
		}
	}
	return out
}

// partedServices pairs the services that followed a file system with the resource that mounts it now.
func (c *config) partedServices() (out []Separation) {
	if c.old == nil || len(c.old.mounts) == 0 {
		return nil
	}
	at, users := c.mountFinder(), c.old.usersOfMounts()
	for _, old := range c.old.mounts {
		m, found := at(old.directory)
		for _, user := range users[old.ID] {
			if p := c.byID[user.ID]; found && m.directory == old.directory && p != nil && p.isService() && !p.is(trait.Mount) {
				out = append(out, Separation{p.ID, m.ID})
			}
		}
	}
	return out
}

// separationLasts returns a test of whether both resources exist and are still untied. A colocation of the two without
// a positive score says that this is meant.
func (c *config) separationLasts() func(Separation) bool {
	meant, served := map[[2]*policy.Resource]bool{}, c.served()
	for _, k := range c.colocations() {
		if a, b := c.tops[k.Resource], c.tops[k.With]; k.Score == "0" || strings.HasPrefix(k.Score, "-") {
			meant[[2]*policy.Resource{a, b}], meant[[2]*policy.Resource{b, a}] = true, true
		}
	}
	return func(x Separation) bool {
		switch p, from := c.byID[x.Resource], c.byID[x.From]; {
		case p == nil || from == nil || meant[[2]*policy.Resource{p.top, from.top}]:
			return false
		case from.is(trait.Mount):
			return !from.cloned && !c.ties().carries(mount{primitive: from}, p)
		default:
			return p.is(trait.Address) && !served[c.ties().place.find(p.ID)]
		}
	}
}

// Standing are the warnings that last while a configuration is in force. Those with a code of [NeedsBeside] have
// the resource as their Object that their own must run with.
func Standing(inForce *policy.Config, parted []Separation) (out finding.List) {
	c := index(Input{Config: inForce, InForce: inForce})
	c.old = c
	for _, x := range parted {
		f := finding.New(UntiedAddress, finding.Warn, "%s is no longer colocated with %s, so clients may be unable to reach the service: put both into one group", x.Resource, x.From)
		if from := c.byID[x.From]; from != nil && from.is(trait.Mount) {
			f = finding.New(MountRemoved, finding.Warn, "%s no longer depends on %s, and may use a node's local disk instead: put both into one group, %[2]s first", x.Resource, x.From)
		}
		f.Resource, f.Object = x.Resource, x.From
		out = append(out, f)
	}
	for _, l := range table {
		if l.flags&(stands|standsIfCertain) == 0 {
			continue
		}
		for _, f := range l.run(c) {
			if f.Code == PathOnMount && slices.Contains(parted, Separation{f.Resource, f.Object}) || l.flags&stands == 0 && !f.Level.Refuses() {
				continue
			}
			if f.Level = finding.Warn; f.Code != PathOnMount {
				f.Object = ""
			}
			out = append(out, f)
		}
	}
	return out
}

// NeedsBeside are the codes of resources that do harm on a node without another one.
var NeedsBeside = []finding.Code{MountRemoved, PathOnMount, UntiedAddress}

// StandingCodes are the codes that [Standing] can have.
func StandingCodes() []finding.Code {
	out := slices.Clone(NeedsBeside)
	for _, l := range table {
		if l.flags&(stands|standsIfCertain) != 0 {
			out = append(out, l.code)
		}
	}
	return out
}
