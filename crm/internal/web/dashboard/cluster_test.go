package dashboard

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/alert"
	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/control"
	"github.com/holdfast-ha/holdfast/crm/internal/change/precheck"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/history"
	"github.com/holdfast-ha/holdfast/crm/internal/store/replica"
	"github.com/holdfast-ha/holdfast/crm/internal/store/storetest"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/membership/core"
	"github.com/holdfast-ha/holdfast/policy"
)

// cluster is the real state, policy, history and API behind the pages. Its nodes obey at once.
type cluster struct {
	loops atomic.Pointer[[]control.CrashLoop]

	api.ExtendedBackend // the pages call none of the other methods

	t     testing.TB
	pages *Dashboard
	past  *history.Store
	store *replica.Service

	gauges gauges

	mu      sync.Mutex
	state   *state.State
	changed chan struct{}
	broken  map[string]string // why the start of a resource fails, or one operation such as "stop web on n2"
	silent  string            // a node
	format  uint64            // of the log
	cutOff  error             // what Sync returns
}

var admin = api.Person{Name: "admin", Roles: []string{"all"}}

func newCluster(t testing.TB, nodes int) *cluster {
	past, err := history.Open(t.TempDir(), hclog.NewNullLogger())
	if err != nil {
		t.Fatal(err)
	}
	c := &cluster{t: t, past: past, state: state.New(), changed: make(chan struct{}), broken: map[string]string{}, format: core.Format}
	for i := 1; i <= nodes; i++ {
		name := fmt.Sprintf("n%d", i)
		c.apply(state.Command{By: name, Join: &state.Join{Node: name, Boot: 1, Incarnation: 1}})
	}
	c.store = storetest.Alone(t, c.State)
	c.pages = New(Config{API: api.NewServer(c, hclog.NewNullLogger()), Store: c.store, Log: hclog.NewNullLogger()})
	t.Cleanup(c.pages.Close)
	return c
}

func (c *cluster) apply(cmd state.Command) state.Outcome {
	c.mu.Lock()
	defer c.mu.Unlock()
	cmd.At = time.Now().UnixMilli()
	data, err := cmd.Encode()
	if err != nil {
		c.t.Error(err)
	}
	next, out := state.Apply(c.state, state.Entry{Index: c.state.Index + 1, Term: 1, Data: data})
	c.past.Note(history.Entry(c.state, next, map[bool]*state.Command{true: &cmd}[out.Refused == nil], alert.Between(c.state, next)))
	c.state = next
	close(c.changed)
	c.changed = make(chan struct{})
	return out
}

// obey carries out the actions that are ready, and reports whether there were any.
func (c *cluster) obey() bool {
	d, err := c.Decision(time.Now())
	if err != nil {
		c.t.Error(err)
		return false
	}
	var ops []state.Operation
	for _, a := range d.Ready {
		if a.Task == policy.TaskClearFailCount {
			return c.apply(state.Command{Cleanup: &state.Cleanup{Resource: a.Resource, Node: a.Node}}).Refused == nil
		}
		if a.HistoryID = cmp.Or(a.HistoryID, a.Resource); a.Kind == policy.ResourceAction {
			ops = append(ops, state.Operation{Key: a.ID, Node: a.Node, Action: a, Class: a.Class, Provider: a.Provider, Type: a.Type, Deadline: time.Now().Add(time.Hour).UnixMilli()})
		}
	}
	slices.SortStableFunc(ops, func(a, b state.Operation) int { return strings.Compare(a.Node, b.Node) })
	for some := range slices.Chunk(ops, 200) {
		c.apply(state.Command{Begin: &state.Begin{Seen: c.State().Index, Ops: some}})
		c.answer()
	}
	return len(ops) > 0
}

// answer reports the results of all that is in flight.
func (c *cluster) answer() {
	var results state.Results
	for id, op := range c.State().Pending {
		a := op.Action
		rec := policy.OpRecord{RC: int64(a.ExpectedRC)}
		if why := c.broken[a.Resource]; why != "" && a.Task == policy.TaskStart {
			rec.RC, rec.ExitReason = 1, why
		} else if why := c.broken[a.Task+" "+a.Resource+" on "+op.Node]; why != "" {
			rec.RC, rec.ExitReason = 1, why
		}
		results = append(results, state.Result{Op: id, Node: op.Node, Incarnation: 1, Resource: a.HistoryID, Record: rec})
	}
	if len(results) > 0 {
		c.apply(state.Command{Results: &results})
	}
}

