package callback

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// operations lists what nodes remember of their operations on resources, one a line. An agent
// that waits for a node to become quiet looks at the last word: "pending" is under way.
func (r *resourceCall) operations(ctx context.Context) error {
	st, err := r.daemon.Status(ctx)
	if err != nil {
		return err
	}
	all, err := r.daemon.StateAsAllowed(ctx)
	if err != nil {
		return err
	}
	roles := map[string]policy.Role{}
	known := resourcesOf(st)
	for _, p := range st.Placement {
		if name := known.name(p.Resource); roles[name] == "" || p.Role != policy.RoleStopped {
			roles[name] = p.Role
		}
	}
	only := state.BaseName(r.resource)
	for _, n := range all.Status(st.Cluster.Leader, st.Cluster.Quorum).Nodes {
		if r.node != "" && n.Name != r.node {
			continue
		}
		for _, h := range n.History {
			if only != "" && state.BaseName(h.ID) != only {
				continue
			}
			agent := agents.Spec{Class: h.Class, Provider: h.Provider, Type: h.Type}
			role := cmp.Or(roles[h.ID], policy.RoleStopped)
			for _, op := range h.Ops {
				fmt.Fprintf(r.out, "%s\t(%s):\t %s: %s\n", h.ID, agent, role, operation(h.ID, n.Name, op))
			}
		}
	}
	return nil
}

// operation is "db_start_0 (node=n1, call=7, rc=0, last-rc-change=…, exec=115ms): complete".
func operation(resource, node string, op policy.OpRecord) string {
	key := cmp.Or(op.Key, fmt.Sprintf("%s_%s_%d", resource, op.Operation, op.IntervalMS))
	parts := []string{"node=" + node}
	if op.CallID > 0 {
		parts = append(parts, fmt.Sprintf("call=%d", op.CallID))
	}
	if op.RC != policy.Unset {
		parts = append(parts, fmt.Sprintf("rc=%d", op.RC))
	}
	if op.LastChange > 0 {
		parts = append(parts, "last-rc-change="+stamp(time.Unix(op.LastChange, 0)), fmt.Sprintf("exec=%dms", op.ExecMS))
	}
	return fmt.Sprintf("%s (%s): %s", key, strings.Join(parts, ", "), ending(op.Status))
}

// ending is how an operation ended, in one word at the end of the line.
func ending(status int64) string {
	words := map[int64]string{
		policy.OpPending: "pending", policy.OpDone: "complete", policy.OpCancelled: "Cancelled", policy.OpTimeout: "Timed Out",
		policy.OpNotSupported: "NOT SUPPORTED", policy.OpNotInstalled: "Not installed",
	}
	return cmp.Or(words[status], "Error")
}
