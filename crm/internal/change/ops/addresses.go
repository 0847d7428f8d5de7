package ops

import (
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/change/guard"
	"github.com/holdfast-ha/holdfast/crm/internal/fault"
	"github.com/holdfast-ha/holdfast/crm/internal/node/backend"
	"github.com/holdfast-ha/holdfast/crm/internal/node/readdress"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/membership/core"
)

// SetAddresses changes the addresses or links of members. A dry run does not test the new routes.
func (r *Request) SetAddresses(req apitypes.AddressRequest) (*apitypes.Change, error) {
	if err := r.CatchUp(r.Ctx); err != nil {
		return nil, err
	}
	cluster, service := r.Backend.Cluster(), backend.ServicesOf(r.Backend).Addresses
	current := cluster.Addresses()
	wanted, err := req.Resolve(current)
	if err != nil {
		return nil, err
	}
	maps.DeleteFunc(wanted, func(node string, next []string) bool { return slices.Equal(next, current[node]) })
	if len(wanted) == 0 && !slices.ContainsFunc(cluster.Members, func(m apitypes.Member) bool { return len(m.SpareAddresses) > 0 }) {
		return &apitypes.Change{DryRun: r.DryRun, Text: "the addresses are as requested" + nothingChanges}, nil
	}
	if service == nil || cluster.Format < core.AddressFormat {
		return nil, apitypes.Errorf(apitypes.NotApplicable, "a member runs a version that cannot change addresses: upgrade all members first")
	}
	record := &state.RecordAddresses{Nodes: wanted}
	ch := Change{Intent: guard.Intent{Verb: guard.Readdress, Force: req.Force}, Commands: []state.Command{{RecordAddresses: record}}, Text: "new addresses: " + record.String()}
	if len(wanted) == 0 {
		ch.Text = "the unused addresses are closed"
	}
	for _, m := range cluster.Members {
		if m.State != "up" {
			ch.Nodes = append(ch.Nodes, m.Name)
		}
	}
	ch.Carry = func(propose func() (*apitypes.Change, error)) (*apitypes.Change, error) {
		change, err := service.Plan(r.Ctx, current, wanted, ch.Nodes)
		if err == nil {
			err = change.Switch(r.Ctx)
		}
		if err != nil {
			return nil, addressError(err)
		}
		r.Ctx = context.WithoutCancel(r.Ctx) // the addresses are active, so the rest is done even if the caller has gone
		answer := &apitypes.Change{Changed: true, Text: ch.Text}
		if len(wanted) > 0 {
			answer, err = propose()
		}
		if err = errors.Join(err, change.Finish(r.Ctx)); err != nil {
			return nil, apitypes.Errorf(apitypes.Unknown, "the new addresses are active, but keep the old ones until 'crm cluster address --finish' succeeds: %v", err)
		}
		return answer, nil
	}
	answer, err := r.Submit(ch)
	if err == nil && r.DryRun {
		if _, err := service.Plan(r.Ctx, current, wanted, ch.Nodes); err != nil {
			return nil, addressError(err)
		}
	}
	return answer, err
}

// addressError explains why new addresses were not applied.
func addressError(err error) error {
	switch p, ok := errors.AsType[*readdress.Problem](err); {
	case ok && p.Foreign:
		return unsafe(fault.AddressMissing, p.Node, "%v: add it to a network interface first", p)
	case ok:
		return unsafe(AddressUnreachable, p.Node, "%v; no address was changed", p)
	case errors.Is(err, core.ErrOutcomeUnknown):
		return apitypes.Errorf(apitypes.Unknown, "the addresses may have changed: keep the old and the new ones, and see 'crm cluster status'")
	}
	return apitypes.Errorf(apitypes.Unavailable, "no address was changed: %v", err)
}
