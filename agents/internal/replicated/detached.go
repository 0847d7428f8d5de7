package replicated

import (
	"context"
	"time"
)

// A replica is detached when it does not receive from a primary that is there. It says so in the node
// attribute NAME-detached, by which the templates move the address for readers away.
//
// Invariant: a failover detaches no replica. Time counts only while the same primary stays promoted and serves, because
// a hung primary is no better for readers.

// detachAfter is longer than a replica needs to follow a new primary. Added to the time in which a replica notices a
// silent primary, it also exceeds the time that [Instance.NoteHang] takes.
const detachAfter = 5 * time.Second

// Link is a replica's connection to the primary, as its watch has seen it over time.
type Link struct {
	primary string    // the one that the replica does not follow, or ""
	since   time.Time // when that was first seen
}

// Tell brings the attribute up to date. primary is the node that the record names.
func (l *Link) Tell(ctx context.Context, i Instance, primary string, follows bool, now time.Time) error {
	switch {
	case follows:
		*l = Link{}
		return i.NotDetached(ctx)
	case !i.Promoted(primary) || !i.Flagged(primary, "serves"):
		*l = Link{}
	case l.primary != primary || l.since.IsZero():
		*l = Link{primary, now}
	case now.Sub(l.since) >= detachAfter:
		return i.Flag(ctx, "detached", true)
	}
	return nil
}

// Promoted says whether another node is online and has the promotion score of a primary.
func (i Instance) Promoted(node string) bool {
	n, known := Find(i.Cluster, node)
	return known && n.Online && node != i.Node && i.Cluster.Attribute(node, "master-"+i.Resource) == PrimaryScore
}

// Detached says whether this node has the attribute.
func (i Instance) Detached() bool { return i.Flagged(i.Node, "detached") }

// NotDetached removes the attribute, as for an instance that is promoted or stopped.
func (i Instance) NotDetached(ctx context.Context) error {
	return i.Flag(ctx, "detached", false)
}
