package link

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/holdfast-ha/holdfast/agents/postgres"
	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/node/backend"
	"github.com/holdfast-ha/holdfast/crm/internal/sites/protocol"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/notify"
)

const (
	period      = time.Second
	quickPeriod = 40 * time.Millisecond // during a switchover, when clients cannot write
	quickFor    = 5 * time.Second       // after that long without progress, a second more does not matter
	offerLimit  = 30 * time.Second      // how long a standby site tries to catch up before it returns the ticket
	answerLimit = 3 * time.Second       // for the other site, and for this site's log
)

// Config lists the dependencies of a [Link].
type Config struct {
	Node     backend.Backend
	Joined   func() bool // whether this daemon has joined; before that, the state does not show a full outage
	Member   func(node string) (*api.Client, error)
	Secret   func(name string) (string, error)
	Postgres *postgres.Agent
	Log      hclog.Logger
}

// Link is one node's connection to the other site. It implements [backend.Sites].
type Link struct {
	Config
	clients   clients
	preferred atomic.Int64 // the index of the other site's node that answered last
	last      atomic.Pointer[apitypes.Sites]
	wake      chan struct{}
	rivals    rivals

	// Only Run uses these.
	records [2]protocol.Record // of both sites
	since   time.Time          // when they were first seen
}

// New returns a link that is idle until Run is called.
func New(cfg Config) *Link {
	return &Link{Config: cfg, wake: make(chan struct{}, 1), rivals: rivals{searches: map[string]*search{}}}
}

// Last implements [backend.Sites].
func (l *Link) Last() *apitypes.Sites { return l.last.Load() }

// hurry makes this node take the next steps without waiting for the leader.
func (l *Link) hurry() {
	notify.Send(l.wake)
}

// Run takes steps until ctx ends. Without a site block it sets no timer.
func (l *Link) Run(ctx context.Context) {
	defer l.clients.close()
	for urgent := false; ctx.Err() == nil; {
		var due <-chan time.Time
		changed := l.Node.Changed()
		if l.Node.State().SiteTicket() == "" {
			l.last.Store(nil)
			l.clients.close()
		} else if l.Joined() {
			pause := l.round(ctx, urgent)
			changed, due, urgent = nil, time.After(pause), pause < period
		}
		select {
		case <-l.wake:
			urgent = true
		case <-changed:
		case <-due:
		case <-ctx.Done():
		}
	}
}

// round takes one step or copies the leader's observation, and returns the time until the next round.
func (l *Link) round(ctx context.Context, urgent bool) time.Duration {
	if c := l.Node.Cluster(); !urgent && c.Leader != l.Node.Self() {
		if seen, err := askMember(ctx, l, c.Leader, func(c *api.Client, ctx context.Context) (*apitypes.Sites, error) { return c.Sites(ctx, true) }); err == nil {
			l.remember(seen)
		}
		return max(period, time.Duration(len(c.Members))*period/10)
	}
	stepped, err := l.step(ctx)
	switch {
	case err != nil && apitypes.AsError(err).Kind != apitypes.Stale:
		l.Log.Debug("cannot coordinate with the other site", "error", err)
	case stepped:
		return 0
	case (l.records[0].Role.Switching() || l.records[1].Role.Switching()) && time.Since(l.since) < quickFor:
		return quickPeriod
	}
	return period
}

// step writes this site's next record, if there is one.
func (l *Link) step(ctx context.Context) (stepped bool, err error) {
	v, err := l.observe(ctx, apitypes.SiteQuestion{})
	if err != nil {
		return false, err
	}
	if own := v.upkeep(); own != nil {
		err = l.propose(ctx, l.Node.Self(), own)
		return err == nil, err
	}
	if v.silence != nil {
		return false, nil
	}
	if now := [2]protocol.Record{v.Local.Record, v.Other.Record}; now != l.records {
		l.records, l.since = now, time.Now()
	}
	overdue := time.Since(l.since) > offerLimit
	next := v.next(overdue)
	if protocol.Acquires(v.Local.Record, next.Record) {
		if l.ask(ctx, v, apitypes.SiteQuestion{Acquiring: true}); v.silence != nil {
			return false, v.silence
		}
		next = v.next(overdue)
	}
	if next.Record == v.Local.Record {
		return false, nil
	}
	err = l.propose(ctx, l.Node.Self(), next)
	return err == nil, err
}

func (l *Link) propose(ctx context.Context, by string, step *state.SetSite) error {
	ctx, cancel := context.WithTimeout(ctx, answerLimit)
	defer cancel()
	out, err := l.Node.Propose(ctx, state.Command{By: by, SetSite: step})
	if err == nil && out.Refused != nil {
		return apitypes.FromRefusal(out.Refused)
	}
	if err == nil && !step.Asked {
		l.Log.Info("site record changed", "role", step.Record.Role, "epoch", step.Record.Epoch, "author", by)
	}
	return err
}
