package core

import (
	"encoding/json"
	"slices"
	"time"
)

// Rule R1. Where two vote, the other one may have fenced this node, gone on
// alone and acknowledged what this node's log does not have. So a daemon that
// starts as one of two voters takes no part in agreement before it is let in:
//
//   - it turns out to be the only voter, by the configuration on its own disk;
//   - the leader lets it in, whatever part it has by now;
//   - the other voter lets it in, which is at work and has no fencing of this
//     node under way;
//   - all voters of its configuration wait as it does, and none of them has a
//     newer configuration without it;
//   - a person said that the others are off for ever, see TakeOver.Force.
//
// With more voters nobody goes on without a majority, unless a person says so
// (recover.go), and raft's own rules are enough as long as no disk forgets (disk.go).
// Who starts waits there as well, so that somebody can look at what its disk holds.
// It goes in when a leader lets it, or when a majority has nothing against it and every
// voter that can be heard has said so.

// PairFormat is the log's format from which on one of two voters may take over, so
// that the other one has to wait.
const PairFormat = 3

// life names one start of a member's daemon.
type life struct {
	ID          ID
	Boot        uint64
	Incarnation uint64
}

// readmitRequest is what a waiting member tells everybody that it knows.
type readmitRequest struct {
	From   life
	To     life     // as it last heard the receiver: what was said to an earlier life is void
	Since  uint64   // log index since which its configuration has these voters
	Voters []uint64 // of that configuration
	Eras   []string `json:",omitempty"`
	Disk   Disk
	Age    time.Duration // since it started
	AtWork bool          `json:",omitempty"` // it waits for nothing, and only says who it is
}

// readmission is where a member waits until it is let in.
type readmission struct {
	waiting   bool
	judged    bool // its own disk has been read up to the last commit
	commit    uint64
	others    []readmitRequest // of those who have nothing against it, the newest of each
	grantedBy ID               // who has let it in
	refused   bool             // a voter remembers more of this member's disk than is there
}

// decideReadmission decides, once the own disk has told all that it knows, whether to wait.
func (n *Node) decideReadmission() {
	if n.readmission.judged || n.applied < n.readmission.commit {
		return
	}
	n.readmission.judged = true
	n.readmission.waiting = n.pair() != 0 && n.roster.format() >= PairFormat || n.applied != 0 && !n.soleVoter() && n.roster.format() >= EraFormat
}

// otherEvenVoters are the other voters, by id, where the number of voters is even: a half of
// them is no majority, and may become one once the other half is off. There are none
// while this member does not vote, or a witness does: that one cannot be fenced.
func (n *Node) otherEvenVoters() []ID {
	v := n.conf.GetVoters()
	if len(v)%2 != 0 || len(n.conf.GetVotersOutgoing()) > 0 || !slices.Contains(v, uint64(n.self.ID)) {
		return nil
	}
	var out []ID
	for _, id := range v {
		if n.isWitness(ID(id)) {
			return nil
		}
		if ID(id) != n.self.ID {
			out = append(out, ID(id))
		}
	}
	slices.Sort(out)
	return out
}

// pair is the other one of exactly two voters, of which this member is one; 0
// if it is not so.
func (n *Node) pair() ID {
	if r := n.otherEvenVoters(); len(r) == 1 {
		return r[0]
	}
	return 0
}

// requestReadmission asks to be let in, again and again.
func (n *Node) requestReadmission() {
	if !n.readmission.waiting {
		return
	}
	for _, p := range n.det.peers {
		if n.det.talksTo(p) || n.now.Sub(p.heard) < n.cfg.SuspectTimeout {
			n.sendReadmitRequest(p)
		}
	}
}

func (n *Node) sendReadmitRequest(p *peerState) {
	n.sendJSON(p.id, msgReadmitRequest, readmitRequest{
		From: life{n.self.ID, n.boot, n.inc}, To: life{p.id, p.boot, p.incarnation},
		Since: n.roster.VotersSince, Voters: n.conf.GetVoters(), Eras: n.roster.Eras, Disk: n.disk(), Age: n.now.Sub(n.spoke), AtWork: !n.readmission.waiting,
	})
}

func (n *Node) sendJSON(to ID, kind byte, v any) {
	b, err := json.Marshal(v)
	if err != nil {
		n.fatal(err)
		return
	}
	n.emit(SendMessage{To: to, Payload: append([]byte{kind}, b...)})
}

