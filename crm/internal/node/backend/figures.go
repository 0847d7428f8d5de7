package backend

import (
	"context"

	"github.com/holdfast-ha/holdfast/crm/internal/observe/metrics"
)

// Figures are the measurements of all members.
type Figures interface {
	// Series asks the members that the query names.
	Series(ctx context.Context, q metrics.Query) *metrics.Graphs
	// Latest is the newest measurement of some members, or of all. It must not be changed.
	Latest(ctx context.Context, nodes []string) *metrics.Latest
}
