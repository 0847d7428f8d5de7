package engine

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/holdfast-ha/holdfast/agents/internal/replicated"
)

// follow connects a replica to the primary, and publishes whether it can serve and take over. The error says why not.
func (w *watch) follow(ctx, remote context.Context, rec record, own State) error {
	w.backlog.Note(position{w.Agent, own.Received}, position{w.Agent, own.Applied}, time.Now())
	node, _ := replicated.Find(w.cluster, rec.Primary)
	source, primary := node.Address, w.Promoted(rec.Primary)
	if !primary && (w.surveying || !w.Replaceable(rec)) {
		_ = w.testify(remote, rec, own) // a later round repeats it
	}
	if err := w.unfit(rec, own); err != nil {
		if own.Fault != "" && primary && w.surveying { // the cause may be data that only a copy can bring
			if p := w.ask(remote, rec.Primary, nil); p.err == nil && p.Writable {
				w.rejected = w.reconcile(ctx, rec, own, p)
			}
		}
		return w.withdraw(ctx, own, cmp.Or(w.rejected, err))
	}
	recorded := slices.Contains(rec.With, w.RunOn(w.Node))
	follows := recorded && own.Linked && own.Source == source
	paused := own.PausedFor != "" && own.PausedFor == source && (w.current || w.followed) // not by an interrupted Follow
	var trouble error
	switch {
	case own.Source != "" && (!recorded || w.RunOn(rec.Primary) == "" || node.Online && !primary): // only the promoted process may feed a replica
		trouble = w.conn.Detach(ctx)
	case primary && (w.surveying || w.rejected == nil && own.Source != source && !paused):
		p := w.ask(remote, rec.Primary, nil)
		if trouble = p.err; trouble != nil || !p.Writable {
			break
		}
		if follows && !paused {
			w.sampleTables(remote, p)
		}
		_, forgetful := w.dialect.(Forgetful)
		if w.rejected = w.admit(ctx, rec, own, p); w.rejected == nil && recorded && !paused && (!follows || forgetful && !w.followed) {
			trouble = w.conn.Follow(ctx, source, p.password)
			w.followed = trouble == nil
		}
	}
	if rec.Primary != "" && w.rejected != nil {
		return w.withdraw(ctx, own, w.rejected)
	}
	ineligible := w.ineligible(remote, w.conn, rec, own)
	if remote.Err() != nil {
		return nil
	}
	w.current = w.current || follows && w.reached(own.Applied, rec.End)
	if !primary {
		trouble = ineligible
	} else if paused {
		trouble = errors.New("an administrator has stopped the replication on this node: run START REPLICA when the backup or other work is done")
	} else if !follows {
		trouble = cmp.Or(w.unreachable, trouble, fmt.Errorf("this replica is not receiving data from %s: %s", rec.Primary, cmp.Or(own.LinkError, "it is connecting")))
	} else if lag := w.backlog.String(); lag != "" {
		trouble = errors.New(lag)
	} else if differs := w.differs().Warning(); differs != "" {
		trouble = fmt.Errorf("%s; to replace this node's data, %s", differs, w.HowToCopy())
	}
	return errors.Join(trouble, w.link.Tell(ctx, w.Instance, rec.Primary, follows, time.Now()),
		w.Flag(ctx, hiddenFlag, own.Hidden), w.Score(ctx, w.score(rec, own, ineligible == nil)), w.Serves(ctx, w.current && w.backlog.String() == ""))
}

// unfit returns why a server must not acknowledge writes, or nil.
func (w *watch) unfit(rec record, own State) error {
	switch full := replicated.NoRoom(w.Data); {
	case full != "" && rec.Primary != w.Node:
		return errors.New(full)
	case own.Fault != "":
		return fmt.Errorf("%s. Fix the problem, or replace the data with a copy from the primary; %s", own.Fault, w.HowToCopy())
	case own.Unlocked:
		return errors.New("this replica accepts writes from clients")
	}
	return nil
}

// withdraw takes a server out of the replication, so that no promotion depends on it.
func (w *watch) withdraw(ctx context.Context, own State, why error) error {
	w.current = false
	if own.Source != "" {
		if err := w.conn.Detach(ctx); err != nil {
			return errors.Join(why, err)
		}
	}
	return errors.Join(why, w.unregister(ctx))
}

// A restarted primary is ready sooner than a replica with a long backlog.
const laggingScore, restartedScore = "300", "350"

// score returns the promotion score. Scores only express preferences: [instance.collect] keeps the data.
func (w *watch) score(rec record, own State, eligible bool) string {
	switch last := rec.Primary == w.Node; {
	case !eligible:
		return ""
	case last && w.RunOn(w.Node) != "": // demoted, and not restarted
		return "900"
	case last:
		return restartedScore
	case own.Priority == 0 || w.differs().Altered || rec.Primary != "" && (!w.current && !w.reached(own.Received, rec.End) || w.Detached() || errors.Is(w.unreachable, ErrPassword) && w.trouble.Lasts() != ""):
		return ""
	case w.backlog.String() != "":
		return laggingScore
	}
	return strconv.Itoa(900 - min(own.Priority, 500))
}

func (i *instance) duplicate(p peer) error {
	return fmt.Errorf("the servers on %s and %s have the same %s", i.Node, p.node, p.ID)
}
