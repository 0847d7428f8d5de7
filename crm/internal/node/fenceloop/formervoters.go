package fenceloop

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crm/control"
	"github.com/holdfast-ha/holdfast/crm/fencejob"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/fencing"
	"github.com/holdfast-ha/holdfast/fencing/builtin/slots"
	"github.com/holdfast-ha/holdfast/policy"
)

// formerVoter makes sure that a silent member is off before this node, the only voter on its own disk, starts
// alone. That disk may be an old copy, and the member may be running the resources.
//
// A member that is off stays off. One that is on may still be booting, or this node's network may be late,
// so it is fenced only after dc-deadtime.
type formerVoter struct {
	job
	loop     *Loop
	name     string
	begun    time.Time
	attempts int
	off      bool // the last attempt has succeeded, and may have to switch the member on
	over     bool
}

// listenFirst is how long a member has to answer before its fence devices are asked.
const listenFirst = time.Second

// longestPause bounds the pause between two attempts on a node that may be booting.
const longestPause = 10 * time.Second

// followFormerVoters starts one job for each member that the membership waits for.
func (l *Loop) followFormerVoters() {
	for _, m := range l.in.View.Members {
		if !m.Awaited {
			continue
		}
		key := "former voter " + m.Name
		if l.accepted[key] {
			continue
		}
		l.accepted[key] = true
		if n := l.in.State.Nodes[l.self]; n == nil || n.Boot == l.in.View.Boot { // this boot has joined before, so its disk is no old copy
			l.request(StartWithout{Member: m.Name}, func(Done) {})
			continue
		}
		v := &formerVoter{loop: l, name: m.Name, begun: l.in.Now}
		l.when(func() bool { return !l.in.View.Named(v.name).Awaited }, func() {
			delete(l.accepted, key)
			l.startFailure = ""
			if v.over = true; !v.off {
				l.cancel(&v.job)
			}
		})
		l.sleep(listenFirst, v.attempt)
	}
}

// SparesFormerVoter says why a former voter that is on is awaited indefinitely instead of fenced, or is "".
func SparesFormerVoter(s *state.State, member string) string {
	switch {
	case s.InMaintenance() || s.Settings.Nodes[member].Maintenance:
		return "it is in maintenance"
	case s.Shutdown != nil:
		return "the cluster was stopped"
	case s.Nodes[member] != nil && len(s.Nodes[member].Kept) > 0:
		return "it left resources running"
	case s.Nodes[member] != nil && s.Nodes[member].Phase == state.PhaseDown && !s.Nodes[member].Fenced && hasOnlySBD(s, member):
		// If it has returned in the same boot and is the only voter, it keeps running without its disks.
		return "it left cleanly, and SBD cannot fence a node that may have continued alone"
	}
	return ""
}

func hasOnlySBD(s *state.State, node string) bool {
	return !slices.ContainsFunc(s.Config.Policy.Resources, func(r policy.Resource) bool {
		return r.Class == "stonith" && state.CanTarget(&r, node) && r.Type != slots.Name
	})
}

func (v *formerVoter) attempt() {
	l, s := v.loop, v.loop.in.State
	if v.over {
		return
	}
	refuses := l.in.Refuses != nil && l.in.Refuses(l.in.View.Named(v.name).ID) // so its daemon runs, and has removed this node
	if s.Nodes[v.name] == nil || !control.FencingEnabled(s.Config.Policy) || !s.HasDeviceFor(v.name) {
		if refuses {
			l.sleep(listenFirst, v.attempt)
		} else {
			l.request(StartWithout{Member: v.name}, func(Done) {})
		}
		return
	}
	v.attempts, v.off = v.attempts+1, false
	a := &attempt{loop: l, job: &v.job, state: s, takeover: true, record: v.record, failed: v.failed, fencing: state.Fencing{
		ID: fencejob.TakeOverID(v.begun), Attempt: v.attempts, Target: v.name, Boot: max(s.Nodes[v.name].Boot, l.in.View.Named(v.name).Boot),
		Action: string(fencejob.Action(s.Config.Policy)), Reason: "it is unreachable, and may have kept running the cluster without " + l.self, Begun: l.in.Now.UnixMilli(),
	}}
	// Invariant: a member that is heard is not fenced, and a node whose own network has failed fences nobody.
	a.statusOnly = v.attempts == 1 || l.in.Now.Sub(v.begun) < control.ColdStartWait(s) || SparesFormerVoter(s, v.name) != "" || l.isUp(v.name) || refuses || l.cutOffFrom(v.name)
	if a.statusOnly {
		a.fencing.Action = string(fencing.Off)
	}
	a.start()
}

// record lets this node start. A later boot of the member proves nothing here, because that boot may act alone too.
func (v *formerVoter) record(a *attempt) {
	l, r := v.loop, *a.receipt
	if r.Class != fencing.Power {
		a.powersOn = false
		a.proceed(nil)
		v.failed(a, errors.New(r.Proof))
		return
	}
	v.off = true
	l.request(StartWithout{v.name, r.Boot}, func(Done) {
		if !a.statusOnly {
			fenced := &state.TakeOver{Reason: a.fencing.Reason, Begun: a.fencing.Begun, Receipt: r, Wakes: a.powersOn, Record: true}
			l.request(Propose{state.Command{By: l.self, TakeOver: fenced}}, func(Done) {})
		}
		a.proceed(nil)
		l.sleep(listenFirst, v.attempt) // in case the member has booted meanwhile
	})
}

func (v *formerVoter) failed(a *attempt, err error) {
	if !a.statusOnly {
		v.loop.startFailure = fmt.Sprintf("fencing of %s failed: %v", v.name, err)
	}
	a.log(Warn, "this node will not start resources until the other node responds or is confirmed off", "reason", err)
	v.loop.sleep(min(fencejob.Backoff(v.attempts), longestPause), v.attempt)
}
