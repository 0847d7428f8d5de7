package policy

import (
	"cmp"
	"maps"
	"slices"
	"strings"
)

// bond is a constraint that makes one thing depend on another.
type bond struct {
	id, of, on string
	pos        Pos
}

// loops warns of mandatory orders that wait for each other, so that nothing in
// them ever starts, and of colocations that lead back to where they began. Plain
// pairs and groups are looked at; whatever else contradicts itself is in the plan as blocked.
func (k *checker) loops() {
	orders, together := map[string][]bond{}, map[string][]bond{}
	// A group waits with its first member, and is waited for until its last member has started.
	firstMember, groupOf := map[string]string{}, map[string]*Resource{}
	for i := range k.cfg.Resources {
		addGroupOrder(&k.cfg.Resources[i], orders, firstMember)
		if r := &k.cfg.Resources[i]; r.Kind == Clone { // an instance starts before it is promoted
			key := TaskPromote + " " + r.ID
			orders[key] = append(orders[key], bond{r.ID, key, TaskStart + " " + r.ID, r.Pos})
		}
		addGroupPlaces(&k.cfg.Resources[i], together, groupOf)
	}
	var followers []*Colocation
	for _, x := range k.cfg.Constraints {
		if c := x.Order; c != nil && len(c.Sets) == 0 && (c.Kind == "" || c.Kind == "Mandatory") && (c.Score == "" || strings.TrimPrefix(c.Score, "+") == "INFINITY") {
			first, then := cmp.Or(c.FirstAction, TaskStart), cmp.Or(c.ThenAction, cmp.Or(c.FirstAction, TaskStart))
			key := then + " " + c.Then
			key = cmp.Or(firstMember[key], key)
			orders[key] = append(orders[key], bond{c.ID, key, first + " " + c.First, c.Pos})
		}
		if c := x.Colocation; c != nil && (c.WithRole == string(RolePromoted) || c.WithRole == "Master") && c.ResourceRole == "" && strings.TrimPrefix(c.Score, "+") == "INFINITY" {
			followers = append(followers, c)
		}
		if c := x.Colocation; c != nil && len(c.Sets) == 0 && c.WithRole == "" && strings.TrimPrefix(c.Score, "+") == "INFINITY" {
			of, g := c.Resource, groupOf[c.Resource]
			if g != nil && g == groupOf[c.With] {
				continue // the group says so too
			}
			if g != nil && g.ID == of {
				of = g.Children[0].ID
			}
			together[of] = append(together[of], bond{c.ID, of, c.With, c.Pos})
		}
	}
	before := len(k.problems)
	k.loop(orders, "%s wait for each other: nothing in this loop can start; remove one of them")
	if len(k.problems) == before {
		k.promotionLoops(orders, followers)
	}
	k.recoveryLoops(orders)
	for i := range k.problems[before:] {
		k.problems[before+i].Grave = true
	}
	k.loop(together, "%s form a loop, so placement depends on the order in which they are evaluated; remove one of them")
}

// recoveryLoops warns of a stop that waits for the start of what it depends on. That one cannot restart: its
// stop waits for the other's. orders are the mandatory ones, by what waits.
func (k *checker) recoveryLoops(orders map[string][]bond) {
	oneWay := map[string]bool{}
	var awaiting []*Order
	for _, x := range k.cfg.Constraints {
		if c := x.Order; c != nil {
			oneWay[c.ID] = c.Symmetrical != "" && !IsTrue(c.Symmetrical)
			if cmp.Or(c.FirstAction, TaskStart) == TaskStart && c.ThenAction == TaskStop && c.Kind != "Serialize" {
				awaiting = append(awaiting, c)
			}
		}
	}
	for _, c := range awaiting {
		if other, found := awaitedBy(orders, c.Then, oneWay)[TaskStart+" "+c.First]; found {
			k.warnf(c.ID, c.Pos, "%s, %s deadlock when %s has to restart, which blocks its recovery; remove one of these constraints", other, c.ID, c.First)
		}
	}
}

