package scheduler_test

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/txtar"

	"github.com/holdfast-ha/holdfast/crm/alert"
	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/internal/fault"
	"github.com/holdfast-ha/holdfast/crm/internal/jobs/jobstate"
	"github.com/holdfast-ha/holdfast/crm/internal/jobs/scheduler"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/fencing"
	"github.com/holdfast-ha/holdfast/internal/golden"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// story is a cluster of n1, n2 and n3 with a scheduler, from 2027-03-27 12:00 UTC on.
type story struct {
	t        *testing.T
	s        *state.State
	now      time.Time
	format   uint64 // of the log
	plans    scheduler.Scheduler
	placed   []policy.Placement // where resources are
	decision *decide.Decision
	out      strings.Builder
}

// TestStories plays the section "story" of each file. Lines that begin with a blank are what has happened.
func TestStories(t *testing.T) {
	golden.Archives(t, "testdata/*.txt", func(t *testing.T, ar *txtar.Archive) {
		c := newStory(t)
		script := &ar.Files[len(ar.Files)-1]
		for line := range strings.Lines(string(script.Data)) {
			if line[0] == ' ' {
				continue
			}
			if c.out.WriteString(line); line[0] != '#' && line[0] != '\n' {
				c.do(strings.Fields(line), ar)
				c.pass(0)
			}
		}
		script.Data = []byte(c.out.String())
	})
}

func newStory(t *testing.T) *story {
	c := &story{t: t, s: state.New(), format: state.JobRulesFormat, now: time.Date(2027, 3, 27, 12, 0, 0, 0, time.UTC)}
	for _, node := range []string{"n1", "n2", "n3"} {
		c.apply(state.Command{Join: &state.Join{Node: node, Boot: 1, Incarnation: 1}})
	}
	c.out.Reset()
	return c
}

func (c *story) do(words []string, ar *txtar.Archive) {
	words = append(words, "", "")
	verb, object, rest := words[0], words[1], slices.DeleteFunc(words[2:], func(w string) bool { return w == "" })
	span, _ := time.ParseDuration(object)
	switch verb {
	case "apply":
		c.configure(ar.Files[slices.IndexFunc(ar.Files, func(f txtar.File) bool { return f.Name == object })].Data)
	case "format":
		c.format, _ = strconv.ParseUint(object, 10, 64)
	case "deliver": // NODE [PATH that has failed]...
		failed := lists.Map(rest, func(path string) fault.Fault { return fault.Fault{Code: fault.FileNotPlaced, Object: path} })
		c.apply(state.Command{Delivered: &state.Delivered{Node: object, Incarnation: 1, Receipt: state.Receipt{Index: c.s.Deliveries.Index, Boot: 1, Faults: failed}}})
	case "attribute": // NODE NAME VALUE
		c.apply(state.Command{SetAttribute: &state.SetAttribute{Node: object, Name: rest[0], Value: rest[1]}})
	case "maintain": // RESOURCE true|false
		c.apply(state.Command{SetResource: &state.SetResource{Resource: object, Maintenance: &rest[0]}})
	case "grant", "revoke":
		c.apply(state.Command{SetTicket: &state.SetTicket{Name: object, Granted: new(verb == "grant"), Shared: new(true)}})
	case "pass":
		c.pass(span)
	case "jump":
		c.now, c.plans = c.now.Add(span), scheduler.Scheduler{}
	case "end": // JOB RESULT [NODE]
		i := slices.IndexFunc(c.s.Jobs.On(cmp.Or(rest[1:]...)), func(d jobstate.Duty) bool { return d.Job.Name == object })
		d := c.s.Jobs.On(cmp.Or(rest[1:]...))[i]
		end := jobstate.End{Result: jobstate.Result(rest[0]), Why: cmp.Or(d.Halt, map[string]string{"failed": "exit code 1", "unstartable": "no program"}[rest[0]]), TookMS: c.now.UnixMilli() - d.Began}
		c.apply(state.Command{RunEnded: &jobstate.Report{Node: d.Node, Incarnation: 1, Token: d.Token, End: end}})
	case "run":
		c.apply(state.Command{AskRun: &jobstate.Request{Job: object, Node: cmp.Or(rest...)}})
	case "submit": // JOB KEY ARGUMENT...
		c.apply(state.Command{AskRun: &jobstate.Request{Job: object, Queue: true, Key: rest[0], Arguments: rest[1:]}})
	case "stop":
		id, _ := strconv.ParseUint(cmp.Or(rest...), 10, 64)
		c.apply(state.Command{StopRuns: &state.StopRuns{Job: object, Run: id}})
	case "pause", "resume":
		c.apply(state.Command{SetJob: &state.SetJob{Job: object, Pause: verb == "pause"}})
	case "standby", "online":
		c.apply(state.Command{SetNode: &state.SetNode{Node: object, Standby: new(verb == "standby")}})
	case "maintenance":
		c.apply(state.Command{SetCluster: &state.SetCluster{Maintenance: new(object == "on")}})
	case "leave":
		c.apply(state.Command{Leave: &state.Leave{Node: object}})
	case "left":
		c.apply(state.Command{Left: &state.Left{Node: object, Boot: c.s.Nodes[object].Boot}})
	case "lose":
		c.apply(state.Command{Lost: &state.Lost{Node: object, Boot: c.s.Nodes[object].Boot}})
	case "fence":
		boot := c.s.Nodes[object].Boot
		c.apply(state.Command{FenceConfirm: &state.FenceConfirm{Target: object, Boot: boot, Manual: true, Receipt: fencing.Receipt{Target: object, Boot: boot}}})
	case "boot":
		c.apply(state.Command{Join: &state.Join{Node: object, Boot: c.s.Nodes[object].Boot + 1, Incarnation: 1}})
	case "place": // RESOURCE NODE=ROLE...
		c.decision, c.placed = nil, lists.Map(rest, func(at string) policy.Placement {
			node, role, _ := strings.Cut(at, "=")
			return policy.Placement{Resource: object, Node: node, Role: policy.Role(role)}
		})
	default:
		c.t.Fatalf("what is %q?", verb)
	}
}

