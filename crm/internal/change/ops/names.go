package ops

import (
	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/node/backend"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/health"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// declared are the names in one configuration. They are kept, since a large one takes seconds to read.
type declared struct {
	in    *policy.Config
	names apitypes.Names
}

// Names are the words for completion.
func (r *Request) Names() (*apitypes.Names, error) {
	st := r.Backend.State()
	d := r.declared.Load()
	if d == nil || d.in != st.Config.Policy {
		d = r.declare(st, r.decodeStored(st))
	}
	out := d.names
	out.Agents, out.Nodes = r.Catalog.Agents(), backend.KnownNodes(r.Backend)
	for _, r := range health.Shape(st.Config.Policy).Resources {
		text := string(r.Kind)
		if r.Type != "" {
			text = agents.Spec{Class: r.Class, Provider: r.Provider, Type: r.Type}.String()
		}
		out.Objects = append(out.Objects, apitypes.Object{Name: r.ID, Text: text})
	}
	return &out, nil
}

// declare keeps the names of a state's configuration.
func (s *Service) declare(st *state.State, dec *config.Decoded) *declared {
	d := &declared{in: st.Config.Policy, names: apitypes.Names{Names: dec.Names}}
	for _, a := range dec.Alerts {
		d.names.Alerts = append(d.names.Alerts, a.Name)
	}
	s.declared.Store(d)
	return d
}