// promotionLoops warns of a clone that starts after something which runs only beside its promoted instance.
// Agents mostly ask for a promotion only once they run.
func (k *checker) promotionLoops(orders map[string][]bond, followers []*Colocation) {
	for _, c := range followers {
		if order, found := awaitedBy(orders, c.With, nil)[TaskStart+" "+c.Resource]; found {
			k.warnf(c.ID, c.Pos, "%s, %s deadlock at a failover: all instances of %s stop with %s, which needs a promoted instance to start again; reverse the order",
				order, c.ID, c.With, c.Resource)
		}
	}
}

// awaitedBy returns what the start of a resource waits for, each with the order that leads there.
func awaitedBy(orders map[string][]bond, resource string, ignored map[string]bool) map[string]string {
	reachedBy := map[string]string{}
	for next := []string{TaskStart + " " + resource}; len(next) > 0; next = next[1:] {
		for _, b := range orders[next[0]] {
			if _, known := reachedBy[b.on]; !known && !ignored[b.id] {
				reachedBy[b.on], next = b.id, append(next, b.on)
			}
		}
	}
	return reachedBy
}

// OrderLoops returns the problems of [Check] that are loops of orders. It is cheap, and
// does not depend on what runs: such a loop shows in a plan only once something in it has to start or stop.
func OrderLoops(c *Config) []Problem {
	k := &checker{cfg: c}
	k.loops()
	return slices.DeleteFunc(k.problems, func(p Problem) bool { return !p.Grave })
}

// addGroupOrder adds the order in which the members of a group, or of a cloned one, start.
func addGroupOrder(r *Resource, orders map[string][]bond, firstMember map[string]string) {
	if r.Kind == Clone && len(r.Children) == 1 {
		r = &r.Children[0]
	}
	if r.Kind != Group || len(r.Children) == 0 || turnedOff(r, "ordered") {
		return
	}
	later := TaskStart + " " + r.ID
	for _, member := range slices.Backward(r.Children) {
		earlier := TaskStart + " " + member.ID
		orders[later] = append(orders[later], bond{r.ID, later, earlier, r.Pos})
		later = earlier
	}
	firstMember[TaskStart+" "+r.ID] = later
}

// addGroupPlaces adds that each member of a group is placed with the one before it, and the group with its last.
func addGroupPlaces(g *Resource, together map[string][]bond, groupOf map[string]*Resource) {
	if g.Kind != Group || len(g.Children) == 0 || turnedOff(g, "collocated") {
		return
	}
	later := g.ID
	groupOf[g.ID] = g
	for _, member := range slices.Backward(g.Children) {
		together[later] = append(together[later], bond{g.ID, later, member.ID, g.Pos})
		later, groupOf[member.ID] = member.ID, g
	}
}

func turnedOff(r *Resource, meta string) bool {
	return slices.ContainsFunc(r.Meta, func(s NVSet) bool {
		return slices.ContainsFunc(s.Pairs, func(p Pair) bool { return p.Name == meta && !IsTrue(p.Value) })
	})
}

// loop warns of each loop at the constraint that closes it.
func (k *checker) loop(bonds map[string][]bond, format string) {
	const open, done = 1, 2
	state := map[string]int{}
	var path []bond
	var follow func(of string)
	follow = func(of string) {
		state[of] = open
		for _, b := range bonds[of] {
			path = append(path, b)
			switch state[b.on] {
			case 0:
				follow(b.on)
			case open:
				first := slices.IndexFunc(path, func(x bond) bool { return x.of == b.on })
				var ids []string
				for _, x := range path[first:] {
					ids = append(ids, x.id)
				}
				k.warnf(b.id, b.pos, format, strings.Join(slices.Compact(ids), ", "))
			}
			path = path[:len(path)-1]
		}
		state[of] = done
	}
	for _, of := range slices.Sorted(maps.Keys(bonds)) {
		if state[of] == 0 {
			follow(of)
		}
	}
}
