package engine

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"github.com/holdfast-ha/holdfast/agents/internal/replicated"
)

// follow connects a replica to the primary, and publishes whether it can serve and take over. The error says why not.
func (w *watch) follow(ctx, remote context.Context, rec record, own State) error {
	w.backlog.Note(position{w.Agent, own.Received}, position{w.Agent, own.Applied}, time.Now())
	if err := w.unfit(rec, own); err != nil {
		return w.withdraw(ctx, own, err)
	}
	node, _ := replicated.Find(w.cluster, rec.Primary)
	source, primary := node.Address, w.Promoted(rec.Primary)
	recorded := slices.Contains(rec.With, w.RunOn(w.Node))
	follows := recorded && own.Linked && own.Source == source
	var trouble error
	switch {
	case own.Source != "" && (!recorded || w.RunOn(rec.Primary) == "" || node.Online && !primary): // only the promoted process may feed a replica
		trouble = w.conn.Detach(ctx)
	case primary && (w.surveying || w.rejected == nil && own.Source != source):
		p := w.ask(remote, rec.Primary, nil)
		if trouble = p.err; trouble != nil || !p.Writable {
			break
		}
		if w.rejected = w.admit(ctx, w.conn, rec, own, p); w.rejected == nil && recorded && !follows {
			trouble = w.conn.Follow(ctx, source, p.password)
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
	} else if !follows {
		trouble = cmp.Or(w.unreachable, trouble, fmt.Errorf("this replica is not receiving data from %s: %s", rec.Primary, cmp.Or(own.LinkError, "it is connecting")))
	} else if lag := w.backlog.String(); lag != "" {
		trouble = errors.New(lag)
	}
	return errors.Join(trouble, w.link.Tell(ctx, w.Instance, rec.Primary, follows, time.Now()),
		w.Score(ctx, w.score(rec, own, ineligible == nil)), w.Serves(ctx, w.current && w.backlog.String() == ""))
}

// unfit returns why a server must not acknowledge writes, or nil.
func (w *watch) unfit(rec record, own State) error {
	switch full := replicated.NoRoom(w.Data); {
	case full != "" && rec.Primary != w.Node:
		return errors.New(full)
	case own.Fault != "":
		return fmt.Errorf("%s. Fix the problem, or replace the data with a copy from the primary; %s", own.Fault, w.HowToCopy())
	case w.noted(divergedFile, rec):
		return fmt.Errorf("this replica has writes that the primary lacks, so its data is kept. To replace it with a copy, %s", w.HowToCopy())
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

// score returns the promotion score. Scores only express preferences: [instance.collect] keeps the data.
func (w *watch) score(rec record, own State, eligible bool) string {
	switch last := rec.Primary == w.Node; {
	case !eligible:
		return ""
	case last && w.RunOn(w.Node) != "": // demoted, and not restarted
		return "900"
	case last:
		return "10"
	case own.Priority == 0 || rec.Primary != "" && (!w.current && !w.reached(own.Received, rec.End) || w.Detached() || errors.Is(w.unreachable, ErrPassword) && w.trouble.Lasts() != ""):
		return ""
	case w.backlog.String() != "":
		return "300"
	}
	return strconv.Itoa(900 - min(own.Priority, 500))
}

// admit compares this server's data with a later state of the primary, and registers the server if it may follow.
func (i *instance) admit(ctx context.Context, c Conn, rec record, own State, primary peer) error {
	if own.ID == primary.ID {
		return i.duplicate(primary)
	}
	contained, member := i.covers(primary.Received, own.Received), i.noted(replicated.MemberFile, rec)
	// Only a former primary has a good reason for additional writes: no client was told that they succeeded.
	if !contained && !(member && (i.product.Volatile || i.noted(primaryFile, rec))) {
		switch empty, err := c.Empty(ctx); {
		case err != nil:
			return err
		case !empty && member: // a primary with old data would soon reuse these positions
			return cmp.Or(i.note(divergedFile, rec), errors.New("this replica has writes that the primary lacks"))
		case !empty:
			return fmt.Errorf("%s may hold data that the primary on %s lacks, so it is kept. To replace it with a copy, %s", i.Data, rec.Primary, i.HowToCopy())
		}
	}
	// A replica that is receiving needs no purged log, although it may have seemed to when its state was read.
	if copier, ok := i.dialect.(Copier); ok && (!contained || !own.Linked && !i.reached(own.Received, primary.Purged)) {
		return i.beginCopy(copier, own, primary)
	}
	if err := errors.Join(i.note(replicated.MemberFile, rec), replicated.RemoveIfThere(filepath.Join(i.Data, primaryFile))); err != nil {
		return err
	}
	return i.register(ctx)
}

func (i *instance) duplicate(p peer) error {
	return fmt.Errorf("the servers on %s and %s have the same %s", i.Node, p.node, p.ID)
}

type failedCopy struct {
	error
	at time.Time
}

// beginCopy replaces the data in the background. It returns why the server cannot follow yet.
func (i instance) beginCopy(copier Copier, own State, primary peer) error {
	if last := i.copyError.Load(); last != nil && time.Since(last.at) < time.Minute {
		return fmt.Errorf("the copy from %s failed, and will be retried every minute: %w", primary.node, last.error)
	}
	if i.req.LeftAlone != nil && i.req.LeftAlone() {
		return errors.New("this replica needs a copy of the primary's data; copying begins when maintenance mode is turned off")
	}
	i.Log.Warn("replacing the local data with a copy from the primary", "from", primary.node, "position", own.Received, "primary_position", primary.Applied)
	i.jobs.Begin(i.Log, func(ctx context.Context, j *replicated.Job) error {
		j.Now(true, "the data is being copied from %s", primary.node)
		s, err := i.withOwner()
		if err := cmp.Or(err, i.terminate(ctx, time.Minute), i.unregister(ctx)); err != nil {
			return err
		}
		if err := copier.Copy(ctx, s, i.address(primary.node)); err != nil {
			i.copyError.Store(&failedCopy{err, time.Now()})
		}
		i.trouble.Is("")
		return i.launch(ctx)
	})
	return fmt.Errorf("the data is being copied from %s", primary.node)
}
