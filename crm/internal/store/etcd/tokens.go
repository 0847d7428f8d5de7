package etcd

import (
	"context"
	"crypto/rand"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/store/auth"
	"github.com/holdfast-ha/holdfast/crm/internal/store/kv"
	"github.com/holdfast-ha/holdfast/crm/internal/store/settings"
)

const tokensPerReport = 2000

// seenTokens are the tokens that this member has seen since its last report, each with the number of its open streams.
type seenTokens struct {
	sync.Mutex
	open map[string]int
}

func (t *seenTokens) add(token string, streams int) {
	t.Lock()
	defer t.Unlock()
	t.open[token] += streams
}

// take returns the tokens, and keeps only those with open streams.
func (t *seenTokens) take() []string {
	t.Lock()
	defer t.Unlock()
	all := slices.Collect(maps.Keys(t.open))
	maps.DeleteFunc(t.open, func(_ string, streams int) bool { return streams == 0 })
	return all
}

// holdToken keeps the token of a stream or of a waiting call from expiring, until release is called.
func (s *Server) holdToken(ctx context.Context) (release func()) {
	token := tokenOf(ctx)
	if _, valid := s.store.Store().Auth().Login(token); !valid {
		return func() {}
	}
	s.tokens.add(token, 1)
	return func() { s.tokens.add(token, -1) }
}

// RunTokens calls [Server.ReportTokens] once in each period, until ctx ends.
func (s *Server) RunTokens(ctx context.Context) {
	for tick := time.Tick(auth.PeriodLength); ctx.Err() == nil; {
		select {
		case <-tick:
			s.ReportTokens(ctx)
		case <-ctx.Done():
		}
	}
}

// ReportTokens renews the tokens that this member has seen. On the leader it also begins a period.
// A lost report is harmless, because a token lasts for several more periods.
func (s *Server) ReportTokens(ctx context.Context) {
	state, view := s.store.Store().Auth(), s.store.Log.View()
	var ids []string
	for _, token := range s.tokens.take() {
		if l, _ := state.Login(token); l.Renew != "" {
			ids = append(ids, l.Renew)
		}
	}
	for some := range slices.Chunk(ids, tokensPerReport) {
		s.store.Do(ctx, kv.Op{Tokens: &auth.Report{Renew: some}})
	}
	if view.Leading && view.Format >= settings.AccessFormat && len(state.Users) > 0 {
		_ = s.beginPeriod(ctx, state)
	}
}

func (s *Server) beginPeriod(ctx context.Context, after *auth.State) error {
	return s.store.Do(ctx, kv.Op{Tokens: &auth.Report{Begin: after.Period + 1, Secret: rand.Text()}}).Err
}
