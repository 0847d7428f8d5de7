package configure

import (
	"context"
	"errors"
	"math/rand/v2"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
)

// Scripts on several nodes change unrelated objects at the same time, and only one commit can be
// made on a version.
//
// Invariant: a commit is made anew only if it was refused, and then on the newer version, so the
// other change is kept.

// redoLimit is how often a commit is made anew before its refusal is reported.
const redoLimit = 30

var errOvertaken = errors.New("another change came first")

// Redo runs a change that reads the version in force and commits, again if another came between. It
// does so only where nobody is asked: an answer counts for the plan that was shown.
func Redo(ctx context.Context, a *console.App, change func() error) error {
	defer func(was bool) { a.Redoes = was }(a.Redoes)
	for try := 1; ; try++ {
		a.Redoes = a.Yes && try < redoLimit
		if err := change(); !errors.Is(err, errOvertaken) {
			return err
		}
		if !console.Sleep(ctx, rand.N(time.Duration(try)*20*time.Millisecond)) {
			return ctx.Err()
		}
	}
}

// overtaken marks the refusal of a commit that is to be made anew.
func overtaken(a *console.App, err error) error {
	if e, ok := errors.AsType[*api.Error](err); ok && a.Redoes && e.Kind == api.Stale {
		return errOvertaken
	}
	return err
}
