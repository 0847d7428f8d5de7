package core

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// View is what a member knows about the cluster at one moment.
type View struct {
	ClusterID   string
	ClusterName string
	Self        ID
	SelfName    string
	Boot        uint64
	Incarnation uint64
	Term        uint64
	Leader      ID     // 0 for nobody
	LeaderName  string // "" for nobody
	Leading     bool   // this member leads
	// Quorum says that this member is part of a majority as far as it can
	// tell: it leads (and heard a majority within an election timeout), or it
	// hears a leader. With a long failure timeout, it also outlasts their pauses; see leaderwait.go.
	Quorum bool
	// Waiting: this member has started, and takes no part in raft until it is readmitted.
	Waiting bool
	// Right: it may take over from the other one of two voters, once that one is
	// confirmed off. Fence names that one when it is time to fence it.
	Right   bool
	Fence   TakeoverRequest
	DiskAge time.Duration // of the oldest unfinished write here, 0 for none
	Applied uint64        // index of the last applied log entry
	Format  uint64        // of the log, see the constant
	Members []MemberView  // sorted by id, this member included
	Change  uint64        // grows whenever something but times and ages changed

	FailureTimeout time.Duration // in force; a large cluster has at least 1 s
	Heartbeat      time.Duration // the pause between two
	Resumed        time.Time     // the end of this member's latest pause of more than half the failure timeout

	AddressRevision uint64 // of the roster

	clock clockReading
}

// MemberView is one member in a View.
type MemberView struct {
	ID          ID
	Name        string
	Role        Role
	Voter       bool
	Witness     bool // it runs nothing, and votes where that makes the voters odd
	Observer    bool // it never votes
	Voted       bool // it has had a vote at some time
	Rests       bool // its last daemon has no vote any more, see SuspendVote
	State       State
	Partial     bool // the leader cannot reach it, others can
	Returning   bool // lost, but a later life of it was heard since
	Boot        uint64
	Incarnation uint64
	Links       []LinkView
	LastHeard   time.Time // zero for never, and for this member itself
	DiskAge     time.Duration
	Addresses   []string
	Format      uint64 // the newest of the log that it knows; 0: not heard yet

	// CutFrom names the members with which its heartbeats have passed for some seconds, but no messages.
	CutFrom []string
	// DiskHangs says that a write of it has been under way for some seconds.
	DiskHangs bool
	// Stalled says that it is heard and counts as silent all the same, for one of these two reasons.
	Stalled bool

	// Answers says that its daemon is silent, and is waited for because its machine answers.
	Answers bool
	// Unprobed says that it is up and its machine answers no probes, so a quick timeout does not apply to it.
	Unprobed bool
	// Longest is its longest silence that ended within the daemon's time and without a reboot. It is not kept on disk.
	Longest Silence
	// LastAnswer is when its machine last answered a probe.
	LastAnswer time.Time
	// Awaited says that it is a former voter, and that this member does not continue alone before it answers or is off.
	Awaited bool
	// Spare is [Peer.Spare].
	Spare []string

	// Silent says that three of its heartbeats are missing, and that its kernel has not answered a probe since.
	Silent bool
	// Off says that a [PoweredOff] report about it stands.
	Off bool
	// Applied is the index of the last applied log entry in its latest heartbeat.
	Applied uint64
	// Contact is the last proof that heartbeats passed both ways, or when this member began to watch its present
	// incarnation. For a stalled member, it is the start of the stall at the latest. Pauses of this member do not move it.
	Contact time.Time
}

