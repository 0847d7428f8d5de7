package systemd_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/systemd/fake"
)

func TestATriggerIsJudgedByWhatItStarts(t *testing.T) {
	for trigger, duringTheNextRun := range map[string]bool{"job.timer": true, "job.path": true, "job.socket": false} {
		h := newHost(t)
		job, starter := h.add(fake.Unit{Name: "job.service", TriggeredBy: []string{trigger}}), h.add(fake.Unit{Name: trigger})
		degraded := func(when string, want bool) {
			t.Helper()
			got := h.do(starter, agents.Monitor, time.Minute)
			if want && !strings.Contains(got, "degraded: job.service, which is triggered by "+trigger+", has failed: main process killed") || !want && got != "ok" {
				t.Errorf("%s, %s: %s", trigger, when, got)
			}
		}
		expect(t, h.do(starter, agents.Start, time.Minute), "ok")
		degraded("before the first run", false)
		expect(t, h.do(job, agents.Start, time.Minute), "ok")
		h.breakUnit(t, job)
		h.Await("job.service", "failed")
		degraded("after a failed run", true)
		expect(t, h.do(job, agents.Start, time.Minute), "ok")
		degraded("during the next run", duringTheNextRun)
		expect(t, h.do(job, agents.Stop, time.Minute), "ok")
		degraded("after a good run", false)
	}
}

func TestValidationFindsWhatAUnitNeeds(t *testing.T) {
	text := filepath.Join(t.TempDir(), "text")
	if err := os.WriteFile(text, nil, 0o644); err != nil {
		t.Fatal(err)
	}
	h := newHost(t)
	for _, u := range []fake.Unit{
		{Name: "masked.service", Load: "masked", TriggeredBy: []string{"a.timer"}},
		{Name: "a.timer"},
		{Name: "gone.service", Program: "/usr/bin/not-there", TriggeredBy: []string{"b.timer"}},
		{Name: "b.timer"},
		{Name: "c.service", Requires: []string{"masked.service"}},
		{Name: "d.service", Program: text},
		{Name: "e.service", Properties: map[string]any{"User": "nobody-has-this-name"}},
		{Name: "f.service", Properties: map[string]any{"User": "nobody-has-this-name", "DynamicUser": true}},
		{Name: "g.service", Properties: map[string]any{"User": "root"}},
	} {
		h.Add(u)
	}
	for unit, want := range map[string]string{
		"a.timer": "masked.service is masked", "b.timer": "/usr/bin/not-there, which does not exist", "c": "masked.service is masked",
		"d": "not executable", "e": "who does not exist", "f": "", "g": "",
	} {
		if got := h.do(request(unit), agents.ValidateAll, time.Minute); !strings.Contains(got, want) || (got == "ok") != (want == "") {
			t.Errorf("%s: %s", unit, got)
		}
	}
}
