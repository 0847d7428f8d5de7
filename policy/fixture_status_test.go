package policy

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/internal/mapkeys"
)

// statusLine reads a line of a fixture that changes the status.
func (f *fixture) statusLine(w []string) (err error) {
	switch w[0] {
	case "now":
		f.now, err = time.Parse(time.DateTime, strings.Join(w[1:], " "))
	case "careful":
		f.st.Careful = true
	case "no":
		f.st.Quorum = false
	case "panic":
		f.st.NoQuorumPanic = 1
	case "leader":
		f.st.DC = w[1]
	case "nodes":
		for _, n := range w[1:] {
			f.node(n, "online", nil)
		}
	case "node":
		f.node(w[1], w[2], nameValues(w[3:]))
	case "membership":
		f.membership(f.state(w[1]), nameValues(w[2:]))
	case "attribute":
		f.attribute(w[1], w[2:]...)
	case "spared":
		f.attribute(w[1], AttrSpared+"="+strings.Join(w[2:], " "))
	case "access":
		f.attribute(w[1], AttrUnfencingKnown+"=true", map[string]string{
			"yes": AttrUnfenced + "=1767268000", "no": AttrUnfenced + "=0", "outdated": AttrUnfencedBefore + "=true", "refused": AttrUnfencingFailed + "=true",
		}[w[2]])
	case "without":
		f.state(w[1]).Without = w[2:]
	case "interrupted":
		f.state(w[1]).Interrupted = w[2:]
	case "granted", "revoked":
		last := w[len(w)-1]
		f.st.Tickets = slices.DeleteFunc(f.st.Tickets, func(t TicketState) bool { return t.ID == w[1] })
		f.st.Tickets = append(f.st.Tickets, TicketState{ID: w[1], Granted: w[0] == "granted", Standby: last == "standby", Unconfirmed: last == "unconfirmed"})
	case "unprobed":
		for _, r := range w[1:] {
			f.unprobed[r] = true
		}
	case "history":
		f.finish()
		h, options := historyOf(f.state(w[2]), w[1], nil), nameValues(w[3:])
		h.ShutdownLock, h.Reload, h.Container = attr(options, "locked"), IsTrue(attr(options, "reload")), attr(options, "container")
	case "settle":
		for range 4 {
			if !f.perform(-1, "") {
				break
			}
		}
	case "perform":
		var count int
		count, err = strconv.Atoi(w[1])
		f.perform(count, strings.Join(w[2:], " "))
	default:
		err = fmt.Errorf("%q is no word of a fixture", w[0])
	}
	return err
}

func (f *fixture) node(name, state string, options []Pair) {
	n := f.configuredNode(name)
	n.Kind, n.Score = cmp.Or(attr(options, "kind"), n.Kind), cmp.Or(attr(options, "score"), n.Score)
	n.Type = cmp.Or(attr(options, "type"), n.Type)
	if state == "unseen" {
		return
	}
	s := f.state(name)
	s.InCCM, s.Online, s.Join, s.Expected = new("true"), new("online"), new("member"), new("member")
	switch state {
	case "lost":
		s.InCCM, s.Online = new("false"), new("offline")
	case "offline":
		s.InCCM, s.Online, s.Join, s.Expected = new("false"), new("offline"), new("down"), new("down")
	case "pending":
		s.Join = new("pending")
	case "standby", "maintenance":
		f.attribute(name, state+"=true")
	case "leaving":
		f.attribute(name, "shutdown=1767268800")
	}
}

func (f *fixture) membership(s *NodeState, words []Pair) {
	fields := map[string]**string{"in-ccm": &s.InCCM, "online": &s.Online, "join": &s.Join, "expected": &s.Expected}
	for _, p := range words {
		switch {
		case p.Name == "fenced":
			s.Fenced = p.Value
		case p.Value == "-":
			*fields[p.Name] = nil
		default:
			*fields[p.Name] = new(p.Value)
		}
	}
}

func (f *fixture) attribute(node string, words ...string) {
	s := f.state(node)
	s.Attributes = addPairs(s.Attributes, words)
}

func (f *fixture) state(name string) *NodeState {
	for i := range f.st.Nodes {
		if f.st.Nodes[i].ID == name {
			return &f.st.Nodes[i]
		}
	}
	f.st.Nodes = append(f.st.Nodes, NodeState{ID: name, Name: name})
	return &f.st.Nodes[len(f.st.Nodes)-1]
}

