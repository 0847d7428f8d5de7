package daemon

import (
	"context"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/history"
)

// Past is the history that this node keeps.
func (d *Daemon) Past() *history.Store { return d.machine.past }

// runHistory asks the other members for what happened while this one was off.
func (d *Daemon) runHistory(ctx context.Context) {
	const pause = 10 * time.Second
	for {
		for _, gap := range d.machine.past.Gaps() {
			d.fillGap(ctx, gap)
		}
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			return
		}
	}
}

// fillGap fetches missing history from the first member that has any. An empty answer is not
// final, because that member may have been away at the same time.
func (d *Daemon) fillGap(ctx context.Context, gap history.Gap) {
	answered := false
	for _, m := range d.member.View().Members {
		if m.Name == d.name || ctx.Err() != nil {
			continue
		}
		events, err := d.pastOf(ctx, m.Name, gap)
		if err != nil {
			continue
		}
		if answered = true; len(events) > 0 {
			d.filled(gap, events)
			return
		}
	}
	if answered {
		d.filled(gap, nil)
	}
}

func (d *Daemon) pastOf(ctx context.Context, node string, gap history.Gap) ([]history.Event, error) {
	client, err := d.peer(node)
	if err != nil {
		return nil, err
	}
	defer client.Close()
	wait, cancel := context.WithTimeout(ctx, 30*time.Second)
	defer cancel()
	return client.History(wait, api.HistoryQuery{After: gap.After, Until: gap.Until, Versions: true})
}

func (d *Daemon) filled(gap history.Gap, events []history.Event) {
	if err := d.machine.past.Fill(gap, events); err != nil {
		d.log.Warn("what happened while this node was off could not be kept", "error", err)
	}
}
