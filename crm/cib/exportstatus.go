package cib

import (
	"fmt"
	"io"
	"strconv"

	printable "github.com/holdfast-ha/holdfast/internal/plain"
	"github.com/holdfast-ha/holdfast/policy"
)

// ExportWithStatus is Export with the status, so that tools which decide on a CIB see which
// nodes are up and what runs where.
func (d *Document) ExportWithStatus(w io.Writer) error {
	root := d.tree()
	if d.Status == nil {
		return root.write(w)
	}
	root.set("have-quorum", strconv.FormatBool(d.Status.Quorum))
	if d.Status.DC != "" {
		root.set("dc-uuid", d.Status.DC)
	}
	if !d.ExecutionDate.IsZero() {
		root.set("execution-date", strconv.FormatInt(d.ExecutionDate.Unix(), 10))
	}
	status := root.children[len(root.children)-1]
	x := exporter{ids: newIDs(&policy.Config{})}
	for _, n := range d.Status.Nodes {
		status.add(x.nodeState(n))
	}
	if len(d.Status.Tickets) > 0 {
		tickets := newElement("tickets")
		for _, t := range d.Status.Tickets {
			tickets.add(ticketElement(t))
		}
		status.add(tickets)
	}
	return root.write(w)
}

func ticketElement(t policy.TicketState) *element {
	e := newElement("ticket_state", "id", t.ID)
	e.set("granted", strconv.FormatBool(t.Granted))
	e.set("standby", strconv.FormatBool(t.Standby))
	if t.LastGranted >= 0 {
		e.set("last-granted", strconv.FormatInt(t.LastGranted, 10))
	}
	for _, p := range t.Attributes {
		e.set(p.Name, p.Value)
	}
	return e
}

func (x *exporter) nodeState(n policy.NodeState) *element {
	e := newElement("node_state", "id", n.ID, "uname", n.Name)
	if n.Remote {
		e.set("remote_node", "true")
	}
	for _, a := range []struct {
		name  string
		value *string
	}{{"in_ccm", n.InCCM}, {"crmd", n.Online}, {"join", n.Join}, {"expected", n.Expected}} {
		if a.value != nil {
			e.set(a.name, *a.value)
		}
	}
	if n.Fenced != "" {
		e.set("node_fenced", n.Fenced)
	}
	if len(n.Attributes)+len(n.Utilization) > 0 {
		transient := newElement("transient_attributes", "id", n.ID)
		transient.add(x.sets("instance_attributes", printableSets(n.Attributes), "status-"+n.Name)...)
		transient.add(x.sets("utilization", printableSets(n.Utilization), "status-"+n.Name+"-utilization")...)
		e.add(transient)
	}
	list := newElement("lrm_resources")
	for _, h := range n.History {
		list.add(historyElement(h))
	}
	lrm := newElement("lrm", "id", n.ID)
	lrm.add(list)
	e.add(lrm)
	return e
}

// printableSets are sets without what XML cannot hold: services set attributes,
// too.
func printableSets(sets []policy.NVSet) []policy.NVSet {
	out := make([]policy.NVSet, len(sets))
	for i, s := range sets {
		out[i] = s
		out[i].Pairs = make([]policy.Pair, len(s.Pairs))
		for j, p := range s.Pairs {
			p.Name, p.Value = printable.Part(p.Name), printable.Part(p.Value)
			out[i].Pairs[j] = p
		}
	}
	return out
}

func historyElement(h policy.ResourceHistory) *element {
	e := newElement("lrm_resource", "id", h.ID, "class", h.Class, "provider", h.Provider, "type", h.Type,
		"container", h.Container, "shutdown-lock", h.ShutdownLock)
	for _, op := range h.Ops {
		e.add(opElement(op))
	}
	return e
}

// opElement writes what opRecord reads.
func opElement(op policy.OpRecord) *element {
	e := newElement("lrm_rsc_op")
	for _, name := range []string{
		"id", "operation_key", "operation", "on_node", "exit-reason", "migrate_source", "migrate_target",
		"op-digest", "op-restart-digest", "op-force-restart", "op-secure-digest", "op-secure-params", "crm_feature_set",
	} {
		if text := opText(&op, name); *text != "" {
			e.set(name, printable.Part(*text))
		}
	}
	for _, name := range []string{"interval", "call-id", "rc-code", "op-status", "last-rc-change", "last-run", "exec-time", "queue-time"} {
		if n, absent := opNumber(&op, name); *n != policy.Unset && (*n != 0 || absent != 0) {
			e.set(name, strconv.FormatInt(*n, 10))
		}
	}
	key := fmt.Sprintf("0:%d:%d:%s", op.TransitionID, op.ExpectedRC, op.Decider)
	switch {
	case op.MagicOK:
		e.set("transition-key", key)
		e.set("transition-magic", fmt.Sprintf("%d:%d;%s", op.Status, op.RC, key))
	case op.ExpectedRC != policy.Unset:
		e.set("transition-key", fmt.Sprintf("0:0:%d:unknown", op.ExpectedRC))
	}
	return e
}
