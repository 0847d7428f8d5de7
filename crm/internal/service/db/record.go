package db

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/trait"
	"github.com/holdfast-ha/holdfast/policy"
)

// KeepsRecord says whether a resource is a database of a built-in agent.
func KeepsRecord(c *policy.Resource) bool { return trait.Database.Of(c) }

// WithRecords lists those of a configuration.
func WithRecords(config *policy.Config) (databases []*policy.Resource) {
	state.EachResource(config, func(c *policy.Resource) {
		if KeepsRecord(c) {
			databases = append(databases, c)
		}
	})
	return databases
}

// AllUnfit says whether none of some replicas would be promoted, although they have the commits. A promotion
// score that is missing may be about to come, unless the agent has also found a fault.
func AllUnfit(st *state.State, resource string, nodes []string) bool {
	return !slices.ContainsFunc(nodes, func(node string) bool {
		n := st.Nodes[node]
		return n == nil || n.Attributes["master-"+resource] != "" || lookup.DegradedOn(st, resource, node) == ""
	})
}

// CatchUpAdvice is for a replica in which its agent finds no fault.
var CatchUpAdvice = map[string]string{
	"postgres": "if this persists, see pg_stat_replication on the primary; a manually started primary does not wait for replicas",
	"mariadb":  "if this persists, run SHOW SLAVE STATUS on the replica; if the primary is idle, commit a write on it to update the status",
	"mysql":    "if this persists, run SHOW REPLICA STATUS on the replica",
	"redis":    "if this persists, run INFO replication on the replica",
}

// RecordName returns the cluster attribute that names a database's last primary.
func RecordName(c *policy.Resource) string { return c.Type + "-" + c.ID }

// ReadReplication reads the record that the built-in agents keep in an attribute of the cluster.
func ReadReplication(st *state.State, c *policy.Resource) apitypes.Replication {
	var record struct {
		Primary string
		May     []string // PostgreSQL
		With    []string // the others: NODE/RUN
		Whole   bool     // the others: those have all confirmed commits between them
	}
	if json.Unmarshal([]byte(st.Attributes[RecordName(c)]), &record) != nil {
		return apitypes.Replication{}
	}
	r := apitypes.Replication{Resource: c.ID, Primary: record.Primary, Replicas: record.May}
	if record.Whole {
		r.Replicas = confirming(st, c.ID, record.With)
	}
	r.Replicas = slices.DeleteFunc(r.Replicas, func(node string) bool {
		_, held := HeldOn(st, c.ID, node)
		return held
	})
	r.Synchronous = len(r.Replicas) > 0 && !Replicates(c, "async") && !trait.Asynchronous.Of(c)
	r.All = r.Synchronous && len(record.May) > 1
	return r
}

// TakesNoWrites says whether a node has the primary of a database, and its agent has found that no client can write.
func TakesNoWrites(st *state.State, resource, node string) bool {
	if st.Nodes[node].Attributes[resource+"-stalled"] == "" {
		return false
	}
	c := state.FindResource(st.Config.Policy, resource)
	return KeepsRecord(c) && ReadReplication(st, c).Primary == node
}

// Replicates reports whether a database's parameter replication has a value, or can get that value from a rule.
func Replicates(c *policy.Resource, mode string) bool {
	return static.Lookup(c.Params, "replication").MayBe(mode)
}

// confirming are the nodes of a record whose replicas follow the primary. The record also names
// servers that have ended; while it does, no replica is promoted, as such a one may have had the last commit.
func confirming(st *state.State, resource string, runs []string) []string {
	var nodes []string
	for _, run := range runs {
		node, id, _ := strings.Cut(run, "/")
		n := st.Nodes[node]
		if n == nil || n.Attributes[resource+"-server"] != id {
			return nil
		}
		if n.Attributes[resource+"-detached"] == "" {
			nodes = append(nodes, node)
		}
	}
	return nodes
}

// WhoMayTakeOver says why a move of a database's primary to a node is refused, or is "" if its record does not tell.
func WhoMayTakeOver(st *state.State, clone, node string) string {
	top := state.FindResource(st.Config.Policy, clone)
	if top == nil || len(top.Children) != 1 {
		return ""
	}
	c := &top.Children[0]
	switch r := ReadReplication(st, c); {
	case r.Primary == "" || r.Primary == node || slices.Contains(r.Replicas, node):
		return ""
	case len(r.Replicas) == 0:
		return "no replica may take over yet, which is normal just after a promotion: check 'crm status', and try again when it lists a replica under Replication"
	default:
		return fmt.Sprintf("only %s may take over from %s; see 'crm status' for what is wrong on %s", strings.Join(r.Replicas, " or "), r.Primary, node)
	}
}
