package api

import (
	"testing"
	"time"
)

func TestACheckThatOnlyReportsFailsNoWait(t *testing.T) {
	for onFail, fails := range map[string]bool{"ignore": false, "block": true} {
		f := newFakeDaemon(t, "n1")
		f.broken["check web"] = true
		c := serve(t, f)
		change, err := c.Commit(t.Context(), document(`options { fencing-enabled = false }
resource "process" "web" {
  command = "/bin/web"
  check "tcp" {
    address = "127.0.0.1:80"
    on-fail = "`+onFail+`"
  }
}`))
		if err != nil {
			t.Fatal(err)
		}
		told := false
		final, err := c.Wait(t.Context(), change, time.Minute, func(e *Event) { told = told || e.Ended != nil && !e.Ended.OK })
		if err != nil || !told || (final.Result == SomeFailed) != fails {
			t.Errorf("%s: %+v, told %v, %v", onFail, final, told, err)
		}
	}
}

func TestAnIgnoredStartIsListedWithoutAFailCount(t *testing.T) {
	for onFail, counts := range map[string]int{"ignore": 0, "block": 1} {
		f := newFakeDaemon(t, "n1")
		f.broken["start web"] = true
		c := serve(t, f)
		change, err := c.Commit(t.Context(), document(`options { fencing-enabled = false }
resource "process" "web" {
  command = "/bin/web"
  op "start" { on-fail = "`+onFail+`" }
}`))
		if err != nil {
			t.Fatal(err)
		}
		if _, err := c.Wait(t.Context(), change, time.Minute, func(*Event) {}); err != nil {
			t.Fatal(err)
		}
		st, err := c.Status(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		if len(st.Failures) != 1 || len(st.Nodes[0].FailCounts) != counts {
			t.Errorf("%s: failures %+v, fail counts %+v", onFail, st.Failures, st.Nodes[0].FailCounts)
		}
	}
}
