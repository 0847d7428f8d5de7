package cib

import (
	"fmt"
	"io"
	"strconv"

	"github.com/holdfast-ha/holdfast/internal/lists"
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
	root.with("dc-uuid", d.Status.DC)
	if !d.ExecutionDate.IsZero() {
		root.set("execution-date", strconv.FormatInt(d.ExecutionDate.Unix(), 10))
	}
	status := root.children[len(root.children)-1]
	x := exporter{ids: newIDs(&policy.Config{})}
	for _, n := range d.Status.Nodes {
		e := x.nodeState(n)
		if d.Config.IsRemoteNode(n.Name) {
			e.set(kindAttribute, policy.KindRemote)
		}
		status.add(e)
	}
	if len(d.Status.Tickets) > 0 {
		status.add(newElement("tickets").add(lists.Map(d.Status.Tickets, ticketElement)...))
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
	e.setOptional("in_ccm", n.InCCM)
	e.setOptional("crmd", n.Online)
	e.setOptional("join", n.Join)
	e.setOptional("expected", n.Expected)
	e.with("node_fenced", n.Fenced)
	if len(n.Attributes)+len(n.Utilization) > 0 {
		transient := newElement("transient_attributes", "id", n.ID)
		transient.add(x.sets("instance_attributes", printableSets(n.Attributes), "status-"+n.Name)...)
		transient.add(x.sets("utilization", printableSets(n.Utilization), "status-"+n.Name+"-utilization")...)
		e.add(transient)
	}
	list := newElement("lrm_resources").add(lists.Map(n.History, historyElement)...)
	return e.add(newElement("lrm", "id", n.ID).add(list))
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
	return e.add(lists.Map(h.Ops, opElement)...)
}

// opElement writes what opRecord reads.
func opElement(op policy.OpRecord) *element {
	e := newElement("lrm_rsc_op")
	for _, f := range opTexts(&op) {
		if *f.value != "" {
			e.set(f.name, printable.Part(*f.value))
		}
	}
	for _, f := range opNumbers(&op) {
		if *f.value != policy.Unset && *f.value != f.absent {
			e.set(f.name, strconv.FormatInt(*f.value, 10))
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
