// Package rollview summarizes the progress of a rolling change for the API, the status output and the
// dashboard. It performs no I/O.
package rollview

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/roll"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/plain"
)

// Of is the latest roll of a state, which must have one. whole adds the command's arguments, and the end of its output.
func Of(st *state.State, now time.Time, whole bool) *apitypes.RollStatus {
	return describe(st, st.Roll, now, whole)
}

// OfServices describes the latest rollout or rolling restart, or returns nil.
func OfServices(st *state.State, now time.Time) *apitypes.RollStatus {
	r := st.ServiceRoll
	if r == nil {
		return nil
	}
	out := describe(st, r, now, false)
	if out.Service, out.Resource, out.TimedOut = true, r.Restart, r.TimedOut; r.Open() { // a failed node may still be recovering
		out.State, out.Why = apitypes.RollRunning, r.Waits
	} else if r.Stopped != "" && !r.Aborted {
		out.State = apitypes.RollStopped
	}
	for i, t := range r.Turns {
		out.Nodes[i].Index = t.Token
	}
	return out
}

// serviceSteps describe the steps of a service roll.
var serviceSteps = map[roll.Step]string{
	roll.Queued: "not changed", roll.Draining: "preparing", roll.Running: "applying the change", roll.Restarting: "applying the change",
	roll.Checking: "checking health", roll.Returning: "checking health", roll.Done: "done", roll.Unneeded: "nothing to do now", roll.Skipped: "offline",
	roll.Restoring: "restoring the previous version", roll.Recovering: "previous version restored",
}

func describe(st *state.State, r *roll.Roll, now time.Time, whole bool) *apitypes.RollStatus {
	out := &apitypes.RollStatus{
		ID: r.ID, By: r.By, What: r.What(), Reboot: r.Reboots(), Drain: r.Drain, AtOnce: r.AtOnce, SettleMS: r.Settle.Milliseconds(),
		State: stateOf(r, now), Why: cmp.Or(r.Stopped, r.Waits), NotBefore: lookup.Time(r.NotBefore), Began: lookup.Time(r.Began), Ended: lookup.Time(r.Ended),
	}
	if whole && !r.Reboots() {
		out.What = plain.Line(strings.Join(r.Command, " "), 200)
	}
	for _, t := range r.Turns {
		n := apitypes.RollNode{Node: t.Node, Step: string(t.Step), Since: lookup.Time(t.Since), Failed: t.Failed, Standby: st.InStandby(t.Node)}
		if ms, over := t.TookMS[roll.Draining]; over && r.Drain && t.Tried {
			n.DrainMS = &ms
		}
		if ms, over := t.TookMS[roll.Running]; over && t.Step != roll.Running {
			n.ChangeMS = &ms
		}
		if t.Step == roll.Done {
			n.WellMS = new(t.TookMS[roll.Returning] + t.TookMS[roll.Checking])
		}
		if t.End.Result != "" && !r.Reboots() {
			if n.ExitCode, n.ChangeMS = &t.End.Code, &t.End.TookMS; whole {
				n.LastLine = plain.LastLines(t.End.Tail, 1)
			}
		}
		out.Nodes = append(out.Nodes, n)
	}
	return out
}

func stateOf(r *roll.Roll, now time.Time) apitypes.RollState {
	switch {
	case r.Aborted:
		return apitypes.RollAborted
	case !r.Open():
		return apitypes.RollDone
	case r.Stopped != "":
		return apitypes.RollStopped
	case now.UnixMilli() < r.NotBefore && len(r.In(roll.Queued)) == len(r.Turns):
		return apitypes.RollScheduled
	}
	return apitypes.RollRunning
}

// Headline says in one line how a roll stands.
func Headline(r *apitypes.RollStatus) string {
	text := fmt.Sprintf("roll %d (%s): ", r.ID, plain.Line(r.What, 40))
	if r.State == apitypes.RollScheduled {
		return text + "begins " + r.NotBefore.UTC().Format("Mon 2006-01-02 15:04 MST")
	}
	finished, skipped, now := 0, "", ""
	for _, n := range r.Nodes {
		if step := roll.Step(n.Step); step.Over() {
			if finished++; step == roll.Skipped {
				skipped += ", " + n.Node + " skipped"
			}
		} else if now == "" && n.Failed == "" && step != roll.Queued && r.State == apitypes.RollRunning {
			now = "; " + n.Node + " " + Doing(r, n)
		}
	}
	return text + fmt.Sprintf("%s, %d of %d nodes%s", r.State, finished, len(r.Nodes), skipped+now)
}

// Doing says what a node is at, or is "" if its turn is over or has failed.
func Doing(r *apitypes.RollStatus, n apitypes.RollNode) string {
	switch step := roll.Step(n.Step); {
	case step.Over() || n.Failed != "":
		return ""
	case r.Service:
		return serviceSteps[step]
	case step == roll.Queued && r.State == apitypes.RollAborted:
		return "was not reached"
	case r.State == apitypes.RollAborted:
		return "was left half done"
	case step == roll.Queued || step == roll.Draining && !r.Drain:
		return "waits for its turn"
	case step == roll.Asking:
		return "checks whether it needs a reboot"
	case step == roll.Draining:
		return "drains"
	case step == roll.Running && r.Reboot:
		return "reboots"
	case step == roll.Running:
		return "runs the command"
	case step == roll.Returning:
		return "comes back"
	}
	return "has to stay healthy"
}

// Story tells what a node has been through, and what it is at.
func Story(r *apitypes.RollStatus, n apitypes.RollNode) string {
	switch step := roll.Step(n.Step); {
	case r.Service && n.Failed == "":
		return serviceSteps[step]
	case step == roll.Restoring || step == roll.Recovering:
		return "failed, " + serviceSteps[step]
	case r.Service:
		return "failed"
	}
	var parts []string
	add := func(what string, ms *int64) {
		if ms != nil {
			parts = append(parts, fmt.Sprintf("%s %v", what, (time.Duration(*ms)*time.Millisecond).Round(100*time.Millisecond)))
		}
	}
	add("drained", n.DrainMS)
	switch {
	case r.Reboot:
		add("rebooted", n.ChangeMS)
	case n.ExitCode == nil:
		add("no result after", n.ChangeMS)
	case *n.ExitCode == 0:
		add("command ok", n.ChangeMS)
	default:
		add(fmt.Sprintf("exit code %d after", *n.ExitCode), n.ChangeMS)
	}
	add("healthy", n.WellMS)
	switch {
	case n.Failed != "":
		parts = append(parts, "failed")
	case n.Step == string(roll.Unneeded):
		parts = append(parts, "needs no reboot")
	case n.Step == string(roll.Skipped):
		parts = append(parts, "skipped")
	case n.Step != string(roll.Done):
		parts = append(parts, Doing(r, n))
	}
	if n.Standby && (Doing(r, n) == "" || r.State == apitypes.RollAborted) {
		parts = append(parts, "stays in standby")
	}
	return strings.Join(parts, ", ")
}