// handleReadmitRequest answers a member that waits.
func (n *Node) handleReadmitRequest(from ID, body []byte) {
	var k readmitRequest
	if json.Unmarshal(body, &k) != nil || k.From.ID != from {
		return
	}
	switch {
	case !n.readmission.judged || n.barred(from) || n.late(k.From):
	case precedes(n.roster.Eras, k.Eras):
		n.announceEra(from)
	case !precedes(k.Eras, n.roster.Eras) && !slices.Equal(k.Eras, n.roster.Eras): // two recoveries: a person has to choose
	case !n.readmission.waiting && n.refuseReadmission(k):
	case n.readmission.waiting:
		if k.To == (life{n.self.ID, n.boot, n.inc}) {
			n.readmission.others = append(slices.DeleteFunc(n.readmission.others, func(o readmitRequest) bool { return o.From.ID == from }), k)
			n.tryReadmission()
		}
	case k.AtWork:
	case n.leads() && n.roster.Member(from) != nil, n.isPairPartner(k):
		n.takesPart(from, k.From.Boot)
		n.sendJSON(from, msgReadmit, k.From)
	default:
		if p := n.det.find(from); p != nil {
			n.sendReadmitRequest(p) // nothing speaks against it here, but others may know more
		}
	}
}

// isPairPartner says whether this member is the one that could have gone on alone, and
// has not. Either of them may not know yet that it votes.
func (n *Node) isPairPartner(k readmitRequest) bool {
	voter, _ := inConf(n.conf, k.From.ID)
	others := slices.DeleteFunc(slices.Clone(k.Voters), func(v uint64) bool { return ID(v) == k.From.ID })
	return voter && slices.Equal(others, []uint64{uint64(n.self.ID)})
}

// takesPart notes in which boot a member takes part in agreement. The right to
// take over from an earlier boot of it is void from then on.
func (n *Node) takesPart(id ID, boot uint64) {
	if boot <= n.boots[id] {
		return
	}
	n.boots[id] = boot
	if l := n.right.of(id); l.ID == id && l.Boot < boot {
		n.right = right{}
		n.changes++
	}
}

// readmitTimeouts is how long a member that starts waits for the word of one that it hears, in
// failure timeouts. Packets may get through between them, and messages not.
const readmitTimeouts = 2

// tryReadmission lets this member in when nobody speaks against it. Whoever is heard has
// to say so, for it may remember more of this member's disk than the leader. Without a
// leader's word it takes a majority. One of two waits for the other one, and both must
// wait: then nobody has gone on alone, unless one of them knows of it.
func (n *Node) tryReadmission() {
	voters, pair, agree := n.conf.GetVoters(), n.pair() != 0, 1
	withinWait := n.now.Sub(n.began) < readmitTimeouts*n.cfg.FailureTimeout
	latest := uint64(0) // configuration that a voter knows: older ones count no more
	for _, o := range n.readmission.others {
		if slices.Contains(voters, uint64(o.From.ID)) {
			latest = max(latest, o.Since)
		}
	}
	for _, v := range voters {
		if ID(v) == n.self.ID {
			continue
		}
		i := slices.IndexFunc(n.readmission.others, func(o readmitRequest) bool { return o.From.ID == ID(v) })
		switch {
		case ID(v) == n.readmission.grantedBy:
		case i < 0 && (pair && n.readmission.grantedBy == 0 || withinWait && n.hears(ID(v))):
			return // but a leader's word is enough: the other one of two may be gone for good
		case i < 0:
			continue
		case n.readmission.grantedBy != 0:
		case pair && n.readmission.others[i].AtWork:
			return
		case n.readmission.others[i].Since == latest && latest > n.roster.VotersSince && !slices.Contains(n.readmission.others[i].Voters, uint64(n.self.ID)):
			return
		}
		agree++
	}
	all := len(voters)
	if !slices.Contains(voters, uint64(n.self.ID)) {
		all++ // it may vote without knowing it
	}
	if n.readmission.grantedBy != 0 || 2*agree > all {
		n.endReadmission()
	}
}

// hears says whether a member was heard in this life, or may yet be.
func (n *Node) hears(id ID) bool {
	p := n.det.find(id)
	return p != nil && n.now.Sub(n.det.contact(p)) < n.cfg.SuspectTimeout
}

// handleReadmit takes the word of a member that is at work. It names this very life.
func (n *Node) handleReadmit(from ID, body []byte) {
	var l life
	if json.Unmarshal(body, &l) == nil && l == (life{n.self.ID, n.boot, n.inc}) {
		n.readmission.grantedBy = from
		n.tryReadmission()
	}
}

func (n *Node) endReadmission() {
	if n.readmission.waiting && !n.readmission.refused && n.recovery.then.Key == 0 {
		n.readmission.waiting, n.readmission.others, n.readmission.grantedBy = false, nil, 0
		n.changes++
	}
}
