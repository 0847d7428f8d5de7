package daemon

import (
	"context"
	"encoding/json"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/node/local"
	"github.com/holdfast-ha/holdfast/crm/internal/service/db"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/datagate"
)

// readingService reads the positions of database servers for 'crm db'.
type readingService struct {
	local.Node
	agents *agentSet
	peer   local.PeerFunc
}

// reader returns the agent of a built-in database, or nil.
func (s readingService) reader(resource string) datagate.Reader {
	c := state.FindResource(s.Machine.State().Config.Policy, resource)
	if !db.KeepsRecord(c) {
		return nil
	}
	return map[string]datagate.Reader{"postgres": s.agents.databases, "mariadb": s.agents.mariadb, "mysql": s.agents.mysql, "redis": s.agents.redis}[c.Type]
}

// ReadDatabase asks a member, which may be this node.
func (s readingService) ReadDatabase(ctx context.Context, node, resource string, req apitypes.ReadingRequest) (*datagate.Reading, error) {
	if node != s.Name {
		client, err := s.peer(node)
		if err != nil {
			return nil, err
		}
		defer client.Close()
		return client.ReadDatabase(ctx, resource, req)
	}
	if resource == drbdRecord {
		text, err := json.Marshal(s.agents.restored.Record())
		return &datagate.Reading{Lineage: string(text)}, err
	}
	agent := s.reader(resource)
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
func (s readingService) Covers(resource string, a, b datagate.Reading) bool {
	agent := s.reader(resource)
	return agent != nil && a.Position != "" && b.Position != "" && agent.Covers(a, b)
}
