package state

import (
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/fleet/roll"
	"github.com/holdfast-ha/holdfast/crm/state/internal/tree"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// stepServiceTurn applies one step of a turn in a rollout or a rolling restart.
func (t *transition) stepServiceTurn(c *StepRoll) *Refusal {
	if len(c.Nodes) != 1 {
		return refuse(Invalid, "a rolling update of a service can change only one node at a time")
	}
	turn := t.roll().Turn(c.Nodes[0])
	if c.Work != nil {
		turn.Work = *c.Work
	}
	if (c.To == roll.Running || c.To == roll.Restoring) && t.s.TurnReadsFiles(turn) {
		return refuse(Stale, "a resource on %s is starting with the files that the rollout would replace", turn.Node)
	}
	switch t.enterStep(turn, c.To); c.To {
	case roll.Draining:
		t.setDiversions(turn, true)
		t.reorderFiles(turn) // the node must answer first, or an earlier crash would be blamed on the change
	case roll.Running:
		turn.Token, turn.Boot, turn.Tried = t.s.Index, t.s.Nodes[turn.Node].Boot, true
		t.takeBaseline(nil, nil)
		t.s.TrialParameters = t.s.ParametersToTry(turn.Node, turn.Work.Parameters)
		t.reorderFiles(turn)
		t.auditRoll(turn.Node, ": the turn of %s begins", turn.Node)
	case roll.Restarting:
		t.touch("config") // the new parameters take effect
		t.restartServices(turn)
		t.node(turn.Node).markOutdated(policy.TaskStart, turn.Work.Parameters...)
	case roll.Returning:
		t.acceptTurn(turn)
	case roll.Restoring:
		t.endTrial(turn)
	case roll.Recovering:
		t.recoverServices(turn)
	case roll.Queued, roll.Skipped:
		t.setDiversions(turn, false)
	}
	t.concludeRoll()
	return nil
}

// TurnReadsFiles reports whether a resource is starting or reloading with the files of a turn, which must then stay.
func (s *State) TurnReadsFiles(turn *roll.Turn) bool {
	return slices.ContainsFunc(s.FileSets(), func(set FileSet) bool { return set.Has(turn.Work.Files...) && s.readsFiles(turn.Node, set.Primitives) })
}

// diversionLimit bounds the bans and drains of a turn, in case a backup has captured them.
const diversionLimit = time.Hour

// setDiversions adds or removes the bans and drains of a turn. Resources that were removed meanwhile need neither.
func (t *transition) setDiversions(turn *roll.Turn, on bool) {
	limit := (diversionLimit + t.roll().DrainLimit).Milliseconds()
	for _, name := range turn.Work.Bans {
		if id := turn.BanID(name); on {
			_ = t.addRule(&ManualRule{ID: id, Resource: name, Node: turn.Node, Score: "-INFINITY", Expires: (t.c.clusterTime() + limit) / 1000})
		} else {
			_ = t.clearRules(&ClearRules{Resource: name, ID: id})
		}
	}
	for _, name := range turn.Work.Drains {
		if on || t.s.Settings.Servers[name][turn.Node].Drain.By == t.roll().Author() { // an operator may have taken the drain over
			_ = t.setServer(&SetServer{Resource: name, Server: turn.Node, Drain: &ServerDrain{On: on, Until: t.c.At + limit}})
		}
	}
}

// reorderFiles makes the node of a turn update its files. Its starts wait until it has reported.
func (t *transition) reorderFiles(turn *roll.Turn) {
	if n := t.node(turn.Node); n != nil {
		n.FilesOrdered = t.s.Index
	}
	t.touch("config")
}

// endTrial returns the node of a turn to the files and parameters that were last accepted.
func (t *transition) endTrial(turn *roll.Turn) {
	if n := t.node(turn.Node); n != nil && len(t.s.TrialParameters) > 0 && reachedRestart(turn) {
		n.markOutdated(policy.TaskStart, turn.Work.Parameters...)
	}
	t.s.TrialParameters = nil
	t.reorderFiles(turn)
}

// restartServices asks the controller to reload or restart the instances that started before the files changed.
func (t *transition) restartServices(turn *roll.Turn) {
	n := t.node(turn.Node)
	n.markOutdated(policy.TaskStart, turn.Work.Restart...)
	n.markOutdated(policy.TaskReload, turn.Work.Reload...)
	for _, instance := range mapkeys.Sorted(n.History) {
		h, name := n.History[instance], tree.BaseName(instance)
		switch last, _ := h.LastRecord(instance); {
		case h.Last == nil || failed(last):
		case h.Task(last) == policy.TaskStart && uint64(last.TransitionID) > n.FilesOrdered:
			n.clearOutdated(name)
		case slices.Contains(turn.Work.Restart, name):
			t.refresh(n, instance, policy.TaskStart)
		case slices.Contains(turn.Work.Reload, name):
			t.refresh(n, instance, policy.TaskReload)
		}
	}
}

// acceptTurn makes the new files and parameters of a node permanent.
func (t *transition) acceptTurn(turn *roll.Turn) {
	t.node(turn.Node).FilesAccepted = turn.Token
	t.acceptParameters(turn.Node)
	t.endTrial(turn)
	t.node(turn.Node).clearOutdated(turn.Work.Parameters...)
	t.setDiversions(turn, false)
}

// recoverServices clears the failures that a turn has caused, and returns its resources to the restored files.
func (t *transition) recoverServices(turn *roll.Turn) {
	if t.s.Nodes[turn.Node] == nil { // only its node block is left
		t.crashesFormat10()
		return
	}
	for _, name := range t.s.FailedInTurn(turn) {
		_ = t.cleanup(&Cleanup{Resource: name, Node: turn.Node}) // there may be nothing left to clear
	}
	if reachedRestart(turn) || t.startedInTurn(turn) {
		t.restartServices(turn)
	}
}

// startedInTurn reports whether a service may have read the new files before its restart was due, as after a reboot.
func (t *transition) startedInTurn(turn *roll.Turn) bool {
	n := t.s.Nodes[turn.Node]
	return t.c.Log >= 11 && turn.Tried && n != nil && n.Boot != turn.Boot
}

func reachedRestart(turn *roll.Turn) bool {
	_, passed := turn.TookMS[roll.Restarting]
	return passed || turn.Step == roll.Restarting
}

// FailedInTurn returns the primitives of a turn that have failed on its node since the change.
func (s *State) FailedInTurn(turn *roll.Turn) (names []string) {
	own := slices.Concat(turn.Work.Watch, turn.Work.Reload, turn.Work.Restart, turn.Work.Parameters)
	for key, f := range s.Nodes[turn.Node].Failures {
		instance, _, _ := strings.Cut(key, "#")
		if name := tree.BaseName(instance); f.Count > 0 && f.Last != s.ServiceRoll.Before.Failures[turn.Node+" "+key] && slices.Contains(own, name) {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// stopServiceRoll records a failure. If a node has to be restored, the roll stays open until it is stopped again.
func (t *transition) stopServiceRoll(why string) {
	r := t.roll()
	turn := r.Active()
	if r.Stopped == "" {
		r.Stopped = why
		t.auditRoll("", " stopped: %s", why)
		t.rejectRollout(turn, why)
		if turn != nil {
			if turn.Failed = why; r.Rollout && r.OnTrial(turn.Node) != nil {
				return
			}
		}
	}
	if turn != nil {
		t.setDiversions(turn, false)
		if t.endTrial(turn); r.Rollout && t.knownNode(turn.Node) && (slices.Contains([]roll.Step{roll.Restarting, roll.Checking, roll.Restoring}, turn.Step) || turn.Step == roll.Running && t.startedInTurn(turn)) {
			t.enterStep(turn, roll.Recovering) // the node restores its files without the roll, and its services must follow
			t.recoverServices(turn)
		}
	}
	r.Ended, r.Before = max(t.c.At, 1), roll.Baseline{}
}

// rejectRollout keeps the changes of a failed turn from other nodes, unless they were edited since. Without a turn,
// or after an abort, it rejects all pending changes.
func (t *transition) rejectRollout(turn *roll.Turn, why string) {
	r := t.roll()
	if !r.Rollout {
		return
	}
	all, files := turn == nil || r.Aborted, []string(nil)
	if turn != nil {
		files = slices.Clone(turn.Work.Files)
	}
	for _, n := range t.s.Nodes {
		if all {
			files = append(files, n.Receipt.Waiting...)
		}
	}
	tried := func(changed uint64) bool { return all || !turn.Tried || changed < turn.Token }
	for _, set := range t.s.FileSets() {
		if set.Has(files...) && tried(set.Files[0].Changed) {
			t.editSet(set, func(f *File) { f.Rejected = why })
		}
	}
	t.editParameters(func(p *OldParameters) {
		if all || slices.Contains(turn.Work.Parameters, p.Resource) && tried(p.Changed) {
			p.Rejected = why
		}
	})
}

func (t *transition) retryFiles(match func(FileSet) bool) {
	for _, set := range lists.Filter(t.s.FileSets(), match) {
		t.editSet(set, func(f *File) { f.Rejected = "" })
	}
}

// RolloutFailures returns the distinct reasons why changes are not being rolled out.
func (s *State) RolloutFailures() []string {
	all := append(lists.Map(s.Deliveries.Files, func(f File) string { return f.Rejected }), lists.Map(s.OldParameters, func(p OldParameters) string { return p.Rejected })...)
	slices.Sort(all)
	return lists.Filter(slices.Compact(all), func(why string) bool { return why != "" })
}

// steerServiceRoll aborts a service roll, or lets the leader try the rejected changes again in a new one.
func (t *transition) steerServiceRoll(c *SteerRoll) *Refusal {
	t.ofServices = true
	switch r := t.s.ServiceRoll; {
	case c.Skip != "":
		return refuse(Conflict, "roll %d (%s) cannot skip a node: put the node in maintenance instead", r.ID, r.What())
	case c.Abort && r.Stopped != "" && r.Active() != nil && t.s.TurnReadsFiles(r.Active()):
		return refuse(Conflict, "roll %d has stopped; %s will be rolled back when the start or reload in progress on that node has finished", r.ID, r.Active().Node)
	case c.Abort && r.Open():
		t.roll().Aborted = true
		t.stopServiceRoll("aborted by " + t.c.By)
	case r.Open():
		return refuse(Conflict, "roll %d is still in progress: see 'crm roll status'", r.ID)
	case c.Abort || len(t.s.RolloutFailures()) == 0:
		return refuse(Conflict, "roll %d has already finished: see 'crm roll status'", r.ID)
	case c.File != "":
		for _, set := range lists.Filter(t.s.FileSets(), func(set FileSet) bool { return set.Has(c.File) }) {
			t.editSet(set, func(f *File) { f.Rejected = "" })
			t.retryParameters(func(name string) bool { return slices.Contains(set.Primitives, name) })
		}
		t.audit(AuditRecord{}, "requested a retry of the failed rollout of %s", c.File)
	default:
		t.retryFiles(func(FileSet) bool { return true })
		t.retryParameters(func(string) bool { return true })
		t.audit(AuditRecord{}, "requested a retry of the failed rollouts")
	}
	return nil
}