// View returns what this member knows now.
func (n *Node) View() View {
	v := View{
		ClusterID: n.roster.ClusterID, ClusterName: n.roster.ClusterName, Self: n.self.ID, SelfName: n.self.Name,
		Boot: n.boot, Incarnation: n.inc, Term: n.term, Leader: n.leader, Leading: n.leads() && n.proxy.peer == 0,
		Quorum: n.led && n.proxy.peer == 0, Waiting: n.readmission.waiting, Right: n.mayGoOn(), Fence: n.takeoverRequest,
		DiskAge: n.DiskAge(), Applied: n.applied, Change: n.Changes(), Format: n.roster.format(),
		FailureTimeout: n.cfg.FailureTimeout, Heartbeat: n.cfg.beat(), Resumed: n.det.resumed, clock: n.det.clock, AddressRevision: n.roster.AddressRevision,
	}
	seen := n.det.Sightings(n.leader) // sorted by id, as the members are
	v.Members = make([]MemberView, len(n.roster.Members))
	addresses := make([]string, 0, len(n.roster.Members)) // of all
	for i := range n.roster.Members {
		m, mv := &n.roster.Members[i], &v.Members[i]
		*mv = MemberView{ID: m.ID, Name: m.Name, Role: m.Role, Voter: isVoter(n.conf, m.ID), Witness: m.Witness, Observer: m.Observer, Voted: m.Voted, Rests: n.voteSuspended(m)}
		first := len(addresses)
		located := n.book.Locate(m.Peer)
		mv.Spare = slices.Clone(located.Spare)
		addresses = append(addresses, located.Addresses...)
		mv.Addresses = slices.Clip(addresses[first:])
		if m.ID == n.self.ID {
			mv.State, mv.Boot, mv.Incarnation, mv.DiskAge = Up, n.boot, n.inc, v.DiskAge
			mv.Format, mv.Longest, mv.Applied = n.format, n.det.missed, n.applied
		} else {
			for len(seen) > 0 && seen[0].ID < m.ID {
				seen = seen[1:]
			}
			s := Sighting{}
			if len(seen) > 0 && seen[0].ID == m.ID {
				s = seen[0]
			}
			mv.State, mv.Partial, mv.Boot, mv.Incarnation = s.State, s.Partial, s.Boot, s.Incarnation
			mv.Format, mv.Returning = n.det.format(m.ID), s.Returning
			mv.Links, mv.LastHeard, mv.DiskAge = s.Links, s.LastHeard, s.DiskAge
			mv.Stalled, mv.DiskHangs = s.Stalled, s.DiskAge >= overdueAfter && s.Term != 0 && n.now.Sub(s.LastHeard) < n.cfg.SuspectTimeout
			mv.Awaited = n.readmission.waiting && !n.readmission.refused && n.awaitsFormerVoter(*m)
			if p := n.det.find(m.ID); p != nil {
				mv.Answers, mv.Longest, mv.LastAnswer = n.det.answers(n.now, p), p.longest, p.proved
				mv.Silent, mv.Off, mv.Applied, mv.Contact = p.silent, !p.reported.IsZero(), p.applied, n.det.rawContact(p)
				if p.stalled() && p.stall.since.Before(mv.Contact) {
					mv.Contact = p.stall.since
				}
				mv.Unprobed = n.cfg.quick() && p.state == Up && !p.probesPass() && n.now.Sub(p.upSince) >= 2*time.Second
			}
		}
		if m.ID == n.leader {
			v.LeaderName = m.Name
		}
	}
	n.showOverdue(&v)
	return v
}

// noteLeader records whether this member knows of a live leader. A learner has no election
// timer, so raft never tells it that the leader is gone or has stepped down; it uses the
// detector instead. A new leader's last heartbeat may predate its election.
func (n *Node) noteLeader() {
	led := n.leader != 0 && !n.det.givenUpBy(n.now, n.leader)
	switch {
	case !led:
	case n.cfg.leaderWait() > 0:
		led = !n.waitsWithoutQuorum()
	case !isVoter(n.conf, n.self.ID):
		p := n.det.find(n.leader)
		settled := n.now.Sub(n.leaderAt) >= n.cfg.SuspectTimeout
		led = p != nil && n.now.Sub(n.det.lastBeat(p)) < n.cfg.SuspectTimeout && !(p.idle && settled) && !n.det.shuns(n.now, n.leader)
	}
	if led != n.led {
		n.led = led
		n.changes++
	}
}

// Changes is the View's Change, without making a View.
func (n *Node) Changes() uint64 { return n.changes + n.det.changes }

// Roster returns a copy of the replicated membership as of the last applied entry.
func (n *Node) Roster() *Roster { return n.roster.Clone() }

// Named is the member of that name, or the zero value if there is none.
func (v View) Named(name string) MemberView {
	for _, m := range v.Members {
		if m.Name == name {
			return m
		}
	}
	return MemberView{}
}

// Voters is how many members have a vote.
func (v View) Voters() int {
	n := 0
	for _, m := range v.Members {
		if m.Voter {
			n++
		}
	}
	return n
}

// Needs says whether there would be no majority if a member was off. Of two the other one
// goes on. Half of more may do so as well (half.go), but not while one is lost already.
func (v View) Needs(name string) bool {
	left := 0
	for _, m := range v.Members {
		if m.Voter && m.State == Up && m.Name != name {
			left++
		}
	}
	voters := v.Voters()
	return 2*left <= voters && (voters != 2 || left == 0)
}

// String prints the view, one line per member, without times.
func (v View) String() string {
	var b strings.Builder
	leader := v.LeaderName
	if leader == "" {
		leader = "nobody"
	}
	fmt.Fprintf(&b, "cluster %s term %d leader %s quorum %v\n", v.ClusterName, v.Term, leader, v.Quorum)
	for _, m := range v.Members {
		fmt.Fprintf(&b, "%s %s %s boot %d incarnation %d links", m.Name, m.State, m.Role, m.Boot, m.Incarnation)
		for _, l := range m.Links {
			if l.Up {
				b.WriteString(" up")
			} else {
				b.WriteString(" down")
			}
		}
		b.WriteString("\n")
	}
	return b.String()
}