func (c *story) configure(text []byte) {
	d, found := config.Decode(config.NewSet(config.Document{Name: "jobs.hcl", Text: text}), config.Options{NoLints: true})
	if found.HasErrors() {
		c.t.Fatal(found)
	}
	c.apply(state.Command{SetConfig: &state.SetConfig{Base: c.s.Config.Version, Policy: d.Policy, Files: config.FileSpecs(d.Files), Jobs: lists.Map(d.Jobs, func(j config.Job) jobstate.Spec { return j.Spec })}})
}

// pass lets the scheduler work for some time.
func (c *story) pass(span time.Duration) {
	for end := c.now.Add(span); ; {
		if c.decision == nil {
			d, err := decide.Decide(c.s, c.now, "n1", true)
			if err != nil {
				c.t.Fatal(err)
			}
			c.decision, d.Plan.Current, d.Plan.Placement = d, c.placed, c.placed
		}
		switch cmd, wake := c.plans.Plan(c.s, c.decision, c.now, scheduler.Clock{}); {
		case cmd != nil:
			c.apply(*cmd)
		case !wake.IsZero() && !wake.After(end):
			c.now = wake
		default:
			c.now = end
			return
		}
	}
}

// apply tells what an entry has changed.
func (c *story) apply(cmd state.Command) {
	cmd.At, cmd.By = c.now.UnixMilli(), "root"
	data, err := cmd.EncodeFor(c.format)
	if err != nil {
		c.t.Fatal(err)
	}
	before := c.s
	frozen, _ := before.Snapshot()
	after, out := state.Apply(before, state.Entry{Index: before.Index + 1, Term: 1, Data: data})
	if still, _ := before.Snapshot(); string(still) != string(frozen) {
		c.t.Fatalf("%s has changed the state before it", data)
	}
	if c.s = after; !before.OnlyRuns(&cmd) {
		c.decision = nil
	}
	say := func(text string) { fmt.Fprintf(&c.out, "  %s %s\n", c.now.Format("02 15:04:05"), text) }
	if out.Refused != nil {
		say("refused: " + out.Refused.Text)
	} else if out.Repeated {
		say(fmt.Sprint("that is run ", out.Run))
	}
	for _, name := range mapkeys.Sorted(before.Jobs.Jobs) {
		j := after.Jobs.Jobs[name]
		if j == nil {
			say(name + " is gone")
			continue
		}
		for r := range j.All {
			if old := before.Jobs.Jobs[name].Run(r.ID); old == nil || runText(old) != runText(r) {
				say(fmt.Sprintf("%s %d: %s", name, r.ID, runText(r)))
			}
		}
	}
	for _, e := range alert.Between(before, after) {
		if e.OfJob() {
			say("ALERT " + e.Text)
		}
	}
}

