package ops

import (
	"context"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/holdfast-ha/holdfast/crm/internal/access/grant"
	"github.com/holdfast-ha/holdfast/crm/internal/access/refusals"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/change/follow"
	"github.com/holdfast-ha/holdfast/crm/internal/change/preview"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/internal/node/backend"
	"github.com/holdfast-ha/holdfast/crm/state"
)

// Limits of changes.
const (
	changeLimit = 20 * time.Second // a change is in the log by then, or the answer is that nobody knows
	maxChanges  = 1000             // on their way through one node at the same time
)

// Service carries out the requests that reach one node.
type Service struct {
	Catalog *backend.Catalog
	ACLs    grant.ACLs

	backend backend.Extended
	log     hclog.Logger
	audit   *refusals.Book
	ended   <-chan struct{}

	before   follow.Baselines
	checked  checked // the last configuration about whose resources the nodes were asked
	planned  checked // the last one that has passed as a plan
	delayed  dampener
	changing chan struct{} // one value for each change on its way
}

// New makes the service of a node. Waits end when ended is closed.
func New(b backend.Extended, log hclog.Logger, audit *refusals.Book, ended <-chan struct{}) *Service {
	return &Service{Catalog: backend.NewCatalog(b.Agents()), backend: b, log: log, audit: audit, ended: ended, changing: make(chan struct{}, maxChanges)}
}

// Close drops the changes of attributes whose delay is not over.
func (s *Service) Close() { s.delayed.close() }

// RightsOf is what a person may do now.
func (s *Service) RightsOf(p apitypes.Person) apitypes.Rights {
	return s.ACLs.RightsOf(s.backend.State(), p)
}

// Request is one request to a service: who asks, and how.
type Request struct {
	*Service
	Ctx context.Context

	By         string // the author, as the audit names them
	Person     apitypes.Person
	Credential apitypes.Credential
	Root       bool // at the control socket
	Agent      bool // a resource agent of this node

	DryRun  bool
	Hurried bool // the caller waits for nothing but the change itself
	Keyed   bool // it has an idempotency key
}

// catchUp waits until this node has all that was acknowledged anywhere.
func (s *Service) catchUp(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, changeLimit)
	defer cancel()
	return s.backend.Sync(ctx)
}

func (s *Service) world() preview.World {
	return preview.World{Cluster: s.backend.Cluster(), Now: time.Now()}
}

func (s *Service) node(name string) (*state.Node, error) {
	if n := s.backend.State().Nodes[name]; n != nil {
		return n, nil
	}
	return nil, backend.NoNode(s.backend, name)
}

// activeOn are the nodes on which any part of a resource is active.
func (s *Service) activeOn(name string) []string {
	d, err := s.backend.Decision(time.Now())
	if err != nil {
		return nil
	}
	return lookup.ActiveNodes(s.backend.State(), d.Plan.Current, name)
}

// Wait tells what becomes of the change at an index, until nothing is left to do for it or ctx ends. The
// operations of its object are waited for even if they were under way before.
func (s *Service) Wait(ctx context.Context, index uint64, object string, tell func(apitypes.Event) error) {
	follow.New(index, object, s.before.About(index, object)).Run(ctx, s.backend, s.ended, tell)
}
