package core

import (
	"cmp"
	"slices"
	"time"
)

// judge decides whether silence makes p suspect and, on the leader, lost.
//
// The rule for "lost" (FT is the failure timeout, and probe.go says which silence counts):
//
//	silent for FT, and no live member hears it       -> lost
//	silent for FT, but a live member still hears it  -> partly reachable; the
//	    leader is advised to hand over to a voter that hears more members
//	    than itself (see Hub), so that no member need be lost
//	silent for 2 FT, and at most half of the live members, the leader among
//	    them, hear it                                -> lost
//	silent for 2 FT, but more than half hear it      -> stays partly reachable
//
// While the others are waited for, FT is at least a second.
//
// A member that has never been at work and was never heard is not declared lost:
// it was admitted, and has not started.
//
// No member is declared lost while the leader hears no majority of the voters, nor for the
// suspect timeout afterwards: after a total network outage, the first leader has not heard
// the others yet. With two voters that test is useless, so the wait starts when a member
// becomes leader, which takes the other's vote.
//
// A live member is one that the leader hears. A live member whose row is not
// settled (it has just started, or paused) may hear p without having said so:
// it delays the verdict, but not beyond 2 FT.
func (d *Detector) judge(now time.Time, p *peerState) {
	if !d.suspects(now, p) {
		return
	}
	if p.state == Up {
		p.state = StateSuspect
		d.emit(p.event(Suspect, "%s for %v", d.trouble(now, p), min(d.cfg.SuspectTimeout, now.Sub(d.contact(p)).Round(d.cfg.beat()))))
	}
	if !d.leading {
		// Only a leader's verdict counts, and the next leader gives its own.
		if p.state == StateLost {
			p.state = StateSuspect
		}
		p.partial = false
		return
	}
	silent, fresh := d.silence(now, p), !p.known && p.heard.IsZero()
	if silent < d.cfg.FailureTimeout || p.state == StateLost || fresh || now.Sub(d.majoritySince) < d.cfg.SuspectTimeout || d.mayBeOurFault(now, p) {
		return
	}
	d.verdict(now, p, silent)
}

func (d *Detector) verdict(now time.Time, p *peerState, silent time.Duration) {
	live, hearing, silentRows := d.survey(now, p)
	slow := d.cfg.slowTimeout()
	late := silent >= 2*slow
	switch {
	case p.off:
		p.state, p.partial = StateLost, false
		d.emit(p.event(Lost, "no heartbeat for %v, and the node's fence device reports that it is off", now.Sub(p.heard).Round(time.Millisecond)))
	case hearing == 0 && (silentRows == 0 || late):
		p.state, p.partial = StateLost, false
		d.emit(p.event(Lost, "no heartbeat for %v, and no other member receives the node's heartbeats", (d.cfg.FailureTimeout + now.Sub(d.contact(p)) - silent).Round(time.Millisecond)))
	case late && 2*hearing <= live:
		p.state, p.partial = StateLost, false
		d.emit(p.event(Lost, "no heartbeat for %v, and only %d of %d live members receive the node's heartbeats", 2*slow, hearing, live))
	case hearing > 0 && !p.partial && silent >= slow:
		p.partial = true
		d.emit(p.event(Partial, "no heartbeat for %v on this node, but %d of %d live members still receive the peer's heartbeats", slow, hearing, live))
	}
}

// survey asks the rows of all live members about p: how many members are live
// (this one included), how many of them hear p, and how many rows are not
// settled yet.
func (d *Detector) survey(now time.Time, p *peerState) (live, hearing, unsettled int) {
	live = 1
	for _, w := range d.peers {
		if w == p || !d.alive(now, w) {
			continue
		}
		live++
		switch {
		case w.hears(p.id):
			hearing++
		case !w.settled:
			unsettled++
		}
	}
	return live, hearing, unsettled
}

func (d *Detector) hearsMajority(now time.Time) bool {
	voters, heard := 0, 0
	if d.voter {
		voters, heard = 1, 1
	}
	for _, w := range d.peers {
		if w.voter {
			voters++
			if d.alive(now, w) {
				heard++
			}
		}
	}
	return voters <= 2 && d.leading || 2*heard > voters
}

