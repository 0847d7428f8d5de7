package control_test

import (
	"slices"
	"strings"
	"testing"
	"time"
)

// replicas is a promotable clone that prefers n1, then n2, and has no migration-threshold. do plays
// steps and lets some time pass.
func replicas(t *testing.T) (s *stage, do func(time.Duration, ...string)) {
	s, folder := newStage(t, 1), unpack(t, "testdata/played/move-after-a-reload.txtar")
	do = func(d time.Duration, steps ...string) {
		for _, step := range steps {
			s.step(folder, strings.Fields(step))
		}
		s.run(d)
	}
	do(10*time.Second, "load")
	return s, do
}

func wantPromoted(t *testing.T, s *stage, node string) {
	t.Helper()
	if end := s.end(); !slices.Contains(end, "db promoted on "+node) {
		t.Fatalf("db is not promoted on %s: %q", node, end)
	}
}

func TestAPromotionThatKeepsFailingIsLeftToAnotherNode(t *testing.T) {
	s, do := replicas(t)
	do(20*time.Second, "fail db promote 1 on n2", "move dbs n2")
	wantPromoted(t, s, "n1")
	if len(s.s.Settings.Moves) > 0 {
		t.Errorf("the move is still in force")
	}
	do(10*time.Second, "standby n1")
	wantPromoted(t, s, "n3")

	// The last node is tried on.
	do(10*time.Second, "standby n3")
	do(70*time.Second, "ok db promote")
	wantPromoted(t, s, "n2")
}

func TestAReplicaInACrashLoopDelaysNoFailover(t *testing.T) {
	s, do := replicas(t)
	for range 150 { // until its pauses are long
		do(time.Second, "crash db on n3")
	}
	do(4*time.Second, "crash db on n3")
	do(5*time.Second, "standby n1")
	wantPromoted(t, s, "n2")
}

func TestNodesTakeTurnsWhenThePromotionHasFailedOnAll(t *testing.T) {
	for _, mended := range []string{"n1", "n2", "n3"} {
		s, do := replicas(t)
		do(40*time.Second, "fail db promote 1", "crash db on n1")
		steps := []string{"ok db promote"}
		for _, node := range []string{"n1", "n2", "n3"} {
			if node != mended {
				steps = append(steps, "fail db promote 1 on "+node)
			}
		}
		do(30*time.Second, steps...)
		wantPromoted(t, s, mended)
		if want := "too often on n1, n2, n3, and the next attempt is on " + mended; !strings.Contains(strings.Join(s.trace, "\n"), want) {
			t.Errorf("no order says %q", want)
		}
	}
}
