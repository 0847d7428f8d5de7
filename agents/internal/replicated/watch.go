package replicated

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/internal/sleep"
)

// Server is this node's server of a resource, for a [Watch].
type Server interface {
	Renew()                     // takes over the parameters of the last reload
	Launches() int64            // how many servers were launched
	Look() (pid int, err error) // the server's process, 0 if there is none
	LastWords() string          // why it ended
	Trouble() string            // what Maintain has found that makes the server degraded, or ""

	// Maintain does the next thing that the server needs. It may keep a connection until HangUp.
	Maintain(ctx context.Context, tell func(format string, args ...any)) error
	HangUp()

	// Closed lets the cluster know that clients can not read here. gone says that the server has ended.
	Closed(ctx context.Context, gone bool)
}

// Watch reports the end of a server at once, and maintains the replication between operations. It also runs in
// maintenance: it never starts or stops a server, and without it commits could wait for a replica that an operator has
// stopped.
type Watch struct {
	Resource string
	Server   Server
	Jobs     *Jobs
	Every    time.Duration // how often it looks after its server
	Emit     func(agents.Event)
	Log      hclog.Logger

	pid    int
	launch int64  // how many servers were launched when this round began
	told   string // the last event, so that it is told once
	since  int64  // which launch it was about
	said   string // the last trouble in the log
	ailing bool   // the server had a Trouble or a long job in the last round
}

// Watchable returns an error if there is no cluster, or the parameters have problems.
func Watchable(c Cluster, problems []agents.Problem) error {
	switch {
	case c == nil:
		return errors.New("this operation needs a running daemon")
	case problems != nil:
		return errors.New(agents.Sentence(problems))
	}
	return nil
}

// Run watches until ctx ends.
func (w *Watch) Run(ctx context.Context) {
	defer w.Server.HangUp()
	for ctx.Err() == nil {
		w.round(ctx)
	}
}

func (w *Watch) tell(format string, args ...any) {
	ev := agents.NewEvent(w.Resource, format, args...)
	if ev.Reason != w.told || w.launch != w.since {
		w.told, w.since = ev.Reason, w.launch
		w.Emit(ev)
	}
}

// round looks after the server once, and then sleeps until the next one is due or the server ends.
func (w *Watch) round(ctx context.Context) {
	// A start may begin during the round, so the launches are counted first. Otherwise the old server's end would be
	// reported for the new one, and the new one's end dropped as a repetition.
	w.launch = w.Server.Launches()
	w.Server.Renew()
	j := w.Jobs.Current()
	if j != nil && !j.Ended() {
		select {
		case <-j.Long(): // monitors report it as degraded
			w.ailing = true
		default:
		}
		w.closed(ctx, false)
		_ = sleep.For(ctx, w.Every)
		return
	}
	pid, err := w.Server.Look()
	if err != nil || pid == 0 {
		w.Server.HangUp()
		if j != nil && j.Err() != nil {
			w.tell("%v", j.Err())
		} else {
			w.tell("the server has exited: %s", w.Server.LastWords())
		}
		w.closed(ctx, true)
		_ = sleep.For(ctx, w.Every)
		return
	}
	if pid != w.pid {
		w.Server.HangUp()
		w.pid, w.told = pid, ""
	}
	if j != nil && j.Err() != nil {
		w.tell("%v", j.Err())
	}
	limited, cancel := context.WithTimeout(ctx, 10*time.Second)
	err = w.Server.Maintain(limited, w.tell)
	cancel()
	if err == nil {
		w.said = ""
	} else {
		w.Server.HangUp()
		if ctx.Err() == nil && err.Error() != w.said {
			w.said = err.Error()
			w.Log.Info("the agent's background maintenance of the server failed", "error", err)
		}
	}
	w.tellTrouble()
	AwaitEnd(ctx, pid, w.Every)
}

// tellTrouble asks for a monitor when a trouble begins or ends. The cluster refuses a move by the
// result of the last monitor, which would otherwise be up to an interval old.
func (w *Watch) tellTrouble() {
	why := w.Server.Trouble()
	if ailing := why != ""; ailing != w.ailing {
		w.ailing = ailing
		w.Emit(agents.NewEvent(w.Resource, "%s", cmp.Or(why, "replication works again")))
	}
}

// closed does not wait long: without a majority nothing moves either way.
func (w *Watch) closed(ctx context.Context, gone bool) {
	short, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	w.Server.Closed(short, gone)
}
