package policy

import "strings"

// AttrSpared is the attribute of a node that names the resources, separated by spaces,
// for whose failures it is not to be fenced. Such a failure blocks the resource there, as
// with on-fail=block, and everything else on the node goes on.
const AttrSpared = "#spared-for"

// AttrNotEmptied is the attribute of a node that names the resources, separated by spaces,
// whose on-fail=standby does not apply there. Such a failure bans the resource from the node.
const AttrNotEmptied = "#not-emptied-for"

// StandbyCause is the failure of a resource for which a node is in standby.
type StandbyCause struct {
	Node     string
	Resource string // as configured, without the number of an instance
	At       int64  // Unix seconds; 0: unknown
	Cloned   bool
}

// FenceCause is the failure of a resource for which a node is to be fenced, and for no
// other reason.
type FenceCause struct {
	Node     string
	Resource string // as configured, without the number of an instance
	At       int64  // Unix seconds; 0: unknown
	// Refused says that the failure is a stop that the agent refused for its set-up (OCF codes 2, 5 and 6), and
	// that the configuration does not ask for a fencing by on-fail.
	Refused bool
}

// response is what a failed operation leads to on this node.
func (rd *reading) response(o *OpRecord) response {
	h := rd.m.failureResponse(rd.r, o.Operation, o.IntervalMS)
	switch {
	case h == respFence && rd.n.lists(AttrSpared, rd.r):
		return respBlock
	case h == respStandby && rd.n.lists(AttrNotEmptied, rd.r):
		return respBan
	}
	return h
}

// lists says whether an attribute of the node names a resource.
func (n *node) lists(attribute string, r *resource) bool {
	for name := range strings.FieldsSeq(n.attrs[attribute]) {
		if name == r.name {
			return true
		}
	}
	return false
}

// noteFenceCause keeps what a node is to be fenced for. Of a node that is unclean for
// another reason, being lost for example, nothing is kept.
func (rd *reading) noteFenceCause() {
	m, n := rd.m, rd.n
	known := len(m.fenceCauses) > 0 && m.fenceCauses[len(m.fenceCauses)-1].Node == n.name
	if rd.handling != respFence || rd.failure == nil || n.unclean && !known {
		return
	}
	o := rd.failure
	at, _ := o.changedAt()
	refused := o.Operation == TaskStop && (o.RC == rcInvalid || o.RC == rcNotInstalled || o.RC == rcNotConfigured) &&
		m.opInfo(rd.r, opKey{TaskStop, 0}).onFail == ""
	m.fenceCauses = append(m.fenceCauses, FenceCause{Node: n.name, Resource: rd.r.name, At: at, Refused: refused})
}

// noteStandbyCause keeps what an online node is in standby for.
func (rd *reading) noteStandbyCause() {
	if rd.handling != respStandby || rd.failure == nil || !rd.n.online || rd.n.unclean {
		return
	}
	at, _ := rd.failure.changedAt()
	rd.m.standbyCauses = append(rd.m.standbyCauses, StandbyCause{Node: rd.n.name, Resource: rd.r.name, At: at, Cloned: rd.r.top.isClone()})
}
