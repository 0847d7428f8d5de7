package replicated

import (
	"context"
	"fmt"
	"strings"
	"time"
)

// Before a database has had a primary, nothing tells which node's data counts. A node's server may
// be down or unreachable, and cloned machines even share the database's identifier. So each node says
// in an attribute whether its data folder holds a database.
//
// Invariant: unless the parameter first names a node, the first primary is the only node with data, and no other
// cluster has replicated that.

// Values of the attribute NAME-data.
const (
	withData    = "yes"
	withoutData = "no"
)

// TellData lets the other nodes know whether the data folder holds a database, for as long as there is no record.
func (i Instance) TellData(ctx context.Context) {
	if i.Cluster == nil {
		return
	}
	if primary, err := i.Primary(); err != nil || primary != "" {
		return
	}
	value := withoutData
	if i.HasData(i.Data) {
		value = withData
	}
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	if err := Mention(ctx, i.Cluster, i.Node, i.Name+"-data", value); err != nil {
		i.Log.Debug("cannot report to the cluster whether this node has data", "error", err) // so they wait
	}
}

// NotFirst is why this node may not be promoted while there is no record, or "". If the cluster has
// replicated this folder before, the record was deleted or the resource renamed, and the replicas go on.
func (i Instance) NotFirst() string {
	if first := i.Chosen(i.First); first == i.Node {
		return ""
	} else if first != "" {
		return "the first primary will be " + first
	}
	if system := MemberOf(i.Data); system != "" && i.Cluster.Attribute("", i.Known(system)) != "" {
		return ""
	} else if system != "" { // a node with newer data may not even have joined yet
		return fmt.Sprintf("this data comes from an earlier cluster, and its last primary is not known: once all nodes have joined, run 'crm resource param %s set first NODE'", i.Name)
	}
	var filled, unknown []string
	for _, n := range i.Cluster.Nodes() {
		switch said := i.Cluster.Attribute(n.Name, i.Name+"-data"); {
		case n.Name == i.Node || said == withoutData:
		case said == withData:
			filled = append(filled, n.Name)
		default:
			unknown = append(unknown, n.Name)
		}
	}
	switch {
	case len(filled) > 0:
		return fmt.Sprintf("there is also a database on %s, so no first primary is chosen: to use this node's data, run 'crm db promote %s --accept-loss --resource %s'", strings.Join(filled, ", "), i.Node, i.Name)
	case len(unknown) > 0:
		return fmt.Sprintf(`cannot choose the first primary until it is known whether there is a database on %s: wait, or set first = "NODE"`, strings.Join(unknown, ", "))
	}
	return ""
}

// BeforeFirst describes a node without data while there has been no primary.
func (i Instance) BeforeFirst() string {
	for _, n := range i.Cluster.Nodes() {
		if n.Name != i.Node && i.Cluster.Attribute(n.Name, i.Name+"-data") == withData {
			return i.Data + " is waiting for a copy of the data: no node has been primary yet"
		}
	}
	return i.Data + " holds no database, and no node has been primary yet: the first primary must have data; check the path"
}
