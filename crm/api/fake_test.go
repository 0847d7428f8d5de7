package api

import (
	"context"
	"errors"
	"net"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/balance"
	"github.com/holdfast-ha/holdfast/agents/registry"
	"github.com/holdfast-ha/holdfast/agents/vip"
	"github.com/holdfast-ha/holdfast/crm/control"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/change/guard"
	"github.com/holdfast-ha/holdfast/crm/internal/change/precheck"
	"github.com/holdfast-ha/holdfast/crm/internal/change/preview"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/history"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/fencing"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/membership/core"
	"github.com/holdfast-ha/holdfast/policy"
)

// fakeDaemon is a Backend whose log is a slice and whose resources obey at
// once, unless they are listed in broken.
type fakeDaemon struct {
	starting bool
	disk     Disk
	mu       sync.Mutex
	state    *state.State
	changed  chan struct{}
	quorum   bool
	alone    Alone
	needed   string // a node without which there is no majority
	heard    time.Time
	answers  map[string]string // of machines that are said to be off
	silent   map[string]bool   // nodes that are lost to the membership
	boot     uint64            // of n1; 0: not told
	broken   map[string]bool
	frozen   bool              // nobody carries anything out
	behind   func(*fakeDaemon) // what this node has not applied yet
	byHand   map[string]bool   // "n2 web": whether it runs there, whatever the cluster knows

	applied func(before *state.State, out state.Outcome) // after each entry

	addresses map[string][]string // of the nodes

	asked []string                                                        // "n1 web", since the start
	says  func(node string, q precheck.Question) (precheck.Answer, error) // nil: all is well
}

func (f *fakeDaemon) Check(_ context.Context, node string, questions []precheck.Question, _ time.Duration) ([]precheck.Answer, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	out := make([]precheck.Answer, len(questions))
	for i, q := range questions {
		f.asked = append(f.asked, node+" "+q.Resource)
		if f.says == nil {
			continue
		}
		var err error
		if out[i], err = f.says(node, q); err != nil {
			return nil, err
		}
	}
	return out, nil
}

// Describe: n2 has one more agent than the others.
func (f *fakeDaemon) Describe(_ context.Context, node, agent string) (*agents.Metadata, error) {
	if node != "n2" || agent != "ocf:heartbeat:OnN2" {
		return nil, apitypes.Errorf(NoSuch, "this node has no agent %s", agent)
	}
	return &agents.Metadata{Name: "OnN2", Parameters: []agents.Parameter{{Name: "port"}}}, nil
}

// Ailments: n2 has a program that does not know the question.
func (f *fakeDaemon) Ailments(_ context.Context, node string) ([]string, error) {
	if node == "n2" {
		return nil, apitypes.Errorf(NoSuch, "there is no GET /v1/ailments in this API")
	}
	return f.Cluster().Ailments(), nil
}

func (f *fakeDaemon) Rekey(context.Context) error { return nil }

func (f *fakeDaemon) Sync(context.Context) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if !f.quorum {
		return core.ErrNoQuorum
	}
	if late := f.behind; late != nil {
		f.behind = nil
		late(f)
	}
	return nil
}

func newFakeDaemon(t *testing.T, nodes ...string) *fakeDaemon {
	t.Helper()
	f := &fakeDaemon{state: state.New(), changed: make(chan struct{}), quorum: true, broken: map[string]bool{}}
	for i, name := range nodes {
		f.must(t, state.Command{By: name, Join: &state.Join{Node: name, Boot: uint64(i + 1), Incarnation: 1}})
	}
	return f
}

func (f *fakeDaemon) must(t *testing.T, cmd state.Command) {
	t.Helper()
	out, err := f.Propose(t.Context(), cmd)
	if err != nil || out.Refused != nil {
		t.Fatalf("%+v: %v, %v", cmd, out.Refused, err)
	}
}

func (f *fakeDaemon) apply(cmd state.Command) state.Outcome {
	cmd.At = time.Now().UnixMilli()
	data, err := cmd.Encode()
	if err != nil {
		panic(err)
	}
	next, out := state.Apply(f.state, state.Entry{Index: f.state.Index + 1, Term: 1, Data: data})
	before := f.state
	if f.state = next; f.applied != nil {
		f.applied(before, out)
	}
	close(f.changed)
	f.changed = make(chan struct{})
	return out
}

// Propose applies a command and lets the resources follow it.
func (f *fakeDaemon) Propose(_ context.Context, cmd state.Command) (state.Outcome, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if !f.quorum {
		return state.Outcome{}, core.ErrNoQuorum
	}
	out := f.apply(cmd)
	if !f.frozen {
		f.probe(out.Ops)
		f.executePlan()
	}
	return out, nil
}

