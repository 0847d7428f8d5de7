package verdicts

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/balance"
	"github.com/holdfast-ha/holdfast/agents/postgres"
	"github.com/holdfast-ha/holdfast/agents/vip"
	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/control"
	"github.com/holdfast-ha/holdfast/crm/internal/change/precheck"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/history"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/membership/core"
	"github.com/holdfast-ha/holdfast/policy"
)

// cluster is the daemon of n1, with the real state and the real decisions. Its nodes act only when it settles.
// A method that no command of the table needs is left out, and panics.
type cluster struct {
	api.ExtendedBackend
	world

	mu      sync.Mutex
	changed chan struct{}
	left    bool // a member was taken out, which is written to the log of the membership
}

// world is all that steps change. A copy is independent of its original.
type world struct {
	state    *state.State
	answers  []answer
	versions map[string]int64 // of the variants that were in force
}

// answer is what a node says to the questions that have a word in them. Without a text their checks fail.
type answer struct{ node, word, text string }

func newCluster(w world) *cluster {
	w.answers = slices.Clone(w.answers)
	return &cluster{world: w, changed: make(chan struct{})}
}

func (c *cluster) apply(cmd state.Command) state.Outcome {
	c.mu.Lock()
	defer c.mu.Unlock()
	cmd.At = time.Now().UnixMilli()
	data, err := cmd.Encode()
	if err != nil {
		panic(err)
	}
	var out state.Outcome
	c.state, out = state.Apply(c.state, state.Entry{Index: c.state.Index + 1, Term: 1, Data: data})
	close(c.changed)
	c.changed = make(chan struct{})
	return out
}

// Propose also plays the agents that a command waits for.
func (c *cluster) Propose(_ context.Context, cmd state.Command) (state.Outcome, error) {
	out := c.apply(cmd)
	for _, id := range out.Ops {
		op, rc := c.State().Pending[id], int64(agents.NotRunning)
		if h := c.State().Nodes[op.Node].History[op.Action.HistoryID]; h != nil && h.Last != nil {
			rc = int64(op.Action.ExpectedRC)
		}
		c.apply(state.Command{Result: &state.Result{Op: id, Node: op.Node, Incarnation: 1, Resource: op.Action.HistoryID, Record: policy.OpRecord{RC: rc}}})
	}
	if a := cmd.SetAttribute; a != nil && a.Name == "db-wanted" && !a.Delete {
		c.apply(setAttribute("-", "postgres-db", fmt.Sprintf(`{"primary":"n1","may":[%q]}`, a.Node)))
		c.apply(setAttribute(a.Node, "master-db", "800"))
	}
	return out, nil
}

func setAttribute(node, name, value string) state.Command {
	return state.Command{SetAttribute: &state.SetAttribute{Node: strings.Trim(node, "-"), Name: name, Value: value, Lasting: node == "-", Delete: value == ""}}
}

// settle carries out the decided actions, one after the other.
func (c *cluster) settle() error {
	for range 200 {
		d, err := c.Decision(time.Now())
		if err != nil {
			return err
		}
		i := slices.IndexFunc(d.Ready, func(a policy.Action) bool { return a.Kind == policy.ResourceAction })
		if i < 0 {
			return nil
		}
		a := d.Ready[i]
		rc := int64(a.ExpectedRC)
		if a.Task == policy.TaskMonitor && a.IntervalMS == 0 {
			rc = int64(agents.NotRunning)
		}
		if err := c.carryOut(a, policy.OpRecord{RC: rc}); err != nil {
			return err
		}
	}
	return errors.New("the cluster does not settle")
}

func (c *cluster) carryOut(a policy.Action, result policy.OpRecord) error {
	if a.HistoryID == "" {
		a.HistoryID = a.Resource
	}
	out := c.apply(state.Command{Begin: &state.Begin{Seen: c.State().Index, Ops: []state.Operation{{
		Key: a.ID, Node: a.Node, Action: a, Class: a.Class, Provider: a.Provider, Type: a.Type,
		Remember: a.Class == "stonith", Deadline: time.Now().Add(time.Hour).UnixMilli(),
	}}}})
	if len(out.Ops) != 1 {
		return fmt.Errorf("%s does not begin: %v", a.ID, out.Refused)
	}
	c.apply(state.Command{Result: &state.Result{Op: out.Ops[0], Node: a.Node, Incarnation: 1, Resource: a.HistoryID, Record: result}})
	return nil
}

