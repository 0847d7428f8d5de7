package fenceloop

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/fault"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/fencing"
	"github.com/holdfast-ha/holdfast/internal/golden"
	"github.com/holdfast-ha/holdfast/membership/core"
	"github.com/holdfast-ha/holdfast/policy"
)

// TestStories plays testdata/*.txt. A line that begins with "#" starts a story with a new
// loop on n1, a member of three with a majority. Other lines are commands (story.run) and,
// indented, the effects that they cause.
func TestStories(t *testing.T) {
	golden.Scripts(t, "testdata/*.txt", func(t *testing.T, text string) string {
		var out strings.Builder
		var s *story
		for line := range strings.Lines(text) {
			if strings.HasPrefix(line, " ") {
				continue
			}
			out.WriteString(line)
			if strings.HasPrefix(line, "#") {
				s = newStory(t, &out)
			} else if words := strings.Fields(line); len(words) > 0 {
				s.run(words[0], parseArgs(words[1:]))
			}
		}
		return out.String()
	})
}

// args are a command's NAME=VALUE words. A plain word is stored under "".
type args map[string]string

func parseArgs(words []string) args {
	a := args{}
	for _, w := range words {
		if name, value, ok := strings.Cut(w, "="); ok {
			a[name] = value
		} else {
			a[""] = w
		}
	}
	return a
}

// number is 1 unless the argument is given.
func (a args) number(name string) int {
	if n, err := strconv.Atoi(a[name]); err == nil {
		return n
	}
	return 1
}

// story is a driver whose requests end when the script says so. Only Sleep ends by
// itself, and LearnDevices unless the devices are slow.
type story struct {
	t       *testing.T
	out     *strings.Builder
	loop    *Loop
	in      Input
	devices Devices
	slow    bool
	running []Start
	timers  []timer
	ops     map[fencing.OpID]bool
}

type timer struct {
	id ID
	at time.Time
}

var epoch = time.Unix(1000, 0)

func newStory(t *testing.T, out *strings.Builder) *story {
	s := &story{t: t, out: out, loop: New("n1", func() float64 { return 0 }), ops: map[fencing.OpID]bool{}, in: Input{
		Now: epoch, State: state.New(), View: core.View{FailureTimeout: 3 * time.Second, SelfName: "n1", Boot: 1, Incarnation: 1, Quorum: true},
		MayRun: func() map[string]bool { return nil },
	}}
	for _, name := range []string{"n1", "n2", "n3"} {
		s.in.State.Nodes[name] = &state.Node{Name: name, Phase: state.PhaseMember, Boot: 1, Incarnation: 1}
		s.in.View.Members = append(s.in.View.Members, core.MemberView{Name: name, Voter: true, Boot: 1, State: core.Up})
	}
	s.in.View.Members[1].State, s.in.View.Format = core.StateLost, 8
	s.setDevices(args{"": "power"})
	return s
}

// run carries out a command. With unseen=yes the loop learns of a change only with the next event.
func (s *story) run(command string, a args) {
	switch command {
	case "start": // [note=TARGET]
		var e Started
		if a["note"] != "" {
			e.Notes = []state.Fencing{{Target: a["note"], Boot: 1}}
		}
		s.step(e)
	case "wait": // DURATION
		s.wait(a[""])
	case "confirmed": // CLASS
		r := s.find("Fence")
		spec := r.Request.(Fence).Spec
		s.step(Confirmed{r.ID, fencing.Receipt{OpID: spec.ID, Action: spec.Action, Target: spec.Target, Boot: spec.Boot, Class: fencing.Class(a[""])}})
	case "doubted":
		s.step(Doubted{s.find("Fence").ID, fencing.Doubt{Hit: "n3"}})
	case "done": // REQUEST [error=TEXT] [still-off=TEXT] [power=on|off]
		done := Done{ID: s.find(a[""]).ID, Devices: s.devices, StillOff: a["still-off"], Power: fencing.Outcome(a["power"])}
		if a["error"] != "" {
			done.Err = errors.New(a["error"])
		}
		s.step(done)
	case "pending-off":
		target, until := s.loop.PendingOff()
		s.print("PendingOff", fields("target", target, "for", until.Sub(s.in.Now)))
	case "devices":
		s.setDevices(a)
	default:
		s.change(command, a)
		if a["unseen"] == "" {
			s.step(Changed{})
		}
	}
}

