package policy

import "slices"

// A spread keeps resources apart as evenly as the nodes allow. It is Holdfast's
// own: Pacemaker only has colocations of two, in which one side gives way to the
// other whatever else is on the node.
//
// The spread looks at all its resources at once, those that have a node and those
// whose turn is still to come, and finds the best places for all of them (evening).
// Each resource, when its turn comes, then gets the spread's score for each of the
// others that is not on a node. What others ask of it may still lead it elsewhere;
// those that follow see where it went.
//
// With the score -INFINITY two never share a node. Colocations see to that; the
// spread sees to it that nobody takes the place of one that runs, unless it is the
// more important one.
type spread struct {
	id      string
	pos     Pos
	never   bool        // two never share a node
	members []*resource // primitives and groups
	plan    balancer
}

// addSpread takes a pair of a spread, and tells whether that is all it takes. Where
// a clone or a group without a place of its own takes part, the pair is a colocation
// like others; where two must never meet, it is one beside the spread.
func (m *model) addSpread(c *colocation, id string) bool {
	if c.score >= 0 || !c.dependent.hasOnePlace() || !c.primary.hasOnePlace() {
		return false
	}
	c.spread = true
	i := slices.IndexFunc(m.spreads, func(s *spread) bool { return s.id == id })
	if i < 0 {
		i = len(m.spreads)
		m.spreads = append(m.spreads, &spread{id: id, pos: c.pos, never: c.mandatory(), plan: balancer{weight: -c.score}})
	}
	s := m.spreads[i]
	for _, r := range []*resource{c.primary, c.dependent} {
		if !slices.Contains(s.members, r) {
			s.members = append(s.members, r)
		}
	}
	return !s.never
}

// hasOnePlace tells whether all of a resource is on one node.
func (r *resource) hasOnePlace() bool {
	return r.parent == nil && (r.kind == Primitive || r.kind == Group && r.colocated)
}

// head is the primitive whose node decides for a resource that has one place.
func (r *resource) head() *resource {
	if r.kind == Group {
		return r.children[0]
	}
	return r
}

// settleSpreads finds out whose place counts: of a resource that must be with
// another one, the other one's.
func (m *model) settleSpreads() {
	for _, s := range m.spreads {
		if s.never {
			s.plan.weight = infinity * (len(s.members) + 1) // more than the sum of all preferences
			continue                                        // the colocations are about the members themselves
		}
		var leaders []*resource
		for _, r := range s.members {
			if r = m.leader(r); !slices.Contains(leaders, r) {
				leaders = append(leaders, r)
			}
		}
		s.members = leaders
	}
}

// leader follows mandatory colocations to the resource that is placed first.
func (m *model) leader(r *resource) *resource {
	seen := []*resource{r}
	for {
		i := slices.IndexFunc(r.thisWith, func(c *colocation) bool {
			return c.score >= infinity && c.depRole == unknown && c.priRole == unknown && c.attribute == "#uname" && c.primary.hasOnePlace()
		})
		if i < 0 || slices.Contains(seen, r.thisWith[i].primary) {
			return r
		}
		r = r.thisWith[i].primary
		seen = append(seen, r)
	}
}

// applySpreads prefers nodes with few of those that r is spread with.
func (m *model) applySpreads(r *resource) {
	for _, s := range m.spreads {
		i := slices.IndexFunc(s.members, func(x *resource) bool { return x.head() == r })
		if i < 0 || !m.anyUsable(r.allowed) {
			continue
		}
		s.arrange(m, i)
		if s.never {
			s.respect(m, r, i)
			continue
		}
		s.prefer(m, r, i)
		m.noted(cause{rule: "spread", object: s.id, pos: s.pos})
	}
}

// respect keeps r from the nodes that others shall have: all of them if there is
// one for r as well, and otherwise those where one runs that is as important.
func (s *spread) respect(m *model, r *resource, i int) {
	e := &s.plan
	free := e.at[i] != nowhere && e.load[e.at[i]] == 1
	for k, v := range e.at {
		if k == i || v == nowhere || !s.members[k].head().unassigned {
			continue
		}
		other := s.members[k]
		stays := e.home[k] == v && e.home[i] != v && other.priority >= s.members[i].priority
		if x := r.allowed.at(m.byIndex[v]); x != nil && (free || stays) {
			x.score = -infinity
			m.noted(s.pair(i, k).cause(other))
		}
	}
}

// reserved names the resource that was given a node which two may not share, although it
// was placed later.
func (r *resource) reserved(n *node) []Reason {
	var list []Reason
	for _, c := range r.withThis {
		if other := c.dependent; c.spread && c.mandatory() && other.location() == n {
			list = append(list, Reason{Rule: rulePreference, Object: c.id, Pos: c.pos, Text: "must not be with " + other.id + ", which is on " + n.name})
		}
	}
	return list
}

