package vip

import (
	"context"
	"slices"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/internal/outcome"
)

// StandsBy tells the agent for which resources this node is a backup whose links must be up already: another
// node has the address, and nothing that would start before it here brings a link up. It is called before
// the first operation.
func (a *Agent) StandsBy(isBackup func(resource string) bool) { a.isBackup = isBackup }

// probe is a monitor by which a backup also says that a link is down. Otherwise the cluster would take the
// address from a good node in order to find that out by a start. in is the agent of the address's namespace.
func (a *Agent) probe(ctx context.Context, in *Agent, c *claim, cfg config) agents.Result {
	r := in.monitor(ctx, c, cfg)
	if r.Code != agents.NotRunning || a.isBackup == nil || cfg.awaitsNew {
		return r
	}
	table, err := in.table(cfg)
	if err != nil {
		return r
	}
	// An interface that does not exist may come with another address, as that of a virtual MAC does.
	cfg.tracked = slices.DeleteFunc(slices.Clone(cfg.tracked), func(name string) bool { return indexOf(table, name) < 0 })
	if s := cfg.spot(table); s.passing && a.isBackup(cfg.resource) {
		return lacking(outcome.Of(agents.ErrInstalled, "%s", s.trouble))
	}
	return r
}
