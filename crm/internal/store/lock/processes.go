package lock

import (
	"context"
	"strings"
	"syscall"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/store/kv"
	"github.com/holdfast-ha/holdfast/internal/proc"
	"github.com/holdfast-ha/holdfast/internal/program"
)

// Grace is the time between SIGTERM and SIGKILL.
const Grace = 5 * time.Second

// Mark is what the command of a session inherits. Each has its own variable, so locks can be nested.
func Mark(session string) program.Mark {
	return program.Mark{Variable: program.MarkPrefix + "LOCK_" + strings.ToUpper(session), Value: "lock/" + session}
}

// End returns when a session has no process left. Those are the marked ones, the children that its
// client has started or adopted since it asked, and all their descendants.
//
// Invariant: a user other than root has only that user's own processes signalled.
func End(ctx context.Context, session string, c kv.Client, grace time.Duration) error {
	client := proc.Stat{PID: c.PID, Born: c.Born}
	family := proc.Family{Mark: Mark(session), Guest: true, User: c.User, Also: func(s proc.Stat) bool {
		return s.Parent == c.PID && s.Born >= c.Asked && client.Lives()
	}}
	if err := family.End(ctx, syscall.SIGTERM, grace); err != nil {
		return err
	}
	// A census is no instant: it may list the processes before the client forks, and read the client
	// when that has dropped its tag. The next one has the child.
	return family.End(ctx, syscall.SIGTERM, grace)
}
