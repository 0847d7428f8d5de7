package decide

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/fault"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/jobs/jobstate"
	"github.com/holdfast-ha/holdfast/crm/internal/service/reach"
	"github.com/holdfast-ha/holdfast/crm/internal/sites/protocol"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/fencing"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// logFormat is the format of the commands in a story.
const logFormat = 11

// cluster is the real state machine with imaginary agents. It has no controller: events say when actions are carried out.
type cluster struct {
	t      testing.TB
	s      *state.State
	now    time.Time
	pieces map[string]string // of configuration, by name
	set    config.Set        // the configuration in force

	leader   string
	noQuorum bool
	needed   []string
	silent   []string
	loops    []CrashLoop

	codes   map[[3]string]int64 // what agents answer, by task, primitive and node
	running map[[2]string]int64 // what a probe finds, by history name and node
	shown   []string
	lenient bool // a refused command is no error
}

func newCluster(t testing.TB, pieces map[string]string) *cluster {
	return &cluster{
		t: t, s: state.New(), now: time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC), pieces: pieces, leader: "n1",
		codes: map[[3]string]int64{}, running: map[[2]string]int64{},
	}
}

// events are the lines of a story, by their first word. w holds the other words.
var events = map[string]func(c *cluster, w []string){
	// apply PIECE … commits these pieces as the whole configuration. set and meta take RESOURCE NAME VALUE;
	// in the value of a meta-attribute, commas stand for blanks.
	"apply": func(c *cluster, w []string) {
		var documents []config.Document
		for _, name := range w {
			documents = append(documents, config.Document{Name: name + ".hcl", Text: []byte(c.pieces[name])})
		}
		c.configure(config.NewSet(documents...), nil)
	},
	"set": func(c *cluster, w []string) { c.configure(config.SetArgument(c.set, w[0], w[1], w[2])) },
	"meta": func(c *cluster, w []string) {
		c.configure(config.SetMeta(c.set, w[0], w[1], strings.ReplaceAll(w[2], ",", " ")))
	},
	"option": func(c *cluster, w []string) { c.configure(config.SetOption(c.set, w[0], w[1])) },

	// settle carries out ready actions, except fencings, until none is left. step does so once, and begin only orders them.
	"settle": func(c *cluster, _ []string) {
		for round := 0; round < 25 && c.step(true); round++ {
		}
	},
	"step":  func(c *cluster, _ []string) { c.step(true) },
	"begin": func(c *cluster, _ []string) { c.step(false) },
	"wait":  func(c *cluster, w []string) { c.now = c.now.Add(must(time.ParseDuration(w[0]))) },

	// fails TASK PRIMITIVE NODE|* [CODE] makes an agent fail until "mended". dies and found take PRIMITIVE NODE.
	"fails": func(c *cluster, w []string) {
		c.codes[[3]string(w)] = must(strconv.ParseInt(append(w, "1")[3], 10, 64))
	},
	"mended": func(c *cluster, _ []string) { clear(c.codes) },
	"dies":   func(c *cluster, w []string) { c.dies(w[0], w[1]) },
	"found": func(c *cluster, w []string) {
		c.running[[2]string(w)] = 0
		c.apply(state.Command{Cleanup: &state.Cleanup{Resource: w[0], Node: w[1], Forget: true}})
	},
	// loses PRIMITIVE NODE COUNT is a link that goes down and comes back.
	"loses": func(c *cluster, w []string) {
		for range must(strconv.Atoi(w[2])) {
			c.dies(w[0], w[1])
			c.apply(state.Command{Cleanup: &state.Cleanup{Resource: w[0], Node: w[1], Operation: state.Noticed + "_0", Regained: true}})
			c.step(true)
		}
	},
	"loops": func(c *cluster, w []string) { c.loops = append(c.loops, CrashLoop{Resource: w[0], Node: w[1]}) },

	// These take nodes. "boot" adds or reboots a node, and "rejoin" restarts its daemon.
	"boot":   eachNode(func(c *cluster, n state.Node) { c.join(n, n.Boot+1) }),
	"rejoin": eachNode(func(c *cluster, n state.Node) { c.join(n, n.Boot) }),
	"lost":   eachNode(func(c *cluster, n state.Node) { c.apply(state.Command{Lost: &state.Lost{Node: n.Name, Boot: n.Boot}}) }),
	"leave":  eachNode(func(c *cluster, n state.Node) { c.apply(state.Command{Leave: &state.Leave{Node: n.Name}}) }),
	"left": eachNode(func(c *cluster, n state.Node) {
		d := c.decide()
		c.apply(state.Command{Left: &state.Left{Node: n.Name, Boot: n.Boot, Kept: KeptOn(d.Plan, d.Input.Config, n.Name)}})
	}),
	"fence":       eachNode(func(c *cluster, n state.Node) { c.fence(n, "") }),
	"fence-fails": eachNode(func(c *cluster, n state.Node) { c.fence(n, "no answer") }),
	"standby": eachNode(func(c *cluster, n state.Node) {
		c.apply(state.Command{SetNode: &state.SetNode{Node: n.Name, Standby: new(true)}})
	}),
	"online": eachNode(func(c *cluster, n state.Node) {
		c.apply(state.Command{SetNode: &state.SetNode{Node: n.Name, Standby: new(false)}})
	}),
	"servicing": eachNode(func(c *cluster, n state.Node) {
		c.apply(state.Command{SetNode: &state.SetNode{Node: n.Name, Maintenance: new(true)}})
	}),
	"watchdog": eachNode(func(c *cluster, n state.Node) {
		c.apply(state.Command{Watched: &state.Watched{Node: n.Name, Boot: n.Boot, Incarnation: n.Incarnation, Count: 1, TimeoutMS: 5000}})
	}),
	"leader":    func(c *cluster, w []string) { c.leader = w[0] },
	"needed":    func(c *cluster, w []string) { c.needed = w },
	"silent":    func(c *cluster, w []string) { c.silent = w },
	"no-quorum": func(c *cluster, _ []string) { c.noQuorum = true },

	// What nodes report: attribute NODE NAME VALUE, pings NODE ADDRESS RESULT, reports NODE CODE PRIMITIVE [OBJECT].
	"attribute": func(c *cluster, w []string) { c.attribute(w[0], w[1], w[2]) },
	"pings":     func(c *cluster, w []string) { c.attribute(w[0], reach.Attribute(w[1]), w[2]) },
	"reports": func(c *cluster, w []string) {
		f := fault.Fault{Code: finding.Code(w[1]), Resource: w[2], Object: strings.Join(w[3:], " "), Text: "as reported"}
		c.apply(state.Command{SetFaults: &state.SetFaults{Node: w[0], Seen: c.s.Index, Faults: append(slices.Clip(c.s.Nodes[w[0]].Report.Faults), f)}})
	},
	// delivered NODE [unusable|outdated PATH] is a node's receipt for its files.
	"delivered": func(c *cluster, w []string) {
		n := c.s.Nodes[w[0]]
		receipt := state.Receipt{Index: c.s.Index, Boot: n.Boot}
		if len(w) > 1 && w[1] == "unusable" {
			receipt.Unusable = w[2:]
		} else if len(w) > 1 {
			receipt.Faults = fault.List{{Code: fault.FileNotPlaced, Object: w[2], Text: "the disk is full"}}
		}
		c.apply(state.Command{Delivered: &state.Delivered{Node: n.Name, Incarnation: n.Incarnation, Receipt: receipt}})
	},

	// What operators ask for. These take RESOURCE [NODE].
	"stop": func(c *cluster, w []string) {
		c.setResource(state.SetResource{Resource: w[0], TargetRole: new("Stopped")})
	},
	"unmanage": func(c *cluster, w []string) { c.setResource(state.SetResource{Resource: w[0], Managed: new("false")}) },
	"maintenance": func(c *cluster, w []string) {
		if len(w) == 0 {
			c.apply(state.Command{SetCluster: &state.SetCluster{Maintenance: new(true)}})
			return
		}
		c.setResource(state.SetResource{Resource: w[0], Maintenance: new("true")})
	},
	"restart": func(c *cluster, w []string) { c.apply(state.Command{Restart: &state.Restart{Resource: w[0]}}) },
	"cleanup": func(c *cluster, w []string) { c.apply(state.Command{Cleanup: &state.Cleanup{Resource: w[0]}}) },
	"move": func(c *cluster, w []string) {
		c.apply(state.Command{StartMove: &state.Move{Resource: w[0], Node: w[1], Until: c.now.Add(time.Hour).Unix()}})
	},
	"arrived": func(c *cluster, w []string) {
		c.apply(state.Command{EndMove: &state.EndMove{Resource: w[0], Holds: true}})
	},
	"ban":    func(c *cluster, w []string) { c.rule(state.ManualRule{ID: "ban-", Score: "-INFINITY"}, w) },
	"prefer": func(c *cluster, w []string) { c.rule(state.ManualRule{ID: "prefer-", Score: "500"}, w) },
	"pin": func(c *cluster, w []string) {
		c.rule(state.ManualRule{ID: "move-", Score: "INFINITY", Expires: c.now.Add(time.Hour).Unix()}, w)
	},
	"grant": func(c *cluster, w []string) {
		c.apply(state.Command{SetTicket: &state.SetTicket{Name: w[0], Granted: new(true)}})
	},
	"revoke": func(c *cluster, w []string) {
		c.apply(state.Command{SetTicket: &state.SetTicket{Name: w[0], Granted: new(false)}})
	},
	// drill PHASE DATABASE
	"drill": func(c *cluster, w []string) {
		drill := protocol.Drill{Phase: protocol.DrillPhase(w[0]), Forks: map[string]protocol.Fork{w[1]: {}}}
		c.attribute("", state.DrillAttribute, string(must(json.Marshal(drill))))
	},

	// These edit the state, because the commands that lead there belong to other stories.
	"unconfirmed": func(c *cluster, w []string) {
		c.s.Tickets = map[string]state.Ticket{w[0]: {Granted: true, Unconfirmed: true}}
	},
	"unwatched": func(c *cluster, w []string) { c.s.Unwatched = map[string]bool{w[0]: true} },
	"doubt": func(c *cluster, w []string) { // DEVICE NODE
		c.s.FenceDoubts = append(c.s.FenceDoubts, state.FenceDoubt{Doubt: fencing.Doubt{Device: w[0]}, Target: w[1]})
	},
	"job": func(c *cluster, w []string) { // TICKET NODE [HALT]
		attempt := jobstate.Attempt{Node: w[1], Halt: strings.Join(w[2:], " ")}
		run := &jobstate.Run{Parts: []jobstate.Part{{Attempts: []jobstate.Attempt{attempt}}}}
		c.s.Jobs.Jobs = map[string]*jobstate.Job{"backup": {Spec: &jobstate.Spec{Name: "backup", Ticket: w[0]}, Active: []*jobstate.Run{run}}}
	},

	"show": func(c *cluster, w []string) { c.shown = append(c.shown, w...) },
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// eachNode makes an event for nodes. "n3..n7" is a range.
func eachNode(do func(*cluster, state.Node)) func(*cluster, []string) {
	return func(c *cluster, words []string) {
		for _, word := range words {
			from, to, _ := strings.Cut(word, "..")
			for i := must(strconv.Atoi(from[1:])); i <= must(strconv.Atoi(cmp.Or(to, from)[1:])); i++ {
				name := fmt.Sprint("n", i)
				do(c, *cmp.Or(c.s.Nodes[name], &state.Node{Name: name}))
			}
		}
	}
}

// play reads events, which are separated by line ends or semicolons. Each takes a second.
func (c *cluster) play(text string) {
	for line := range strings.SplitSeq(strings.ReplaceAll(text, ";", "\n"), "\n") {
		if w := strings.Fields(line); len(w) > 0 {
			if events[w[0]] == nil {
				c.t.Fatalf("%q is not an event", line)
			}
			c.now = c.now.Add(time.Second)
			events[w[0]](c, w[1:])
		}
	}
}

func (c *cluster) apply(command state.Command) state.Outcome {
	command.At, command.By = c.now.UnixMilli(), "story"
	data := must(command.EncodeFor(logFormat))
	var out state.Outcome
	if c.s, out = state.Apply(c.s, state.Entry{Index: c.s.Index + 1, Term: 1, Data: data}); out.Refused != nil && !c.lenient {
		c.t.Fatalf("%s: %s", data, out.Refused.Text)
	}
	return out
}

func (c *cluster) configure(set config.Set, err error) {
	if err != nil {
		c.t.Fatal(err)
	}
	decoded, diagnostics := config.Decode(set, config.Options{KnownNodes: mapkeys.Sorted(c.s.Nodes), NoLints: true})
	if err := diagnostics.Err(); err != nil {
		c.t.Fatal(err)
	}
	change := &state.SetConfig{
		Base: c.s.Config.Version, Policy: decoded.Policy, Files: config.FileSpecs(decoded.Files), Cluster: state.Cluster{Site: decoded.Cluster.Site},
	}
	change.Part(c.s)
	c.set = set
	c.apply(state.Command{SetConfig: change})
}

func (c *cluster) attribute(node, name, value string) {
	c.apply(state.Command{SetAttribute: &state.SetAttribute{Node: node, Name: name, Value: value}})
}

func (c *cluster) setResource(setting state.SetResource) {
	c.apply(state.Command{SetResource: &setting})
}

func (c *cluster) rule(r state.ManualRule, w []string) {
	r.ID, r.Resource, r.Node = r.ID+w[0]+"-"+w[1], w[0], w[1]
	c.apply(state.Command{AddRule: &r})
}

func (c *cluster) join(n state.Node, boot uint64) {
	if boot != n.Boot {
		maps.DeleteFunc(c.running, func(key [2]string, _ int64) bool { return key[1] == n.Name })
	}
	c.apply(state.Command{Join: &state.Join{Node: n.Name, Boot: boot, Incarnation: n.Incarnation + 1, Remember: true}})
}

// fence carries out a fencing, which fails if there is a failure text.
func (c *cluster) fence(n state.Node, failure string) {
	d := c.decide()
	begin := &state.FenceBegin{Target: n.Name, Boot: n.Boot, Action: policy.TaskReboot, Reason: "story", Attempt: 1}
	for _, f := range d.Plan.FenceCauses {
		if f.Node == n.Name {
			begin.Causes = append(begin.Causes, state.CauseOf(d.Input.Config, f.Resource))
		}
	}
	if c.apply(state.Command{FenceBegin: begin}).Refused != nil {
		return
	}
	end := &state.FenceEnd{ID: c.s.Fencing[n.Name].ID, Attempt: 1, Target: n.Name, Boot: n.Boot, Error: failure}
	if failure == "" {
		end.Receipt = &fencing.Receipt{Target: n.Name, Boot: n.Boot, Class: fencing.Power}
	}
	c.apply(state.Command{FenceEnd: end})
}

func (c *cluster) dies(primitive, node string) {
	n, record := c.s.Nodes[node], policy.OpRecord{RC: 7}
	if h := n.History[primitive]; h != nil {
		last, _ := h.LastRecord(primitive)
		record.TransitionID = last.TransitionID
	}
	delete(c.running, [2]string{primitive, node})
	c.apply(state.Command{Result: &state.Result{Node: node, Incarnation: n.Incarnation, Resource: primitive, Record: record}})
}

func (c *cluster) decide() *Decision {
	d := must(DecideNeeding(c.s, c.now, c.leader, !c.noQuorum, c.needed...))
	d.CrashLoops = c.loops
	return d
}

// step orders the ready actions, and reports whether there were any.
func (c *cluster) step(answer bool) (worked bool) {
	c.now = c.now.Add(time.Second)
	begin, flying := &state.Begin{Seen: c.s.Index}, InFlightKeys(c.s)
	for _, a := range c.decide().Ready {
		switch {
		case a.Task == policy.TaskOn:
			worked = c.unfence(c.s.Nodes[a.Node]) || worked
		case a.Task == policy.TaskClearFailCount, a.Task == policy.TaskDelete:
			c.apply(state.Command{Cleanup: &state.Cleanup{Resource: a.HistoryID, Node: a.Node, Forget: a.Task == policy.TaskDelete}})
			worked = true
		case a.Kind == policy.ResourceAction && !flying[a.ID]:
			begin.Ops = append(begin.Ops, state.Operation{Key: a.ID, Node: a.Node, Action: a, Class: a.Class, Provider: a.Provider, Type: a.Type, Remember: true})
		}
	}
	if len(begin.Ops) == 0 {
		return worked
	}
	begin.Seen = c.s.Index
	var results state.Results
	for _, id := range c.apply(state.Command{Begin: begin}).Ops {
		if op := c.s.Pending[id]; answer {
			results = append(results, state.Result{Op: id, Node: op.Node, Incarnation: op.Incarnation, Resource: op.Action.HistoryID, Record: c.answer(op.Action)})
		}
	}
	if len(results) > 0 {
		c.apply(state.Command{Results: &results})
	}
	return len(results) > 0
}

func (c *cluster) code(task, primitive, node string) int64 {
	return cmp.Or(c.codes[[3]string{task, primitive, node}], c.codes[[3]string{task, primitive, "*"}])
}

// answer plays the agent.
func (c *cluster) answer(a policy.Action) policy.OpRecord {
	at := [2]string{a.HistoryID, a.Node}
	found, runs := c.running[at]
	if code := c.code(a.Task, state.BaseName(a.Resource), a.Node); code != 0 {
		h := c.s.Nodes[a.Node].History[a.HistoryID]
		started := runs || h != nil && (h.Last != nil || c.s.Nodes[a.Node].Failures[a.HistoryID+"#"+StartRecord].Count > 0)
		return policy.OpRecord{RC: code, NeverRan: a.Task == policy.TaskStop && !started}
	}
	switch a.Task {
	case policy.TaskStart, policy.TaskDemote, policy.TaskMigrateFrom:
		c.running[at] = 0
	case policy.TaskPromote:
		c.running[at] = 8
	case policy.TaskStop:
		delete(c.running, at)
	case policy.TaskMonitor:
		if !runs {
			found = 7
		}
		return policy.OpRecord{RC: found}
	}
	return policy.OpRecord{}
}

// unfence lets a node in, unless the story has "fails unfence node NODE". It reports whether anything has changed.
func (c *cluster) unfence(n *state.Node) bool {
	end := &state.Unfenced{Node: n.Name, Boot: n.Boot, Incarnation: n.Incarnation, Attempt: n.Unfencing.Attempt + 1}
	if c.code("unfence", "node", n.Name) != 0 {
		end.Error = "the key was refused"
	}
	if end.Error != "" && n.Unfencing.LastError != "" {
		return false
	}
	c.apply(state.Command{Unfence: &state.Unfence{Node: n.Name, Boot: n.Boot, Incarnation: n.Incarnation, Attempt: end.Attempt, Seen: c.s.Index}})
	return c.apply(state.Command{Unfenced: end}).Refused == nil
}
