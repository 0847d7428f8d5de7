package verdicts

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// after is the world after some steps.
func (f *fixture) after(t *testing.T, w world, steps []string) world {
	t.Helper()
	c := newCluster(w)
	for _, step := range steps {
		if err := f.step(t, c, strings.Fields(step)); err != nil {
			t.Fatalf("%s: %v", step, err)
		}
	}
	return c.world
}

func (f *fixture) step(t *testing.T, c *cluster, words []string) error {
	rest := func(from int) string { return strings.Join(words[from:], " ") }
	switch words[0] {
	case "attribute":
		return c.write(setAttribute(words[1], words[2], rest(3)))
	case "degraded":
		return c.report(words[1], words[2], policy.TaskMonitor, 10000, policy.OpRecord{RC: int64(agents.Degraded), ExitReason: rest(3)})
	case "failed":
		if err := c.report(words[1], words[2], policy.TaskStart, 0, policy.OpRecord{RC: 1, ExitReason: "no licence"}); err != nil {
			return err
		}
		return c.report(words[1], words[2], policy.TaskStop, 0, policy.OpRecord{})
	case "verdict":
		verdicts := map[string]state.Verdict{"a": {Good: true}, "b": {Good: true}, words[1]: {Good: words[2] == "good"}}
		return c.write(state.Command{SetVerdicts: &state.SetVerdicts{Resource: "lb", Node: "n1", Verdicts: verdicts}})
	case "lost":
		return c.lose(words[1])
	case "answers", "fails":
		c.answers = append(c.answers, answer{words[1], words[2], rest(3)})
		return nil
	case "settle":
		return c.settle()
	}
	if status, body := f.post(t, c, words, true); status != http.StatusOK {
		return fmt.Errorf("%d %s", status, body)
	}
	return c.settle()
}

func (c *cluster) write(commands ...state.Command) error {
	for _, cmd := range commands {
		if out := c.apply(cmd); out.Refused != nil {
			return out.Refused
		}
	}
	return nil
}

// report is the result of an operation that the cluster has not decided on.
func (c *cluster) report(node, resource, task string, interval int64, result policy.OpRecord) error {
	r := state.FindResource(c.State().Config.Policy, resource)
	return c.carryOut(policy.Action{
		ID: task + " " + node, Kind: policy.ResourceAction, Task: task, IntervalMS: interval, Resource: resource, Node: node, Class: r.Class, Type: r.Type,
	}, result)
}

func (c *cluster) lose(node string) error {
	boot := c.State().Nodes[node].Boot
	if err := c.write(
		state.Command{Lost: &state.Lost{Node: node, Boot: boot}},
		state.Command{FenceBegin: &state.FenceBegin{Target: node, Boot: boot, Action: "reboot", Executor: "n1", Attempt: 1}},
	); err != nil {
		return err
	}
	return c.write(state.Command{FenceEnd: &state.FenceEnd{ID: c.State().Fencing[node].ID, Attempt: 1, Target: node, Boot: boot, Executor: "n1", Error: "refused"}})
}