func (d *Detector) alive(now time.Time, w *peerState) bool {
	return w.state == Up && !d.suspects(now, w)
}

func (d *Detector) suspects(now time.Time, p *peerState) bool {
	return now.Sub(d.contact(p)) >= d.cfg.SuspectTimeout || d.seemsOff(now, p)
}

func (p *peerState) hears(id ID) bool {
	s, _ := sightOf(p.row, id)
	return s.Hears
}

// sightOf finds a member in a row, which is sorted by id.
func sightOf(row []Sight, id ID) (Sight, bool) {
	i, ok := slices.BinarySearchFunc(row, id, func(s Sight, id ID) int { return cmp.Compare(s.ID, id) })
	if !ok {
		return Sight{}, false
	}
	return row[i], true
}

// Hub returns the live voter that hears more members than this one does and
// hears a member that is only partly reachable from here; 0 if there is none.
// A leader hands over to it: the hub of a broken mesh should lead.
func (d *Detector) Hub(now time.Time) ID {
	own := 0
	partial := []ID(nil)
	for _, p := range d.peers {
		if d.alive(now, p) {
			own++
		}
		if p.partial || p.stalled() { // the others have tried their streams by now
			partial = append(partial, p.id)
		}
	}
	best, most := ID(0), own
	for _, w := range d.peers {
		if !w.voter || !d.alive(now, w) || !hearsAny(w, partial) {
			continue
		}
		n := 0
		for _, s := range w.row {
			if s.Hears {
				n++
			}
		}
		if n > most {
			best, most = w.id, n
		}
	}
	return best
}

func hearsAny(w *peerState, ids []ID) bool {
	return slices.ContainsFunc(ids, w.hears)
}

// LinkView is one link of a member as this one sees it.
type LinkView struct {
	Up       bool
	RTT      time.Duration
	Loss     int    // percent of the last 64 heartbeats of the other side
	Degraded string // why other links are preferred, "" if they are not
	Priority int    // of its network; higher is preferred
	Used     bool   // messages go here; heartbeats go on all links
}

// Sighting is what the detector knows about one peer.
type Sighting struct {
	ID          ID
	State       State
	Partial     bool
	Returning   bool // lost, but a later life of it was heard since
	Boot        uint64
	Incarnation uint64
	Links       []LinkView
	LastHeard   time.Time // zero: never
	Term        uint64
	DiskAge     time.Duration
	Stalled     bool // it is heard, and counts as silent; see stall.go
}

// Sightings returns what is known about every peer, sorted by id. A member that does not
// lead adopts the given leader's verdicts on lost members and on members with which it
// exchanges no heartbeats.
func (d *Detector) Sightings(leader ID) []Sighting {
	var verdicts []Sight
	if l := d.find(leader); l != nil && l.state == Up && !d.leading {
		verdicts = l.row
	}
	count := 0
	for _, p := range d.peers {
		count += len(p.links)
	}
	links := make([]LinkView, 0, count) // of all
	out := make([]Sighting, 0, len(d.peers))
	for _, p := range d.peers {
		s := Sighting{
			ID: p.id, State: p.state, Partial: p.partial, Boot: p.boot, Incarnation: p.incarnation,
			LastHeard: p.heard, Term: p.term, DiskAge: p.diskAge, Stalled: p.stalled() && d.beating(d.lastTick, p),
			Returning: p.state == StateLost && p.boot != 0 && p.upSince.Before(p.since),
		}
		if v, ok := sightOf(verdicts, p.id); ok && p.state != Up {
			switch {
			case v.Lost:
				s.State = StateLost
			case v.Hears && !d.talksTo(p):
				s.State = Up
			}
		}
		first := len(links)
		for i := range p.links {
			l := &p.links[i]
			used := l.up && len(p.order) > 0 && p.order[0] == i
			links = append(links, LinkView{Up: l.up, RTT: l.rtt, Loss: l.quality.loss(), Degraded: l.quality.why, Priority: l.path.priority, Used: used})
		}
		s.Links = slices.Clip(links[first:])
		out = append(out, s)
	}
	return out
}

// Sees returns the state of one peer.
func (d *Detector) Sees(id ID) State {
	if p := d.find(id); p != nil {
		return p.state
	}
	return Unknown
}
