package engine

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/agents/internal/mysqlconn"
	"github.com/holdfast-ha/holdfast/agents/internal/replicated"
	"github.com/holdfast-ha/holdfast/internal/sleep"
)

// compareTransactions compares the data of a [Transactional] dialect.
func (w *watch) compareTransactions(ctx context.Context, sets Transactional, d *difference, rec record, own State, primary peer) (err error) {
	log, member := w.conn.(Log), w.noted(replicated.MemberFile, rec)
	extra := sets.Subtract(own.Received, primary.Received)
	// A primary that has lost transactions of its own gives their numbers to new ones, so the sets soon match again.
	if lost := sets.From(extra, primary.Origin); lost != "" && member {
		if err := w.amend(func(l *lineage) { l.Written = cmp.Or(l.Written, lost) }); err != nil {
			return err
		}
	}
	l, h := w.lineage(), w.history(rec)
	reused := l.Written
	if !own.Linked {
		reused = cmp.Or(reused, reusedSince(sets, l, h, member, own))
	}
	errant := ""
	switch {
	case reused != "":
		d.Extra = sets.Subtract(reused+","+extra, "")
	case own.Received == "":
		d.Extra = "data without transaction IDs"
	case w.noted(divergedFile, rec) && sets.From(own.Received, own.Origin) == "":
		d.Extra = "transactions whose IDs the primary has used again"
	case extra == "":
	case member && sets.WithoutTrials(extra) == "": // the primary would use these numbers again, and this replica would not acknowledge them
		d.copy = true
	case member && extra == sets.From(extra, own.Origin) && w.harmless(ctx, log, extra):
		errant = extra
	default:
		d.Extra = extra
		if member && w.noted(primaryFile, rec) && failedOver(l, h) && w.reached(primary.Received, rec.End) {
			d.Tail, err = log.Logged(ctx, extra)
		}
	}
	late := sets.WithoutTrials(sets.Subtract(primary.Purged, w.copiedFrom)) // an import that began during the copy may be incomplete in it
	d.copy = d.copy || d.Extra != "" || log.Differs().Lacks || !w.canReceive(ctx, own, primary.Purged) || w.copiedFrom != "" && late != sets.From(late, primary.Origin)
	return errors.Join(err, replicated.Mention(ctx, w.cluster, w.Node, w.Name+errantSuffix, errant))
}

// sampleTables samples the tables of a replica that follows the primary. A failure only postpones the sample.
func (w *watch) sampleTables(ctx context.Context, primary peer) {
	if log, ok := w.conn.(Log); ok {
		ctx, cancel := context.WithTimeout(ctx, 3*time.Second)
		defer cancel()
		if err := log.Sample(ctx, w.address(primary.node), primary.password); err != nil {
			w.Log.Debug("cannot compare the tables with the primary's", "error", err)
		}
	}
}

func (w *watch) differs() (d mysqlconn.Difference) {
	if log, ok := w.conn.(Log); ok {
		d = log.Differs()
	}
	return d
}

// reusedSince returns the replica's transactions that a later primary had lost at its promotion.
func reusedSince(sets Transactional, l lineage, h history, member bool, own State) (reused string) {
	switch rest, lost := h.since(l); {
	case l.Number == 0:
		return ""
	case rest != nil:
		h = rest[1:]
	case lost && member: // the replica may have taken part in all other generations
		h = h[max(0, len(h)-1):]
	}
	for _, g := range h {
		reused += "," + sets.Subtract(sets.From(own.Received, g.Origin), g.Start)
	}
	return sets.Subtract(reused, "")
}

// failedOver reports whether the cluster has replaced a former primary by another node.
func failedOver(l lineage, h history) bool {
	rest, lost := h.since(l)
	return !lost && (len(rest) < 2 || rest[1].Node != rest[0].Node)
}

// canReceive reports whether a replica has all transactions that the primary cannot send. A connected replica gets a
// moment for those that were running when the primary purged them.
func (w *watch) canReceive(ctx context.Context, own State, purged string) bool {
	for began := time.Now(); !w.reached(own.Received, purged) && own.Linked && time.Since(began) < time.Second; {
		later, err := w.conn.State(ctx)
		if err != nil || sleep.For(ctx, 20*time.Millisecond) != nil {
			return true // the next survey decides
		}
		own = later
	}
	return w.reached(own.Received, purged)
}

// harmless remembers the last answer of [Log.Harmless], which may read a long log.
func (w *watch) harmless(ctx context.Context, log Log, set string) bool {
	if w.examined != set {
		harmless, err := log.Harmless(ctx, set)
		if err != nil {
			return false
		}
		w.examined, w.examinedHarmless = set, harmless
	}
	return w.examinedHarmless
}

// errantSuffix ends the node attribute that lists a replica's own transactions, if they change no data.
const errantSuffix = "-errant"

// adoptErrant gives the primary an empty transaction for each harmless one of a replica. Otherwise the other replicas
// could not follow that replica after its promotion, once its log has expired.
func (i *instance) adoptErrant(ctx context.Context, c Conn, own State) (err error) {
	sets, ok := i.dialect.(Transactional)
	if !ok || own.Waits && own.Replicas == 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	for _, node := range i.otherNodes() {
		if missing := sets.Subtract(i.cluster.Attribute(node, i.Name+errantSuffix), own.Received); missing != "" {
			err = errors.Join(err, c.(Log).CommitEmpty(ctx, missing))
		}
	}
	return err
}

// noteImport updates the record after the primary has got transactions that it cannot send, as from a dump. No replica
// that lacks them may take over. A dump declares its transactions before it loads their data, and a copy that is made
// in between would look complete. So replicas are copied only after End includes those transactions.
func (i *instance) noteImport(ctx, remote context.Context, c Conn, rec record, own State) (changed bool, err error) {
	if i.reached(rec.End, own.Purged) || !rec.Whole && time.Since(i.importSeen) < surveyEvery {
		return false, nil
	}
	peers, _ := i.askAll(remote, i.recorded(rec), nil) // a replica without an answer proves nothing
	if remote.Err() != nil {
		return false, nil
	}
	if !slices.ContainsFunc(peers, func(p peer) bool { return i.covers(p.Received, own.Purged) }) {
		if rec.Whole {
			rec.Whole = false
			return true, i.write(ctx, rec)
		}
		if importing, err := c.(Log).Importing(ctx); importing || err != nil {
			i.importSeen = time.Now()
			return false, err
		}
	}
	rec.End = own.Applied
	return true, i.write(ctx, rec)
}

// includes reports whether a replica has all of another's writes from the primary. Errant transactions do not count.
func (i *instance) includes(p, q State) bool {
	if sets, ok := i.dialect.(Transactional); ok {
		q.Received = sets.Subtract(q.Received, sets.From(q.Received, q.Origin))
	}
	return i.reached(p.Received, q.Received)
}
