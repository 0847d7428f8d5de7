package cib

import (
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/policy"
)

func (in *importer) status(root *element) *policy.Status {
	s := &policy.Status{
		Quorum:        policy.IsTrue(root.attr("have-quorum")),
		DC:            root.attr("dc-uuid"),
		NoQuorumPanic: int(whole(root, "no-quorum-panic")),
		FeatureSet:    root.attr("crm_feature_set"),
	}
	section := in.section("status")
	for _, e := range section.children {
		switch e.name {
		case "node_state":
			s.Nodes = append(s.Nodes, in.nodeState(e))
		case "tickets":
			s.Tickets = append(s.Tickets, lists.Map(e.all("ticket_state"), ticketState)...)
		default:
			in.unknown(e, section)
		}
	}
	return s
}

// ticketState reads a ticket; one that was never granted says -1.
func ticketState(e *element) policy.TicketState {
	t := policy.TicketState{
		ID:          e.attr("id"),
		Granted:     policy.IsTrue(e.attr("granted")),
		Standby:     policy.IsTrue(e.attr("standby")),
		LastGranted: -1,
		Attributes:  e.pairs("id", "granted", "standby", "last-granted"),
	}
	if _, ok := e.lookup("last-granted"); ok {
		t.LastGranted = whole(e, "last-granted")
	}
	return t
}

func (in *importer) nodeState(e *element) policy.NodeState {
	n := policy.NodeState{
		ID:       e.attr("id"),
		Name:     e.attr("uname"),
		Remote:   policy.IsTrue(e.attr("remote_node")),
		InCCM:    e.optional("in_ccm"),
		Online:   e.optional("crmd"),
		Join:     e.optional("join"),
		Expected: e.optional("expected"),
		Fenced:   e.attr("node_fenced"),
	}
	for _, c := range e.children {
		switch c.name {
		case "transient_attributes":
			n.Attributes = append(n.Attributes, in.sets(c, "instance_attributes")...)
			n.Utilization = append(n.Utilization, in.sets(c, "utilization")...)
		case "lrm":
			for _, list := range c.all("lrm_resources") {
				n.History = append(n.History, lists.Map(list.all("lrm_resource"), history)...)
			}
		default:
			in.unknown(c, e)
		}
	}
	return n
}
