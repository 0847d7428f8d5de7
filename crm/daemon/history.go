package daemon

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/node/local"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/history"
	"github.com/holdfast-ha/holdfast/membership/core"
)

// Past is the history that this node keeps.
func (d *Daemon) Past() *history.Store { return d.machine.past }

// historyService fills the gaps in this node's history.
type historyService struct {
	local.Node
	past *history.Store
	peer local.PeerFunc
}

// run asks the other members for what happened while this one was off.
func (s *historyService) run(ctx context.Context) {
	const shortest, longest = 500 * time.Millisecond, 10 * time.Second
	for pause := shortest; ctx.Err() == nil; {
		changed := s.past.Changed()
		gaps := s.past.Gaps()
		for _, gap := range gaps {
			s.fillGap(ctx, gap)
		}
		var again <-chan time.Time
		if len(gaps) > 0 {
			changed, again, pause = nil, time.After(pause), min(2*pause, longest)
		} else {
			pause = shortest
		}
		select {
		case <-changed:
		case <-again:
		case <-ctx.Done():
		}
	}
}

// fillGap fetches missing history from the first member that has all of it. Others may have been
// away at the same time. If every member that is up has gaps there, what they have is put together.
func (s *historyService) fillGap(ctx context.Context, gap history.Gap) {
	view := s.View()
	var partly []string
	certain := view.Quorum
	for _, m := range view.Members {
		if m.Name == s.Name || m.Witness || ctx.Err() != nil {
			continue
		}
		events, err := s.pastOf(ctx, m.Name, gap, true)
		if err == nil {
			s.filled(s.past.Fill(gap, events))
			return
		}
		if e, ok := errors.AsType[*api.Error](err); ok && (e.Kind == api.Gone || e.Kind == api.NoSuch) {
			partly = append(partly, m.Name)
		} else if m.State == core.Up {
			certain = false
		}
	}
	if !certain || len(partly) == 0 || ctx.Err() != nil {
		return
	}
	var all []history.Event
	for _, name := range partly[:min(len(partly), mostAsked)] {
		events, _ := s.pastOf(ctx, name, gap, false) // the gap stays marked, whatever comes
		all = append(all, events...)
	}
	slices.SortStableFunc(all, history.Event.Compare)
	s.filled(s.past.Patch(gap, slices.CompactFunc(all, func(a, b history.Event) bool { return a.Compare(b) == 0 })))
}

// mostAsked is from how many members the pieces of a gap are put together.
const mostAsked = 4

func (s *historyService) pastOf(ctx context.Context, node string, gap history.Gap, whole bool) ([]history.Event, error) {
	client, err := s.peer(node)
	if err != nil {
		return nil, err
	}
	defer client.Close()
	wait, cancel := context.WithTimeout(ctx, 30*time.Second)
	defer cancel()
	return client.History(wait, api.HistoryQuery{After: gap.After, Until: gap.Until, Versions: true, Whole: whole})
}

func (s *historyService) filled(err error) {
	if err != nil {
		s.Log.Warn("cannot save the events that occurred while this node was offline", "error", err)
	}
}