func (c *cluster) Propose(_ context.Context, cmd state.Command) (state.Outcome, error) {
	out := c.apply(cmd)
	c.answer()
	for round := 0; c.obey(); round++ {
		if round == 100 {
			return out, fmt.Errorf("the cluster does not settle: %v", c.State().Pending)
		}
	}
	for name, m := range c.State().Settings.Moves {
		c.apply(state.Command{EndMove: &state.EndMove{Resource: name, At: m.At}})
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
	c.mu.Lock()
	defer c.mu.Unlock()
	out := api.Cluster{Name: "test", ID: "id", Self: "n1", Leader: "n1", Term: 1, Quorum: true, Format: c.format, Voters: len(c.state.Nodes)}
	for name := range c.state.Nodes {
		m := api.Member{Name: name, Voter: true, State: "up", LastHeard: time.Now().Add(time.Hour), Addresses: []string{"192.0.2.1:7413"}, Links: []api.Link{{Up: true}}}
		if name == c.silent {
			m.LastHeard = time.Now().Add(-2 * silence)
		}
		out.Members = append(out.Members, m)
	}
	slices.SortFunc(out.Members, func(a, b api.Member) int { return strings.Compare(a.Name, b.Name) })
	return out
}

func (c *cluster) Decision(now time.Time) (*control.Decision, error) {
	d, err := control.Decide(c.State(), now, "n1", true)
	if loops := c.loops.Load(); err == nil && loops != nil {
		d.CrashLoops = *loops
	}
	return d, err
}

func (c *cluster) Check(_ context.Context, _ string, questions []precheck.Question, _ time.Duration) ([]precheck.Answer, error) {
	return make([]precheck.Answer, len(questions)), nil
}

func (c *cluster) AgentMetadata(_ context.Context, spec agents.Spec) (*agents.Metadata, error) {
	return &agents.Metadata{Name: spec.Type, Parameters: []agents.Parameter{{Name: "command"}, {Name: "ip"}, {Name: "password"}}}, nil
}

func (c *cluster) FenceMetadata(ctx context.Context, name string) (*agents.Metadata, error) {
	return c.AgentMetadata(ctx, agents.Spec{Type: name})
}

func (c *cluster) AgentNames(context.Context) []string {
	return []string{"holdfast:process", "holdfast:vip", "stonith:fence_test"}
}
func (c *cluster) Agents() api.AgentSource    { return c }
func (c *cluster) Self() string               { return "n1" }
func (c *cluster) Version() string            { return "test" }
func (c *cluster) Sync(context.Context) error { return c.cutOff }
func (c *cluster) Store() *replica.Service    { return c.store }
func (c *cluster) Past() *history.Store       { return c.past }

// configure commits one document.
func (c *cluster) configure(name, text, comment string) {
	c.t.Helper()
	_, err := c.pages.client.Commit(api.WithPerson(context.Background(), admin), api.Candidate{
		Base: c.State().Config.Version, Documents: []state.Document{{Name: name, Text: text}}, Comment: comment,
	})
	if err != nil {
		c.t.Fatal(err)
	}
}

// as is the dashboard for somebody who has signed in.
func (c *cluster) as(who api.Person) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		c.pages.ServeHTTP(w, r.WithContext(api.WithPerson(r.Context(), who)))
	})
}

// request gets a page, or posts a form to it.
func (c *cluster) request(who api.Person, address string, form url.Values) (int, string) {
	r := httptest.NewRequest(http.MethodGet, address, nil)
	if form != nil {
		r = httptest.NewRequest(http.MethodPost, address, strings.NewReader(form.Encode()))
		r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	}
	w := httptest.NewRecorder()
	c.as(who).ServeHTTP(w, r)
	body, _ := io.ReadAll(w.Body)
	return w.Code, string(body)
}

const unfenced = "options { fencing-enabled = false }\ndefaults \"resource\" { resource-stickiness = 100 }\n"

const shop = unfenced + `
group "shop" {
  prefers = { n2 = 10 }
  resource "process" "front" { command = "/bin/front" }
  resource "process" "back" { command = "/bin/back" }
}
clone "caches" {
  resource "process" "cache" { command = "/bin/cache" }
}
resource "process" "mailer" {
  command  = "/bin/mailer"
  password = "hunter2"
}
`
