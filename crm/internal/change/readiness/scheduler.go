package readiness

import (
	"maps"
	"slices"
	"strings"
	"time"
	"unicode"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/internal/change/precheck"
	"github.com/holdfast-ha/holdfast/crm/internal/fault"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/trait"
	"github.com/holdfast-ha/holdfast/policy"
)

// How often a question is put. A costly one that took long waits longer, so that it gets a small share of the time at most.
const (
	cheapEvery  = 10 * time.Second
	costlyEvery = time.Minute
	restFactor  = 50
	longestRest = 15 * time.Minute

	confirmAfter = time.Second      // a new fault
	mendedEvery  = 4 * time.Second  // while a start is barred
	costlyAfter  = 10 * time.Second // the least for a costly question, and the time until its first turn
	settleFor    = 5 * time.Second  // after a change of the configuration or the nodes, no costly question competes with the controller
)

// Scheduler is the round of one node. The zero value has no posts. It is not safe for concurrent use.
type Scheduler struct {
	Node  string
	posts []*Post
	since time.Time // of the posts

	seen  *state.Node // what sight was made of
	sight sight
}

// Post is a question with what is known of it.
type Post struct {
	precheck.Post
	asked time.Time
	took  time.Duration
	fresh bool // it has had no answer yet
	runs  bool // its resource ran on the node at the last answer

	faults, suspected fault.List

	lacked  bool // an answer has named an obstacle since the last good one
	retried bool // a failure was cleared, and the resource has not run here since
}

// Follow takes the posts of another configuration. A new one begins with the faults that the log has for it, so that a
// restarted daemon draws no resource to a node that cannot run it.
func (p *Scheduler) Follow(posts []precheck.Post, told fault.List, now time.Time) {
	type key struct {
		kind    precheck.Kind
		subject string
	}
	known := map[key]*Post{}
	for _, old := range p.posts {
		known[key{old.Kind(), old.Subject}] = old
	}
	p.posts, p.since = nil, now
	for _, q := range posts {
		post := known[key{q.Kind(), q.Subject}]
		if post == nil {
			post = &Post{asked: now, fresh: true, faults: slices.DeleteFunc(slices.Clone(told), func(f fault.Fault) bool { return !q.Owns(f) })}
			post.lacked = len(post.faults.Of(fault.CannotStart)) > 0
		} else if post.Agent != q.Agent || !maps.Equal(post.Params, q.Params) {
			post = &Post{asked: now, fresh: true}
		}
		post.Post, p.posts = q, append(p.posts, post)
	}
}

// Due returns the posts whose turn has come, the one that has waited longest first.
func (p *Scheduler) Due(st *state.State, now time.Time) (due []*Post) {
	me := st.Nodes[p.Node]
	if me == nil || me.Phase != state.PhaseMember || st.Unsettled(p.Node) {
		return nil
	}
	here := p.see(me)
	for _, post := range p.posts {
		if !now.Before(post.asked.Add(post.rest(here))) && (!post.Costly || now.Sub(p.since) >= settleFor) {
			due = append(due, post)
		}
	}
	slices.SortStableFunc(due, func(a, b *Post) int { return a.asked.Compare(b.asked) })
	return due
}

func (p *Post) rest(here sight) time.Duration {
	every, least := cheapEvery, time.Duration(0)
	if p.Costly {
		every, least = min(max(costlyEvery, restFactor*p.took), longestRest), costlyAfter
	}
	switch {
	case p.fresh, p.runs != here.runs[p.Subject]:
		return least
	case p.suspected != nil:
		return confirmAfter
	case p.lacked || p.mayRetry(here):
		return max(least, mendedEvery)
	}
	return every
}