// probe answers what an operator's command has asked of the nodes.
func (f *fakeDaemon) probe(ops []string) {
	for _, id := range ops {
		op := f.state.Pending[id]
		name := op.Action.HistoryID
		runs, moved := f.byHand[op.Node+" "+name]
		if h := f.state.Nodes[op.Node].History[name]; !moved {
			runs = h != nil && h.Last != nil
		}
		rec := policy.OpRecord{RC: 7}
		if runs {
			rec.RC = 0
		}
		f.apply(state.Command{Result: &state.Result{Op: id, Node: op.Node, Incarnation: 1, Resource: name, Record: rec}})
	}
}

// executePlan carries everything out that the decision wants, one step after the
// other.
func (f *fakeDaemon) executePlan() {
	for range 50 {
		d, err := control.Decide(f.state, time.Now(), "n1", true)
		if err != nil {
			panic(err)
		}
		i := slices.IndexFunc(d.Ready, func(a policy.Action) bool { return a.Kind == policy.ResourceAction })
		if i < 0 {
			for name, m := range f.state.Settings.Moves {
				f.apply(state.Command{EndMove: &state.EndMove{Resource: name, At: m.At}})
			}
			return
		}
		f.step(d.Ready[i])
	}
}

func (f *fakeDaemon) step(a policy.Action) {
	if a.HistoryID == "" {
		a.HistoryID = a.Resource
	}
	out := f.apply(state.Command{Begin: &state.Begin{Seen: f.state.Index, Ops: []state.Operation{{
		Key: a.ID, Node: a.Node, Action: a, Class: a.Class, Provider: a.Provider, Type: a.Type, Deadline: time.Now().Add(time.Hour).UnixMilli(),
	}}}})
	rec := policy.OpRecord{RC: int64(a.ExpectedRC)}
	switch {
	case f.broken[a.Resource] && a.Task == policy.TaskStart, f.broken[a.Task+" "+a.Resource]:
		rec.RC, rec.ExitReason = 1, "no licence"
	case f.broken["check "+a.Resource] && a.IntervalMS%1000 != 0: // a check has an odd interval
		rec.RC = 1
	case a.Task == policy.TaskMonitor && a.IntervalMS == 0:
		rec.RC = 7
	}
	f.apply(state.Command{Result: &state.Result{
		Op: out.Ops[0], Node: a.Node, Incarnation: 1, Resource: a.HistoryID, Record: rec,
	}})
}

func (f *fakeDaemon) Self() string { return "n1" }

func (f *fakeDaemon) Version() string { return "test" }

func (f *fakeDaemon) State() *state.State {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.state
}

func (f *fakeDaemon) Changed() <-chan struct{} {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.changed
}

func (f *fakeDaemon) Cluster() Cluster {
	c := Cluster{Name: "lab", ID: "id", Self: "n1", Leader: "n1", Term: 1, Quorum: f.quorum, Starting: f.starting, Alone: f.alone, Format: core.Format, Disk: f.disk}
	for _, name := range mapkeys.Sorted(f.State().Nodes) {
		c.Members = append(c.Members, Member{Name: name, Voter: true, State: "up", Needed: name == f.needed, Addresses: f.addresses[name]})
		if m := &c.Members[len(c.Members)-1]; f.silent[name] {
			m.State, m.LastHeard = "lost", f.heard
		} else if name == "n1" {
			m.Boot = f.boot
		}
	}
	return c
}

func (f *fakeDaemon) Decision(now time.Time) (*control.Decision, error) {
	return control.DecideNeeding(f.State(), now, "n1", f.quorum, f.Cluster().NeededNodes()...)
}

func (f *fakeDaemon) CreateToken(_ context.Context, ttl time.Duration) (string, time.Time, error) {
	return "1-lab-token", time.Now().Add(ttl), nil
}

func (f *fakeDaemon) TakeOver(_ context.Context, r fencing.Receipt, who string, acceptLoss bool) error {
	if f.alone != AloneReady && !acceptLoss {
		return errors.New("it may lack something")
	}
	f.apply(state.Command{By: who, TakeOver: &state.TakeOver{Receipt: r}})
	f.quorum = true
	return nil
}

func (f *fakeDaemon) Prospect(context.Context) (*Recovery, error) {
	r := &Recovery{Node: "n1", Voter: true, Majority: f.quorum, Last: 7, Term: 2, Committed: 6}
	for name := range f.State().Nodes {
		if name != "n1" {
			r.Others = append(r.Others, Missing{Name: name, Voter: true, Heard: f.heard, Last: 9, Term: 2, Committed: 9})
		}
	}
	return r, nil
}

func (f *fakeDaemon) Recover(_ context.Context, _ []string, cmd state.Command) error {
	f.apply(cmd)
	f.quorum = true
	return nil
}

