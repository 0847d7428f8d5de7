package api

import (
	"fmt"
	"slices"

	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/internal/service/db"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// leavesNoPrimary says which database a command takes the primary from, while the replicas that go on
// running may not take over, or is "". The record decides: promotion scores follow it with a delay.
func (f *forecast) leavesNoPrimary() string {
	for _, m := range f.moves {
		c := state.FindResource(f.from.Config.Policy, m.Resource)
		if !db.KeepsRecord(c) || len(m.To) == 0 { // one that stops everywhere needs no primary
			continue
		}
		r := db.ReadReplication(f.from, c)
		if !slices.Contains(lookup.PromotedNodes(m.From), r.Primary) || slices.Contains(lookup.PromotedNodes(m.To), r.Primary) {
			continue
		}
		staying := slices.DeleteFunc(slices.Clone(r.Replicas), func(node string) bool {
			return !slices.ContainsFunc(m.To, func(p policy.Placement) bool { return p.Node == node })
		})
		managed := slices.DeleteFunc(slices.Clone(staying), func(node string) bool { return f.to.Settings.Nodes[node].Maintenance })
		if db.AllUnfit(f.from, c.ID, managed) || c.Type == "mariadb" && len(staying) < len(r.Replicas) { // MariaDB's next primary asks all of them
			return fmt.Sprintf("%s would have no primary, as no replica may take over from %s now: try again when 'crm status' names a running one under Replication, and otherwise see its warning", c.ID, r.Primary)
		}
	}
	return ""
}

// stalledWrites names the databases with strict replication that a change leaves without a replica.
func stalledWrites(st *state.State, moves []lookup.Movement) []string {
	var out []string
	for _, m := range moves {
		if c := state.FindResource(st.Config.Policy, m.Resource); db.KeepsRecord(c) && db.Replicates(c, "strict") && len(m.From) > 1 && len(m.To) == 1 {
			out = append(out, fmt.Sprintf("%s would confirm no commit until a replica is back: its replication is strict, and only the server on %s would run", c.ID, m.To[0].Node))
		}
	}
	return out
}
