package balance

import (
	"maps"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/internal/check"
)

// finding is what the checks of one server have shown, besides its verdict.
type finding struct {
	outdated  bool          // the verdict is by other checks than the server has now
	awaited   bool          // a check has yet to answer
	complaint *check.Answer // the latest answer of a check that did not pass
	silent    bool          // a check that it fails got no answer at all the last time
	checked   bool          // it has checks that run
	failing   time.Time     // see failsAlone; the latest of its checks
}

// report returns the verdicts and the findings, by server name.
//
// Invariant: a decision goes by one report. Answers keep arriving, and a server that has just passed
// would otherwise be failed by its old verdict without the old reason to spare its connections.
func (j *judge) report() (map[string]Verdict, map[string]finding) {
	j.mu.Lock()
	defer j.mu.Unlock()
	findings := make(map[string]finding, len(j.servers))
	clear(j.undecided)
	for name, server := range j.servers {
		f := finding{outdated: j.isOutdated(name), checked: true}
		for _, text := range slices.Sorted(maps.Keys(server.probes)) {
			p := server.probes[text]
			if p.last == nil {
				f.awaited = true
			} else if !p.last.OK && f.complaint == nil {
				f.complaint = p.last
			}
			f.silent = f.silent || p.failing && p.last.Silent
			if since, alone := p.failsAlone(j.passed[text]); alone && since.After(f.failing) {
				f.failing = since
			} else if p.failing && !alone {
				j.undecided[text] = true
			}
		}
		findings[name] = f
	}
	return maps.Clone(j.verdicts), findings
}

// failsAlone reports whether the server fails a check that others pass, given when the latest passed
// question was asked. The questions from since on suffice for that, and span an interval.
//
// A check that goes wrong reaches the servers one after the other, and so does its correction. So
// answers that are less than an interval apart do not tell servers apart.
func (p *probe) failsAlone(passed time.Time) (since time.Time, alone bool) {
	if !p.failing || !passed.After(p.firstBad.Add(p.check.Interval)) {
		return time.Time{}, false
	}
	return slices.MinFunc([]time.Time{p.bad[0], p.bad[len(p.bad)-1].Add(-p.check.Interval)}, time.Time.Compare), true
}

// failedAfter reports whether the server has failed alone, by the questions after a time.
func (f finding) failedAfter(since time.Time) bool { return !f.checked || f.failing.After(since) }
