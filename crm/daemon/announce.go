package daemon

import (
	"context"

	"github.com/holdfast-ha/holdfast/membership/core"
)

// announceAfterSplits announces the addresses again when a lost node is heard again, or quorum
// returns. Meanwhile the neighbours may have learnt another node's MAC for them.
func (d *Daemon) announceAfterSplits(ctx context.Context) {
	views, cancel := d.member.Watch()
	defer cancel()
	lost, quorum := map[core.ID]bool{}, true
	for {
		select {
		case <-ctx.Done():
			return
		case v, open := <-views:
			if !open {
				return
			}
			healed := v.Quorum && !quorum
			quorum = v.Quorum
			for _, m := range v.Members {
				healed = healed || lost[m.ID] && m.State == core.Up
				lost[m.ID] = m.State == core.StateLost || lost[m.ID] && m.State != core.Up
			}
			if healed && v.Quorum {
				if err := d.agents.vip.Announce(ctx); err != nil {
					d.log.Warn("addresses could not be announced again", "error", err)
				}
			}
		}
	}
}
