package api

import (
	"cmp"
	"context"
	"net/http"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/plain"
	"github.com/holdfast-ha/holdfast/policy"
)

func (s *Server) getAttribute(r *http.Request) (any, error) {
	q := r.URL.Query()
	a := apitypes.Attribute{
		Node: q.Get("node"), Name: q.Get("name"), Lasting: q.Get("lasting") != "", Utilization: q.Get("utilization") != "", Resource: q.Get("resource"),
	}
	if a.Node != "" {
		if _, err := s.node(a.Node); err != nil {
			return nil, err
		}
	}
	if a.Resource != "" && state.FindResource(s.backend.State().Config.Policy, a.Resource) == nil {
		return nil, s.noResource(a.Resource)
	}
	if q.Get("latest") != "" || s.mayWait(r, a) && !s.backend.Cluster().Quorum {
		a.Value = s.latestAttribute(a)
	} else {
		a.Value = attribute(s.backend.State(), a)
	}
	return a, nil
}

// postAttribute sets an attribute, or removes it when the value is nil. Agents say
// the same at every monitor: what is so already costs no entry in the log.
func (s *Server) postAttribute(r *http.Request) (any, error) { return s.once(r, s.changeAttribute) }

func (s *Server) changeAttribute(r *http.Request) (any, error) {
	var a apitypes.Attribute
	if err := decode(r, &a); err != nil {
		return nil, err
	}
	if err := cmp.Or(checkDelay(a), checkAdd(a)); err != nil {
		return nil, err
	}
	if a.DelayMS == 0 && a.Add == nil && s.mayWait(r, a) && !s.backend.Cluster().Quorum {
		a.DelayMS = atQuorum
	}
	delayed := a.DelayMS > 0 && !dryRun(r)
	if delayed && r.Header.Get(keyHeader) != "" {
		return nil, apitypes.Errorf(apitypes.BadRequest, "a delayed change is held by this node alone, so it can not have an %s", keyHeader)
	}
	if a.Node != "" && (!delayed || a.Add != nil) {
		unlock, err := s.delayed.lock(r.Context(), a.Key())
		if err != nil {
			return nil, err
		}
		defer unlock()
	}
	if a.Add != nil {
		sum, err := s.sum(r.Context(), a)
		if err != nil {
			return nil, err
		}
		a.Value = &sum
	}
	if delayed {
		return s.postpone(a, s.attributeAuthor(r))
	}
	if !dryRun(r) {
		s.delayed.drop(a.Key())
	}
	answer, err := s.setAttribute(r, a)
	if err != nil && mayPass(err) && s.mayWait(r, a) { // quorum was lost just now
		a.DelayMS = atQuorum
		return s.postpone(a, s.attributeAuthor(r))
	}
	return answer, err
}

// atQuorum is the delay of a change that is due at once, and waits only for quorum.
const atQuorum = 1

// mayWait says whether a change of an attribute is accepted without quorum, and written later. Agents set
// their scores in the very demotions and stops that a loss of quorum causes, and must not fail for that.
// It holds only for this node's own state: what a node that is cut off says of others is outdated.
func (s *Server) mayWait(r *http.Request, a apitypes.Attribute) bool {
	self := s.backend.Self()
	a.DelayMS = atQuorum
	return a.Node == self && checkDelay(a) == nil && s.attributeAuthor(r) == self && !dryRun(r) && r.Header.Get(keyHeader) == ""
}

func (s *Server) setAttribute(r *http.Request, a apitypes.Attribute) (any, error) {
	if same, err := s.isSo(r.Context(), a); err != nil {
		return nil, err
	} else if same {
		return &apitypes.Change{Index: s.backend.State().Index, Text: "nothing changes"}, nil
	}
	cmd, text := attributeCommand(a)
	cmd.By = s.attributeAuthor(r)
	return s.change(r, cmd, a.Node, text)
}

// agentHeader says that a resource agent asks, and not a person.
const agentHeader = "Holdfast-Agent"

// ForAgent says whether the caller is a resource agent.
func (c *Client) ForAgent(is bool) { c.agent = is }

// attributeAuthor is this node for its resource agents, which run as root. What they measure at
// each monitor would crowd everything else out of the history.
func (s *Server) attributeAuthor(r *http.Request) string {
	if r.Header.Get(agentHeader) != "" && s.caller(r.Context()) == RootCaller {
		return s.backend.Self()
	}
	return author(r.Context())
}

// attributeCommand returns the command that sets or removes an attribute, and a sentence about it.
func attributeCommand(a apitypes.Attribute) (state.Command, string) {
	c := &state.SetAttribute{
		Node: a.Node, Name: a.Name, Lasting: a.Lasting, Delete: a.Value == nil, Utilization: a.Utilization, Resource: a.Resource,
	}
	text := "attribute " + plain.OneLine(a.Name) + " is removed"
	if a.Value != nil {
		c.Value, text = *a.Value, "attribute "+plain.OneLine(a.Name)+" is "+plain.OneLine(*a.Value)
	}
	return state.Command{SetAttribute: c}, text
}

func sameValue(a, b *string) bool { return a == nil && b == nil || a != nil && b != nil && *a == *b }

// isSo says whether an attribute is as wanted already. This node may lag behind, and an
// earlier value may look like the wanted one; so it asks, except where only an agent
// tells its node's state once more: that must not fail for want of a majority.
func (s *Server) isSo(ctx context.Context, a apitypes.Attribute) (bool, error) {
	same := func() bool { return sameValue(attribute(s.backend.State(), a), a.Value) }
	if !same() {
		return false, nil
	}
	wait, cancel := context.WithTimeout(ctx, changeLimit)
	defer cancel()
	if err := s.backend.Sync(wait); err != nil && (a.Lasting || a.Node == "") {
		return false, err
	}
	return same(), nil
}

// attribute finds a value. Where nobody has set one, that of the configuration
// counts: an attribute of the node, or an option of the cluster.
func attribute(st *state.State, a apitypes.Attribute) *string {
	if a.Utilization {
		return utilization(st, a)
	}
	from := st.Attributes
	if n := st.Nodes[a.Node]; n != nil && a.Lasting {
		from = n.Lasting
	} else if a.Node != "" {
		from = nil
		if n != nil {
			from = n.Attributes
		}
	}
	if value, ok := from[a.Name]; ok {
		return &value
	}
	if a.Node == "" {
		return pair(st.Config.Policy.Options, a.Name)
	}
	for _, n := range st.Config.Policy.Nodes {
		if n.Name == a.Node && a.Lasting {
			return pair(n.Attributes, a.Name)
		}
	}
	return nil
}

// utilization finds an amount: as an agent has measured it, or else as configured.
func utilization(st *state.State, a apitypes.Attribute) *string {
	if a.Resource != "" {
		if value, ok := st.Needs[a.Resource][a.Name]; ok {
			return &value
		}
		if r := state.FindResource(st.Config.Policy, a.Resource); r != nil {
			return pair(r.Utilization, a.Name)
		}
		return nil
	}
	if n := st.Nodes[a.Node]; n != nil {
		if value, ok := n.Provides[a.Name]; ok {
			return &value
		}
	}
	for _, n := range st.Config.Policy.Nodes {
		if n.Name == a.Node {
			return pair(n.Utilization, a.Name)
		}
	}
	return nil
}

func pair(sets []policy.NVSet, name string) *string {
	for _, set := range sets {
		for _, p := range set.Pairs {
			if p.Name == name {
				return &p.Value
			}
		}
	}
	return nil
}
