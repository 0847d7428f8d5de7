package api

import (
	"context"
	"encoding/json"
	"maps"
	"net/http"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// Only the synchronous replica of a PostgreSQL primary may take over. For a move to another one, the node attribute
// NAME-wanted asks the primary's agent to make that one synchronous. The move is weighed as if it were already,
// and begins when the agent's record says so.

// successorLimit is how long a move waits for that.
const successorLimit = 8 * time.Second

// successor is a replica that has to become synchronous before it is promoted.
type successor struct {
	database *policy.Resource
	node     string
}

// successorOf finds one, if a clone is such a database and its agent knows nothing against the node's replica.
func successorOf(st *state.State, clone, node string) (successor, bool) {
	top, n := state.FindResource(st.Config.Policy, clone), st.Nodes[node]
	if top == nil || len(top.Children) != 1 || n == nil {
		return successor{}, false
	}
	c := &top.Children[0]
	fit := n.Attributes[c.ID+"-serves"] != "" && n.Attributes[c.ID+"-hindered"] == "" && n.Attributes[c.ID+"-detached"] == ""
	next := successor{c, node}
	primary := readReplication(st, c).Primary
	return next, fit && keepsRecord(c) && c.Type == "postgres" && !replicates(c, "async") && primary != "" && primary != node && !next.ready(st)
}

// ready says whether the replica may be promoted.
func (n successor) ready(st *state.State) bool {
	node := st.Nodes[n.node]
	return node != nil && node.Attributes["master-"+n.database.ID] != "" && slices.Contains(readReplication(st, n.database).Replicas, n.node)
}

// supposed is the state in which it may.
func (n successor) supposed(st *state.State) *state.State {
	out, node := *st, *st.Nodes[n.node]
	out.Attributes, out.Nodes, node.Attributes = maps.Clone(st.Attributes), maps.Clone(st.Nodes), maps.Clone(node.Attributes)
	record, _ := json.Marshal(map[string]any{"primary": readReplication(st, n.database).Primary, "may": []string{n.node}}) // texts always can be
	out.Attributes["postgres-"+n.database.ID] = string(record)
	node.Attributes["master-"+n.database.ID] = "800"
	out.Nodes[n.node] = &node
	return &out
}

// prepareSuccessor does for a move with a lifetime, which is a rule, what one without does.
func (s *Server) prepareSuccessor(r *http.Request, m state.ManualRule) error {
	if dryRun(r) || m.Expires == 0 || !m.Pins(m.Resource) {
		return nil
	}
	st := s.backend.State()
	if next, asks := successorOf(st, cloneOf(st.Config.Policy, m.Resource), m.Node); asks {
		return s.makeSynchronous(r.Context(), next)
	}
	return nil
}

// makeSynchronous returns when the replica may be promoted. It stays synchronous without the attribute.
func (s *Server) makeSynchronous(ctx context.Context, n successor) error {
	want := func(ctx context.Context, value string) error {
		ctx, cancel := context.WithTimeout(ctx, changeLimit)
		defer cancel()
		set := &state.SetAttribute{Node: n.node, Name: n.database.ID + "-wanted", Value: value, Delete: value == ""}
		_, err := s.backend.Propose(ctx, state.Command{SetAttribute: set, By: s.backend.Self()})
		return err
	}
	if err := want(ctx, "yes"); err != nil {
		return err
	}
	defer func() { _ = want(context.WithoutCancel(ctx), "") }() // the agent removes one that stays when it stops
	wait, cancel := context.WithTimeout(ctx, successorLimit)
	defer cancel()
	for {
		changed := s.backend.Changed()
		if n.ready(s.backend.State()) {
			return nil
		}
		select {
		case <-changed:
		case <-wait.Done():
			return errorf(NotApplicable, "%s can not be promoted on %s: its replica has not become synchronous within %s; see 'crm status', and pg_stat_replication on the primary",
				n.database.ID, n.node, successorLimit)
		}
	}
}
