package postgres

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/agents/internal/replicated"
)

// A restored primary can begin a timeline again at the same position. When it has recycled the WAL of that time, no
// records are left to compare. Each data directory therefore remembers the record with which each timeline began.

// originsFile holds the [origins]. Base backups and pg_rewind copy it with the data.
const originsFile = "holdfast.timelines"

// origins identifies timelines beyond their numbers.
type origins map[uint64]string

// manual begins the origin of a timeline that a primary has continued outside the cluster, perhaps from older data.
const manual = "manual start "

// origins returns the stored origins, and those that pg_wal still shows.
func (s *settings) origins(w *wal) (stored, all origins) {
	text, _ := os.ReadFile(filepath.Join(s.data, originsFile))
	_ = json.Unmarshal(text, &stored) // without the file, no origin is known
	all = origins{}
	maps.Copy(all, stored)
	for n, b := range w.lineage[1:] {
		fork := w.lineage[n].end
		for at := w.start(fork); all[b.timeline] == "" && at <= w.start(fork)+w.segment; at += w.segment {
			if !w.scan(at, func(r walRecord) {
				if all[b.timeline] == "" && r.at >= fork && r.at < b.end && (r.kind == endOfRecovery || isShutdown(r)) { // both contain the time of day
					all[b.timeline] = fmt.Sprintf("%s %08X", r.at, r.sum)
				}
			}) {
				break
			}
		}
	}
	return stored, all
}

// storeOrigins must be called before the first segment of a timeline is recycled.
func (s *settings) storeOrigins(startedManually bool) error {
	w, err := openWAL(s)
	if err != nil {
		return nil // the server reports that
	}
	defer w.close()
	stored, all := s.origins(w)
	if startedManually {
		all[w.lineage.timeline()] = manual + time.Now().UTC().Format(time.RFC3339Nano)
	}
	if maps.Equal(stored, all) {
		return nil
	}
	text, _ := json.Marshal(all) // only strings and numbers
	return s.replaceFile(originsFile, text)
}

// startedManually reports whether the last server on the data was a primary without the cluster's settings.
func (a *Agent) startedManually(s settings) bool {
	options, err := os.ReadFile(filepath.Join(s.data, "postmaster.opts"))
	return err == nil && !strings.Contains(string(options), a.ownConfig(s)) && !isFile(a.adoptedConfig(s)) && !s.has("standby.signal") && replicated.MemberOf(s.data) != ""
}

// reused reports whether another node's timeline has only its number in common with the local one.
func (a *Agent) reused(ctx context.Context, op operation, n Node, w *wal, timeline uint64) (bool, error) {
	var theirs origins
	err := a.readRemote(ctx, op, n, originsFile, &theirs)
	_, mine := op.s.origins(w)
	known := mine[timeline] != "" && theirs[timeline] != "" || strings.HasPrefix(theirs[timeline], manual)
	return known && mine[timeline] != theirs[timeline], err
}
