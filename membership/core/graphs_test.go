package core

import (
	"fmt"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/internal/testenv"
)

// Every way in which up to five nodes may hear each other, wherever some majority of them
// hangs together: whichever node led before, a leader works within two seconds. All 5,229
// runs need HOLDFAST_ACCEPTANCE=full; otherwise the graphs of up to three nodes, and some
// of the larger ones.
func TestLeaderInEveryGraph(t *testing.T) {
	full := testenv.Soak()
	runs, worst := 0, time.Duration(0)
	for n := 2; n <= 5; n++ {
		pairs := pairsOf(n)
		for graph := range 1 << len(pairs) {
			if !full && n > 3 && graph%37 != 5 {
				continue
			}
			if !hub(n, pairs, graph) {
				continue
			}
			for first := ID(1); int(first) <= n; first++ {
				t.Run(fmt.Sprintf("%d nodes graph %b leader %d", n, graph, first), func(t *testing.T) {
					worst = max(worst, leaderIn(t, n, pairs, graph, first))
				})
				runs++
			}
		}
	}
	t.Logf("%d runs, a leader works within %v", runs, worst)
}

// pairsOf lists the pairs of n nodes.
func pairsOf(n int) [][2]ID {
	var pairs [][2]ID
	for a := ID(1); int(a) <= n; a++ {
		for b := a + 1; int(b) <= n; b++ {
			pairs = append(pairs, [2]ID{a, b})
		}
	}
	return pairs
}

// hub says whether some node hears enough others to lead. That is so wherever
// a majority of up to five nodes is connected.
func hub(n int, pairs [][2]ID, graph int) bool {
	hears := make([]int, n+1)
	for i, p := range pairs {
		if graph&(1<<i) != 0 {
			hears[p[0]]++
			hears[p[1]]++
		}
	}
	for _, h := range hears[1:] {
		if h+1 > n/2 {
			return true
		}
	}
	return false
}

// leaderIn cuts every pair that is not in the graph and says how long it takes
// until a leader has committed something.
func leaderIn(t *testing.T, n int, pairs [][2]ID, graph int, first ID) time.Duration {
	w := newWorld(t, uint64(graph)*5+uint64(first))
	w.found(n)
	w.lead(first)
	for i, p := range pairs {
		if graph&(1<<i) == 0 {
			w.cut[p], w.cut[[2]ID{p[1], p[0]}] = true, true
		}
	}
	begun, before := w.now, len(w.acked)
	w.runUntil(2*time.Second, "a leader that works", func() bool {
		if l := w.leader(); l != nil {
			w.made++
			l.say(fmt.Sprintf("v%d", w.made))
		}
		return len(w.acked) > before
	})
	return w.now.Sub(begun)
}
