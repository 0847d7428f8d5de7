package api

import (
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/control"
	"github.com/holdfast-ha/holdfast/crm/internal/change/preview"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/render"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

const guarded = `
fence "fence_test" "power" { targets = [n1, n2] }
resource "process" "web" { command = "/bin/true" }
resource "process" "db" { command = "/bin/true" }
`

func guardedLab(t *testing.T, nodes ...string) (*fakeDaemon, *Client) {
	t.Helper()
	f := newFakeDaemon(t, nodes...)
	c := serve(t, f)
	if _, err := c.Commit(t.Context(), document(guarded)); err != nil {
		t.Fatal(err)
	}
	return f, c
}

func wantWords(t *testing.T, where, text string, words ...string) {
	t.Helper()
	for _, w := range words {
		if !strings.Contains(text, w) {
			t.Errorf("%s does not say %q:\n%s", where, w, text)
		}
	}
}

// The majority needs every node, so none is fenced for a stop that fails. Nobody has to
// search for that.
func TestAFencingThatIsHeldBackIsNamedWithTheWayOut(t *testing.T) {
	f, c := guardedLab(t, "n1", "n2")
	where := f.on(t, "web")
	f.needed, f.broken["stop web"] = where, true
	if _, err := c.Resource(t.Context(), "web", "stop", ResourceRequest{}, false); err != nil {
		t.Fatal(err)
	}
	st, err := c.Status(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	wantWords(t, "the simple status", st.Simple(), "CLUSTER CRITICAL: stop web on "+where+" is blocked: stop failed on "+where,
		"node "+where+" is not fenced for this failure: the node is needed for quorum",
		"'crm resource cleanup web'", "'crm node fence "+where+" --force'")
	wantWords(t, "the metrics", string(st.Metrics()), `holdfast_fencing_held_back{resource="web",node="`+where+`"} 1`)
	if len(st.Spared) != 1 || st.Spared[0].Node != where {
		t.Errorf("spared: %+v", st.Spared)
	}
}

// order begins the next operation on a resource, and leaves it under way.
func (f *fakeDaemon) order(t *testing.T, rsc, task string) {
	t.Helper()
	d, err := control.Decide(f.State(), time.Now(), "n1", true)
	if err != nil {
		t.Fatal(err)
	}
	for _, a := range d.Ready {
		if a.Resource == rsc && a.Task == task {
			f.mu.Lock()
			defer f.mu.Unlock()
			f.apply(state.Command{Begin: &state.Begin{Seen: f.state.Index, Ops: []state.Operation{{
				Key: a.ID, Node: a.Node, Action: a, Class: a.Class, Type: a.Type, Deadline: time.Now().Add(time.Hour).UnixMilli(),
			}}}})
			return
		}
	}
	t.Fatalf("%s of %s is not due: %+v", task, rsc, d.Ready)
}

// During a failover of minutes this is the line that everybody looks at.
func TestWhatIsBeingStartedIsNotCalledStarted(t *testing.T) {
	f, c := guardedLab(t, "n1", "n2")
	for _, x := range []struct{ verb, task, word, running string }{
		{"stop", policy.TaskStop, "Stopping", "3 resource instances running"},
		{"start", policy.TaskStart, "Starting", "2 resource instances running, 1 starting"},
	} {
		f.frozen = true
		if _, err := c.Resource(t.Context(), "web", x.verb, ResourceRequest{}, false); err != nil {
			t.Fatal(err)
		}
		f.order(t, "web", x.task)
		st, err := c.Status(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		var text strings.Builder
		if err := render.Status(&text, st.View(), render.Options{Inactive: true}); err != nil {
			t.Fatal(err)
		}
		wantWords(t, "the status", text.String(), "web (holdfast:process): "+x.word+" n")
		st.Reasons = nil // that nobody has tested the fencing here
		wantWords(t, "the simple status", st.Simple(), "CLUSTER OK: 2 nodes online, "+x.running)
		wantWords(t, "the metrics", string(st.Metrics()), `holdfast_resource_pending{resource="web",node="`, `operation="`+x.task+`"} 1`)
		why, err := c.Explain(t.Context(), "web", "")
		if err != nil {
			t.Fatal(err)
		}
		wantWords(t, "the explanation", why.Text(), "web: "+x.word+" on n")
		f.answer(t, "web")
	}
}

// answer lets what is under way succeed, and everything after it.
func (f *fakeDaemon) answer(t *testing.T, rsc string) {
	t.Helper()
	f.frozen = false
	for id, op := range f.State().Pending {
		if op.Action.Resource == rsc {
			f.must(t, state.Command{Result: &state.Result{Op: id, Node: op.Node, Incarnation: 1, Resource: rsc}})
		}
	}
}

// README's first steps: the device and the services come in one go.
func TestTheFirstPlanIsWhatHappens(t *testing.T) {
	f := newFakeDaemon(t, "n1", "n2")
	c := serve(t, f)
	plan, err := c.Plan(t.Context(), document(guarded))
	if err != nil {
		t.Fatal(err)
	}
	text := plan.Text()
	wantWords(t, "the plan", text, "start power", "start web", "start db", "after the fence device power has started")
	if strings.Contains(text, "Cannot happen") || strings.Index(text, "start web") < strings.Index(text, "start power") {
		t.Errorf("got\n%s", text)
	}
	if _, err := c.Commit(t.Context(), document(guarded)); err != nil {
		t.Fatal(err)
	}
	f.on(t, "web")
	f.on(t, "db")
}

// A management board may take seconds to answer. Meanwhile the service runs on, as before a standby.
func TestALeavingNodeStopsItsServiceAfterTheFenceDeviceHasMoved(t *testing.T) {
	f, c := guardedLab(t, "n1", "n2")
	device := f.on(t, "power")
	if _, err := c.Resource(t.Context(), "web", "move", ResourceRequest{Node: device}, false); err != nil {
		t.Fatal(err)
	}
	f.frozen = true
	f.must(t, state.Command{Leave: &state.Leave{Node: f.on(t, "web"), Reason: "shutdown"}})
	d, err := control.Decide(f.State(), time.Now(), "n1", true)
	if err != nil {
		t.Fatal(err)
	}
	if len(d.Ready) != 1 || d.Ready[0].Resource != "power" {
		t.Errorf("ready: %+v", d.Ready)
	}
	f.order(t, "power", policy.TaskStop)
	if f.answer(t, "power"); f.on(t, "web") == device {
		t.Error("the service has not moved")
	}
}

// A node that left with a service is fenced when somebody asks for it; one that runs nothing
// is not.
func TestFencingANodeThatLeft(t *testing.T) {
	f, c := guardedLab(t, "n1", "n2")
	leave := func(kept ...state.Kept) {
		f.must(t, state.Command{Leave: &state.Leave{Node: "n2", Reason: "upgrade"}})
		f.must(t, state.Command{Left: &state.Left{Node: "n2", Boot: 2, Kept: kept}})
	}
	f.frozen = true
	leave()
	if _, err := c.Node(t.Context(), "n2", "fence", NodeRequest{}, false); kindOf(err) != NotApplicable {
		t.Errorf("it runs nothing: %v", err)
	}
	f.must(t, state.Command{By: "n2", Join: &state.Join{Node: "n2", Boot: 2, Incarnation: 2}})
	leave(state.Kept{Resource: "web"})
	if _, err := c.Node(t.Context(), "n2", "fence", NodeRequest{}, false); err != nil {
		t.Fatal(err)
	}
	if f.State().Fencing["n2"] == nil {
		t.Error("nobody fences it")
	}
}

// on is where a resource runs.
func (f *fakeDaemon) on(t *testing.T, rsc string) string {
	t.Helper()
	for name, n := range f.State().Nodes {
		if h := n.History[rsc]; h != nil && h.Last != nil {
			return name
		}
	}
	t.Fatalf("%s runs nowhere", rsc)
	return ""
}

func TestAnUnarmedWatchdogIsNoLastDevice(t *testing.T) {
	f := newFakeDaemon(t, "n1", "n2", "n3")
	c := serve(t, f)
	const second = `fence "fence_test" "self" { targets = [n1, n2, n3] }` + "\n"
	if _, err := c.Commit(t.Context(), document(second+strings.Replace(guarded, "n2]", "n2, n3]", 1))); err != nil {
		t.Fatal(err)
	}
	state.FindResource(f.State().Config.Policy, "self").Type = "watchdog" // which the fake does not list
	stop, err := c.Resource(t.Context(), "power", "stop", ResourceRequest{}, true)
	if err != nil || len(stop.Plan.Exposed) != 3 {
		t.Fatalf("%+v, %v", stop, err)
	}
	st := *f.State()
	st.Config.Policy = &policy.Config{Resources: []policy.Resource{*state.FindResource(st.Config.Policy, "self")}}
	p, err := preview.Suppose(&st, f.Cluster(), []string{"node-fail=n2"}, lookup.Time(st.Clock))
	if err != nil {
		t.Fatal(err)
	}
	wantWords(t, "the notes", strings.Join(p.Notes, "\n"), "n2 can be fenced only by its watchdog, which is not armed")
}

func TestNoFailoverIsPromisedWithoutADevice(t *testing.T) {
	_, c := guardedLab(t, "n1", "n2", "n3")
	for targets, blocked := range map[string]bool{"[n1, n2]": false, "[n1]": true} {
		candidate := document(strings.Replace(guarded, "[n1, n2]", targets, 1))
		candidate.If = []string{"node-fail=n2"}
		plan, err := c.Plan(t.Context(), candidate)
		if err != nil {
			t.Fatal(err)
		}
		if strings.Contains(plan.Text(), "it waits for the fencing of n2, which no device can fence") != blocked {
			t.Errorf("%s: %s", targets, plan.Text())
		}
	}
}

func TestAnImaginedFailoverNamesADeviceThatDoesNotWork(t *testing.T) {
	_, c := guardedLab(t, "n1", "n2", "n3")
	for _, stopped := range []bool{false, true} {
		if stopped {
			if _, err := c.Resource(t.Context(), "power", "stop", ResourceRequest{}, false); err != nil {
				t.Fatal(err)
			}
		}
		plan, err := c.Plan(t.Context(), Candidate{Unchanged: true, If: []string{"node-fail=n2"}})
		if err != nil || strings.Contains(strings.Join(plan.Imagined, "\n"), "the fencing of n2 may fail") != stopped {
			t.Errorf("stopped %v: %+v, %v", stopped, plan, err)
		}
	}
}

func TestNothingIsRenamedWhileNoDeviceWorks(t *testing.T) {
	f, c := guardedLab(t, "n1", "n2")
	renamed, removed := document(strings.Replace(guarded, `"web"`, `"www"`, 1)), document(strings.Replace(guarded, `resource "process" "web"`, "#", 1))
	if _, err := c.Plan(t.Context(), renamed); err != nil {
		t.Fatal(err)
	}
	f.must(t, state.Command{SetResource: &state.SetResource{Resource: "power", TargetRole: new("Stopped")}})
	if _, err := c.Plan(t.Context(), renamed); err == nil || !strings.Contains(err.Error(), "web would stop, and www could not start") {
		t.Errorf("a new name: %v", err)
	}
	if _, err := c.Plan(t.Context(), removed); err != nil {
		t.Errorf("a removal: %v", err)
	}
}

func TestNothingIsInterruptedWhileNoDeviceWorks(t *testing.T) {
	const first, second = `resource "process" "first" { command = "/bin/first" }`, `resource "process" "second" { command = "/bin/second" }`
	f, c := guardedLab(t, "n1", "n2")
	with := func(lines ...string) Candidate {
		next := document(guarded + "group \"g\" {\n" + strings.Join(lines, "\n") + "\n}\n")
		next.Base = f.State().Config.Version
		return next
	}
	if _, err := c.Commit(t.Context(), with(first, second)); err != nil {
		t.Fatal(err)
	}
	f.must(t, state.Command{SetResource: &state.SetResource{Resource: "power", TargetRole: new("Stopped")}})
	for story, next := range map[string]Candidate{
		"an earlier member is removed": with(second),
		"the group avoids its node":    with(first, second, `avoids = ["`+f.on(t, "first")+`"]`),
	} {
		if _, err := c.Commit(t.Context(), next); err == nil || !strings.Contains(err.Error(), "could not start again: no fence device") {
			t.Errorf("%s: %v", story, err)
		}
	}
	if _, err := c.Commit(t.Context(), with(first)); err != nil {
		t.Errorf("the last member is removed: %v", err)
	}
}

func TestAScriptIsToldWhatItLeavesUnguarded(t *testing.T) {
	f, c := guardedLab(t, "n1", "n2")
	stop, err := c.Resource(t.Context(), "power", "stop", ResourceRequest{}, false)
	if err != nil {
		t.Fatal(err)
	}
	wantWords(t, "the stop", strings.Join(stop.Notes, "\n"), "no fence device protects n1, n2")
	where := f.on(t, "web")
	maintenance, err := c.Node(t.Context(), where, "maintenance", NodeRequest{}, false)
	if err != nil {
		t.Fatal(err)
	}
	wantWords(t, "the maintenance", strings.Join(maintenance.Notes, "\n"), "'crm node standby "+where+"'")
}
