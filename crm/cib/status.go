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

// history reads an <lrm_resource>: what a node remembers of one resource.
func history(e *element) policy.ResourceHistory {
	return policy.ResourceHistory{
		ID:           e.attr("id"),
		Class:        e.attr("class"),
		Provider:     e.attr("provider"),
		Type:         e.attr("type"),
		Container:    e.attr("container"),
		ShutdownLock: e.attr("shutdown-lock"),
		Ops:          lists.Map(e.all("lrm_rsc_op"), opRecord),
	}
}

// opRecord reads one remembered operation.
func opRecord(e *element) (op policy.OpRecord) {
	for _, f := range opTexts(&op) {
		*f.value = e.attr(f.name)
	}
	for _, f := range opNumbers(&op) {
		*f.value = f.absent
		if n, ok := integer(e.attr(f.name)); ok {
			*f.value = n
		}
	}
	key, _ := parseTransitionKey(e.attr("transition-key"))
	magic, ok := parseTransitionMagic(e.attr("transition-magic"))
	op.ExpectedRC, op.TransitionID, op.Decider, op.MagicOK = key.expected, magic.transition, magic.decider, ok
	return op
}

// textField ties an attribute to the text that keeps it.
type textField struct {
	name  string
	value *string
}

// opTexts are the texts of an operation, in the order of export.
func opTexts(op *policy.OpRecord) []textField {
	return []textField{
		{"id", &op.ID},
		{"operation_key", &op.Key},
		{"operation", &op.Operation},
		{"on_node", &op.OnNode},
		{"exit-reason", &op.ExitReason},
		{"migrate_source", &op.MigrateSource},
		{"migrate_target", &op.MigrateTarget},
		{"op-digest", &op.Digest},
		{"op-restart-digest", &op.RestartDigest},
		{"op-force-restart", &op.RestartParams},
		{"op-secure-digest", &op.SecureDigest},
		{"op-secure-params", &op.SecureParams},
		{"crm_feature_set", &op.FeatureSet},
	}
}

// numberField ties an attribute to the number that keeps it.
type numberField struct {
	name   string
	value  *int64
	absent int64 // the value if the attribute is missing or no number
}

// opNumbers are the numbers of an operation, in the order of export.
func opNumbers(op *policy.OpRecord) []numberField {
	return []numberField{
		{"interval", &op.IntervalMS, 0},
		{"call-id", &op.CallID, policy.Unset},
		{"rc-code", &op.RC, policy.Unset},
		{"op-status", &op.Status, policy.Unset},
		{"last-rc-change", &op.LastChange, policy.Unset},
		{"last-run", &op.LastRun, policy.Unset},
		{"exec-time", &op.ExecMS, 0},
		{"queue-time", &op.QueueMS, 0},
	}
}
