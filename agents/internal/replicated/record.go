package replicated

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
)

// Recall reads a lasting attribute of the cluster that holds a record, the zero one where there is
// none yet. Each record names a primary.
func Recall[R any](c Cluster, name string, primary func(R) string) (R, error) {
	var r, none R
	text := c.Attribute("", name)
	if text == "" {
		return none, nil
	}
	if err := json.Unmarshal([]byte(text), &r); err != nil || primary(r) == "" {
		return none, fmt.Errorf("the cluster's attribute %s cannot be read: %q", name, text)
	}
	return r, nil
}

// Write returns when the cluster's log has a record.
func Write(ctx context.Context, c Cluster, name string, r any) error {
	text, err := json.Marshal(r)
	if err != nil {
		return err
	}
	if err := c.SetAttribute(ctx, "", name, string(text)); err != nil {
		return fmt.Errorf("cannot report the primary to the cluster: %w", err)
	}
	return endChoice(ctx, c, resourceOf(name))
}

// resourceOf returns the resource of a record, whose name is AGENT-RESOURCE.
func resourceOf(record string) string {
	_, resource, _ := strings.Cut(record, "-")
	return resource
}

// Record is the cluster's knowledge of a database in which any replica may acknowledge a write. [Next] maintains it.
// A run is one process of a server, written NODE/ID: a restarted server may have lost writes that it acknowledged.
type Record struct {
	Primary string   `json:"primary"`
	System  string   `json:"system"`          // identifies the database
	With    []string `json:"with,omitempty"`  // the runs that may have acknowledged writes
	Whole   bool     `json:"whole,omitempty"` // every acknowledged write is on one of them
	Data    string   `json:"data,omitempty"`  // the [Identity] of the primary's data
	End     string   `json:"end,omitempty"`   // a position that the primary has reached
}

// NodeOf returns the node of a run.
func NodeOf(run string) string { return run[:max(0, strings.LastIndexByte(run, '/'))] }

// RunOn returns the run of a node's server, or "". Fencing removes the attribute.
func (i Instance) RunOn(node string) string {
	if id := i.Cluster.Attribute(node, i.Name+"-server"); id != "" {
		return node + "/" + id
	}
	return ""
}

// Runs returns the sorted runs of the other nodes that are not known to have stopped.
func (i Instance) Runs() (all []string) {
	for _, n := range i.Cluster.Nodes() {
		if run := i.RunOn(n.Name); run != "" && n.Name != i.Node {
			all = append(all, run)
		}
	}
	slices.Sort(all)
	return all
}

// Replaceable reports whether a replica may be promoted: all servers that may have acknowledged writes still run.
func (i Instance) Replaceable(r Record) bool {
	return r.Whole && !slices.ContainsFunc(r.With, func(run string) bool { return i.RunOn(NodeOf(run)) != run })
}

// Records is the place of one resource's [Record] in the cluster's attributes.
type Records struct {
	Cluster           Cluster
	Agent, Name, Data string
}

// owner is the resource whose record applies. A renamed resource uses the record of its former name until it has
// a primary again. If servers still run under that name, the data is a copy for a second resource.
func (r Records) owner() string {
	if r.Cluster.Attribute("", r.Agent+"-"+r.Name) != "" || MemberOf(r.Data) == "" {
		return r.Name
	}
	former := Instance{Cluster: r.Cluster, Name: r.Cluster.Attribute("", r.Agent+"-system-"+MemberOf(r.Data))}
	if former.Name == "" || len(former.Runs()) > 0 {
		return r.Name
	}
	return former.Name
}

// Load returns the zero record if the database has never had a primary.
func (r Records) Load() (Record, error) {
	return Recall(r.Cluster, r.Agent+"-"+r.owner(), func(rec Record) string { return rec.Primary })
}

// Store also deletes the record of a former name, which would name an outdated primary if the rename were undone.
func (r Records) Store(ctx context.Context, rec Record) error {
	former := r.owner()
	if err := Write(ctx, r.Cluster, r.Agent+"-"+r.Name, rec); err != nil {
		return err
	}
	if err := Mention(ctx, r.Cluster, "", r.Agent+"-system-"+rec.System, r.Name); err != nil || former == r.Name {
		return err
	}
	return r.Cluster.SetAttribute(ctx, "", r.Agent+"-"+former, "")
}
