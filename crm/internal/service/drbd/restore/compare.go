package restore

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"time"
)

// CompareInterval is the time between two calls of [Guard.Compare].
const CompareInterval = time.Second

// comparison is the progress of DRBD's online verification of one volume. A new daemon starts the verification again.
type comparison struct {
	identifiers string // at the start; they change if a disconnection has ended the verification early
	reconnected bool   // DRBD has been asked to copy the blocks that differ
	differs     bool   // an operator must choose between the disks
}

// canCompare is false only if the volume's resource file is known to allow no online verification.
func (g *Guard) canCompare(ctx context.Context, volume string) bool {
	config, err := g.host.Drbdadm(ctx, "dump", volume)
	return err != nil || strings.Contains(config, "verify-alg")
}

// noteStart marks the disk as unverified if the volume has run before and was not stopped cleanly.
func (g *Guard) noteStart(ctx context.Context, r *Record, volume string) {
	if c := r.Copies[volume]; c.Fingerprint == "" && r.Count > 0 && !g.host.Running(ctx, volume) && g.canCompare(ctx, volume) {
		c.Unverified = true
		r.Copies[volume] = c
	}
	delete(g.comparisons, volume)
}

// markInconsistent clears two flags in the metadata. Unlike 'invalidate', it does not cause a copy of all data.
const markInconsistent = "-- --force ::::0:0 set-gi"

// asynchronous matches the replication protocols that acknowledge a write before the peer has stored it.
var asynchronous = regexp.MustCompile(`\bprotocol\s+[AB];`)

// yieldToPeer handles a crashed primary that returns before its peer is promoted. DRBD would copy the recently written
// areas from the unverified disk to the peer, although the peer has every acknowledged write. The mark reverses the direction.
func (g *Guard) yieldToPeer(ctx context.Context, r *Record, volume string) error {
	if !r.Copies[volume].Unverified || g.host.Running(ctx, volume) {
		return nil
	}
	peers, err := g.host.Peers(ctx, r.Seen)
	waiting := false
	for peer, theirs := range peers {
		c := theirs.Copies[volume]
		waiting = waiting || !c.Unverified && !c.Restored && g.host.Waiting(volume, peer)
	}
	if !waiting {
		return err
	}
	config, err1 := g.host.Drbdadm(ctx, "dump", volume)
	identifiers, err2 := g.host.Drbdadm(ctx, "get-gi", volume)
	d := parseDisk(identifiers, "")
	if err := errors.Join(err1, err2); err != nil || !d.wasPrimary || d.ownWrites || d.inconsistent || asynchronous.MatchString(config) {
		return err
	}
	g.host.Log(volume, fmt.Sprintf("%s crashed as the primary: DRBD copies the recently written areas from its peer", g.node))
	return g.drbdadm(ctx, volume, "apply-al", markInconsistent)
}

// Compare advances the comparison of each unverified disk with its peer.
func (g *Guard) Compare(ctx context.Context) (failed error) {
	for _, v := range g.host.Volumes() {
		if c := g.Record().Copies[v]; c.Unverified && !c.Restored && !g.host.LeftAlone(v) {
			failed = errors.Join(failed, g.update(func(r *Record) error { return g.compare(ctx, r, v) }))
		}
	}
	return failed
}

func (g *Guard) compare(ctx context.Context, r *Record, volume string) error {
	state := g.host.Sync(ctx, volume)
	if !state.Idle {
		return nil
	}
	identifiers, err := g.host.Drbdadm(ctx, "get-gi", volume)
	if err != nil {
		return err
	}
	c, started := g.comparisons[volume]
	complete := started && (c.identifiers == identifiers || c.reconnected)
	switch {
	case complete && !state.Differs, !complete && !g.canCompare(ctx, volume):
		delete(g.comparisons, volume)
		mine := r.Copies[volume]
		mine.Unverified = false
		r.Copies[volume] = mine
		return nil
	case !complete:
		return g.startComparison(ctx, r, volume, identifiers, state.Primary)
	case state.Primary || c.reconnected:
		c.differs = true
	default:
		g.host.Log(volume, fmt.Sprintf("the disk on %s differs from its peer's after a crash: DRBD copies the differing blocks from the primary", g.node))
		err = g.drbdadm(ctx, volume, "disconnect", "connect")
		c.reconnected = true
	}
	g.comparisons[volume] = c
	return err
}

// startComparison lets the primary go first if both nodes have crashed, because an unverified disk must not overwrite its peer.
func (g *Guard) startComparison(ctx context.Context, r *Record, volume, identifiers string, primary bool) error {
	peers, err := g.host.Peers(ctx, r.Seen)
	if err != nil || len(peers) == 0 {
		return err
	}
	for _, theirs := range peers {
		if theirs.Copies[volume].Unverified && !primary {
			return nil
		}
	}
	if err := g.drbdadm(ctx, volume, "-- --start=0 verify"); err != nil {
		return err
	}
	g.comparisons[volume] = comparison{identifiers: identifiers}
	return nil
}