// Check reads the questions and writes the answers as JSON, which members of all releases share.
func (c *cluster) Check(_ context.Context, node string, questions []precheck.Question, _ time.Duration) ([]precheck.Answer, error) {
	out := make([]precheck.Answer, len(questions))
	for i, q := range questions {
		var asked struct{ Params map[string]string }
		text, err := json.Marshal(q)
		if err := errors.Join(err, json.Unmarshal(text, &asked)); err != nil {
			return nil, err
		}
		said, passes := "", true
		for _, a := range c.answers {
			if a.node == node && strings.Contains(string(text), a.word) {
				said, passes = a.text, false
			}
		}
		if said == "" {
			checks := slices.Repeat([]string{fmt.Sprintf(`{"ok":%t,"text":"so it is"}`, passes)}, len(strings.Fields(asked.Params["targets"])))
			said = `{"checks":[` + strings.Join(checks, ",") + `]}`
		}
		if err := json.Unmarshal([]byte(said), &out[i]); err != nil {
			return nil, err
		}
	}
	return out, nil
}

func (c *cluster) State() *state.State {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.state
}

func (c *cluster) Changed() <-chan struct{} {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.changed
}

func (c *cluster) Cluster() api.Cluster {
	out := api.Cluster{Name: "lab", ID: "id", Self: "n1", Leader: "n1", Term: 1, Quorum: true, Voters: 3, Needed: 2, Format: core.Format}
	nodes := c.State().Nodes
	for i, name := range slices.Sorted(maps.Keys(nodes)) {
		m := api.Member{Name: name, Voter: true, State: "up", Addresses: []string{fmt.Sprintf("10.0.1.%d:7413", 11+i)}}
		if nodes[name].Phase != state.PhaseMember {
			m.State = "lost"
		}
		out.Members = append(out.Members, m)
	}
	return out
}

func (c *cluster) Decision(now time.Time) (*control.Decision, error) {
	return control.Decide(c.State(), now, "n1", true)
}

func (c *cluster) RemoveMember(ctx context.Context, _ string) error { return c.Leave(ctx) }
func (c *cluster) GiveUp(ctx context.Context) error                 { return c.Leave(ctx) }

func (c *cluster) Leave(context.Context) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.left = true
	return nil
}

// wroteSince reports whether anything has reached the log.
func (c *cluster) wroteSince(w world) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.left || c.state.Index != w.state.Index
}

func (*cluster) Self() string                                       { return "n1" }
func (*cluster) Version() string                                    { return "test" }
func (*cluster) Sync(context.Context) error                         { return nil }
func (*cluster) Heartbeat(string) time.Time                         { return time.Time{} }
func (*cluster) ProbeHost(context.Context, string) string           { return "" }
func (*cluster) Past() *history.Store                               { return nil }
func (*cluster) Ailments(context.Context, string) ([]string, error) { return nil, nil }
func (c *cluster) Agents() api.AgentSource                          { return c }

func (*cluster) Directed(context.Context, string, string, uint64) (*balance.Status, error) {
	return &balance.Status{}, nil
}

func (*cluster) AgentNames(context.Context) []string {
	return []string{"holdfast:filesystem", "holdfast:postgres", "holdfast:process", "holdfast:vip", "holdfast:virtual_server", "stonith:fence_test"}
}

func (*cluster) AgentMetadata(ctx context.Context, spec agents.Spec) (*agents.Metadata, error) {
	switch spec.Type {
	case "postgres":
		return postgres.New(postgres.Config{}).Metadata(ctx, spec)
	case "vip":
		return new(vip.Agent).Metadata(ctx, spec)
	case "virtual_server":
		return balance.New(balance.Config{}).Metadata(ctx, spec)
	}
	return &agents.Metadata{Name: spec.Type, Parameters: []agents.Parameter{{Name: "command"}, {Name: "environment"}, {Name: "ready"}, {Name: "device"}}}, nil
}

func (*cluster) FenceMetadata(_ context.Context, name string) (*agents.Metadata, error) {
	return &agents.Metadata{Name: name, Parameters: []agents.Parameter{{Name: "ip"}}}, nil
}
