package balance

import (
	"context"
	"maps"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/internal/check"
)

// judge runs the checks of one virtual server and keeps the verdicts.
type judge struct {
	changed func() // called when a verdict changes, or an answer may change the decision; it must not block
	ask     func(context.Context, check.Check, check.Target) check.Answer
	running sync.WaitGroup

	mu        sync.Mutex
	servers   map[string]*subject
	verdicts  map[string]Verdict
	settings  map[string]Setting
	proven    map[route]time.Time  // when a check first passed over each route
	passed    map[string]time.Time // by the check's text: when the latest question was asked that some server passed
	undecided map[string]bool      // the checks that some server fails, while it is not known that it does so alone
}

// subject is one server under its checks.
type subject struct {
	target check.Target
	about  Verdict           // what its verdicts are about
	probes map[string]*probe // by the check's text
}

// probe is one check of one server.
//
// A new probe does not know whether the server was good. So it follows both assumptions, and has
// a result once they agree. Until then the server keeps the verdict that it had.
type probe struct {
	check         check.Check
	stop          context.CancelFunc
	ifGood, ifNot check.Health
	last          *check.Answer
	reach         reach
	bad           []time.Time // when the latest bad answers in a row were asked for, at most fail-after
	firstBad      time.Time   // the same for the first in that row
	failing       bool        // there are fail-after of them
}

func (p *probe) take(a check.Answer, asked time.Time) {
	c := p.check
	p.ifGood, p.ifNot, p.last = p.ifGood.After(a, c), p.ifNot.After(a, c), &a
	if a.OK {
		p.bad = nil
	} else if !a.Unable {
		if len(p.bad) == 0 {
			p.firstBad = asked
		}
		p.bad = append(p.bad, asked)
		p.bad = p.bad[max(len(p.bad)-c.FailAfter, 0):]
	}
	p.failing = len(p.bad) > 0 && len(p.bad) >= c.FailAfter
}

func newJudge(verdicts map[string]Verdict, ask func(context.Context, check.Check, check.Target) check.Answer, changed func()) *judge {
	j := &judge{ask: ask, changed: changed, servers: map[string]*subject{}, verdicts: map[string]Verdict{}, proven: map[route]time.Time{}}
	j.passed, j.undecided = map[string]time.Time{}, map[string]bool{}
	maps.Copy(j.verdicts, verdicts)
	return j
}

// know gives the judge what the cluster says of a clone's instances.
func (j *judge) know(settings map[string]Setting) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.settings = settings
}

