package daemon

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/observe/history"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/membership/core"
)

// linkGrace is the time between two looks at the links. Those of a member that dies or returns do not
// change at the same instant, so only what two looks agree on is told.
const linkGrace = 500 * time.Millisecond

// runLinkNews brings the loss and the return of single links into the log, for the history.
func (d *Daemon) runLinkNews(ctx context.Context) {
	tick := time.NewTicker(linkGrace)
	defer tick.Stop()
	last := ""
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		view, me := d.member.View(), d.machine.State().Nodes[d.name]
		if !view.Quorum || me == nil || me.Phase != state.PhaseMember {
			continue
		}
		told := me.Attributes[history.LinksAttribute]
		down := linksDown(view, told)
		if down != told && down == last {
			if err := (databaseCluster{d}).SetAttribute(ctx, d.name, history.LinksAttribute, down); err != nil {
				d.log.Debug("the history does not hear of a link yet", "error", err)
			}
		}
		last = down
	}
}

// linksDown is the next value of [history.LinksAttribute]. Silence on all links is about the member, and
// says nothing of a link: what was told of those stands.
func linksDown(v core.View, told string) string {
	down := strings.Fields(told)
	for _, m := range v.Members {
		heard := false
		for _, l := range m.Links {
			heard = heard || l.Up
		}
		if m.Name == v.SelfName || !heard {
			continue
		}
		for i, l := range m.Links {
			name := history.LinkTo(i, m.Name)
			if down = slices.DeleteFunc(down, func(s string) bool { return s == name }); !l.Up {
				down = append(down, name)
			}
		}
	}
	slices.Sort(down)
	return strings.Join(down, " ")
}
