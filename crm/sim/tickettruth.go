package sim

import (
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/agents/fake"
	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/internal/sites/protocol"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/times"
	"github.com/holdfast-ha/holdfast/policy"
)

// ticketTruth follows the ticket from the operator's commands and the real outages, independently of the state.
type ticketTruth struct {
	moving bool // the operator changes the ticket at random

	granted, standby bool
	grantedAt        uint64    // log index
	alive            time.Time // when a daemon was last running
	down             bool      // all daemons were down, and none has joined since
	returned         time.Time // of the first join after that outage
	doubtful         bool      // the ticket has not been granted since that outage
	released         bool      // 'crm ticket revoke' or 'standby' would have succeeded
	fenced           bool      // the loss policy has fenced a node
}

// shortestOutage is longer than heartbeats of the old daemons count as recent.
const shortestOutage = 2 * time.Second

func (h *host) runsTicketService() bool {
	return h.up && h.agent.State(ticketService) != fake.Stopped && h.w.writes(h)
}

func (h *host) usesTicket() bool {
	for _, p := range h.processes {
		if p.end == nil && p.Job.Name == ticketJob && h.w.writes(h) {
			return true
		}
	}
	return h.runsTicketService() || h.promoted()
}

// watchOutages notes when all daemons are down.
func (w *world) watchOutages() {
	w.after(100*time.Millisecond, w.watchOutages)
	if slices.ContainsFunc(w.nodes(), func(h *host) bool { return h.daemon != nil }) {
		w.tickets.alive = w.now
	} else if w.now.Sub(w.tickets.alive) > shortestOutage {
		w.tickets.down = true
	}
}

// lookAtTicket checks I47: nothing is active under a ticket that the cluster has reported as released.
func (w *world) lookAtTicket() {
	if !w.tickets.released {
		return
	}
	if i := slices.IndexFunc(w.hosts, (*host).usesTicket); i >= 0 {
		w.violate("I47", "the ticket was reported as released, but is in use on %s", w.hosts[i].name)
	}
}

// ticketApplied follows a log entry.
func (w *world) ticketApplied(d *daemon, before, next *state.State, out state.Outcome) {
	t, c := &w.tickets, out.Command
	switch {
	case !w.opts.Tickets || c == nil:
		return
	case c.SetSite != nil && !c.SetSite.Asked:
		role := c.SetSite.Record.Role
		t.follow(&state.SetTicket{Granted: new(role == protocol.Primary || role == protocol.Releasing)}, next.Index)
		if old, _ := before.SiteRecord(); role.Switching() || old.Role.Switching() {
			t.standby = role == protocol.Releasing
		}
		w.raceWithStarts(before.Tickets[siteTicket], next.Tickets[siteTicket])
	case c.SetTicket != nil && c.SetTicket.Name == siteTicket:
		t.follow(c.SetTicket, next.Index)
		w.raceWithStarts(before.Tickets[siteTicket], next.Tickets[siteTicket])
	case c.Join != nil:
		w.checkJoin(c.Join, before, next)
	case !t.granted || t.standby || t.doubtful:
		w.checkNothingStarts(before, next, out)
	}
	if t.granted && !t.standby {
		t.released = false
	} else if !t.released && t.grantedAt > 0 {
		decision, err := decide.Decide(next, time.UnixMilli(next.Clock), d.h.name, true)
		t.released = err == nil && len(decide.TicketUsers(next, decision, siteTicket)) == 0 || w.opts.mutant.releasesAtOnce
		w.stats.Releases += count(t.released)
	}
	w.lookAtTicket()
}

func (t *ticketTruth) follow(c *state.SetTicket, index uint64) {
	if c.Granted != nil {
		if *c.Granted && !t.granted {
			t.grantedAt = index
		}
		t.granted, t.doubtful = *c.Granted, false
	}
	if c.Standby != nil {
		t.standby = *c.Standby
	}
}

// checkNothingStarts checks I46 while the ticket is revoked, in standby, or doubtful after an outage.
func (w *world) checkNothingStarts(before, next *state.State, out state.Outcome) {
	for _, id := range out.Ops {
		if a := next.Pending[id].Action; a.HistoryID == ticketService && a.Task == policy.TaskStart || a.HistoryID == replica && a.Task == policy.TaskPromote {
			w.violate("I46", "%s of %s is ordered on %s, although another site may hold the ticket", a.Task, a.HistoryID, next.Pending[id].Node)
		}
	}
	for _, run := range next.Jobs.On("") {
		if run.Job.Name == ticketJob && run.Token > before.Jobs.Token {
			w.violate("I46", "job %s is ordered on %s, although another site may hold the ticket", ticketJob, run.Node)
		}
	}
}

// checkJoin notes the end of an outage, and checks I48: the ticket stays confirmed while a healthy member survives.
func (w *world) checkJoin(j *state.Join, before, next *state.State) {
	t, joiner := &w.tickets, w.host(j.Node)
	noticed := next.Tickets[siteTicket].Changed == next.Index
	if t.down && (noticed || joiner.daemon != nil && joiner.boot == j.Boot && joiner.daemon.inc == j.Incarnation) {
		t.down, t.doubtful, t.returned = false, true, w.now
		w.stats.Outages++
	}
	if w.now.Sub(t.returned) < time.Second { // several daemons have proposed their joins before any was a member
		return
	}
	for _, h := range w.nodes() {
		n := before.Nodes[h.name]
		if noticed && w.now.After(h.blamed) && h.daemon != nil && n != nil && n.Phase == state.PhaseMember && n.Boot == h.boot && n.Incarnation == h.daemon.inc {
			w.violate("I48", "the join of %s counts as the end of an outage, although %s has kept running", j.Node, h.name)
		}
	}
}

// fencedForTicket reports whether the loss policy justifies the fencing of a member, and if so allows for its effects.
func (w *world) fencedForTicket(before *state.State, f *state.FenceBegin) bool {
	h, t := w.host(f.Target), &w.tickets
	ran := h.ran[ticketService] == f.Boot || before.Nodes[f.Target].MayRun(ticketService)
	for _, op := range before.Pending {
		ran = ran || op.Node == f.Target && op.Action.HistoryID == ticketService
	}
	if !w.opts.Tickets || w.opts.lossPolicy() != "fence" || t.granted && t.grantedAt <= f.Seen || !ran {
		return false
	}
	t.fenced, h.blamed = true, times.Later(h.blamed, w.now.Add(faultGrace))
	return true
}
