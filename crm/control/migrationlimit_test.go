package control

import (
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/fake"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// Four guests migrate from two nodes to n1, and back. The limit applies to n1 as target and as source.
func TestMigrationLimit(t *testing.T) {
	homes := map[string]string{"a": "n2", "b": "n2", "c": "n3", "d": "n3"}
	for limit, want := range map[string]int{"1": 1, "3": 3, "0": 4, "-1": 4} {
		c, guests := cluster(), []string{"a", "b", "c", "d"}
		c.Options = []policy.NVSet{{ID: "options", Pairs: []policy.Pair{{Name: "migration-limit", Value: limit}}}}
		c.Resources = c.Resources[:1]
		for _, name := range guests {
			c.Resources = append(c.Resources, primitive(name, "allow-migrate", "true"))
		}
		w := three(t, 1, c)
		move := func(score string, to func(string) string) (peak int) {
			for _, name := range guests {
				w.hosts[w.on(name)].agent.Always(name, agents.MigrateTo, fake.Answer{Delay: 3 * time.Second})
				w.apply(state.Command{By: "test", AddRule: &state.ManualRule{ID: name + score, Resource: name, Node: to(name), Score: score}})
			}
			for range 300 {
				w.run(100 * time.Millisecond)
				count := 0
				for _, op := range w.s.Pending {
					if op.Action.Task == policy.TaskMigrateTo {
						count++
					}
				}
				peak = max(peak, count)
			}
			for _, name := range guests {
				if w.on(name) != to(name) {
					w.fail("limit %s: %s runs on %q, want %s", limit, name, w.on(name), to(name))
				}
			}
			return peak
		}
		home := func(name string) string { return homes[name] }
		move("1000", home)
		in, out := move("2000", func(string) string { return "n1" }), move("3000", home)
		if starts := len(w.calls("start")); in != want || out != want || starts > len(c.Resources) {
			w.fail("limit %s: %d migrations at once to n1 and %d from it, want %d; %d starts", limit, in, out, want, starts)
		}
	}
}