// change changes the state or the view. The target is n2 unless another is named.
func (s *story) change(command string, a args) {
	next := *s.in.State
	s.in.State = &next
	v, me, target := &s.in.View, next.Nodes["n1"], cmp.Or(a[""], "n2")
	executor, daemon := cmp.Or(a["executor"], "n1"), uint64(a.number("daemon"))
	switch command {
	case "order-fencing":
		next.Fencing[target] = &state.Fencing{
			ID: cmp.Or(a["id"], "f1"), Target: target, Boot: uint64(a.number("boot")), Action: cmp.Or(a["action"], "reboot"),
			Attempt: a.number("attempt"), Running: true, Executor: executor, Incarnation: daemon,
		}
	case "order-power-on":
		next.Waking = map[string]*state.Waking{target: {Target: target, Boot: 1, Attempt: a.number("attempt"), Running: true, Executor: executor, Incarnation: daemon}}
	case "order-unfencing":
		me.Unfencing = state.Unfencing{Running: true, Attempt: a.number("attempt"), Incarnation: daemon}
	case "log-has-receipt":
		next.FenceLog = append(next.FenceLog, state.FenceRecord{ID: next.Fencing[target].ID, OK: true, Executor: executor})
		delete(next.Fencing, target)
	case "confirmed-by-hand":
		next.Nodes[target] = &state.Node{Name: target, Phase: state.PhaseDown, Fenced: true, Boot: 1}
		next.FenceLog = append(next.FenceLog, state.FenceRecord{Target: target, Boot: 1, OK: true, Receipt: &fencing.Receipt{Class: fencing.Manual}})
	case "new-configuration":
		next.Config.Version++
	case "log-entry":
		next.Index++
	case "self-fenced":
		me.Phase, me.Fenced, me.Boot = state.PhaseDown, true, uint64(a.number("boot"))
	case "lease-lost": // RESOURCES that must stop
		protected := map[string]bool{}
		for _, name := range strings.FieldsFunc(a[""], func(r rune) bool { return r == ',' }) {
			protected[name] = true
		}
		s.in.Unleased = func() map[string]bool { return protected }
	case "lease-expired":
		me.Watchdog = state.Watchdog{Lease: true, Expired: true}
	case "watchdog-lease":
		me.Watchdog.Lease, s.devices.List[0].Agent = true, "watchdog"
	case "vote-suspended":
		v.Members[0].Rests = true
	case "no-members":
		for name, n := range next.Nodes {
			next.Nodes[name] = &state.Node{Name: name, Phase: state.PhaseLost, Boot: n.Boot, Incarnation: n.Incarnation}
		}
	case "not-joined":
		v.Incarnation++
	case "running-group":
		runGroup(&next, strings.Split(a[""], ","))
	case "fencing-off":
		next.Config.Policy = &policy.Config{Options: []policy.NVSet{{Pairs: []policy.Pair{{Name: "fencing-enabled", Value: "false"}}}}}
	case "maintenance":
		next.Settings.Cluster.Maintenance = true
	case "quorum":
		v.Quorum = a[""] == "yes"
	case "others-silent": // [daemons]: their machines answer
		for i := range v.Members[1:] {
			v.Members[1+i].State, v.Members[1+i].Answers = core.StateSuspect, a[""] == "daemons"
		}
	case "takeover-right":
		v.Right = true
	case "two-voters":
		v.Members[2].Voter = false
	case "n2-lost":
		v.Members[1].State = core.StateLost
	case "n3-lost":
		v.Members[2].State = core.StateLost
	case "n2-heard":
		v.Members[1].State, v.Members[1].Boot = core.Up, uint64(a.number("boot"))
	case "n2-unconfirmed": // boot=N, or 0 if this daemon has heard nothing yet
		v.Members[1].State, v.Members[1].Boot, v.Members[1].Contact = core.Unknown, uint64(a.number("boot")), s.in.Now
	case "request-takeover": // [nth=N]: the Nth node of the other half
		v.Quorum, v.Fence = false, core.TakeoverRequest{ID: 2, Name: target, Boot: 1, After: a.number("nth") - 1}
	case "only-voter": // [boot=N] [deadtime=DURATION]
		v.Quorum, v.Boot, v.Members[1].Awaited = false, uint64(a.number("boot")), true
		next.Config.Policy = &policy.Config{
			Options:   []policy.NVSet{{Pairs: []policy.Pair{{Name: "dc-deadtime", Value: cmp.Or(a["deadtime"], "2s")}}}},
			Resources: []policy.Resource{{ID: "power", Kind: policy.Primitive, Class: "stonith"}},
		}
	case "cluster-stops":
		next.Shutdown = &state.Shutdown{}
	case "cluster-stopped":
		next.Shutdown = &state.Shutdown{Over: true}
	case "left-running":
		next.Nodes[target].Kept = []state.Kept{{Resource: "web"}}
	case "left-cleanly": // [device=TYPE]
		next.Nodes[target].Phase, next.Config.Policy.Resources[0].Type = state.PhaseDown, a["device"]
	case "n2-answers":
		v.Members[1].Awaited = false
	case "refused":
		s.in.Refuses = func(core.ID) bool { return true }
	case "no-carrier":
		s.in.CutOff = func(core.MemberView) bool { return true }
	case "leads": // and the device "power" has answered its monitor
		v.Leading, next.Answered = true, map[string]bool{"power": a["answered"] != "no", "other": true}
	case "n2-silent": // [since=DURATION]
		ago, _ := time.ParseDuration(a["since"])
		v.Members[1].Silent, v.Members[1].Contact = a[""] != "no", s.in.Now.Add(-ago)
	case "resumed":
		v.Resumed = s.in.Now
	case "n2-reported-off":
		v.Members[1].Off = true
	case "n2-joined":
		next.Nodes["n2"] = &state.Node{Name: "n2", Phase: state.PhaseMember, Boot: uint64(a.number("boot"))}
	case "others-applied":
		v.Members[1].Applied, v.Members[2].Applied = next.Index, next.Index
	case "configure-device": // [time=DURATION] [delay=NODE:DURATION]
		next.Index, next.Config.Version = next.Index+1, next.Config.Version+1
		next.Config.Policy = &policy.Config{Resources: []policy.Resource{{
			ID: "power", Kind: policy.Primitive, Class: "stonith", Type: "fence_test",
			Meta:   []policy.NVSet{{Pairs: []policy.Pair{{Name: "fence-time", Value: a["time"]}}}},
			Params: []policy.NVSet{{Pairs: []policy.Pair{{Name: "pcmk_delay_base", Value: a["delay"]}}}},
		}}}
	case "n2-reports-pending-off":
		next.Nodes["n2"].Report.Faults = fault.List{{Code: fault.PendingOff, Object: "n1"}}
	case "n2-last-heard": // ago=DURATION
		ago, _ := time.ParseDuration(a["ago"])
		v.Members[1].LastHeard = s.in.Now.Add(-ago)
	case "disk-hangs":
		v.DiskAge = core.DaemonTimeout
	case "end-request":
		v.Fence = core.TakeoverRequest{}
	default:
		s.t.Fatalf("unknown command %q", command)
	}
}

