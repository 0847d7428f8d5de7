package ops

import (
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/internal/node/backend"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/explain"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/health"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// Explain says why a resource is where it is. Without a node it is about all.
func (r *Request) Explain(name, node string) (*apitypes.Explanation, error) {
	st, now := r.Backend.State(), time.Now()
	rsc := state.FindResource(st.InForce(), state.BaseName(name))
	if rsc == nil {
		if why := health.WaitsFor(st, state.BaseName(name)); why != "" {
			return nil, apitypes.Errorf(apitypes.NotApplicable, "%s", why)
		}
		return nil, backend.NoResource(r.Backend.State(), name)
	}
	if node != "" && !slices.Contains(backend.KnownNodes(r.Backend), node) {
		return nil, backend.NoNode(r.Backend, node)
	}
	d, err := r.Backend.Decision(now)
	if err != nil {
		return nil, apitypes.Errorf(apitypes.Internal, "the policy engine failed: %v", err)
	}
	x, err := explain.Resource(st, r.Backend.Cluster(), d, rsc, name, node, now)
	if err != nil {
		return nil, err
	}
	r.advise(x, st, d)
	return x.Explanation, nil
}

// TestAlerts sends a test to the recipients of an alert, or of all.
func (r *Request) TestAlerts(req apitypes.AlertTestRequest) ([]apitypes.AlertTest, error) {
	tests := r.Backend.TestAlerts(r.Ctx, req.Alert)
	if len(tests) > 0 {
		return tests, nil
	}
	if req.Alert != "" {
		return nil, backend.Unknown(finding.Finding{Object: req.Alert}, "alert %s does not exist or is disabled", req.Alert)
	}
	return nil, apitypes.Errorf(apitypes.NoSuch, "no alert is configured: write an alert block, for example alert \"mail\" \"ops\" { … }")
}

// Alerts are those of the configuration in force. They take no part in
// decisions, so they are read from its text when somebody wants to send them.
func Alerts(st *state.State) []config.Alert {
	if !mentions(st.Config.Documents, "alert") { // each node asks, and thousands of resources take a second to read
		return nil
	}
	dec, _ := config.Decode(apitypes.SetOf(st.Config.Documents), config.Options{NoLints: true})
	return dec.Alerts
}

// StoppedLast puts the origins last whose service address is on no node that is known to be up.
func (s *Service) StoppedLast(origins []string) []string {
	st, c := s.Backend.State(), s.Backend.Cluster()
	alive := func(node string) bool {
		return node == c.Self || c.Quorum && st.Nodes[node] != nil && st.Nodes[node].Phase != state.PhaseLost
	}
	var up, down []string
	for _, origin := range origins {
		at, _ := netip.ParseAddrPort(strings.TrimPrefix(origin, "https://")) // a host name has no holders
		names := s.Holders(at.Addr())
		if len(names) > 0 && !slices.ContainsFunc(names, func(name string) bool { return slices.ContainsFunc(s.activeOn(name), alive) }) {
			down = append(down, origin)
		} else {
			up = append(up, origin)
		}
	}
	return append(up, down...)
}

// Holders are the primitives that put an address on a node.
func (s *Service) Holders(address netip.Addr) []string {
	var names []string
	state.EachResource(s.Backend.State().Config.Policy, func(r *policy.Resource) {
		for _, value := range static.WrittenValues(r.Params, lookup.AddressParam(r.Type)) {
			text, _, _ := strings.Cut(value, "/")
			if a, err := netip.ParseAddr(text); err == nil && a == address {
				names = append(names, r.ID)
			}
		}
	})
	return names
}
