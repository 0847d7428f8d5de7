package configure

import (
	"context"

	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
)

// decode reads documents that the cluster has accepted.
func decode(ctx context.Context, a *console.App, set config.Set) (*config.Decoded, error) {
	names, err := a.API().Names(ctx)
	if err != nil {
		return nil, err
	}
	d, _ := config.Decode(set, config.Options{NoLints: true, KnownNodes: names.Nodes, Former: func(_, _ string) bool { return true }})
	return d, nil
}

// PresentDecoded is the working copy, or the configuration in force, decoded.
func PresentDecoded(ctx context.Context, a *console.App) (*config.Decoded, error) {
	set, err := PresentSet(ctx, a)
	if err != nil {
		return nil, err
	}
	return decode(ctx, a, set)
}

// PresentSet is the working copy, or the configuration in force.
func PresentSet(ctx context.Context, a *console.App) (config.Set, error) {
	if a.Draft != nil {
		return a.Draft.Set, nil
	}
	c, err := a.API().Config(ctx)
	if err != nil {
		return config.Set{}, err
	}
	return c.Set(), nil
}