// runGroup configures a group that runs on n1.
func runGroup(s *state.State, names []string) {
	group := policy.Resource{ID: "group", Kind: policy.Group}
	s.Nodes["n2"].Phase, s.Nodes["n3"].Phase = state.PhaseDown, state.PhaseDown // or the stops wait for probes there
	s.Nodes["n1"].History = map[string]*state.ResourceHistory{}
	for _, name := range names {
		group.Children = append(group.Children, policy.Resource{ID: name, Kind: policy.Primitive, Class: "holdfast", Type: "fake"})
		s.Nodes["n1"].History[name] = &state.ResourceHistory{Class: "holdfast", Type: "fake"}
	}
	s.Config = state.Config{Version: 1, Policy: &policy.Config{Resources: []policy.Resource{group}}}
	for _, name := range names {
		*s = *state.Ended(s, "n1", policy.Action{Resource: name, HistoryID: name, Task: policy.TaskStart}, true, 1)
	}
}

// setDevices configures one device for each class in a list, named after the class.
func (s *story) setDevices(a args) {
	s.devices, s.slow = Devices{LacksSecret: map[string]bool{a["lacks-secret"]: true}}, a["slow"] != ""
	for class := range strings.SplitSeq(a[""], ",") {
		if class != "none" {
			s.devices.List = append(s.devices.List, fencing.Device{
				Name: class, Agent: "fence_test", Targets: []string{"n1", "n2", "n3"},
				Meta: map[string]string{"class": class}, Params: map[string]string{"pcmk_host_map": a["host-map"], "pcmk_delay_base": a["delay"]},
			})
		}
	}
}

// find returns the oldest running request of a type.
func (s *story) find(name string) Start {
	i := slices.IndexFunc(s.running, func(r Start) bool { return typeName(r.Request) == name })
	if i < 0 {
		s.t.Fatalf("no %s is running after:\n%s", name, s.out)
	}
	return s.running[i]
}

func (s *story) wait(duration string) {
	d, err := time.ParseDuration(duration)
	if err != nil {
		s.t.Fatal(err)
	}
	end := s.in.Now.Add(d)
	for len(s.timers) > 0 && !s.timers[0].at.After(end) {
		next := s.timers[0]
		s.timers, s.in.Now = s.timers[1:], next.at
		s.step(Done{ID: next.id})
	}
	s.in.Now = end
}

func (s *story) step(event Event) {
	var learnt []ID
	for _, effect := range s.loop.Step(s.in, event) {
		switch e := effect.(type) {
		case Start:
			if sleep, ok := e.Request.(Sleep); ok {
				s.timers = append(s.timers, timer{e.ID, s.in.Now.Add(sleep.For)})
				slices.SortStableFunc(s.timers, func(a, b timer) int { return a.at.Compare(b.at) })
			} else if _, ok := e.Request.(LearnDevices); ok && !s.slow {
				learnt = append(learnt, e.ID)
			} else {
				s.running = append(s.running, e)
				s.print(typeName(e.Request), s.describe(e.Request))
			}
		case Cancel:
			s.print("Cancel", typeName(s.running[slices.IndexFunc(s.running, func(r Start) bool { return r.ID == e.ID })].Request))
		case Proceed:
			s.print("Proceed", fields("error", e.Err))
		}
	}
	if done, ok := event.(Done); ok {
		s.running = slices.DeleteFunc(s.running, func(r Start) bool { return r.ID == done.ID })
	}
	for _, id := range learnt {
		s.step(Done{ID: id, Devices: s.devices})
	}
}

func (s *story) print(effect, details string) {
	fmt.Fprintf(s.out, "    %v: %s\n", s.in.Now.Sub(epoch), strings.TrimSpace(effect+" "+details))
}
