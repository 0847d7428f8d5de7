package api

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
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

// replication lists the databases that have a promoted instance, and warns of those where no replica may take over.
func (b *statusBuilder) replication(resources []policy.Resource) {
	for i := range resources {
		c := &resources[i]
		b.replication(c.Children)
		if !keepsRecord(c) {
			continue
		}
		r := readReplication(b.state, c)
		if allUnfit(b.state, c.ID, r.Replicas) {
			r.Replicas, r.Synchronous = nil, false
		}
		if slices.ContainsFunc(b.placed[c.ID], func(p policy.Placement) bool { return p.Node == r.Primary && p.Role == policy.RolePromoted }) {
			b.out.Replication = append(b.out.Replication, r)
		}
		if text := b.noTakeover(c, r); text != "" {
			b.warn("%s", text)
			b.out.NoTakeover = append(b.out.NoTakeover, text)
		}
	}
}

// keepsRecord says whether a resource is a database of a built-in agent.
func keepsRecord(c *policy.Resource) bool {
	return c != nil && c.Class == "holdfast" && (c.Type == "postgres" || c.Type == "mariadb")
}

// leavesNoPrimary says which database a command takes the primary from, while the replicas that go on
// running may not take over, or is "". The record decides: promotion scores follow it with a delay.
func (f *forecast) leavesNoPrimary() string {
	for _, m := range f.moves {
		c := state.FindResource(f.from.Config.Policy, m.Resource)
		if !keepsRecord(c) || len(m.To) == 0 { // one that stops everywhere needs no primary
			continue
		}
		r := readReplication(f.from, c)
		if !slices.Contains(promotedNodes(m.From), r.Primary) || slices.Contains(promotedNodes(m.To), r.Primary) {
			continue
		}
		staying := slices.DeleteFunc(slices.Clone(r.Replicas), func(node string) bool {
			return !slices.ContainsFunc(m.To, func(p policy.Placement) bool { return p.Node == node })
		})
		managed := slices.DeleteFunc(slices.Clone(staying), func(node string) bool { return f.to.Settings.Nodes[node].Maintenance })
		if allUnfit(f.from, c.ID, managed) || c.Type == "mariadb" && len(staying) < len(r.Replicas) { // MariaDB's next primary asks all of them
			return fmt.Sprintf("%s would have no primary, as no replica may take over from %s now: try again when 'crm status' names a running one under Replication, and otherwise see its warning", c.ID, r.Primary)
		}
	}
	return ""
}

// allUnfit says whether none of some replicas would be promoted, although they have the commits. A promotion
// score that is missing may be about to come, unless the agent has also found a fault.
func allUnfit(st *state.State, resource string, nodes []string) bool {
	return !slices.ContainsFunc(nodes, func(node string) bool {
		n := st.Nodes[node]
		return n == nil || n.Attributes["master-"+resource] != "" || degradedOn(st, resource, node) == ""
	})
}

// noTakeover says why no replica of a database may take over and what to do, or is "".
func (b *statusBuilder) noTakeover(c *policy.Resource, r Replication) string {
	roles, unmanaged, scored := map[string]policy.Role{}, map[string]bool{}, false
	for _, p := range b.placed[c.ID] {
		if n := b.state.Nodes[p.Node]; n != nil && active(p) {
			roles[p.Node], unmanaged[p.Node] = p.Role, p.Unmanaged
			scored = scored || p.Role == policy.RolePromoted || n.Attributes["master-"+c.ID] != ""
		}
	}
	switch {
	case r.Primary == "" || len(roles) == 0 || len(b.state.Nodes) < 2:
		return ""
	case roles[r.Primary] == "" && !scored:
		return fmt.Sprintf(`%s has no primary, as the replicas that run may lack what was committed on %s: %s; if that is impossible, see "The only promotable node is gone for good" in the manual`,
			c.ID, r.Primary, b.bringBack(c.ID, r.Primary))
	case roles[r.Primary] == policy.RolePromoted && !unmanaged[r.Primary] && len(r.Replicas) > 0 && !slices.ContainsFunc(r.Replicas, func(node string) bool { return !unmanaged[node] }):
		return fmt.Sprintf("no replica of %s may take over from %s until the maintenance of %s has ended", c.ID, r.Primary, strings.Join(r.Replicas, " or "))
	case roles[r.Primary] != policy.RolePromoted || len(r.Replicas) > 0:
		return ""
	}
	var why []string
	for _, node := range mapkeys.Sorted(b.state.Nodes) {
		switch {
		case node == r.Primary:
		case roles[node] == "":
			why = append(why, "none runs on "+node+" ("+b.bringBack(c.ID, node)+")")
		case degradedOn(b.state, c.ID, node) != "":
			why = append(why, "that on "+node+" is degraded (its warning has the cause)")
		case unmanaged[node]:
			why = append(why, "that on "+node+" is in maintenance, and is stopped or behind")
		default:
			why = append(why, "that on "+node+" has not caught up ("+catchUpAdvice[c.Type]+")")
		}
	}
	return fmt.Sprintf("no replica of %s may take over from %s: %s", c.ID, r.Primary, strings.Join(why, "; "))
}

