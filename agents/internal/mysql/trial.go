package mysql

import (
	"context"
	"strings"

	"github.com/holdfast-ha/holdfast/agents/internal/replicated/engine"
	"github.com/holdfast-ha/holdfast/internal/lists"
)

// trialPrefix, "holdfast" in hexadecimal, begins the UUID of trial commits. They do not use the server's own UUID, so
// they are never mistaken for a client's transactions, and a restored primary cannot give them the numbers of lost ones.
const trialPrefix = "686f6c64-6661-7374-"

// Commit logs an empty transaction.
func (c *conn) Commit(ctx context.Context, own engine.State) error {
	source, last := trialPrefix+own.Origin[len(trialPrefix):], uint64(0)
	for _, i := range parseSet(own.Applied)[source] {
		last = i.last
	}
	return c.commitEmpty(ctx, source, last+1)
}

// WithoutTrials returns the GTIDs of a set that are not trial commits.
func (Dialect) WithoutTrials(set string) string {
	return strings.Join(lists.Filter(strings.Split(set, ","), func(part string) bool { return !strings.HasPrefix(part, trialPrefix) }), ",")
}