// events reads "start, monitor 10s failed 1, stop pending".
func (f *fixture) events(rsc, node, text string) error {
	if f.history[node] == nil {
		f.history[node] = map[string][]OpRecord{}
	}
	for e := range strings.SplitSeq(text, ",") {
		w := strings.Fields(e)
		if len(w) == 0 {
			continue
		}
		f.call++
		o := OpRecord{
			Operation: w[0], CallID: f.call, Status: OpDone, LastChange: f.now.Unix() - 3600 + f.call,
			OnNode: node, MagicOK: true, Decider: "d", TransitionID: f.call,
		}
		if err := f.event(rsc, &o, w[1:]); err != nil {
			return err
		}
		f.history[node][rsc] = append(f.history[node][rsc], o)
	}
	return nil
}

// event applies the words after the name of an operation:
//
//	10s                      the interval
//	failed [RC], timeout, pending, promoted
//	to n2, from n1           the other node of a migration
//	rc=7 expected=7 status=5 transition=3 decider=x digest=old digests-of=start reason=TEXT
//	ago=5s                   when the operation ended; the default is about an hour ago
//	ended                    a monitor that is no longer repeated
//	counted                  the node keeps the record as its last failure, and has a fail count for it
func (f *fixture) event(rsc string, o *OpRecord, w []string) error {
	numbers := map[string]*int64{"rc": &o.RC, "expected": &o.ExpectedRC, "status": &o.Status, "transition": &o.TransitionID}
	texts := map[string]*string{"decider": &o.Decider, "digest": &o.Digest, "digests-of": &o.DigestsOf, "reason": &o.ExitReason}
	for i := 0; i < len(w); i++ {
		switch name, value, _ := strings.Cut(w[i], "="); {
		case numbers[name] != nil && value == "-":
			*numbers[name] = Unset
		case numbers[name] != nil:
			*numbers[name], _ = parseInt(value)
		case texts[name] != nil:
			*texts[name] = value
		case name == "failed":
			o.RC, o.Status = 1, OpError
			if i+1 < len(w) && isDigit(w[i+1][0]) {
				i++
				o.RC, _ = parseInt(w[i])
			}
		case name == "timeout":
			o.RC, o.Status = 1, OpTimeout
		case name == "pending":
			o.RC, o.Status, o.CallID = 193, OpPending, -1
		case name == "promoted":
			o.RC, o.ExpectedRC = 8, 8
		case name == "to":
			i++
			o.MigrateSource, o.MigrateTarget = o.OnNode, w[i]
		case name == "from":
			i++
			o.MigrateSource, o.MigrateTarget = w[i], o.OnNode
		case name == "ago":
			ms, _ := parseInterval(value)
			o.LastChange = f.now.Unix() - ms/1000
		case name == "ended":
			o.Ended = true
		case name == "counted":
		default:
			ms, ok := parseInterval(name)
			if !ok {
				return fmt.Errorf("%q is no interval", name)
			}
			o.IntervalMS = ms
		}
	}
	o.ID = fmt.Sprintf("%s_%s_%d_%d", rsc, o.Operation, o.IntervalMS, f.call)
	o.Key = fmt.Sprintf("%s_%s_%d", rsc, o.Operation, o.IntervalMS)
	if slices.Contains(w, "counted") {
		o.ID = rsc + "_last_failure_0"
		count, key := "1", fmt.Sprintf("%s#%s_%d=", rsc, o.Operation, o.IntervalMS)
		if o.Operation == TaskStart || o.Operation == TaskStop {
			count = "INFINITY"
		}
		f.attribute(o.OnNode, failCountPrefix+key+count, lastFailurePrefix+key+itoa(o.LastChange))
	}
	return nil
}

// historyOf finds or adds what a node remembers under a name. r is nil for a resource that is not configured.
func historyOf(s *NodeState, id string, r *Resource) *ResourceHistory {
	i := slices.IndexFunc(s.History, func(h ResourceHistory) bool { return h.ID == id })
	if i < 0 {
		if r == nil {
			r = new(primitiveOf(id, nil))
		}
		i = len(s.History)
		s.History = append(s.History, ResourceHistory{ID: id, Class: r.Class, Provider: r.Provider, Type: r.Type})
	}
	return &s.History[i]
}

