// Package times compares times and deadlines.
package times

import (
	"context"
	"slices"
	"time"
)

// Earlier returns the earlier of two times.
func Earlier(a, b time.Time) time.Time { return slices.MinFunc([]time.Time{a, b}, time.Time.Compare) }

// Later returns the later of two times.
func Later(a, b time.Time) time.Time { return slices.MaxFunc([]time.Time{a, b}, time.Time.Compare) }

// Expired reports whether the deadline of ctx has passed. A network call can time out before ctx.Err reports that.
func Expired(ctx context.Context) bool {
	end, limited := ctx.Deadline()
	return limited && !time.Now().Before(end)
}
