package ops

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/holdfast-ha/holdfast/crm/internal/access/audit"
	"github.com/holdfast-ha/holdfast/crm/internal/access/grant"
	"github.com/holdfast-ha/holdfast/crm/internal/access/refusals"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/change/follow"
	"github.com/holdfast-ha/holdfast/crm/internal/change/preview"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/internal/node/backend"
	"github.com/holdfast-ha/holdfast/crm/state"
)

// Limits of changes.
const (
	ChangeLimit = 20 * time.Second // a change is in the log by then, or the answer is that nobody knows
	maxChanges  = 1000             // on their way through one node at the same time
)

// maxAsking is how many requests for runs a node has in the log at a time. The others wait, so a flood of
// them never stands between a failover and the disk.
const maxAsking = 8

// Service carries out the requests that reach one node.
type Service struct {
	Catalog *backend.Catalog
	ACLs    grant.ACLs
	Trail   *audit.Trail

	Backend backend.Extended
	Log     hclog.Logger
	ended   <-chan struct{}

	before      follow.Baselines
	declared    atomic.Pointer[declared]
	checked     checked // the last configuration about whose resources the nodes were asked
	planned     checked // the last one that has passed as a plan
	delayed     dampener
	changing    chan struct{} // one value for each change on its way
	RunRequests chan struct{} // one value for each pending request for a run of a job
}

// New makes the service of a node. Waits end when ended is closed.
func New(b backend.Extended, log hclog.Logger, book *refusals.Book, ended <-chan struct{}) *Service {
	trail := &audit.Trail{Node: b.Self(), Book: book, Log: log, Propose: b.Propose}
	return &Service{Catalog: backend.NewCatalog(b.Agents()), Trail: trail, Backend: b, Log: log, ended: ended, changing: make(chan struct{}, maxChanges), RunRequests: make(chan struct{}, maxAsking)}
}

// Close drops the changes of attributes whose delay is not over.
func (s *Service) Close() { s.delayed.close() }

// RightsOf is what a person may do now.
func (s *Service) RightsOf(p apitypes.Person) apitypes.Rights {
	return s.ACLs.RightsOf(s.Backend.State(), p)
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

	rehearsal *rehearsal // it is advice that is tried out
}

// CatchUp waits until this node has all that was acknowledged anywhere.
func (s *Service) CatchUp(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, ChangeLimit)
	defer cancel()
	return s.Backend.Sync(ctx)
}

// World returns the inputs of a preview other than the state.
func (s *Service) World() preview.World {
	w := preview.World{Cluster: s.Backend.Cluster(), Now: time.Now()}
	if locks := backend.ServicesOf(s.Backend).Locks; locks != nil {
		w.Locks = locks.HeldOn
	}
	return w
}

func (s *Service) node(name string) (*state.Node, error) {
	if n := s.Backend.State().Nodes[name]; n != nil {
		return n, nil
	}
	return nil, backend.NoNode(s.Backend, name)
}

// activeOn are the nodes on which any part of a resource is active.
func (s *Service) activeOn(name string) []string {
	d, err := s.Backend.Decision(time.Now())
	if err != nil {
		return nil
	}
	return lookup.ActiveNodes(s.Backend.State(), d.Plan.Current, name)
}

// Wait tells what becomes of the change at an index, until nothing is left to do for it or ctx ends. The
// operations of its object are waited for even if they were under way before.
func (s *Service) Wait(ctx context.Context, index uint64, object string, tell func(apitypes.Event) error) {
	follow.New(index, object, s.before.About(index, object)).Run(ctx, s.Backend, s.ended, tell)
}

// The codes of what requests find by themselves. All else is found by rules.
const (
	UnknownAccount     finding.Code = "unknown-account"
	AddressUnreachable finding.Code = "address-unreachable"
	MayBeOn            finding.Code = "node-may-be-on"
	MayLoseChanges     finding.Code = "may-lose-changes"
)

// Codes explains them.
var Codes = []finding.Explanation{
	{Code: UnknownAccount, Meaning: "An acl_user or acl_group block names an account that this node does not know, so it grants nothing there.", Remedy: "Check the spelling, or create the account on all nodes."},
	{Code: SecretInUse, Meaning: "The secret to be deleted or regenerated is used by the configuration. Without its current value, a resource may not start, or a node cannot be fenced.", Remedy: "Remove the secret from the configuration first. To change a password, set a known value and configure the service with the same value."},
	{Code: SecretNotRolledBack, Meaning: "A rollback restores old files, but a secret used with them was changed later by 'crm secret set' and keeps its new value. For example, the old certificate would not match the new key.", Remedy: "Add --secrets to restore the previous value too. Keep the new value if another system already requires it."},
	{Code: AddressUnreachable, Meaning: "A member could not listen on its new address, or two members could not reach each other over the new links. The old addresses stay active.", Remedy: "Check the addresses and routes, and open the cluster's port for TCP and UDP in both directions."},
	{Code: MayBeOn, Meaning: "The command requires a node to be off, but the node has responded recently or was not confirmed as off. Its resources could end up running on two nodes.", Remedy: "Switch the machine off, wait until it stops responding, and repeat the command."},
	{Code: MayLoseChanges, Meaning: "The missing nodes may have committed changes that this node has not received. If this node continues alone, those changes are lost.", Remedy: "Switch the other node on. If that node is permanently lost, run 'crm node confirm-off NODE --accept-loss'."},
}

// unsafe refuses a person's word about a node. -F does not lift that: the commands have their own ways to insist.
func unsafe(code finding.Code, node, format string, args ...any) error {
	return apitypes.Refuse(apitypes.Unsafe, finding.New(code, finding.Refuse, format, args...).About("", node))
}
