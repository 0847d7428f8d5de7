package daemon

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/node/local"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/history"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/membership"
	"github.com/holdfast-ha/holdfast/membership/core"
)

// quorumGrace is how long a node may be without a leader before that is told. An election is
// shorter.
const quorumGrace = 3 * time.Second

// quorumEventService reports the loss and return of quorum.
type quorumEventService struct {
	local.Node
	past           *history.Store
	member         *membership.Member
	alerts         *alertService
	spawn          func(func())
	takeoverFailed func(since time.Time) string
	proposeOnce    local.ProposeFunc
}

// run reports the loss and the return of quorum. The log cannot be written without it, so
// the loss is told to this node's watchers and webhooks only. The history gets both on the return.
func (s *quorumEventService) run(ctx context.Context) {
	views, cancel := s.member.Watch()
	defer cancel()
	since, had, told, why := time.Now(), false, false, ""
	due := time.After(quorumGrace)
	for {
		select {
		case <-ctx.Done():
			return
		case <-due:
			told, why = true, unheard(s.View())
			s.past.SetCutOff(since)
			if had { // a node that has just started has lost nothing
				lost := history.Event{At: since.UTC(), Kind: history.Quorum, By: s.Name, Node: s.Name, Failed: true, What: "node " + s.Name + " has lost quorum", Why: why}
				s.spawn(func() { s.alerts.dispatcher().Announce(ctx, lost) })
			}
		case v, ok := <-views:
			switch {
			case !ok:
				return
			case !v.Quorum && since.IsZero():
				since, due = time.Now(), time.After(quorumGrace)
			case v.Quorum:
				if told {
					s.past.SetCutOff(time.Time{})
				}
				if told && had {
					if failed := s.takeoverFailed(since); failed != "" {
						why += "; " + failed
					}
					back := &state.Regained{Node: s.Name, Since: since.UnixMilli(), WithoutMS: time.Since(since).Milliseconds(), Why: why}
					s.spawn(func() { s.noteRegained(ctx, back) })
				}
				since, due, had, told = time.Time{}, nil, true, false
			}
		}
	}
}

func (s *quorumEventService) noteRegained(ctx context.Context, r *state.Regained) {
	if err := s.proposeOnce(ctx, state.Command{Regained: r}); err != nil && ctx.Err() == nil {
		s.Log.Info("cannot record this node's loss of quorum in the history", "error", err)
	}
}

// unheard says which voters a node misses.
func unheard(v core.View) string {
	var names []string
	for _, m := range v.Members {
		if m.Voter && m.Name != v.SelfName && m.State != core.Up {
			names = append(names, m.Name)
		}
	}
	if len(names) == 0 {
		return "no cluster leader was elected"
	}
	return fmt.Sprintf("it had no contact with %s (the cluster has %d voters)", strings.Join(names, ", "), v.Voters())
}

// lastHeard is when a node's last heartbeat came, in Unix milliseconds, or 0.
func (d *Daemon) lastHeard(node string) int64 {
	if at := d.Heartbeat(node); !at.IsZero() {
		return at.UnixMilli()
	}
	return 0
}

// Heartbeats are datagrams, and log entries travel on streams. Where only the streams are blocked, as by a firewall that
// admits no new connections, a node has quorum and can record nothing. Its copy of the state then looks as good as
// ever, so the node itself has to tell.

// stallAfter is how long proposals must have failed. An election and the next proposal take less.
const stallAfter = 10 * time.Second

// stall notes that this node's proposals get no answer.
type stall struct {
	since atomic.Pointer[time.Time] // the first timeout after the last answer
}

// note takes the end of a proposal. waited is the error of its context.
func (s *stall) note(now time.Time, err, waited error) {
	if err == nil {
		s.end()
	} else if errors.Is(waited, context.DeadlineExceeded) {
		s.since.CompareAndSwap(nil, &now)
	}
}

func (s *stall) end() { s.since.Store(nil) }

// suspected reports whether the last proposal has timed out, so that another has to be tried.
func (s *stall) suspected() bool { return s.since.Load() != nil }

func (s *stall) lasts(now time.Time) bool {
	since := s.since.Load()
	return since != nil && now.Sub(*since) >= stallAfter
}
