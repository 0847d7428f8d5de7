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
		return none, fmt.Errorf("the cluster's attribute %s can not be read: %q", name, text)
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
		return fmt.Errorf("the cluster can not be told of the primary: %w", err)
	}
	return nil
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
