package api

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/node/backend"
	"github.com/holdfast-ha/holdfast/crm/internal/service/db/dbhealth"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/datagate"
	"github.com/holdfast-ha/holdfast/internal/testenv"
	"github.com/holdfast-ha/holdfast/policy"
)

const heldOnN2 = `{"source":"n1","position":"0/9000","source-position":"0/5000","extra":"16 kB of WAL"}`

func TestDifferingDataIsCritical(t *testing.T) {
	_, c, set := withDatabase(t)
	set("n2", "db-held", heldOnN2)
	set("n3", "db-kept", `[{"path":"/data.discarded/1","time":"2027-01-01T00:00:00Z","content":"a tail"}]`)
	set("n3", "db-unkept", "only 1 MB is free")
	st, err := c.Status(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	const want = "db: n2 has writes that n1 lacks (16 kB of WAL): n2 is at 0/9000, and n1 at 0/5000"
	if !slices.ContainsFunc(st.Findings, func(f apitypes.Finding) bool { return f.Code == dbhealth.DataDiffers && f.Critical && f.Text == want }) ||
		!slices.ContainsFunc(st.Findings, func(f apitypes.Finding) bool { return f.Code == dbhealth.CannotKeep && f.Critical && f.Node == "n3" }) {
		t.Errorf("findings: %+v", st.Findings)
	}
	if d := st.Databases[0]; d.Instances[1].CanTakeOver || len(st.Replication[0].Replicas) > 0 || len(d.Kept) != 1 || d.Kept[0].Node != "n3" {
		t.Errorf("%+v, %+v", d, st.Replication)
	}
}

func TestChangesOfADatabaseThatAreRefused(t *testing.T) {
	f, c, set := withDatabase(t)
	set("n2", "db-held", heldOnN2)
	set("n3", "db-serves", "yes")
	refused := func(verb string, req apitypes.DatabaseRequest, want string) {
		t.Helper()
		before := f.State().Index
		if _, err := c.ChangeDatabase(t.Context(), "db", verb, req, false); err == nil || !strings.Contains(err.Error(), want) || f.State().Index != before {
			t.Errorf("%s %+v: %v, want %q", verb, req, err, want)
		}
	}
	refused("rebuild", apitypes.DatabaseRequest{Node: "n1"}, "only a replica")
	refused("rebuild", apitypes.DatabaseRequest{Node: "n9"}, "n9")
	refused("rebuild", apitypes.DatabaseRequest{Node: "n2", From: "/backup"}, "does not accept")
	refused("promote", apitypes.DatabaseRequest{Node: "n1", AcceptLoss: true}, "already the primary")
	refused("promote", apitypes.DatabaseRequest{Node: "n3", AcceptLoss: true}, "crm resource move db n3")
	refused("promote", apitypes.DatabaseRequest{Node: "n2"}, "--accept-loss")
	refused("restore", apitypes.DatabaseRequest{Node: "n2", From: "backup"}, "absolute")
	if _, err := c.Node(t.Context(), "n3", "standby", NodeRequest{Force: true}, false); err != nil {
		t.Fatal(err)
	}
	refused("restore", apitypes.DatabaseRequest{Node: "n3"}, "would not run on n3")
	set("n2", "db-sealed", "yes")
	refused("promote", apitypes.DatabaseRequest{Node: "n2", AcceptLoss: true, Force: true}, "has followed another site")
	set("n2", "db-sealed", "")
	set("", "postgres-db", `{"primary":"site a"}`)
	refused("promote", apitypes.DatabaseRequest{Node: "n2", AcceptLoss: true, Force: true}, "has followed another site")
}

// The instance is starting, or it has failed before, so that the cleanup causes a probe.
func TestNoOperationErasesTheRestartOfARebuild(t *testing.T) {
	for _, task := range []string{policy.TaskStart, policy.TaskMonitor} {
		f, c, _ := withDatabase(t)
		f.frozen = true
		f.must(t, state.Command{Restart: &state.Restart{Resource: "db", Node: "n3"}})
		f.step(dueOnN3(t, f, policy.TaskStop))
		running := dueOnN3(t, f, policy.TaskStart)
		if task == policy.TaskStart {
			f.order(t, running.Resource, task)
		} else {
			f.step(running)
			f.must(t, state.Command{Cleanup: &state.Cleanup{Resource: "db", Node: "n3", Forget: true}})
			running = dueOnN3(t, f, task)
			f.order(t, running.Resource, task)
		}
		done := make(chan error, 1)
		go func() {
			_, err := c.ChangeDatabase(t.Context(), "db", "rebuild", apitypes.DatabaseRequest{Node: "n3"}, false)
			done <- err
		}()
		testenv.Await(t, "the request", func() bool { return len(done) > 0 || f.State().Nodes["n3"].Attributes["db-rebuild"] != "" })
		requested := f.State().Index
		f.mu.Lock()
		f.frozen = false
		f.mu.Unlock()
		for id, op := range f.State().Pending {
			f.must(t, state.Command{Result: &state.Result{Op: id, Node: "n3", Incarnation: 1, Resource: op.Action.HistoryID}})
		}
		if err := <-done; err != nil {
			t.Fatal(err)
		}
		last, _ := f.State().Nodes["n3"].History[running.HistoryID].LastRecord(running.HistoryID)
		if last.Operation != policy.TaskStart || uint64(last.CallID) <= requested {
			t.Errorf("no start has followed the pending %s: %+v", task, last)
		}
	}
}

func TestAnInstanceThatFailedToStartCanBeRebuilt(t *testing.T) {
	f, c, _ := withDatabase(t)
	f.broken = map[string]bool{"db:0": true, "db:1": true, "db:2": true, "db": true}
	f.must(t, state.Command{Restart: &state.Restart{Resource: "db", Node: "n3"}})
	instance := func() apitypes.InstanceState {
		st, err := c.Status(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		return st.Databases[0].Instances[2].State
	}
	if f.broken = nil; instance() != apitypes.InstanceStopped {
		t.Fatalf("before the rebuild, the instance is %s", instance())
	}
	if _, err := c.ChangeDatabase(t.Context(), "db", "rebuild", apitypes.DatabaseRequest{Node: "n3"}, false); err != nil || instance() == apitypes.InstanceStopped {
		t.Errorf("the instance is %s: %v", instance(), err)
	}
}

// whileRead calls a function when the server on n3 is asked for its position.
type whileRead struct {
	withReadings
	happen func()
}

func (w whileRead) Services() backend.Services {
	s := w.withReadings.Services()
	s.Databases = w
	return s
}

func (w whileRead) ReadDatabase(ctx context.Context, node, name string, req apitypes.ReadingRequest) (*datagate.Reading, error) {
	if node == "n3" {
		w.happen()
	}
	return w.withReadings.ReadDatabase(ctx, node, name, req)
}

// A replica that needs a rebuild often fails and restarts several times a second.
func TestAnInstanceThatRestartsDuringTheRequestCanBeRebuilt(t *testing.T) {
	for _, task := range []string{policy.TaskStop, policy.TaskStart} {
		for _, ordered := range []bool{false, true} {
			f, _, _ := withDatabase(t)
			f.frozen = true
			c := serve(t, whileRead{withReadings{withPostgres{f}}, func() {
				f.must(t, state.Command{Restart: &state.Restart{Resource: "db", Node: "n3"}})
				if task == policy.TaskStart {
					stop := dueOnN3(t, f, policy.TaskStop)
					f.mu.Lock() // the other nodes are being read at the same time
					f.step(stop)
					f.mu.Unlock()
				}
				if ordered {
					f.order(t, dueOnN3(t, f, task).Resource, task)
				}
			}})
			if _, err := c.ChangeDatabase(t.Context(), "db", "rebuild", apitypes.DatabaseRequest{Node: "n3"}, true); err != nil {
				t.Errorf("before the %s (ordered: %v): %v", task, ordered, err)
			}
		}
	}
}

func dueOnN3(t *testing.T, f *fakeDaemon, task string) policy.Action {
	t.Helper()
	d, err := f.Decision(time.Now())
	if err != nil {
		t.Fatal(err)
	}
	at := slices.IndexFunc(d.Ready, func(a policy.Action) bool { return a.Node == "n3" && a.Task == task })
	if at < 0 {
		t.Fatalf("no %s is due on n3: %+v, %+v", task, d.Ready, f.State().Pending)
	}
	return d.Ready[at]
}