// pair is the colocation of two members that must never meet.
func (s *spread) pair(i, k int) *colocation {
	list := s.members[i].withThis
	if at := slices.IndexFunc(list, func(c *colocation) bool { return c.spread && c.dependent == s.members[k] }); at >= 0 {
		return list[at]
	}
	list = s.members[k].withThis
	return list[slices.IndexFunc(list, func(c *colocation) bool { return c.spread && c.dependent == s.members[i] })]
}

// prefer adds the score for each of the others that is not on a node. A node that
// may not run the resource stays out of the question. Scores above INFINITY would
// all be the same, so that all are lowered alike until the highest is INFINITY.
func (s *spread) prefer(m *model, r *resource, i int) {
	e := &s.plan
	others := 0
	for _, n := range e.load {
		others += n
	}
	if e.at[i] != nowhere {
		others--
	}
	worth := func(v int) int {
		there := e.load[v]
		if e.at[i] == v {
			there--
		}
		return r.allowed[v].score + e.weight*(others-there)
	}
	highest := 0
	for v := range r.allowed {
		if r.allowed.at(m.byIndex[v]).usable(m.byIndex[v]) {
			highest = max(highest, worth(v))
		}
	}
	for v := range r.allowed {
		if r.allowed.at(m.byIndex[v]).usable(m.byIndex[v]) {
			r.allowed[v].score = max(0, worth(v)-max(0, highest-infinity))
		}
	}
}

// arrange finds places for all members that have none yet, while it is the turn of
// member turn. Those that were placed since the last time are where they are.
func (s *spread) arrange(m *model, turn int) {
	e := &s.plan
	stale := e.at == nil
	if stale {
		e.at, e.home, e.preference = make([]int, len(s.members)), make([]int, len(s.members)), make([][]int, len(s.members))
		for i, r := range s.members {
			e.home[i] = indexOf(r.head().current())
			e.at[i] = e.home[i]
			e.preference[i] = m.scoresOf(m.preferenceOf(r))
		}
	}
	for i, r := range s.members {
		stale = s.look(m, r, i, i == turn) || stale
	}
	if !stale {
		return
	}
	e.load = make([]int, len(m.byIndex))
	for _, v := range e.at {
		if v != nowhere {
			e.load[v]++
		}
	}
	e.settle()
}

// look brings the plan up to date with one member, and tells whether another
// arrangement may be better now.
func (s *spread) look(m *model, r *resource, i int, itsTurn bool) bool {
	e, p := &s.plan, r.head()
	at, preference := e.at[i], e.preference[i]
	switch {
	case !p.unassigned:
		e.preference[i], e.at[i] = nil, indexOf(p.assigned)
	case !p.managed:
		e.preference[i], e.at[i] = nil, e.home[i]
	case p.next == stopped:
		e.preference[i], e.at[i] = nil, nowhere
	case itsTurn:
		e.preference[i] = m.scoresOf(p.allowed)
	case slices.ContainsFunc(m.thisWithOf(p), func(c *colocation) bool { return !c.spread }): // it follows others, of which more have a place now
		e.preference[i] = m.scoresOf(m.preferenceOf(r))
	}
	if e.preference[i] == nil {
		return e.at[i] != at
	}
	if at != nowhere && e.preference[i][at] < 0 {
		e.at[i] = nowhere
	}
	for v, score := range e.preference[i] {
		if score > preference[v] || v == at && score < preference[v] {
			return true
		}
	}
	return e.at[i] != at
}

func indexOf(n *node) int {
	if n == nil {
		return nowhere
	}
	return n.index
}

// scoresOf are the scores of a table by node, below 0 where a node cannot be used.
func (m *model) scoresOf(t table) []int {
	list := make([]int, len(m.byIndex))
	for v, n := range m.byIndex {
		list[v] = -1
		if e := t.at(n); e.usable(n) {
			list[v] = e.score
		}
	}
	return list
}

// preferenceOf is where a resource whose turn is still to come will want to be, with what
// must be with it, as far as that is known.
func (m *model) preferenceOf(r *resource) table {
	g := &merging{m: m}
	if r.kind == Group {
		g.mode = mergeThisWith // from the last member to the first
	}
	preference := g.merge(r, nil, nil, 1, false)
	p := r.head()
	own := p.allowed
	p.allowed = preference
	for _, c := range m.thisWithOf(p) {
		if c.mandatory() && !c.primary.unassigned {
			m.applyColocation(p, c.primary, c)
		}
	}
	preference, p.allowed = p.allowed, own
	return preference
}
