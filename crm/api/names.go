package api

import (
	"net/http"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/health"
)

func (s *Server) getNames(*http.Request) (any, error) {
	st := s.backend.State()
	dec := s.decodeInForce()
	out := &apitypes.Names{Names: dec.Names, Agents: s.catalog.Agents()}
	out.Nodes = s.knownNodes()
	for _, a := range dec.Alerts {
		out.Alerts = append(out.Alerts, a.Name)
	}
	for _, r := range health.Shape(st.Config.Policy).Resources {
		text := string(r.Kind)
		if r.Type != "" {
			text = agents.Spec{Class: r.Class, Provider: r.Provider, Type: r.Type}.String()
		}
		out.Objects = append(out.Objects, apitypes.Object{Name: r.ID, Text: text})
	}
	return out, nil
}

// getAgents lists the agents of this node.
func (s *Server) getAgents(*http.Request) (any, error) { return s.catalog.Written(), nil }

// getAgent describes one agent.
func (s *Server) getAgent(r *http.Request) (any, error) {
	return s.catalog.Describe(r.PathValue("agent"))
}