func runText(r *jobstate.Run) string {
	if r.Count > 1 {
		return fmt.Sprintf("%s, %d firings: %s", r.Result, r.Count, r.Why)
	} else if r.Result != "" {
		return strings.TrimSuffix(string(r.Result)+": "+r.Why, ": ")
	}
	return cmp.Or(strings.Join(lists.Map(r.Parts, func(p jobstate.Part) string {
		if a := p.Latest(); p.Running() {
			return strings.TrimSuffix(fmt.Sprintf("attempt %d on %s, to end: %s", a.Number, a.Node, a.Halt), ", to end: ")
		}
		return cmp.Or(string(p.Result), "waits")
	}), " | "), "waits")
}

func TestAFullQueueRefusesAndOldRecordsGo(t *testing.T) {
	var b jobstate.Book
	b.Edit(1, 0).Configure([]jobstate.Spec{{Name: "queue"}, {Name: "rare"}})
	ask := func(job string) error {
		_, _, err := b.Edit(2, 0).Ask(jobstate.Request{Job: job, Queue: true}, "")
		return err
	}
	for i := range jobstate.MaxWaiting {
		if err := ask(map[bool]string{true: "rare", false: "queue"}[i == 0]); err != nil {
			t.Fatal(err)
		}
	}
	if err := ask("queue"); err == nil || !strings.Contains(err.Error(), "the queue is full") {
		t.Errorf("one more gets %v", err)
	}
	for i, job := range []string{"rare", "queue", "queue"} {
		if _, err := b.Edit(uint64(3+i), 0).Stop(job, 0, "enough"); err != nil || i == 1 && ask("queue") != nil {
			t.Fatal(err)
		}
	}
	if queue := b.Jobs["queue"]; len(b.Jobs["rare"].Records) != 1 || len(queue.Records) != jobstate.MaxWaiting-1 || queue.Run(1) != nil {
		t.Errorf("%d and %d records are left", len(b.Jobs["rare"].Records), len(queue.Records))
	}
}

func TestTheMiddleClockCounts(t *testing.T) {
	const year = 365 * 24 * time.Hour
	now := time.Unix(1_800_000_000, 0)
	for _, c := range []struct {
		ahead  map[string]time.Duration
		offset time.Duration
		skewed string
	}{
		{nil, 0, ""},
		{map[string]time.Duration{"n2": 3 * time.Second, "n3": 2 * time.Second}, 0, ""},
		{map[string]time.Duration{"n2": year, "n3": 0}, 0, "n2"},
		{map[string]time.Duration{"n2": -time.Minute, "n3": -time.Minute}, -time.Minute, "n1"},
		{map[string]time.Duration{"n2": year}, 0, "n2"},
		{map[string]time.Duration{"n2": -time.Hour}, -time.Hour, "n1"},
		{map[string]time.Duration{"n2": -50 * year}, 0, "n2"},
	} {
		if got := scheduler.Agree("n1", now, c.ahead, now.Add(-10*time.Hour)); got.Offset != c.offset || strings.Join(got.Skewed, " ") != c.skewed {
			t.Errorf("%v gives %+v", c.ahead, got)
		}
	}
}

// BenchmarkIdleJobs is the turn that a leader takes every ten seconds, and after each entry.
func BenchmarkIdleJobs(b *testing.B) {
	s, specs := state.New(), []jobstate.Spec{}
	for i := range jobstate.MaxJobs {
		specs = append(specs, jobstate.Spec{Name: fmt.Sprint("job", i), Schedule: "30 2 * * *", Timezone: "Europe/Berlin"})
	}
	now := time.Now()
	s.Jobs.Edit(1, 0).Configure(specs)
	for _, j := range s.Jobs.Jobs {
		j.Fired = now.Unix()
	}
	var plans scheduler.Scheduler
	for d := (&decide.Decision{Plan: &policy.Plan{}}); b.Loop(); {
		plans.Plan(s, d, now, scheduler.Clock{})
	}
}
