package daemon

import (
	"context"
	"path/filepath"

	"github.com/holdfast-ha/holdfast/crm/api"
)

// RefusalsFile is where this node keeps the requests that it has refused.
func (d *Daemon) RefusalsFile() string { return filepath.Join(d.cfg.StateDir, "refusals.json") }

// Refusals asks another member for the requests that it has refused.
func (d *Daemon) Refusals(ctx context.Context, node string) ([]api.Refusal, error) {
	client, err := d.peer(node)
	if err != nil {
		return nil, err
	}
	defer client.Close()
	return client.Refusals(ctx)
}
