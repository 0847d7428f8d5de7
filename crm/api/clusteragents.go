package api

import (
	"context"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/node/backend"
)

// describeLimit is how long other nodes have to describe an agent.
const describeLimit = 3 * time.Second

// clusterAgents are the agents of this node and, where it lacks one, those of the others:
// not every node has the programs of every service.
type clusterAgents struct {
	*backend.Catalog
	s *Server
}

// Lookup describes a resource agent.
func (c clusterAgents) Lookup(spec agents.Spec) (*agents.Metadata, error) {
	meta, err := c.Catalog.Lookup(spec)
	if err == config.ErrUnknownAgent && spec.Class != agents.BuiltIn {
		return c.s.askForAgent(spec.String())
	}
	return meta, err
}

// FenceMetadata describes a fence agent.
func (c clusterAgents) FenceMetadata(agent string) (*agents.Metadata, error) {
	meta, err := c.Catalog.FenceMetadata(agent)
	if err == config.ErrUnknownAgent {
		return c.s.askForAgent("stonith:" + agent)
	}
	return meta, err
}

// askForAgent asks all other nodes that are up for an agent, and takes the first answer.
func (s *Server) askForAgent(agent string) (*agents.Metadata, error) {
	ctx, cancel := context.WithTimeout(context.Background(), describeLimit)
	defer cancel()
	found := make(chan *agents.Metadata, 1)
	var asked sync.WaitGroup
	for _, m := range s.backend.Cluster().Members {
		if m.Name == s.backend.Self() || m.Witness || m.State != "up" {
			continue
		}
		asked.Go(func() {
			if meta, err := s.backend.Describe(ctx, m.Name, agent); err == nil {
				select {
				case found <- meta:
					cancel()
				default: // another one was faster
				}
			}
		})
	}
	asked.Wait()
	select {
	case meta := <-found:
		return meta, nil
	default:
		return nil, config.ErrUnknownAgent
	}
}
