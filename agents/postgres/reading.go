package postgres

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/holdfast-ha/holdfast/internal/datagate"
)

// Position reads how far the WAL of this node's server goes. The lineage is the database's identifier, and the history
// file of its timeline.
func (a *Agent) Position(ctx context.Context, resource string) (datagate.Reading, error) {
	s := a.holds.Of(resource).latest.Load()
	if s != nil && !hasData(s.data) {
		return datagate.Reading{Empty: true}, nil
	}
	var r *running
	if s != nil {
		r, _ = look(s.data) // an error also means that there is no server to ask
	}
	if r == nil {
		return datagate.Reading{}, errors.New("the server is not running")
	}
	c, err := s.local(ctx, r)
	if err != nil {
		return datagate.Reading{}, err
	}
	defer c.close()
	row, err := c.row(ctx, 2, "SELECT CASE WHEN pg_is_in_recovery() THEN "+ownEnd+" ELSE pg_current_wal_lsn() END, system_identifier FROM pg_control_system()")
	if err != nil {
		return datagate.Reading{}, err
	}
	timeline, err := c.timeline(ctx)
	return datagate.Reading{Position: fmt.Sprintf("%s on timeline %d", row[0], timeline), Lineage: row[1] + "\n" + s.history(timeline)}, err
}

// Covers reports whether the WAL of x includes all WAL of y.
func (*Agent) Covers(x, y datagate.Reading) bool {
	system, has, reached, err1 := parseReading(x)
	other, needs, end, err2 := parseReading(y)
	return err1 == nil && err2 == nil && system == other && end <= min(reached, has.shared(needs).end)
}

func parseReading(r datagate.Reading) (system string, l lineage, end position, err error) {
	var lsn string
	var timeline uint64
	if _, err := fmt.Sscanf(r.Position, "%s on timeline %d", &lsn, &timeline); err != nil {
		return "", nil, 0, err
	}
	system, history, _ := strings.Cut(r.Lineage, "\n")
	if l, err = parseLineage(history, timeline); err == nil {
		end, err = parsePosition(lsn)
	}
	return system, l, end, err
}

// IsDatabase reports whether a directory holds a database.
func (*Agent) IsDatabase(dir string) bool { return hasData(dir) }
