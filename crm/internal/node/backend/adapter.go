package backend

import (
	"context"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/balance"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/change/precheck"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/history"
	"github.com/holdfast-ha/holdfast/crm/internal/store/replica"
)

// ServicesOf returns the services of a [Provider]. Any other backend offers a service through
// the optional method that release 0.3 looked for. New services are offered only through Provider.
func ServicesOf(b Backend) (s Services) {
	if p, ok := b.(Provider); ok {
		return p.Services()
	}
	if with, ok := b.(interface{ Store() *replica.Service }); ok {
		s.Store = with.Store()
	}
	if with, ok := b.(interface{ Locks() Locks }); ok {
		s.Locks = with.Locks()
	}
	if with, ok := b.(interface{ Figures() Figures }); ok {
		s.Metrics = with.Figures()
	}
	s.ZooKeeper, _ = b.(ZooKeeper)
	s.Files, _ = b.(Files)
	s.Jobs, _ = b.(Jobs)
	s.Rolls, _ = b.(Rolls)
	s.Replication, _ = b.(Replication)
	s.Members, _ = b.(Members)
	s.Reports, _ = b.(Reports)
	s.Audit, _ = b.(Audit)
	s.Credentials, _ = b.(Credentials)
	return s
}

// Extend returns b itself if it has the newer methods, and adapts it otherwise.
func Extend(b Backend) Extended {
	if e, ok := b.(Extended); ok {
		return e
	}
	return basicBackend{b}
}

// basicBackend adapts a Backend that has only the released methods. It answers as a member
// of that release does, so the server works without the newer features: hosts are judged
// by their heartbeats alone, and the history is limited to what the state holds.
type basicBackend struct{ Backend }

func (b basicBackend) GiveUp(ctx context.Context) error { return b.Leave(ctx) }

func (basicBackend) ProbeHost(context.Context, string) string { return "" }

func (basicBackend) Check(context.Context, string, []precheck.Question, time.Duration) ([]precheck.Answer, error) {
	return nil, apitypes.Errorf(apitypes.NoSuch, "this daemon does not support validating resources before they start")
}

func (basicBackend) Describe(context.Context, string, string) (*agents.Metadata, error) {
	return nil, apitypes.Errorf(apitypes.NoSuch, "this daemon cannot query other members for their agents")
}

func (basicBackend) Ailments(context.Context, string) ([]string, error) {
	return nil, apitypes.Errorf(apitypes.NoSuch, "this daemon cannot query members for their problems")
}

func (basicBackend) Directed(context.Context, string, string, uint64) (*balance.Status, error) {
	return nil, apitypes.Errorf(apitypes.NoSuch, "this daemon has no virtual servers")
}

func (basicBackend) Past() *history.Store { return nil }
