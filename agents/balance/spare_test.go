package balance

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/internal/check"
)

// Each step gives an answer, such as "a+" or "b-", and after a colon the servers that are cut then.
// A step takes a second and the interval is three. A story begins with fail-after.
func TestKeptServersGetTheirChance(t *testing.T) {
	const good = "a+ b+ c+ a+ b+ c+ "
	const allFail = good + "a- b- c- a- b- c- a- b- c- "
	for name, story := range map[string]string{
		"all return, one after the other": "2 " + allFail + "a+ b+ c+ a+ b+ c+",
		"one returns an interval later":   "2 " + allFail + "a+ b- c- a+ b- c+ b+ c+ b+",
		"one stays dead":                  "2 " + allFail + "a+ b+ c- a+ b+ c- a+ b+ c-:3 c-",
		"the first fails again":           "2 " + allFail + "a+ a+ b- a- b- b- a- a+ a+ b- b+ b+",
		"one fails alone":                 "2 " + good + "a- b+ c+ a- b+:1",
		"one fails after its return":      "2 " + allFail + "a+ b+ c+ a+ b+ c+ b- c+ a+ b- c+:2",
		"three answers take long enough":  "3 " + good + "a- b+ c+ a- b+ c+ a-:1",
		"all fail at the first answer":    "1 " + allFail + good,
		"all fail within an interval":     "1 " + good + "a- b+ c+ a- b- c- a- b- c- " + good,
		"all return within an interval":   "1 " + allFail + "a+ b- c- a+ b- c- a+ b+ c+ b+ c+",
		"one fails at the first answer":   "1 " + good + "a- b+ c+ a- b+:1",
		"one misses one answer":           "1 " + good + "a- b+ c+ " + good,
	} {
		failAfter, story, _ := strings.Cut(story, " ")
		s, _ := Parse(with("server", "a=10.0.1.1 b=10.0.1.2 c=10.0.1.3", "checks", "tcp interval=3s pass-after=2 fail-after="+failAfter))
		d, now := &director{service: s, judge: newJudge(nil, new(Agent).ask, func() {})}, time.Unix(1, 0)
		for _, server := range s.Servers {
			d.judge.servers[server.Name] = &subject{probes: map[string]*probe{"": {check: s.Checks[0], ifGood: check.Health{Good: true}}}}
		}
		for i, step := range strings.Fields(story) {
			now = now.Add(time.Second)
			d.judge.take(step[:1], "", check.Answer{OK: step[1] == '+'}, now)
			verdicts, findings := d.judge.report()
			d.findings = findings
			st := s.Decide(s.Servers, nil, verdicts)
			next := s.tableFor(st, d.spare(st, now)...)
			d.cutter.noteChange(d.applied, next, st)
			d.applied = next
			if failed := st.Servers[step[0]-'a']; failed.State == Failed && failed.InRotation && st.Fallback == "" {
				t.Errorf("%s: step %d leaves a failed server in rotation", name, i+1)
			}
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