// follow starts and ends probes so that each member has the service's checks. Probes that stay
// keep their count of answers. They all end with ctx.
func (j *judge) follow(ctx context.Context, s Service, members []Server) {
	checks := map[string]check.Check{}
	for _, c := range s.Checks {
		checks[c.String()] = c
	}
	targets, about := map[string]check.Target{}, map[string]Verdict{}
	for _, m := range members {
		if len(checks) > 0 && s.reaches(m) {
			targets[m.Name], about[m.Name] = s.Target(m), s.subjectOf(m)
		}
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	for name, server := range j.servers {
		if server.target != targets[name] {
			server.keepOnly(nil)
			delete(j.servers, name)
		}
	}
	maps.DeleteFunc(j.passed, func(text string, _ time.Time) bool { _, wanted := checks[text]; return !wanted })
	before := j.verdicts
	if j.verdicts = s.Assign(members, before); s.Clone != "" {
		j.followClone(before, members, len(checks) > 0)
	} else {
		maps.DeleteFunc(j.verdicts, func(name string, _ Verdict) bool { return targets[name] == check.Target{} })
	}
	for name, target := range targets {
		if j.servers[name] == nil {
			j.servers[name] = &subject{target: target, probes: map[string]*probe{}}
		}
		j.servers[name].about = about[name]
		j.servers[name].keepOnly(checks)
		for text, c := range checks {
			if j.servers[name].probes[text] == nil {
				j.servers[name].probes[text] = j.start(ctx, name, text, c, target)
			}
		}
	}
}

// followClone keeps the verdicts of nodes on which the clone has stopped, as away. The cluster often sees an instance
// fail before a check does, so that counts as the server's failure. Without checks a running instance is
// good. j.mu is held.
func (j *judge) followClone(before map[string]Verdict, members []Server, checked bool) {
	now := time.Now().UnixMilli()
	for name, v := range before {
		if slices.ContainsFunc(members, func(m Server) bool { return m.Name == name }) {
			continue
		}
		if v.Good {
			v = Verdict{Since: now, Why: j.settings[name].Trouble}
		}
		v.Away = true
		j.verdicts[name] = v
	}
	for _, m := range members {
		if !checked && !j.verdicts[m.Name].Good {
			j.verdicts[m.Name] = Verdict{Good: true, Since: now}
		}
	}
}

func (s *subject) keepOnly(checks map[string]check.Check) {
	for text, p := range s.probes {
		if _, wanted := checks[text]; !wanted {
			p.stop()
			delete(s.probes, text)
		}
	}
}

func (j *judge) start(ctx context.Context, name, text string, c check.Check, target check.Target) *probe {
	ctx, stop := context.WithCancel(ctx)
	server, _ := netip.ParseAddr(target.Host) // it was made of an address
	p := &probe{check: c, stop: stop, ifGood: check.Health{Good: true}, reach: newReach(routeTo(server), time.Now())}
	j.running.Go(func() {
		askRepeatedly(ctx, c, func() check.Answer { return j.ask(ctx, c, target) }, func(answer check.Answer, asked time.Time) {
			j.mu.Lock()
			defer j.mu.Unlock()
			if v, judged := j.verdicts[name]; (!judged || v.Away) && answer.OK != (p.last == nil || p.last.OK) {
				defer j.changed() // unchecked servers are chosen by their latest answers
			}
			switch {
			case ctx.Err() != nil:
			case !answer.OK && j.settings[name].Stopping: // it may have closed its port, and finish its connections
			case j.counts(p, server, answer, asked):
				j.take(name, text, answer, asked)
			default:
				p.last = &answer
			}
		})
	})
	return p
}

// take counts a server's answer to the check with that text. j.mu is held.
func (j *judge) take(name, text string, a check.Answer, asked time.Time) {
	p := j.servers[name].probes[text]
	p.take(a, asked)
	if a.OK && asked.After(j.passed[text]) {
		if j.passed[text] = asked; j.undecided[text] {
			j.changed()
		}
	}
	j.weigh(name)
}

// counts is false for a failure that may be due to this node's routes. The kernel is seldom asked for
// the route while a check keeps passing. j.mu is held.
func (j *judge) counts(p *probe, server netip.Addr, a check.Answer, asked time.Time) bool {
	before, now := p.reach.route, time.Now()
	if a.Unable || a.OK && p.last != nil && p.last.OK && !p.reach.stale(now) {
		return true
	}
	p.reach.see(routeTo(server), now)
	if !a.OK {
		return p.reach.blames(asked, j.proven)
	}
	// An answer may arrive just after its route has gone, and then proves nothing of the next one.
	present := p.reach.route
	if _, known := j.proven[present]; !known && present != (route{}) && (present == before || !before.direct()) {
		j.proven[present] = now
	}
	return true
}

// weigh changes a server's verdict if one check has failed or all have passed. If the verdict came from other checks, as
// before a typo was corrected, one good answer from each check is enough. j.mu is held.
func (j *judge) weigh(name string) {
	verdict, passed, outdated := j.servers[name].about, true, j.isOutdated(name)
	verdict.Good, verdict.Since = true, time.Now().UnixMilli()
	for _, p := range j.servers[name].probes {
		if !p.ifGood.Good {
			verdict.Good, verdict.Why = false, p.ifGood.Why
		}
		passed = passed && (p.ifNot.Good || outdated && p.last != nil && p.last.OK)
	}
	old, judged := j.verdicts[name]
	same := judged && !old.Away && old.Good == verdict.Good
	if verdict.Good && !passed || same && !outdated {
		return
	}
	if same {
		verdict.Since = old.Since
	}
	j.verdicts[name] = verdict
	j.changed()
}

// isOutdated reports whether a server's verdict is by other checks than it has now. j.mu is held.
func (j *judge) isOutdated(name string) bool {
	v, judged := j.verdicts[name]
	return judged && !v.Away && j.servers[name] != nil && v.Checks != j.servers[name].about.Checks
}

// forgetAway drops what is kept of servers that are gone.
func (j *judge) forgetAway() {
	j.mu.Lock()
	defer j.mu.Unlock()
	maps.DeleteFunc(j.verdicts, func(name string, v Verdict) bool { return v.Away && j.servers[name] == nil })
}

// inherit takes over the verdicts of servers that have none yet.
func (j *judge) inherit(verdicts map[string]Verdict) {
	j.mu.Lock()
	defer j.mu.Unlock()
	for name, v := range verdicts {
		if _, judged := j.verdicts[name]; !judged {
			j.verdicts[name] = v
		}
	}
}

func (j *judge) all() map[string]Verdict {
	j.mu.Lock()
	defer j.mu.Unlock()
	return maps.Clone(j.verdicts)
}
