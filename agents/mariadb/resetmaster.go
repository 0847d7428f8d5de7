package mariadb

import (
	"context"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/agents/internal/mysqlconn"
)

// RESET MASTER makes a primary count its transactions from 1 again, but leaves gtid_slave_pos, from its
// time as a replica. gtid_current_pos then stays at that old number, which no new copy has, until the
// primary has passed it. So in a domain in which a primary has written last, its binary log counts.

// written is the position of a primary, as a list of GTIDs. stale says that gtid_current_pos differs.
func (c session) written(ctx context.Context) (gtids string, stale bool, err error) {
	row, err := c.row(ctx, "SELECT @@GLOBAL.gtid_current_pos AS current, @@GLOBAL.gtid_binlog_pos AS logged, @@GLOBAL.server_id AS id")
	if err != nil {
		return "", false, err
	}
	all := strings.Split(row["current"], ",")
	for i, gtid := range all {
		domain, _, _ := strings.Cut(gtid, "-")
		for own := range strings.SplitSeq(row["logged"], ",") {
			if strings.HasPrefix(own, domain+"-"+row["id"]+"-") {
				all[i] = own
			}
		}
	}
	gtids = strings.Join(all, ",")
	return gtids, gtids != row["current"], nil
}

// primaryPosition is how far a primary is.
func (c session) primaryPosition(ctx context.Context) (position, error) {
	gtids, _, err := c.written(ctx)
	if err != nil {
		return nil, err
	}
	return parsePosition(gtids)
}

// dropStalePosition lets a demoted primary follow the next one from where it really is.
func (c session) dropStalePosition(ctx context.Context) error {
	gtids, stale, err := c.written(ctx)
	if err != nil || !stale {
		return err
	}
	return c.exec(ctx, "SET GLOBAL gtid_slave_pos="+mysqlconn.Literal(gtids))
}

// anyAhead reports whether one of these replicas is ahead of its primary, as after RESET MASTER without a new copy. Such
// a replica only seems to have all commits, and the next primary would take its data.
func (c session) anyAhead(ctx context.Context, replicas []other) bool {
	now, err := c.primaryPosition(ctx)
	return err != nil || slices.ContainsFunc(replicas, func(o other) bool { return !now.Covers(o.at) })
}
