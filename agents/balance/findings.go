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
	checked   bool          // it has checks that run
	failing   time.Time     // a check has failed by the questions from then on alone; zero if none has
}

// report returns the verdicts and the findings, by server name.
//
// Invariant: a decision goes by one report. Answers keep arriving, and a server that has just passed
// would otherwise be failed by its old verdict without the old reason to spare its connections.
func (j *judge) report() (map[string]Verdict, map[string]finding) {
	j.mu.Lock()
	defer j.mu.Unlock()
	findings := make(map[string]finding, len(j.servers))
	for name, server := range j.servers {
		f := finding{outdated: j.isOutdated(name), checked: true}
		for _, text := range slices.Sorted(maps.Keys(server.probes)) {
			p := server.probes[text]
			if p.last == nil {
				f.awaited = true
			} else if !p.last.OK && f.complaint == nil {
				f.complaint = p.last
			}
			if p.failing && p.bad[0].After(f.failing) {
				f.failing = p.bad[0]
			}
		}
		findings[name] = f
	}
	return maps.Clone(j.verdicts), findings
}

// failedAfter reports whether a check of the server has failed by the questions after a time alone.
func (f finding) failedAfter(since time.Time) bool { return !f.checked || f.failing.After(since) }
