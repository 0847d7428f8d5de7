package policy

import (
	"fmt"
	"slices"
	"strings"
)

// A trace writes down what changes the scores of the resources that somebody
// asks about. An ordinary decision has none: every hook is then one comparison
// with nil, and no text is made before somebody wants to read it.
type trace struct {
	m    *model
	name string // as asked: "web", "web:0"
	list []*traced
	of   map[*resource]*traced
}

// traced is what is known of one primitive.
type traced struct {
	r     *resource
	last  table
	steps []step
	load  []int // resources on each node when this one was placed
	asked bool  // its node was chosen by score
}

// step is one change of a score, by one rule.
type step struct {
	cause
	n        *node
	from, to int
	note     string // what can only be said at this moment
}

// cause is a rule that may change scores.
type cause struct {
	rule   string
	object string
	pos    Pos
	with   *resource // the other side of a colocation

	dependent bool // with is the side that follows
}

// startTrace begins to watch the primitives of a resource. What the status has
// done to their scores up to here is the first step.
func (m *model) startTrace(name string) bool {
	t := &trace{m: m, name: name, of: map[*resource]*traced{}}
	for _, top := range m.resources {
		top.walk(func(x *resource) {
			if x.id == name || x.name == name {
				x.primitives(t.add)
			}
		})
	}
	if len(t.list) == 0 {
		return false
	}
	m.trace = t
	m.noted(cause{rule: "status"})
	return true
}

func (t *trace) add(r *resource) {
	if t.of[r] != nil {
		return
	}
	x := &traced{r: r}
	if t.m.opt.symmetric {
		for _, n := range t.m.nodes {
			if r.allowed.at(n) != nil {
				x.last.put(n, entry{score: t.m.baseScore(n)})
			}
		}
	}
	t.list = append(t.list, x)
	t.of[r] = x
}

// noted puts down every change since the last call to one cause.
func (m *model) noted(c cause) {
	if m.trace == nil {
		return
	}
	for _, x := range m.trace.list {
		x.compare(m, c)
	}
}

func (x *traced) compare(m *model, c cause) {
	for _, n := range m.nodes {
		was, is := x.last.at(n), x.r.allowed.at(n)
		if is == nil || was != nil && was.score == is.score {
			continue
		}
		s := step{cause: c, n: n, to: is.score}
		if was != nil {
			s.from = was.score
		}
		if c.rule == "utilization" {
			s.note = m.needText(x.r, n)
		} else if c.dependent && s.to > s.from {
			if own := m.firstToPrefer(c.with, n, map[*resource]bool{x.r: true}); own != nil && own != c.with && own.parent != c.with {
				s.note = own.id
			}
		}
		x.steps = append(x.steps, s)
	}
	x.last = x.r.allowed.clone()
}

// firstToPrefer finds the resource whose own score for a node a dependent passes on: the dependent
// itself, or else one that goes with it.
func (m *model) firstToPrefer(r *resource, n *node, seen map[*resource]bool) *resource {
	if r.kind == Group {
		r = r.children[0]
	}
	if seen[r] {
		return nil
	}
	seen[r] = true
	if e := r.allowed.at(n); e != nil && e.score > 0 {
		return r
	}
	for _, c := range m.withThisOf(r) {
		if c.score > 0 && c.hasInfluence(nil) {
			if own := m.firstToPrefer(c.dependent, n, seen); own != nil {
				return own
			}
		}
	}
	return nil
}

// baseScore is the configured score of a node; a lost or leaving one has another
// score by now, which no table starts from.
func (m *model) baseScore(n *node) int {
	if n.cfg == nil {
		return 0
	}
	score, _ := m.colours.parseScore(n.cfg.Score, 0)
	return score
}

// savepoint remembers where the trace of a resource's primitives is, for an
// assignment that is only tried. The result takes the trace back to there.
func (m *model) savepoint(r *resource) func() {
	if m.trace == nil {
		return func() {}
	}
	lengths := map[*traced]int{}
	lasts := map[*traced]table{}
	r.primitives(func(p *resource) {
		if x := m.trace.of[p]; x != nil {
			lengths[x], lasts[x] = len(x.steps), x.last.clone()
		}
	})
	return func() {
		for x, k := range lengths {
			x.steps, x.last = x.steps[:k], lasts[x].clone()
		}
	}
}

// choosing notes how full the nodes are when a primitive is placed.
func (m *model) choosing(r *resource) {
	if m.trace == nil || m.trace.of[r] == nil {
		return
	}
	x := m.trace.of[r]
	x.asked = true
	x.load = make([]int, len(m.byIndex))
	for _, n := range m.nodes {
		x.load[n.index] = n.numAssigned
	}
}

// needText compares what a resource needs with what a node has left now.
func (m *model) needText(r *resource, n *node) string {
	var parts []string
	for i, need := range r.utilization {
		if left := n.utilization.of(i); need.given && need.value > left {
			parts = append(parts, fmt.Sprintf("needs %s %d, but %s has only %d left", m.amountNames[i], need.value, n.name, left))
		}
	}
	slices.Sort(parts)
	if len(parts) == 0 {
		return "the resource and its colocated resources need more capacity than " + n.name + " has left"
	}
	return strings.Join(parts, "; ")
}