// Take notes the answer to a post, which took some time. It returns the failures to clear, since their cause has gone.
func (p *Scheduler) Take(post *Post, a precheck.Answer, st *state.State, now time.Time, took time.Duration) []state.Cleanup {
	me := st.Nodes[p.Node]
	if me == nil || st.Unsettled(p.Node) {
		return nil
	}
	here := p.see(me)
	post.asked, post.took, post.fresh, post.runs = now, took, false, here.runs[post.Subject]
	post.retried = post.retried && !post.runs
	found, known := post.Faults(a)
	if !known {
		post.suspected = nil
		return nil
	}
	if post.runs && (here.degraded[post.Subject] || post.Kind() == precheck.AskCheckPrograms || trait.Address.Has(post.Agent.Class, post.Agent.Type)) {
		found = slices.DeleteFunc(found, func(f fault.Fault) bool { return f.Code == fault.CannotStart || f.Code == fault.CheckProgramMissing }) // its monitor tells
	}
	post.settle(found)
	switch {
	case len(found.Of(fault.CannotStart)) > 0:
		post.lacked = true
	case post.Kind() == precheck.AskValidate && len(a.Missing) == 0 && (post.lacked || a.Code == agents.OK && post.mayRetry(here)):
		post.lacked, post.retried = false, !post.runs
		return here.barred[post.Subject]
	}
	return nil
}

// settle keeps the faults that stood or were suspected, and suspects the others. A fault keeps its first text while
// only figures change, which would otherwise cost an entry in the log each time.
func (p *Post) settle(found fault.List) {
	before := slices.Concat(p.faults, p.suspected)
	stood := p.faults
	p.faults, p.suspected = nil, nil
	for _, f := range found {
		same := func(old fault.Fault) bool {
			return old.Code == f.Code && withoutDigits(old.Text) == withoutDigits(f.Text)
		}
		if i := slices.IndexFunc(before, same); i >= 0 {
			p.faults = append(p.faults, before[i])
			continue
		}
		p.suspected = append(p.suspected, f)
		if f.Code == fault.CannotStart { // one obstacle gives way to another without a gap
			p.faults = append(p.faults, stood.Of(fault.CannotStart)...)
		}
	}
}

func withoutDigits(text string) string {
	return strings.Join(strings.FieldsFunc(text, unicode.IsDigit), "")
}

// mayRetry covers a cause that came and went between two turns: a unit or a process has failed as not installed.
// Other built-in agents wait for what they lack by themselves.
func (p *Post) mayRetry(here sight) bool {
	return !p.retried && !p.Costly && here.notInstalled[p.Subject] && (trait.Unit|trait.Process).Has(p.Agent.Class, p.Agent.Type)
}

// Faults are those that stand, in the order of the configuration.
func (p *Scheduler) Faults() (out fault.List) {
	for _, post := range p.posts {
		out = append(out, post.faults...)
	}
	return out
}

// sight is what a node's history says of its primitives.
type sight struct {
	runs, degraded map[string]bool
	barred         map[string][]state.Cleanup // the failed starts and probes
	notInstalled   map[string]bool            // one of those has said so
}

// see reads a node's history once for all posts.
func (p *Scheduler) see(n *state.Node) sight {
	if p.seen != n {
		p.seen, p.sight = n, sightOf(n)
	}
	return p.sight
}

func sightOf(n *state.Node) sight {
	s := sight{map[string]bool{}, map[string]bool{}, map[string][]state.Cleanup{}, map[string]bool{}}
	for instance, h := range n.History {
		name := state.BaseName(instance)
		if n.MayRun(instance) && !n.LastFailed(instance) {
			s.runs[name] = true
		}
		for id, r := range h.Records {
			if r.Degraded() {
				s.degraded[name] = true
			}
			probe := r.Operation == policy.TaskMonitor && r.IntervalMS == 0 && n.LastFailed(instance)
			if state.IsLastFailure(id) && (r.Operation == policy.TaskStart || probe) {
				s.barred[name] = append(s.barred[name], state.Cleanup{Resource: instance, Node: n.Name, Operation: r.Operation + "_0", Regained: true})
				s.notInstalled[name] = s.notInstalled[name] || agents.Code(r.RC) == agents.ErrInstalled
			}
		}
	}
	return s
}
