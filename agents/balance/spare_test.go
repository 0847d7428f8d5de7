package balance

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/internal/check"
)

// Each step gives answers, such as "a+" or "b-", and after a colon the servers that are cut then.
func TestKeptServersGetTheirChance(t *testing.T) {
	const allFail = "a+ b+ c+ a+ b+ c+ a- b- c- a- b- c- a- b- c- "
	for name, story := range map[string]string{
		"all return, one after the other": allFail + "a+ b+ c+ a+ b+ c+",
		"one returns an interval later":   allFail + "a+ b- c- a+ b- c+ b+ c+ b+",
		"one stays dead":                  allFail + "a+ b+ c- a+ b+ c- c-:3 c-",
		"the first fails again":           allFail + "a+ a+ b- a- b- b- a- a+ a+ b- b+ b+",
		"one fails alone":                 "a+ b+ c+ a+ b+ c+ a- a-:1",
		"one fails after its return":      allFail + "a+ b+ c+ a+ b+ c+ b- b-:2",
	} {
		s, _ := Parse(with("server", "a=10.0.1.1 b=10.0.1.2 c=10.0.1.3", "checks", "tcp fail-after=2 pass-after=2"))
		d, now := &director{service: s, judge: newJudge(nil, func() {})}, time.Unix(1, 0)
		for _, server := range s.Servers {
			d.judge.servers[server.Name] = &subject{probes: map[string]*probe{"": {ifGood: check.Health{Good: true}}}}
		}
		for i, step := range strings.Fields(story) {
			now = now.Add(time.Second)
			d.judge.servers[step[:1]].probes[""].take(check.Answer{OK: step[1] == '+'}, s.Checks[0], now)
			d.judge.weigh(step[:1])
			verdicts, findings := d.judge.report()
			d.findings = findings
			st := s.Decide(s.Servers, nil, verdicts)
			next := s.tableFor(st, d.spare(st, now)...)
			d.cutter.noteChange(d.applied, next, st)
			d.applied = next
			got := step[:2]
			for _, cut := range d.cutter.due(d.someoneServes(st)) {
				got += fmt.Sprint(":", cut.Server.Addr().As4()[3])
			}
			if got != step {
				t.Errorf("%s: step %d is %s, want %s", name, i+1, got, step)
			}
		}
	}
}
