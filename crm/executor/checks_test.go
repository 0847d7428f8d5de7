package executor

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/check"
	"github.com/holdfast-ha/holdfast/policy"
)

// Each story has one answer a second: + passes, - fails, ? could not be made. Below it stands
// what is reported: F a failure, R running, D degraded, N not running, and a dot for nothing.
func TestWhatACheckReports(t *testing.T) {
	for _, story := range []struct {
		name, answers, want string
		agent, expected     agents.Code
	}{
		{name: "single bad answers do not count", answers: "+-+-+--", want: "......F"},
		{name: "a failure is reported once, and ends after two good answers", answers: "+----+-++", want: "..F.....R"},
		{name: "a slow starter has its grace", answers: "----+--", want: ".D..R.F"},
		{name: "a service that never answers fails after its grace", answers: "-------", want: ".D....F"},
		{name: "one bad answer after a start is no news", answers: "-++", want: "..."},
		{name: "a check that can not be made fails nothing", answers: "????????+", want: "D.......R"},
		{name: "nor does it end a failure", answers: "+--??", want: "..F.."},
		{name: "another node that answers does not make it run here", agent: agents.NotRunning, answers: "+--+++", want: "..F.N."},
		{name: "a promoted instance fails as such", agent: agents.RunningMaster, expected: agents.RunningMaster, answers: "+--++?", want: "..P.MG"},
	} {
		checks, err := check.Parse("http grace=5s")
		if err != nil {
			t.Fatal(err)
		}
		now := time.Unix(0, 0)
		s := checkedService{check: checks[0], health: check.Health{Good: true}, began: now}
		r := &Recurring{Op: &state.Operation{Action: policy.Action{ExpectedRC: int(story.expected)}}, last: policy.OpRecord{RC: int64(story.expected)}}
		var got strings.Builder
		for _, c := range story.answers {
			a := check.Answer{OK: c == '+', Unable: c == '?'}
			res, askAgent := s.take(r, a, now)
			if askAgent {
				res = new(withAnswer(agents.Result{Status: agents.Done, Code: story.agent}, a))
			}
			mark := "."
			if res != nil {
				if rec, news := r.Look(*res, ""); news {
					mark = map[int64]string{0: "R", 1: "F", 7: "N", 8: "M", 9: "P", 190: "D", 191: "G"}[rec.RC]
				}
			}
			got.WriteString(mark)
			now = now.Add(time.Second)
		}
		if got.String() != story.want {
			t.Errorf("%s:\nanswers %s\n    got %s\n   want %s", story.name, story.answers, got.String(), story.want)
		}
	}
}

func TestAServiceIsAskedSoonerUntilItHasPassed(t *testing.T) {
	s := checkedService{check: check.Check{Interval: 10 * time.Second, Grace: time.Minute}}
	for age, want := range map[time.Duration]time.Duration{0: 1, 8: 4, 40: 10, 70: 10} {
		if got := s.pause(s.began.Add(age * time.Second)); got != want*time.Second {
			t.Errorf("after %d s: %v", age, got)
		}
	}
	if s.answered = true; s.pause(s.began) != s.check.Interval {
		t.Errorf("after a good answer: %v", s.pause(s.began))
	}
}

func TestACheckFromAPeerChangesThePeerAfterAFailure(t *testing.T) {
	checks, err := check.Parse("exec command=true address=10.0.0.1 from-peer=true")
	if err != nil {
		t.Fatal(err)
	}
	s := &checkedService{check: checks[0]}
	for i, step := range []struct{ peer, want string }{
		{"silent", "exec true"},
		{"silent", "peer 1"},
		{"fails", "peer 2"},
		{"silent", "peer 3"},
		{"none", "exec true"},
		{"silent", "exec true"},
		{"passes", "peer 5"},
		{"passes", "peer 5"},
	} {
		e := &Executor{cfg: Config{CheckFromPeer: func(_ context.Context, _ string, _ check.Check, turn int) (check.Answer, bool) {
			a := check.Answer{OK: step.peer == "passes", Unable: step.peer == "silent", Asked: fmt.Sprint("peer ", turn)}
			return a, a.OK || step.peer == "fails"
		}}}
		if got := e.runCheck(t.Context(), "address", s).Asked; got != step.want {
			t.Errorf("step %d: the answer is from %q, want %q", i, got, step.want)
		}
	}
}

func TestWatchesNeverLookThroughACheck(t *testing.T) {
	checked := &Recurring{Op: &state.Operation{Action: policy.Action{IntervalMS: 1001, Params: map[string]string{policy.CheckParameter: "http"}}}}
	monitor := &Recurring{Op: &state.Operation{Action: policy.Action{IntervalMS: 10000}}}
	if got := (&MonitoredResource{Recurring: map[int64]*Recurring{1001: checked, 10000: monitor}}).Nearest(); got != monitor {
		t.Errorf("the nearest monitor is %+v", got)
	}
}

func TestADegradedResourceIsReportedAgainForAnotherCause(t *testing.T) {
	r := &Recurring{Op: &state.Operation{}}
	for _, step := range []struct {
		reason string
		news   bool
	}{
		{"connection refused", true},
		{"access denied 3 times", true},
		{"access denied 17 times", false},
		{"the primary on n2 (10.0.0.2:4711) is at 0/3000A28", true},
		{"the primary on n2 (10.0.0.2:815) is at 0/30B0000", false},
		{"the primary on n1 (10.0.0.1:815) is at 0/30B0000", true},
	} {
		if _, news := r.Look(agents.Result{Status: agents.Done, Code: agents.Degraded, Reason: step.reason}, ""); news != step.news {
			t.Errorf("%s: reported: %v", step.reason, news)
		}
	}
}
