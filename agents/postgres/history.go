package postgres

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
)

// history reads the local history file of a timeline. Timeline 1 has none.
func (s *settings) history(timeline uint64) string {
	text, _ := os.ReadFile(filepath.Join(s.data, "pg_wal", historyName(timeline)))
	return string(text)
}

// endless is the end of a timeline that has no successor.
const endless = ^position(0)

// branch is a timeline and the position at which the next one forks from it.
type branch struct {
	timeline uint64
	end      position
}

// lineage is a timeline preceded by its ancestors.
type lineage []branch

// parseLineage reads the history file of a timeline.
func parseLineage(history string, timeline uint64) (l lineage, err error) {
	for line := range strings.Lines(history) {
		fields := strings.Fields(line)
		if len(fields) < 2 || strings.HasPrefix(fields[0], "#") {
			continue
		}
		parent, err1 := strconv.ParseUint(fields[0], 10, 32)
		end, err2 := parsePosition(fields[1])
		if err := errors.Join(err1, err2); err != nil {
			return nil, fmt.Errorf("the history of timeline %d cannot be read: %w", timeline, err)
		}
		l = append(l, branch{parent, end})
	}
	return append(l, branch{timeline, endless}), nil
}

// lineage asks a server for the history of its timeline.
func (c session) lineage(ctx context.Context, timeline uint64) (lineage, error) {
	if timeline == 1 {
		return parseLineage("", 1)
	}
	row, err := c.row(ctx, 2, fmt.Sprintf("TIMELINE_HISTORY %d", timeline))
	if err != nil {
		return nil, err
	}
	return parseLineage(row[1], timeline)
}

func (l lineage) timeline() uint64 { return l[len(l)-1].timeline }

// timelineAt is the timeline on which a position was written.
func (l lineage) timelineAt(at position) uint64 {
	for _, b := range l {
		if at < b.end {
			return b.timeline
		}
	}
	return l.timeline()
}

// endOf is 0 for a timeline that is no part of the lineage.
func (l lineage) endOf(timeline uint64) position {
	for _, b := range l {
		if b.timeline == timeline {
			return b.end
		}
	}
	return 0
}

// shared is the last timeline that two lineages have in common, with the position at which they part. Equal numbers
// with different forks are different timelines.
func (l lineage) shared(other lineage) (b branch) {
	for i := 0; i < min(len(l), len(other)) && l[i].timeline == other[i].timeline; i++ {
		if b = (branch{l[i].timeline, min(l[i].end, other[i].end)}); l[i].end != other[i].end {
			break
		}
	}
	return b
}
