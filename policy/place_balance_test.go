package policy

import (
	"fmt"
	"slices"
	"testing"

	"pgregory.net/rapid"
)

// worth is what evening makes as large as it can.
func (e *balancer) worth(at []int) int {
	sum, load := 0, make([]int, len(e.load))
	for i, v := range at {
		if v != nowhere {
			sum += e.gain(i, v) - e.weight*load[v]*e.unit()
			load[v]++
		}
	}
	return sum
}

// TestEveningIsBest compares with trying everything.
func TestEveningIsBest(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		nodes, members := rapid.IntRange(1, 4).Draw(t, "nodes"), rapid.IntRange(1, 5).Draw(t, "members")
		e := &balancer{weight: rapid.SampledFrom([]int{1, 100, 1000, infinity}).Draw(t, "weight"), load: make([]int, nodes)}
		for i := range members {
			e.preference = append(e.preference, make([]int, nodes))
			e.home = append(e.home, rapid.IntRange(nowhere, nodes-1).Draw(t, "home"))
			for v := range nodes {
				e.preference[i][v] = rapid.SampledFrom([]int{-1, 0, 0, 0, 100, 1500, infinity}).Draw(t, "score")
			}
			at := e.home[i]
			if at != nowhere && e.preference[i][at] < 0 {
				at = nowhere
			}
			if at != nowhere {
				e.load[at]++
			}
			e.at = append(e.at, at)
		}
		e.settle()
		best, at := -1<<62, make([]int, members)
		var try func(i int)
		try = func(i int) {
			if i == members {
				best = max(best, e.worth(at))
				return
			}
			at[i] = nowhere
			for v := range nodes {
				if e.preference[i][v] >= 0 {
					at[i] = v
					try(i + 1)
				}
			}
			if at[i] == nowhere {
				try(i + 1)
			}
		}
		try(0)
		if got := e.worth(e.at); got != best {
			t.Fatalf("%v is worth %d, the best is worth %d, of %+v", e.at, got, best, e)
		}
	})
}

// TestSpreadIsEven: whatever is lost and comes back, the numbers on the nodes differ by
// one at most, no more move than must, and nothing moves once all are in place. With a
// preference for some nodes as well, as long as it is below the score of the spread.
func TestSpreadIsEven(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		nodes, members := rapid.IntRange(2, 5).Draw(t, "nodes"), rapid.IntRange(2, 9).Draw(t, "members")
		score := rapid.SampledFrom([]string{"-1000", "-500000", "-999999"}).Draw(t, "score")
		stickiness := rapid.SampledFrom([]int{0, 1, 100, 400}).Draw(t, "stickiness")
		text := fmt.Sprintf("option fencing-enabled=false\ndefaults resource-stickiness=%d\n", stickiness)
		spread := "spread s"
		var names []string
		for i := range members {
			names = append(names, fmt.Sprintf("r%d", i))
			text += "primitive " + names[i] + "\n"
			spread += " " + names[i]
		}
		text += spread + " " + score + "\n"
		if rapid.Bool().Draw(t, "prefers") {
			text += "location l r0 on n1 300\nlocation k r1 on n1 300\n"
		}
		homes := map[string]int{}
		for range 4 {
			var up []int
			for n := range nodes {
				if rapid.IntRange(0, 3).Draw(t, "up") > 0 || n == nodes-1 && len(up) == 0 {
					up = append(up, n+1)
				}
			}
			before := homes
			homes = decideHomes(t, text, nodes, up, names, before)
			if again := decideHomes(t, text, nodes, up, names, homes); fmt.Sprint(again) != fmt.Sprint(homes) {
				t.Fatalf("not settled: %v, then %v", homes, again)
			}
			load := make(map[int]int)
			for _, n := range homes {
				load[n]++
			}
			least, most := members, 0
			for _, n := range up {
				least, most = min(least, load[n]), max(most, load[n])
			}
			if most-least > 1 || len(homes) != members {
				t.Fatalf("%v on the nodes %v, before %v", homes, up, before)
			}
			checkMoves(t, before, homes, up, members)
		}
	})
}

// checkMoves counts what had to leave: on each node what is above its share.
func checkMoves(t *rapid.T, before, after map[string]int, up []int, members int) {
	moved, load := 0, map[int]int{}
	for name, n := range before {
		if slices.Contains(up, n) {
			load[n]++
			if after[name] != n {
				moved++
			}
		}
	}
	share, larger, must := members/len(up), members%len(up), 0
	for _, n := range load {
		over := n - share
		if over > 0 && larger > 0 {
			over, larger = over-1, larger-1
		}
		must += max(over, 0)
	}
	if moved > must+2 { // the two that prefer a node may change places with others
		t.Fatalf("%d moved, %d had to: %v, then %v on the nodes %v", moved, must, before, after, up)
	}
}

func decideHomes(t *rapid.T, text string, nodes int, up []int, names []string, homes map[string]int) map[string]int {
	head := ""
	for n := 1; n <= nodes; n++ {
		head += fmt.Sprintf("node n%d %s\n", n, map[bool]string{true: "online", false: "offline"}[slices.Contains(up, n)])
	}
	for _, name := range names {
		if n, runs := homes[name]; runs && slices.Contains(up, n) {
			text += fmt.Sprintf("%s on n%d: start\n", name, n)
		}
	}
	_, plan := decideText(t, head+text)
	out := map[string]int{}
	for _, p := range plan.Placement {
		if p.Node != "" && p.Role != RoleStopped {
			n := 0
			_, _ = fmt.Sscanf(p.Node, "n%d", &n)
			out[p.Resource] = n
		}
	}
	return out
}
