package postgres

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
)

// history reads the local history file of a timeline. Timeline 1 has none.
func (s *settings) history(timeline uint64) string {
	text, _ := os.ReadFile(filepath.Join(s.data, "pg_wal", fmt.Sprintf("%08X.history", timeline)))
	return string(text)
}

// forked is the position at which a later timeline forked from this one; 0 if this one is not its ancestor.
func (c session) forked(ctx context.Context, latest, from uint64) (position, error) {
	row, err := c.row(ctx, 2, fmt.Sprintf("TIMELINE_HISTORY %d", latest))
	if err != nil {
		return 0, err
	}
	return forkIn(row[1], from)
}

// forkIn is the position at which a timeline ends in a history file, or 0.
func forkIn(history string, from uint64) (position, error) {
	for line := range strings.Lines(history) {
		fields := strings.Fields(line)
		if len(fields) >= 2 && fields[0] == strconv.FormatUint(from, 10) {
			return parsePosition(fields[1])
		}
	}
	return 0, nil
}

// forkedElsewhere reports whether the server's history is known to contradict the last fork in another history file.
func (c session) forkedElsewhere(ctx context.Context, latest uint64, history string) bool {
	var parent uint64
	for line := range strings.Lines(history) {
		_, _ = fmt.Sscan(line, &parent) // comments and empty lines leave it unchanged
	}
	mine, err := forkIn(history, parent)
	if err != nil || mine == 0 {
		return false
	}
	theirs, err := c.forked(ctx, latest, parent)
	return err == nil && theirs != 0 && theirs != mine
}
