package api

import (
	"context"
	"fmt"
	"net/http"
	"net/url"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/fleetops"
)

func (s *Server) getRollOutput(r *http.Request) (any, error) {
	offset, err := number(r, "offset", "0")
	if err != nil {
		return nil, err
	}
	return fleetops.RollOutput(s.request(r), r.PathValue("node"), int64(offset))
}

func (s *Server) postRoll(r *http.Request, body apitypes.SteerRequest) (any, error) {
	return fleetops.SteerRoll(s.request(r), r.PathValue("verb"), body)
}

// PlanRoll says in which order a roll would take its nodes, and what each would move or wait for now.
func (c *Client) PlanRoll(ctx context.Context, req apitypes.RollRequest) (*apitypes.RollStatus, error) {
	return call[apitypes.RollStatus](ctx, c, http.MethodPost, "roll?dry-run=1", req)
}

// StartRoll begins a roll, and does not wait for it.
func (c *Client) StartRoll(ctx context.Context, req apitypes.RollRequest) (*apitypes.RollStatus, error) {
	return call[apitypes.RollStatus](ctx, c, http.MethodPost, "roll", req)
}

// Roll is the latest roll.
func (c *Client) Roll(ctx context.Context) (*apitypes.RollStatus, error) {
	return call[apitypes.RollStatus](ctx, c, http.MethodGet, "roll", nil)
}

// SteerRoll is "resume", "skip" or "abort".
func (c *Client) SteerRoll(ctx context.Context, verb string, req apitypes.SteerRequest) (*apitypes.RollStatus, error) {
	return call[apitypes.RollStatus](ctx, c, http.MethodPost, "roll/"+url.PathEscape(verb), req)
}

// RollOutput is the next part of what the latest roll's command has printed on a node.
func (c *Client) RollOutput(ctx context.Context, node string, offset int64) (*apitypes.RunOutput, error) {
	return call[apitypes.RunOutput](ctx, c, http.MethodGet, fmt.Sprintf("roll/output/%s?offset=%d", url.PathEscape(node), offset), nil)
}

// Rollout reports the progress of rollouts and rolling restarts.
func (c *Client) Rollout(ctx context.Context) (*apitypes.Rollout, error) {
	return call[apitypes.Rollout](ctx, c, http.MethodGet, "rollout", nil)
}
