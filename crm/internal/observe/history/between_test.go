package history

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/alert"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/fencing"
	"github.com/holdfast-ha/holdfast/policy"
)

// story applies commands and keeps what they made happen, as a member does.
type story struct {
	t      *testing.T
	s      *state.State
	events []Event
	alerts []alert.Event
	format uint64 // of the log, if that is 9 or later
}

func (l *story) apply(c state.Command) state.Outcome {
	l.t.Helper()
	before := l.s
	c.At = 1_700_000_000_000 + int64(before.Index)*1000
	c.Log = l.format
	data, err := c.Encode()
	if err != nil {
		l.t.Fatal(err)
	}
	var out state.Outcome
	if l.s, out = state.Apply(before, state.Entry{Index: before.Index + 1, Term: 1, Data: data}); out.Refused != nil {
		l.t.Fatal(out.Refused)
	}
	news := alert.Of(before, l.s, out)
	if all := alert.Between(before, l.s); !slices.Equal(news, all) {
		l.t.Errorf("by the outcome: %v\nby all histories: %v", news, all)
	}
	l.events, l.alerts = append(l.events, Entry(before, l.s, out.Command, news)...), append(l.alerts, news...)
	return out
}

// run orders an operation and answers it.
func (l *story) run(node string, a policy.Action, rec policy.OpRecord) {
	l.t.Helper()
	a.HistoryID = a.Resource
	out := l.apply(state.Command{Begin: &state.Begin{Seen: l.s.Index, Ops: []state.Operation{{
		Key: fmt.Sprintf("%s_%s_%d", a.Resource, a.Task, a.IntervalMS), Node: node, Class: "holdfast", Type: cmp.Or(a.Type, "vip"), Action: a,
	}}}})
	l.apply(state.Command{Result: &state.Result{Op: out.Ops[0], Node: node, Incarnation: l.s.Nodes[node].Incarnation, Resource: a.Resource, Record: rec}})
}

// told are the events since the last call, one a line.
func (l *story) told() string {
	var out []string
	for _, e := range l.events {
		out = append(out, strings.TrimSuffix(e.What+": "+e.Why, ": "))
	}
	l.events = nil
	return strings.Join(out, "\n")
}

// What an agent has mended by itself is told, and does not count as a failure. A remark that an
// agent makes at its first look is none.
func TestWhatWasMended(t *testing.T) {
	l := &story{t: t, s: state.New()}
	l.apply(state.Command{Join: &state.Join{Node: "n1", Boot: 1, Incarnation: 1}})
	l.run("n1", policy.Action{Resource: "ip", Task: policy.TaskStart}, policy.OpRecord{})
	l.told()
	l.run("n1", policy.Action{Resource: "ip", Task: policy.TaskMonitor, IntervalMS: 5000}, policy.OpRecord{ExitReason: "no carrier"})
	if got := l.told(); got != "" {
		t.Errorf("the first look is no news: %s", got)
	}
	order := l.s.Nodes["n1"].History["ip"].Records["ip_monitor_5000"].TransitionID
	look := policy.OpRecord{Operation: policy.TaskMonitor, IntervalMS: 5000, TransitionID: order}
	l.apply(state.Command{Result: &state.Result{Node: "n1", Incarnation: 1, Resource: "ip", Record: look}})
	if got := l.told(); got != "" {
		t.Errorf("a look that finds nothing is no news: %s", got)
	}
	look.ExitReason = "10.0.0.9 was removed from eth0 by ip (process 7); restored after 1ms"
	l.apply(state.Command{Result: &state.Result{Node: "n1", Incarnation: 1, Resource: "ip", Record: look}})
	if len(l.events) != 1 || l.events[0].Failed {
		t.Errorf("%+v", l.events)
	}
	if got, want := l.told(), "ip on n1 is healthy: "+look.ExitReason; got != want {
		t.Errorf("%q, want %q", got, want)
	}
}

