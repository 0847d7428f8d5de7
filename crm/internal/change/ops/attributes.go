package ops

import (
	"cmp"
	"context"
	"strconv"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/change/guard"
	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/crm/internal/node/backend"
	"github.com/holdfast-ha/holdfast/crm/internal/service/drbd"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/plain"
)

// Attribute finds the value of an attribute. With latest that may be one whose delay is not over.
func (r *Request) Attribute(a apitypes.Attribute, latest bool) (apitypes.Attribute, error) {
	if a.Node != "" {
		if _, err := r.node(a.Node); err != nil {
			return a, err
		}
	}
	if a.Resource != "" && state.FindResource(r.Backend.State().Config.Policy, a.Resource) == nil {
		return a, backend.NoResource(r.Backend.State(), a.Resource)
	}
	if latest || r.mayWait(a) && (!r.Backend.Cluster().Quorum || r.delayed.isDue(a.Key())) {
		a.Value = r.latestAttribute(a)
	} else {
		a.Value = attribute(r.Backend.State(), a)
	}
	return a, nil
}

// SetAttribute sets an attribute, or removes it when the value is nil. Agents say the same at every monitor:
// what is so already costs no entry in the log.
func (r *Request) SetAttribute(a apitypes.Attribute) (*apitypes.Change, error) {
	if err := cmp.Or(checkDelay(a), checkAdd(a)); err != nil {
		return nil, err
	}
	if a.DelayMS != 0 || !r.mayWait(a) {
		return r.setAttribute(a)
	}
	a.DelayMS = atQuorum
	answer, err := r.setAttribute(a)
	if err != nil || !r.Backend.Cluster().Quorum {
		return answer, err
	}
	return r.delayed.awaitWrite(r.Ctx, a.Key(), answer)
}

func (r *Request) setAttribute(a apitypes.Attribute) (*apitypes.Change, error) {
	delayed := a.DelayMS > 0 && !r.DryRun
	if delayed && r.Keyed {
		return nil, apitypes.Errorf(apitypes.BadRequest, "an Idempotency-Key cannot be used with a delayed change, because the change is stored only on this node")
	}
	if a.Node != "" && (!delayed || a.Add != nil) {
		unlock, err := r.delayed.lock(r.Ctx, a.Key())
		if err != nil {
			return nil, err
		}
		defer unlock()
	}
	if a.Add != nil {
		sum, err := r.sum(r.Ctx, a)
		if err != nil {
			return nil, err
		}
		a.Value = &sum
	}
	if delayed {
		return r.postpone(a, r.By)
	}
	answer, err := r.setNow(a)
	if err == nil && !r.DryRun { // a change that fails must not discard the pending value
		r.delayed.drop(a.Key())
	}
	return answer, err
}

// atQuorum is the delay of a change that is due at once, and waits only for quorum.
const atQuorum = 1

// mayWait says whether a change of an attribute is accepted without a leader, and written later. Agents set their
// scores in each monitor, and in the demotions and stops that a loss of quorum causes, and must not fail for that.
// It holds only for this node's own state: what a node that is cut off says of others is outdated.
func (r *Request) mayWait(a apitypes.Attribute) bool {
	self := r.Backend.Self()
	a.DelayMS = atQuorum
	return a.Node == self && checkDelay(a) == nil && r.Agent && !r.DryRun && !r.Keyed
}

func (r *Request) setNow(a apitypes.Attribute) (*apitypes.Change, error) {
	if same, err := r.isSo(r.Ctx, a); err != nil {
		return nil, err
	} else if same {
		return &apitypes.Change{Index: r.Backend.State().Index, Text: "nothing changes"}, nil
	}
	cmd, text := attributeCommand(a)
	ch := Change{Intent: guard.Intent{Verb: guard.Attribute}, Commands: []state.Command{cmd}, Object: a.Node, Text: text}
	if r.Agent && !r.DryRun { // it reports what is, and asks for nothing
		ch.Verb = guard.Record
	}
	return r.Submit(ch)
}

// attributeCommand returns the command that sets or removes an attribute, and a sentence about it.
func attributeCommand(a apitypes.Attribute) (state.Command, string) {
	c := &state.SetAttribute{
		Node: a.Node, Name: a.Name, Lasting: a.Lasting, Delete: a.Value == nil, Utilization: a.Utilization, Resource: a.Resource,
		Claim: a.Node == "" && drbd.IsFence(a.Name),
	}
	text := "attribute " + plain.OneLine(a.Name) + " is removed"
	if a.Value != nil {
		c.Value, text = *a.Value, "attribute "+plain.OneLine(a.Name)+" is "+plain.OneLine(*a.Value)
	}
	return state.Command{SetAttribute: c}, text
}

func sameValue(a, b *string) bool { return a == nil && b == nil || a != nil && b != nil && *a == *b }

// isSo says whether an attribute already has the wanted value. This node may lag behind, so
// it catches up first. Without a majority, its own copy of a transient attribute is trusted.
func (s *Service) isSo(ctx context.Context, a apitypes.Attribute) (bool, error) {
	same := func() bool { return sameValue(attribute(s.Backend.State(), a), a.Value) }
	if !same() {
		return false, nil
	}
	if err := s.CatchUp(ctx); err != nil && (a.Lasting || a.Node == "") {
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
		return configuredValue(static.Read(st.Config.Policy).Option(a.Name))
	}
	for _, n := range st.Config.Policy.Nodes {
		if n.Name == a.Node && a.Lasting {
			return configuredValue(static.Lookup(n.Attributes, a.Name))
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
			return configuredValue(static.Lookup(r.Utilization, a.Name))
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
			return configuredValue(static.Lookup(n.Utilization, a.Name))
		}
	}
	return nil
}

// configuredValue returns nil for a name that the configuration does not mention.
func configuredValue(value static.Answer) *string {
	if !value.Mentioned() {
		return nil
	}
	return new(value.Any())
}

// maxSum bounds a sum as INFINITY bounds a score.
const maxSum = 1_000_000

func checkAdd(a apitypes.Attribute) error {
	if a.Add != nil && (a.Value != nil || a.Node == "") {
		return apitypes.Errorf(apitypes.BadRequest, "incrementing an attribute requires a node, and cannot be combined with the field 'value'")
	}
	return nil
}

// sum is the latest value of an attribute plus a.Add. The caller holds the attribute's lock.
func (s *Service) sum(ctx context.Context, a apitypes.Attribute) (string, error) {
	if err := s.CatchUp(ctx); err != nil { // another node may have changed it
		return "", err
	}
	var old int64
	if value := s.latestAttribute(a); value != nil {
		old = numberIn(*value)
	}
	return strconv.FormatInt(boundedSum(boundedSum(old)+boundedSum(*a.Add)), 10), nil
}

func boundedSum(n int64) int64 { return max(-maxSum, min(n, maxSum)) }

// numberIn reads a value as a score. Other text counts as 0.
func numberIn(value string) int64 {
	n, _ := strconv.ParseInt(strings.Replace(value, "INFINITY", strconv.Itoa(maxSum), 1), 10, 64)
	return n
}
