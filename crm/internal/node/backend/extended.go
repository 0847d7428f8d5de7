package backend

import (
	"context"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/balance"
	"github.com/holdfast-ha/holdfast/crm/internal/change/precheck"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/history"
)

// Extended is a [Backend] with the methods that were added after the first release.
// The daemon implements it. It may grow, and is not meant to be implemented elsewhere.
type Extended interface {
	Backend
	// GiveUp is Leave for a node that has no majority to let it go. It ends what runs
	// here, and the others are not told.
	GiveUp(ctx context.Context) error
	// ProbeHost asks the machine of another member for any answer, on all links, and says what
	// came; "" is silence.
	ProbeHost(ctx context.Context, node string) string
	// Check asks a member, which may be this node, whether it could run resources. It has
	// that long for all of them, and answers in their order.
	Check(ctx context.Context, node string, questions []precheck.Question, limit time.Duration) ([]precheck.Answer, error)
	// Describe asks another member for an agent that this node does not have.
	Describe(ctx context.Context, node, agent string) (*agents.Metadata, error)
	// Ailments asks a member, which may be this node, what is wrong with it.
	Ailments(ctx context.Context, node string) ([]string, error)
	// Directed asks the director of a virtual server, which may be this node, for its servers.
	// It answers once it has applied the log up to index.
	Directed(ctx context.Context, node, resource string, index uint64) (*balance.Status, error)
	// Past is the history that this node keeps.
	Past() *history.Store
}
