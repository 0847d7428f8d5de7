package dbservice

import (
	"context"
	"encoding/json"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/node/local"
	"github.com/holdfast-ha/holdfast/internal/datagate"
)

// DRBDRecord is the name under which members read each other's [restore.Record]. No resource can have this name.
const DRBDRecord = "@drbd"

// ReadDatabase asks a member, which may be this node.
func (s *Service) ReadDatabase(ctx context.Context, node, resource string, req apitypes.ReadingRequest) (*datagate.Reading, error) {
	if node != s.Name {
		return local.Ask(s.Peer, node, func(c *api.Client) (*datagate.Reading, error) { return c.ReadDatabase(ctx, resource, req) })
	}
	if resource == DRBDRecord {
		text, err := json.Marshal(s.Restored.Record())
		return &datagate.Reading{Lineage: string(text)}, err
	}
	agent := s.agentOf(resource)
	if agent == nil {
		return nil, apitypes.Errorf(apitypes.NoSuch, "there is no database %s", resource)
	}
	if req.Backup != "" {
		return &datagate.Reading{Empty: !agent.IsDatabase(req.Backup)}, nil
	}
	reading, err := agent.Position(ctx, resource)
	if err != nil {
		return nil, apitypes.Errorf(apitypes.NotApplicable, "%v", err)
	}
	return &reading, nil
}

// Covers reports whether reading a of a database includes every write of reading b.
func (s *Service) Covers(resource string, a, b datagate.Reading) bool {
	agent := s.agentOf(resource)
	return agent != nil && a.Position != "" && b.Position != "" && agent.Covers(a, b)
}