// catchUpAdvice is for a replica in which its agent finds no fault.
var catchUpAdvice = map[string]string{
	"postgres": "if that lasts, see pg_stat_replication on the primary; a primary that was started by hand waits for no replica",
	"mariadb":  "if that lasts, see SHOW SLAVE STATUS there; an idle primary may need one write",
}

// bringBack says how a node gets its instance of a database again.
func (b *statusBuilder) bringBack(resource, node string) string {
	if n := b.state.Nodes[node]; n == nil || n.Phase != state.PhaseMember {
		return "bring " + node + " back"
	}
	if b.state.Settings.Nodes[node].Quarantine != "" {
		return "crm node online " + node + ", or wait: an automatic standby ends by itself after 30 s without a primary"
	}
	if slices.ContainsFunc(b.out.Nodes, func(n Node) bool { return n.Name == node && n.Standby }) {
		return "crm node online " + node
	}
	return "see crm explain " + resource + " " + node
}

// readReplication reads the record that the agents postgres and mariadb keep in an attribute of the cluster.
func readReplication(st *state.State, c *policy.Resource) Replication {
	var record struct {
		Primary string
		May     []string // PostgreSQL
		With    []string // MariaDB: NODE/RUN
		Whole   bool     // MariaDB: those have all confirmed commits between them
	}
	if json.Unmarshal([]byte(st.Attributes[c.Type+"-"+c.ID]), &record) != nil {
		return Replication{}
	}
	r := Replication{Resource: c.ID, Primary: record.Primary, Replicas: record.May}
	if record.Whole {
		r.Replicas = confirming(st, c.ID, record.With)
	}
	r.Synchronous = len(r.Replicas) > 0 && !replicates(c, "async")
	return r
}

// takesNoWrites says whether a node has the primary of a database, and its agent has found that no client can write.
func takesNoWrites(st *state.State, resource, node string) bool {
	if st.Nodes[node].Attributes[resource+"-stalled"] == "" {
		return false
	}
	c := state.FindResource(st.Config.Policy, resource)
	return keepsRecord(c) && readReplication(st, c).Primary == node
}

// replicates says whether a database's parameter replication has a value.
func replicates(c *policy.Resource, mode string) bool {
	return slices.ContainsFunc(c.Params, func(set policy.NVSet) bool {
		return slices.ContainsFunc(set.Pairs, func(p policy.Pair) bool { return p.Name == "replication" && strings.EqualFold(p.Value, mode) })
	})
}

// stalledWrites names the databases with strict replication that a change leaves without a replica.
func stalledWrites(st *state.State, moves []Movement) []string {
	var out []string
	for _, m := range moves {
		if c := state.FindResource(st.Config.Policy, m.Resource); keepsRecord(c) && replicates(c, "strict") && len(m.From) > 1 && len(m.To) == 1 {
			out = append(out, fmt.Sprintf("%s would confirm no commit until a replica is back: its replication is strict, and only the server on %s would run", c.ID, m.To[0].Node))
		}
	}
	return out
}

// confirming are the nodes of MariaDB's record whose replicas follow the primary. The record also names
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

// whoMayTakeOver says why a move of a database's primary to a node is refused, or is "" if its record does not tell.
func whoMayTakeOver(st *state.State, clone, node string) string {
	top := state.FindResource(st.Config.Policy, clone)
	if top == nil || len(top.Children) != 1 {
		return ""
	}
	c := &top.Children[0]
	switch r := readReplication(st, c); {
	case r.Primary == "" || r.Primary == node || slices.Contains(r.Replicas, node):
		return ""
	case len(r.Replicas) == 0:
		return "no replica may take over yet. After a promotion that takes some seconds: try again when 'crm status' names one under Replication, and otherwise see its warning"
	default:
		return fmt.Sprintf("only %s may take over from %s; see 'crm status' for what is wrong on %s", strings.Join(r.Replicas, " or "), r.Primary, node)
	}
}
