package balance

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/holdfast-ha/holdfast/agents/balance/internal/table"
	"github.com/holdfast-ha/holdfast/internal/check"
)

// situation has the servers a, b, c … in the conditions that the words give: good, new, drained,
// or the second at which they failed.
func situation(conditions string, pairs ...string) (Service, Status) {
	var servers []string
	settings, verdicts := map[string]Setting{}, map[string]Verdict{}
	for i, word := range strings.Fields(conditions) {
		name := string(rune('a' + i))
		servers = append(servers, fmt.Sprintf("%s=10.0.1.%d", name, i+1))
		var second int64
		if _, err := fmt.Sscan(word, &second); err == nil {
			verdicts[name] = Verdict{Since: second * 1000}
		} else if word != "new" {
			verdicts[name], settings[name] = Verdict{Good: true}, Setting{Drained: word == "drained"}
		}
	}
	s, _ := Parse(with(append([]string{"server", strings.Join(servers, " "), "checks", "tcp interval=2s timeout=1s fail-after=3"}, pairs...)...))
	return s, s.Decide(s.Servers, settings, verdicts)
}

func TestDecide(t *testing.T) {
	for _, c := range []struct {
		conditions, want string
		params           []string
	}{
		{"good new drained 5", "a", nil},
		{"new new drained 5", "a b", nil},
		{"100 93 92", "a b keep", nil},
		{"drained 5", "b keep", nil},
		{"drained drained", "refuse", nil},
		{"5 5", "sorry", []string{"sorry", "10.0.9.9"}},
		{"5 5", "a b keep", []string{"sorry", "10.0.9.9", "all-failed", "keep"}},
		{"drained", "sorry", []string{"sorry", "10.0.9.9", "all-failed", "keep"}},
		{"5 5", "refuse", []string{"sorry", "10.0.9.9", "all-failed", "refuse"}},
		{"5 new", "a b", []string{"checks", ""}},
	} {
		_, st := situation(c.conditions, c.params...)
		var got []string
		for _, s := range st.Servers {
			if s.InRotation {
				got = append(got, s.Name)
			}
		}
		if got := strings.TrimSpace(strings.Join(append(got, string(st.Fallback)), " ")); got != c.want {
			t.Errorf("%s %v: got %q, want %q", c.conditions, c.params, got, c.want)
		}
	}
}

// Invariants 3 and 4. The second director lists the servers in another order.
func TestDirectorsAgreeAndAvoidBadServers(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		words := rapid.SliceOfN(rapid.SampledFrom([]string{"good", "new", "drained", "1", "50"}), 1, 6).Draw(t, "servers")
		s, st := situation(strings.Join(words, " "), "sorry", "10.0.9.9", "all-failed", rapid.SampledFrom([]string{"keep", "sorry", "refuse"}).Draw(t, "all-failed"))
		settings, verdicts := map[string]Setting{}, map[string]Verdict{}
		for i, v := range st.Servers {
			if settings[v.Name] = (Setting{Drained: words[i] == "drained"}); words[i] != "new" {
				verdicts[v.Name] = Verdict{Good: v.State != Failed, Since: v.Since}
			}
		}
		slots := s.tableFor(st).Slots()
		if other := s.Decide(rapid.Permutation(s.Servers).Draw(t, "order"), settings, verdicts); !slices.Equal(s.tableFor(other).Slots(), slots) {
			t.Fatal("the directors disagree")
		}
		for i, server := range s.Servers {
			if slices.Contains(words, "good") && slices.Contains(slots[:], server.addrPort()) != (words[i] == "good") {
				t.Fatalf("the slots are wrong about %s, which is %s", server.Name, words[i])
			}
		}
	})
}

// Invariant 5, for a probe that begins with each possible verdict, as after a takeover.
func TestVerdictsNeedAnswersInARow(t *testing.T) {
	s, _ := Parse(with("checks", "tcp fail-after=3 pass-after=2"))
	rapid.Check(t, func(t *rapid.T) {
		want := rapid.SampledFrom([]string{"none", "true", "false"}).Draw(t, "verdict")
		j, p := newJudge(nil, new(Agent).ask, func() {}), &probe{check: s.Checks[0], ifGood: check.Health{Good: true}}
		j.servers["a"] = &subject{probes: map[string]*probe{"": p}}
		if want != "none" {
			j.inherit(map[string]Verdict{"a": {Good: want == "true"}})
		}
		history := ""
		for _, ok := range rapid.SliceOf(rapid.Bool()).Draw(t, "answers") {
			p.take(check.Answer{OK: ok}, time.Time{})
			j.weigh("a")
			if history += fmt.Sprint(ok)[:1]; strings.HasSuffix(history, "tt") || strings.HasSuffix(history, "fff") {
				want = fmt.Sprint(ok)
			}
			if v, judged := j.all()["a"]; judged == (want == "none") || judged && fmt.Sprint(v.Good) != want {
				t.Fatalf("after %s the verdict is %+v (%v), want %s", history, v, judged, want)
			}
		}
	})
}

func TestWhoseConnectionsAreCut(t *testing.T) {
	var c cutter
	var before table.Table
	for _, step := range []struct {
		conditions string
		serves     bool
		want       string
	}{
		{"good good good", true, "[]"},
		{"drained good good", true, "[]"},
		{"1 good good", false, "[]"}, // the others fail their checks too
		{"1 1 1", false, "[]"},
		{"1 good good", true, "[{10.0.1.1:0 false}]"},
		{"1 good good", true, "[]"},
		{"1 good", true, "[{10.0.1.3:0 true}]"},
	} {
		s, st := situation(step.conditions, "listen", "tcp:53 udp:53")
		c.noteChange(before, s.tableFor(st), st)
		before = s.tableFor(st)
		if got := fmt.Sprint(c.due(step.serves)); got != step.want {
			t.Errorf("%s: got %s, want %s", step.conditions, got, step.want)
		}
	}
}

func TestANodeWhoseCloneHasStoppedReturnsUnchecked(t *testing.T) {
	s, _ := Parse(with("server", "", "servers", "web", "checks", "tcp"))
	j := newJudge(map[string]Verdict{"n1": {Why: "refused"}, "n2": {Good: true}, "n3": {Good: true}}, new(Agent).ask, func() {})
	j.know(map[string]Setting{"n3": {Trouble: "web has failed there"}})
	j.follow(t.Context(), s, nil)
	for name, why := range map[string]string{"n1": "refused", "n2": "", "n3": "web has failed there"} {
		if v := j.all()[name]; v.Good || !v.Away || v.Why != why {
			t.Errorf("%s: %+v", name, v)
		}
	}
	back := []Server{{Name: "n1", Address: s.Address.Next(), Weight: 1}}
	if st := s.Decide(back, nil, j.all()); st.Servers[0].State != Unchecked {
		t.Errorf("%+v", st)
	}
}