// The plan's reasons speak of what is still to come. When they are read, it has happened.
func TestReasonsReadAfterwards(t *testing.T) {
	l := &story{t: t, s: state.New()}
	l.apply(state.Command{Join: &state.Join{Node: "n1", Boot: 1, Incarnation: 1}})
	l.apply(state.Command{Join: &state.Join{Node: "n2", Boot: 1, Incarnation: 1}})
	l.apply(state.Command{Lost: &state.Lost{Node: "n2", Boot: 1}})
	lost := policy.Reason{Rule: "node-lost", Object: "n2", Text: "node n2 is unclean: no other node receives its heartbeats"}
	disk := policy.Reason{Rule: "requires", Object: "disk", Text: "disk has to start"}
	l.told()
	for _, x := range []struct {
		task   string
		reason policy.Reason
		fenced bool
		want   string
	}{
		{policy.TaskStart, lost, false, "started ip on n1: it ran on n2, which is lost"},
		{policy.TaskStart, lost, true, "started ip on n1: it ran on n2, which has been fenced"},
		{policy.TaskStop, disk, true, "stopped ip on n1: it needs disk, which has to be started again"},
		{policy.TaskStart, disk, true, "started ip on n1: it waited for disk, which has started"},
		{policy.TaskStart, policy.Reason{Rule: "failed", Text: "monitor failed"}, true, "started ip on n1: it had failed"},
	} {
		if x.fenced && len(l.s.FenceLog) == 0 {
			l.apply(state.Command{By: "root@n1", FenceConfirm: &state.FenceConfirm{Target: "n2", Boot: 1, Receipt: fencing.Receipt{Target: "n2", Boot: 1}}})
			l.told()
		}
		l.run("n1", policy.Action{Resource: "ip", Task: x.task, Reasons: []policy.Reason{x.reason}}, policy.OpRecord{})
		if got := l.told(); got != x.want {
			t.Errorf("got %q, want %q", got, x.want)
		}
	}
}

// A daemon that ends and comes back while its machine runs on is told of: nothing else may have moved.
func TestADaemonThatWasRestarted(t *testing.T) {
	l := &story{t: t, s: state.New()}
	l.apply(state.Command{Join: &state.Join{Node: "n1", Boot: 1, Incarnation: 1}})
	l.told()
	l.apply(state.Command{Join: &state.Join{Node: "n1", Boot: 1, Incarnation: 2, Remember: true}})
	if got, want := l.told(), "the daemon of node n1 was restarted"; got != want {
		t.Errorf("%q, not %q", got, want)
	}
}

func TestAReloadIsNoStart(t *testing.T) {
	l := &story{t: t, s: state.New()}
	l.apply(state.Command{Join: &state.Join{Node: "n1", Boot: 1, Incarnation: 1}})
	l.run("n1", policy.Action{Resource: "db", Task: policy.TaskStart}, policy.OpRecord{})
	l.told()
	l.run("n1", policy.Action{Resource: "db", Task: policy.TaskReload}, policy.OpRecord{})
	if got := l.told(); got != "reloaded db on n1" {
		t.Errorf("got %q", got)
	}
}

func TestEventsSayWhatBecameOfANode(t *testing.T) {
	l := &story{t: t, s: state.New()}
	yes, no := true, false
	l.apply(state.Command{Join: &state.Join{Node: "n1", Boot: 1, Incarnation: 1}})
	l.apply(state.Command{SetNode: &state.SetNode{Node: "n1", Standby: &yes}})
	l.apply(state.Command{SetNode: &state.SetNode{Node: "n1", Maintenance: &yes}})
	l.apply(state.Command{SetNode: &state.SetNode{Node: "n1", Standby: &no}})
	l.apply(state.Command{Join: &state.Join{Node: "n1", Boot: 2, Incarnation: 1}})
	l.apply(state.Command{Lost: &state.Lost{Node: "n1", Boot: 2, Seen: l.s.Index}})
	l.apply(state.Command{SetConfig: &state.SetConfig{Policy: &policy.Config{}}})
	var got []string
	for _, e := range append(l.events, fenced(state.FenceRecord{Action: "off", OK: true}), fenced(state.FenceRecord{Action: "off"})) {
		got = append(got, fmt.Sprint(e.Turn, "/", e.ConfigVersion))
	}
	if want := "joined/0 standby-on/0 /0 standby-off/0 rebooted/0 lost/0 /1 fenced/0 /0"; strings.Join(got, " ") != want {
		t.Errorf("%v, want %s", got, want)
	}
	if old := Earlier(l.s, time.Time{}); old[len(old)-1].ConfigVersion != 1 {
		t.Errorf("from the audit alone: %+v", old)
	}
}

func TestWhatANodeLeftRunningEndsWithItsBoot(t *testing.T) {
	left := &state.State{Unwatched: map[string]bool{"db": true}, Nodes: map[string]*state.Node{"n1": {Boot: 1, Kept: []state.Kept{{Resource: "db"}}}}}
	for boot, want := range map[uint64]int{1: 0, 2: 1} {
		if got := foundStopped(left, &state.State{Nodes: map[string]*state.Node{"n1": {Boot: boot}}}); len(got) != want {
			t.Errorf("back in boot %d: %v", boot, got)
		}
	}
}