func (f *fakeDaemon) RemoveMember(context.Context, string) error { return nil }

func (f *fakeDaemon) Leave(context.Context) error { return nil }

func (f *fakeDaemon) GiveUp(context.Context) error { return nil }

func (f *fakeDaemon) Heartbeat(string) time.Time { return f.heard }

func (f *fakeDaemon) ProbeHost(_ context.Context, node string) string { return f.answers[node] }

func (f *fakeDaemon) Agents() AgentSource { return f }

func (f *fakeDaemon) Past() *history.Store { return nil }

func (f *fakeDaemon) TestAlerts(context.Context, string) []AlertTest { return nil }

// Owns is what the agent vip says of its address.
func (f *fakeDaemon) Owns(spec agents.Spec, params map[string]string) []agents.Possession {
	if spec.Type != "vip" {
		return nil
	}
	return new(vip.Agent).Owns(spec, params)
}

func (f *fakeDaemon) AgentMetadata(_ context.Context, spec agents.Spec) (*agents.Metadata, error) {
	switch spec.Type {
	case "vip":
		return new(vip.Agent).Metadata(context.Background(), spec)
	case "track":
		return new(registry.TrackAgent).Metadata(context.Background(), spec)
	}
	return &agents.Metadata{Name: spec.Type, Parameters: []agents.Parameter{{Name: "command", Required: true}, {Name: "environment"}}}, nil
}

func (f *fakeDaemon) FenceMetadata(_ context.Context, name string) (*agents.Metadata, error) {
	return &agents.Metadata{Name: name, Parameters: []agents.Parameter{{Name: "password", Secret: true}}}, nil
}

func (f *fakeDaemon) FenceLevels(_ context.Context, node string) FenceLevels {
	return FenceLevels{Target: node, From: "n1", Levels: []FenceLevel{}, Absent: []string{"ipmi: is not used for " + node + ": it is disabled"}}
}

func (f *fakeDaemon) AgentNames(context.Context) []string {
	return []string{"holdfast:process", "holdfast:track", "holdfast:vip", "ocf:heartbeat:Dummy", "stonith:fence_test"}
}

// serve gives a client of a server for the fake.
func serve(t *testing.T, f Backend) *Client {
	t.Helper()
	// Nothing reads the state between requests then, so tests may change it.
	return serveBy(t, f, func(s *Server, l net.Listener) error { return s.service.Serve(l) })
}

func serveBy(t *testing.T, f Backend, run func(*Server, net.Listener) error) *Client {
	t.Helper()
	socket := filepath.Join(t.TempDir(), "s")
	l, err := net.Listen("unix", socket)
	if err != nil {
		t.Fatal(err)
	}
	s := NewServer(f, hclog.NewNullLogger())
	ended := make(chan error, 1)
	go func() { ended <- run(s, l) }()
	c := NewClient(socket)
	t.Cleanup(func() {
		c.Close()
		ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
		defer cancel()
		if err := s.Shutdown(ctx); err != nil {
			t.Error(err)
		}
		if err := <-ended; err != nil {
			t.Error(err)
		}
	})
	return c
}

func document(text string) Candidate {
	return Candidate{Documents: []state.Document{{Name: "c.hcl", Text: text}}}
}

const lab = `
options { fencing-enabled = false }
resource "process" "web" {
  command = "/bin/true"
}
resource "process" "db" {
  command = "/bin/true"
  meta { resource-stickiness = 10 }
}
colocation "web-db" {
  resource = web
  with     = db
  score    = INFINITY
}
order "db-web" {
  first = db
  then  = web
}
`

// withLab commits the configuration of most tests.
func withLab(t *testing.T, nodes ...string) (*fakeDaemon, *Client) {
	t.Helper()
	f := newFakeDaemon(t, nodes...)
	c := serve(t, f)
	if _, err := c.Commit(t.Context(), document(lab)); err != nil {
		t.Fatal(err)
	}
	return f, c
}

func (*fakeDaemon) Directed(context.Context, string, string, uint64) (*balance.Status, error) {
	return nil, apitypes.Errorf(Timeout, "no answer")
}

// judged is what one rule says of some moves in a state, which end in a placement.
func judged(rule guard.Rule, st *state.State, moves []Movement, placement ...policy.Placement) []string {
	p := &preview.Preview{From: st, To: st, Moves: moves, After: &control.Decision{Plan: &policy.Plan{Placement: placement}}}
	h := guard.Open([]guard.Rule{rule}, &guard.Case{Intent: guard.Intent{Verb: guard.Apply}, Preview: p})
	h.Round(nil)
	return h.Verdict()[0].Findings.Texts()
}
