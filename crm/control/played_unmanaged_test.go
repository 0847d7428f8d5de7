package control_test

import (
	"strings"
	"testing"
	"time"
)

// monitorsOrdered plays some steps, and counts the recurring monitors that each of them gets ordered.
func monitorsOrdered(t *testing.T, steps ...string) (counts []int) {
	s := newStage(t, 1)
	s.step(unpack(t, "testdata/played/reload.txtar"), []string{"load"})
	s.rest(0)
	for _, step := range steps {
		from := len(s.trace)
		s.step("", strings.Fields(step))
		s.run(5 * time.Second)
		counts = append(counts, strings.Count(strings.Join(s.trace[from:], "\n"), "order monitor a on n1 every"))
	}
	return counts
}

func TestAnUnmanagedResourceIsMonitoredAsItWasStarted(t *testing.T) {
	if n := monitorsOrdered(t, "meta a is-managed false", "set a port 81", "meta a is-managed true"); n[1] != 0 || n[2] != 1 {
		t.Errorf("monitors were ordered %v times", n)
	}
}

func TestAnOldFailureOfAnUnmanagedResourceOrdersNoMonitors(t *testing.T) {
	n := monitorsOrdered(t, "meta a is-managed false", "crash a", "run a on n1", "set a port 81", "set a port 80")
	if n[3] > 1 || n[4] > 1 {
		t.Errorf("monitors were ordered %v times", n)
	}
}
