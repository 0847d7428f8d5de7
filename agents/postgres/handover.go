package postgres

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"sync/atomic"
	"time"
)

// When a standby site becomes the primary site, the cluster replaces the [Record] with one that has a Handover.
// The first primary then writes an ordinary record.

// Handover states what a replica needs to become the first primary of its site.
type Handover struct {
	// Reach is the WAL position that it must have on the record's timeline.
	Reach uint64 `json:"reach"`
	// Skip is the number of timelines to leave unused. The other site may have begun timelines that never arrived
	// here, and neither pg_rewind nor a replica can tell two timelines with the same number apart.
	Skip uint64 `json:"skip,omitempty"`
}

// lacksHandover says why a replica does not satisfy the record's handover, or is "".
func (a *Agent) lacksHandover(ctx context.Context, op operation, c session, rec Record) (string, error) {
	p, err := c.progress(ctx)
	if err != nil {
		return "", err
	}
	has, needs := position(p.Received), position(rec.Handover.Reach)
	if p.Timeline != rec.Timeline { // an interrupted promotion has begun a new timeline
		l, err := parseLineage(op.s.history(p.Timeline), p.Timeline)
		if err != nil {
			return "", err
		}
		has = l.endOf(rec.Timeline)
	}
	if p.System != rec.System || has < needs {
		return fmt.Sprintf("the data on %s lacks the WAL of %s up to %s on timeline %d", op.Node, rec.Primary, needs, rec.Timeline), nil
	}
	return "", nil
}

// dropUnreachedTimelines removes the history files that are later than all WAL of a stopped server. A replica that was
// interrupted while it fetched them would try to recover to a skipped or discarded timeline. It fetches them again.
func dropUnreachedTimelines(wal string) error {
	const segmentName = 24        // characters
	entries, _ := os.ReadDir(wal) // the server reports a missing directory
	var later []string
	for _, e := range slices.Backward(entries) { // a history file sorts before the segments of its timeline
		if ext := filepath.Ext(e.Name()); ext == ".history" {
			later = append(later, filepath.Join(wal, e.Name()))
		} else if ext == "" && len(e.Name()) == segmentName {
			var err error
			for _, path := range later {
				err = errors.Join(err, os.Remove(path))
			}
			return err
		}
	}
	return nil
}

// Progress is how far a server's WAL is.
type Progress struct {
	System     string
	Timeline   uint64
	Received   uint64    // on a primary: flushed
	Replayed   uint64    // on a primary: flushed
	LastCommit time.Time // of the last replayed transaction, by the primary's clock; zero if unknown
	Primary    bool
	Streaming  bool
	StandbyLag *Lag // on a primary: that of the most advanced replica at the standby site, if one is connected

	at time.Time
}

// lastProgress is what the watch saw last.
type lastProgress struct{ atomic.Pointer[Progress] }

func (l *lastProgress) note(p Progress) {
	p.at = time.Now()
	l.Store(&p)
}

// Progress returns a recent observation of this node's server. It does not block.
func (a *Agent) Progress(resource string) (p Progress, known bool) {
	if last := a.holds.Of(resource).progress.Load(); last != nil && time.Since(last.at) < 5*time.Second {
		return *last, true
	}
	return p, false
}

// noteProgress observes a replica if there is another site. The query lists pg_wal, which can delay a promotion.
func (a *Agent) noteProgress(ctx context.Context, op operation, c session, streaming bool) {
	if a.upstream(op.s.name).Site == "" {
		return
	}
	if p, err := c.progress(ctx); err == nil {
		p.Streaming = streaming
		op.hold.progress.note(p)
	}
}

// progress queries a replica.
func (c session) progress(ctx context.Context) (p Progress, err error) {
	row, err := c.row(ctx, 4, "SELECT (SELECT system_identifier FROM pg_control_system()), "+ownEnd+" - '0/0'::pg_lsn, "+
		"coalesce(pg_last_wal_replay_lsn() - '0/0'::pg_lsn, 0), extract(epoch FROM pg_last_xact_replay_timestamp())::bigint")
	if err != nil {
		return p, err
	}
	if _, err := fmt.Sscan(row[1]+" "+row[2], &p.Received, &p.Replayed); err != nil {
		return p, err
	}
	if seconds, err := strconv.ParseInt(row[3], 10, 64); err == nil {
		p.LastCommit = time.Unix(seconds, 0).UTC()
	}
	p.System = row[0]
	p.Timeline, err = c.timeline(ctx)
	return p, err
}

// RecordAttribute is the name of the cluster attribute that holds a resource's record.
func RecordAttribute(resource string) string { return settings{name: resource}.recordName() }

// Attributes returns the cluster attributes that make r the record of a resource.
func (r Record) Attributes(resource string) map[string]string {
	text, _ := json.Marshal(r) // only strings and numbers
	return map[string]string{RecordAttribute(resource): string(text), lastName(r.System): resource}
}

// Demoted reads a resource's record from the cluster attributes. end is the position of the shutdown checkpoint if the
// last primary was demoted in order, and otherwise 0.
func Demoted(attributes map[string]string, resource string) (r Record, end uint64) {
	if json.Unmarshal([]byte(attributes[RecordAttribute(resource)]), &r) != nil {
		return Record{}, 0
	}
	at, _ := parsePosition(r.End) // 0 on error
	return r, uint64(at)
}
