package core

import "fmt"

// Agreement rests on disks that do not forget. A virtual machine that was reset to a
// snapshot, or a disk that was restored from a backup, has forgotten what it had
// confirmed. So members tell in their heartbeats what their disks hold, the others
// remember it, and one that starts is let in only if it still has that. How it comes
// back is told in era.go.
//
// What only members knew that have started themselves since is not remembered.

// Disk is what a member's disk holds of agreement: its term, and the last entry of its
// log.
type Disk struct{ Term, LastTerm, Last uint64 }

// lacks says whether a disk that once held old can not have become d. The term never
// falls. Within one term the log may lose entries of earlier terms, but from the first
// entry of that very term on it only grows.
func (d Disk) lacks(old Disk) bool {
	return d.Term < old.Term || d.Term == old.Term && old.LastTerm == old.Term && (d.LastTerm < old.LastTerm || d.Last < old.Last)
}

// disk is this member's.
func (n *Node) disk() Disk {
	hs, _, _ := n.log.InitialState()
	last, _ := n.log.LastIndex()
	term, _ := n.log.Term(last)
	return Disk{Term: hs.GetTerm(), LastTerm: term, Last: last}
}

// memory is what a voter's disk is known to have held.
type memory struct {
	Incarnation uint64
	Disk        Disk
	Applied     uint64 // and to have applied, so it was committed
}

// remember notes what is said of a voter's disk.
func (n *Node) remember(id ID, m memory) {
	voter, _ := inConf(n.conf, id)
	if old := n.disks[id]; voter && m.Incarnation >= old.Incarnation && !m.Disk.lacks(old.Disk) {
		n.disks[id] = m
	}
}

// newest is the last start of a member's daemon that anybody here has heard of.
func (n *Node) newest(id ID) uint64 {
	newest := n.disks[id].Incarnation
	if p := n.det.find(id); p != nil {
		newest = max(newest, p.incarnation)
	}
	if i, found := n.once.search(id); found {
		newest = max(newest, n.once.Proposers[i].Incarnation)
	}
	return newest
}

// late says whether a word is from an earlier life than one that was heard just now.
func (n *Node) late(who life) bool {
	p := n.det.find(who.ID)
	return p != nil && who.Incarnation < p.incarnation && n.now.Sub(p.heard) < n.cfg.SuspectTimeout
}

// forgot says what the disk of a member that has started lacks, or "". A machine that was
// reset to an old copy does not know what it had confirmed, nor whom it had voted for.
func (n *Node) forgot(k readmitRequest) string {
	old, newest := n.disks[k.From.ID], n.newest(k.From.ID)
	twice, silent := n.numberedTwice(k)
	switch {
	case k.Disk.Term == 0: // an older program does not say
		return ""
	case k.From.Incarnation < newest, twice && silent:
		return fmt.Sprintf("its disk is an old copy: this is start %d of its daemon, and start %d was seen before", k.From.Incarnation, newest)
	case (k.From.Incarnation > old.Incarnation || twice) && k.Disk.lacks(old.Disk):
		return fmt.Sprintf("its disk is an old copy: the log ends at %d in term %d, and had reached %d in term %d",
			k.Disk.Last, k.Disk.Term, old.Disk.Last, old.Disk.Term)
	}
	return ""
}

// numberedTwice says whether a member that waits is younger than the life of the same
// number that we know: the count of starts is on the disk that was reset. The packets of
// such a member are taken for copies, so it is silent though its messages arrive.
func (n *Node) numberedTwice(k readmitRequest) (twice, silent bool) {
	p := n.det.find(k.From.ID)
	if p == nil || k.From.Incarnation != p.incarnation || n.now.Sub(n.det.lastTick) > n.cfg.PauseLimit {
		return false, false // after a pause of our own, the message may be as old as that
	}
	known := n.now.Sub(latest(p.since, n.det.observing))
	return known > k.Age+n.cfg.SuspectTimeout/2, n.now.Sub(latest(p.heard, n.det.observing)) >= n.cfg.SuspectTimeout
}
