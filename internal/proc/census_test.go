package proc

import (
	"os"
	"slices"
	"testing"
	"testing/synctest"
)

// Callers that arrive while a walk is under way share the next one, and nobody gets the one
// that was begun before the question.
func TestCensusIsShared(t *testing.T) {
	for _, asking := range []int{1, 2, 100} {
		synctest.Test(t, func(t *testing.T) { share(t, asking) })
	}
}

func share(t *testing.T, asking int) {
	c := &counter{running: true} // a walk is under way
	answers := make(chan *Census, asking)
	for range cap(answers) {
		go func() {
			n, err := c.take()
			if err != nil {
				t.Error(err)
			}
			answers <- n
		}()
	}
	synctest.Wait()
	if len(answers) != 0 {
		t.Fatal("a walk that was begun earlier was taken for an answer")
	}
	c.run() // it ends, and the next begins
	synctest.Wait()
	first := <-answers
	for range cap(answers) - 1 {
		if <-answers != first {
			t.Fatal("two walks were made for one moment")
		}
	}
	self := func(s Stat) bool { return s.PID == os.Getpid() }
	if !slices.ContainsFunc(first.All, self) || c.running {
		t.Errorf("we are not among %d processes, or the counter goes on: %t", len(first.All), c.running)
	}
}

func BenchmarkCensus(b *testing.B) {
	for b.Loop() {
		c, err := Count()
		if err != nil {
			b.Fatal(err)
		}
		b.ReportMetric(float64(len(c.All)), "processes")
	}
}
