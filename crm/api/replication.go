package api

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/policy"
)

// Replication says which replicas stand behind the primary of a built-in database agent.
type Replication struct {
	Resource string `json:"resource"`
	Primary  string `json:"primary"`
	// Synchronous says that a commit waits for one of Replicas.
	Synchronous bool     `json:"synchronous"`
	Replicas    []string `json:"replicas,omitempty"` // those that may take over
}

// String is the line of the status.
func (r Replication) String() string {
	text, replicas := r.Resource+": primary on "+r.Primary, strings.Join(r.Replicas, ", ")
	switch {
	case len(r.Replicas) == 0:
		return text + ", no replica may take over"
	case !r.Synchronous:
		return fmt.Sprintf("%s, asynchronous; may take over: %s", text, replicas)
	case len(r.Replicas) == 1:
		return fmt.Sprintf("%s, synchronous replica on %s", text, replicas)
	}
	return fmt.Sprintf("%s, synchronous replicas on %s (a commit waits for one of them)", text, replicas)
}

// replication lists the databases that have a promoted instance.
func (b *statusBuilder) replication(resources []policy.Resource) {
	for i := range resources {
		c := &resources[i]
		b.replication(c.Children)
		if c.Class != "holdfast" || c.Type != "postgres" && c.Type != "mariadb" {
			continue
		}
		r := readReplication(c, b.state.Attributes[c.Type+"-"+c.ID])
		if slices.ContainsFunc(b.placed[c.ID], func(p policy.Placement) bool { return p.Node == r.Primary && p.Role == policy.RolePromoted }) {
			b.out.Replication = append(b.out.Replication, r)
		}
	}
}

// readReplication reads the record that the agents postgres and mariadb keep in an attribute of the cluster.
func readReplication(c *policy.Resource, text string) Replication {
	var record struct {
		Primary string
		May     []string // PostgreSQL
		With    []string // MariaDB: NODE/RUN
		Whole   bool     // MariaDB: those have all confirmed commits between them
	}
	if json.Unmarshal([]byte(text), &record) != nil {
		return Replication{}
	}
	r := Replication{Resource: c.ID, Primary: record.Primary, Replicas: record.May}
	for _, run := range record.With {
		if node, _, _ := strings.Cut(run, "/"); record.Whole && !slices.Contains(r.Replicas, node) {
			r.Replicas = append(r.Replicas, node)
		}
	}
	r.Synchronous = len(r.Replicas) > 0
	for _, set := range c.Params {
		for _, p := range set.Pairs {
			if p.Name == "replication" && strings.EqualFold(p.Value, "async") {
				r.Synchronous = false
			}
		}
	}
	return r
}