// finish moves the events into the status, and fills in their digests and the probes that nobody wrote down.
func (f *fixture) finish() {
	m := newModel(Input{Now: f.now, Config: f.cfg, Status: &Status{Quorum: true}})
	m.readOptions()
	m.readNodes()
	m.readResources()
	for _, n := range m.nodes {
		if n.remote {
			f.state(n.name).Remote = true
		}
	}
	for i := range f.st.Nodes {
		s := &f.st.Nodes[i]
		if n := m.nodeByName(s.Name); n != nil {
			m.eachPrimitive(func(r *resource) { f.finishHistory(m, r, n, s) })
		}
		for _, id := range mapkeys.Sorted(f.history[s.ID]) {
			h := historyOf(s, id, findResource(f.cfg.Resources, baseName(id)))
			h.Ops = append(h.Ops, f.history[s.ID][id]...)
		}
	}
	clear(f.history)
}

func (f *fixture) finishHistory(m *model, r *resource, n *node, s *NodeState) {
	isBundleNode := n.conn != nil && n.conn.replica != nil
	if isBundleNode && n.conn.replica.child != r || !isBundleNode && r.inContainer() {
		return
	}
	id := m.historyIDFor(r)
	ops := f.history[s.ID][id]
	if len(ops) == 0 {
		known := slices.ContainsFunc(s.History, func(h ResourceHistory) bool { return h.ID == id })
		if known || f.unprobed[id] || f.unprobed["*"] || n.excludes(r) {
			return
		}
		ops = []OpRecord{{ID: id + "_last_0", Key: id + "_monitor_0", Operation: TaskMonitor, RC: 7, ExpectedRC: 7, OnNode: s.ID, CallID: 1}}
	}
	for j := range ops {
		d := m.digestParams(r, n, opKey{ops[j].Operation, ops[j].IntervalMS})
		ops[j].Digest = cmp.Or(ops[j].Digest, d.main)
		addAgentDigests(&ops[j], r.cfg.Type, d.all)
	}
	h := historyOf(s, id, r.cfg)
	h.Ops = append(h.Ops, ops...)
	delete(f.history[s.ID], id)
}

// addAgentDigests records what the metadata of two agents says. "Reloads" needs a restart only for a new port. The
// password of "Secret" is private, and so is that of "OldSecret", whose records have an old feature set.
func addAgentDigests(o *OpRecord, agent string, params map[string]string) {
	switch agent {
	case "Reloads":
		if o.Operation == TaskStart {
			o.RestartParams, o.RestartDigest = "port", ParameterDigest(params, "port")
		}
	case "Secret", "OldSecret":
		public := maps.Clone(params)
		delete(public, "password")
		if o.FeatureSet = "3.19.0"; agent == "OldSecret" {
			o.FeatureSet = "3.0.14"
			maps.DeleteFunc(public, func(name, _ string) bool { return strings.HasPrefix(name, "pcmk_") })
		}
		o.SecureParams, o.SecureDigest = "password", parameterDigest(public)
	}
}

// perform carries out the first actions of the plan, or all of them if count is negative. The words of result
// change the outcome of the last one. It reports whether the plan had any work.
func (f *fixture) perform(count int, result string) bool {
	f.finish()
	plan, err := Decide(f.input())
	if err != nil {
		return false
	}
	for i := range plan.Actions {
		a := &plan.Actions[i]
		if a.Kind == PseudoAction || a.Task == TaskNotify || count == 0 {
			continue
		}
		s := f.state(a.Node)
		f.call++
		switch count--; {
		case a.Task == TaskOn:
			f.attribute(a.Node, AttrUnfenced+"=1767268000")
		case a.Kind != ResourceAction && s.Remote:
			s.History, s.Fenced = nil, "1"
		case a.Kind != ResourceAction:
			*s = switchedOff(a.Node)
		default:
			carryOutOn(s, a, f.call-1000, f.now.Unix()-3600+f.call)
			f.completeRecord(s, a, count == 0, result)
		}
	}
	return hasWork(plan)
}

// completeRecord adds digests to the record of an action that was just carried out, and the result if it is the last.
func (f *fixture) completeRecord(s *NodeState, a *Action, last bool, result string) {
	if slices.Contains([]string{TaskCancel, TaskClearFailCount, TaskDelete, TaskLRMDelete}, a.Task) {
		return
	}
	ops := historyOf(s, a.HistoryID, nil).Ops
	o := &ops[len(ops)-1]
	if a.Task == TaskReload {
		o.Operation = TaskStart // the record of a reload replaces that of the start
	}
	if addAgentDigests(o, a.Type, a.Params); last && result != "" {
		if err := f.event(a.HistoryID, o, strings.Fields(result)); err != nil {
			panic(err)
		}
	}
}