func TestEventsWithOtherReasonsAreNotAlike(t *testing.T) {
	stopped := func(why string) Event { return Event{What: "stopped web on n1", Why: why} }
	if !stopped("process 7 is gone").Alike(stopped("process 8 is gone")) || stopped("its monitor failed").Alike(stopped("a restart was requested")) {
		t.Error("events are alike if only their processes differ")
	}
}

func TestAJoinSaysWhetherTheMachineHasBooted(t *testing.T) {
	for boot, want := range map[uint64]string{1: "its machine has not rebooted", 2: "its machine has booted"} {
		l := &story{t: t, s: state.New()}
		l.apply(state.Command{Join: &state.Join{Node: "n1", Boot: 1, Incarnation: 1}})
		l.apply(state.Command{Leave: &state.Leave{Node: "n1", Reason: "the daemon is stopped"}})
		l.apply(state.Command{Left: &state.Left{Node: "n1", Boot: 1}})
		l.told()
		l.apply(state.Command{Join: &state.Join{Node: "n1", Boot: boot, Incarnation: 2}})
		if got := l.told(); !strings.HasSuffix(got, want) {
			t.Errorf("boot %d: %q", boot, got)
		}
	}
}

func TestACleanupSaysWhetherItWasAutomatic(t *testing.T) {
	start := &state.Cleanup{Resource: "db", Node: "n1", Operation: "start_0"}
	for want, cmd := range map[string]state.Command{
		"cleanup of db on n1": {By: "root", Cleanup: start},
		"is retried":          {By: "n1", Term: 1, Cleanup: start},
		"available again":     {By: "n1", Cleanup: start},
		"has changed":         {By: "n1", Term: 1, Cleanup: &state.Cleanup{Resource: "db", Node: "n1"}},
	} {
		l := &story{t: t, s: state.New()}
		l.apply(state.Command{Join: &state.Join{Node: "n1", Boot: 1, Incarnation: 1}})
		l.run("n1", policy.Action{Resource: "db", Task: policy.TaskStart}, policy.OpRecord{RC: 1})
		l.told()
		l.apply(cmd)
		if got := l.told(); !strings.HasSuffix(got, want) {
			t.Errorf("%q does not end in %q", got, want)
		}
	}
}

func TestAStopNamesTheProcessesThatItEnded(t *testing.T) {
	l := &story{t: t, s: state.New()}
	l.apply(state.Command{Join: &state.Join{Node: "n1", Boot: 1, Incarnation: 1}})
	l.told()
	l.run("n1", policy.Action{Resource: "disk", Type: "filesystem", Task: policy.TaskStop}, policy.OpRecord{ExitReason: "ended tar (process 7: current directory)"})
	if got := l.told(); got != "stopped disk on n1 (ended tar (process 7: current directory))" {
		t.Errorf("got %q", got)
	}
}

func TestATakeoverIsToldAsItHappened(t *testing.T) {
	l := &story{t: t, s: state.New()}
	for _, node := range []string{"n1", "n2", "n3"} {
		l.apply(state.Command{Join: &state.Join{Node: node, Boot: 1, Incarnation: 1}})
	}
	l.run("n2", policy.Action{Resource: "ip", Task: policy.TaskStart}, policy.OpRecord{})
	l.run("n2", policy.Action{Resource: "db", Task: policy.TaskPromote}, policy.OpRecord{})
	l.told()
	off := fencing.Receipt{Target: "n2", Boot: 1, Action: fencing.Off, Class: fencing.Power}
	l.apply(state.Command{By: "n1", TakeOver: &state.TakeOver{Reason: "silent", Heard: 1_700_000_001_000, Receipt: off}})
	if e := l.events[0]; e.Turn != Lost || e.Part != 0 || e.Ran != "db ip" || e.LastHeard.IsZero() {
		t.Errorf("%+v", e)
	}
	want := `node n2 is lost: its last heartbeat was at 22:13:21 UTC; it ran db (promoted), ip
off of node n2 confirmed: silent
n1 took over from n2: only these two nodes had a vote at that time`
	if got := l.told(); got != want {
		t.Error(got)
	}
}

func TestAWrongRoleIsToldInWords(t *testing.T) {
	for found, want := range map[int64]string{0: "it should be promoted, but is not", 8: "it is promoted, but should not be"} {
		l := &story{t: t, s: state.New()}
		l.apply(state.Command{Join: &state.Join{Node: "n1", Boot: 1, Incarnation: 1}})
		l.told()
		l.run("n1", policy.Action{Resource: "db", Task: policy.TaskMonitor, IntervalMS: 3000, ExpectedRC: int(8 - found)}, policy.OpRecord{RC: found})
		if got := l.told(); got != "db failed on n1: "+want {
			t.Error(got)
		}
	}
}
