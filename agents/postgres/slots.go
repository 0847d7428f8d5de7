package postgres

import (
	"context"
	"fmt"
	"time"
)

// Users' physical slots do not move with the primary. One that stays
// on a former primary keeps all WAL there, unless max_slot_wal_keep_size limits that.

// slots is the remark on replication slots that can fill this node's disk, or "".
func (s *settings) slots(ctx context.Context) string {
	r, err := look(s.data)
	if err != nil || r == nil {
		return ""
	}
	ctx, cancel := context.WithTimeout(ctx, 3*time.Second)
	defer cancel()
	c, err := s.local(ctx, r)
	if err != nil { // monitors tell of that
		return ""
	}
	defer c.close()
	if idle := c.idleSlot(ctx, 0); idle != "" {
		return idle
	}
	row, err := c.row(ctx, 1, "SELECT string_agg(slot_name, ', ' ORDER BY slot_name) FROM pg_replication_slots WHERE NOT temporary AND NOT pg_is_in_recovery() AND slot_type = 'physical' AND "+unlimited)
	if err != nil || row[0] == "" {
		return ""
	}
	return fmt.Sprintf("replication slots (%s) remain on this node after a failover, and retain WAL until the disk is full: set max_slot_wal_keep_size on every node", row[0])
}

// unlimited selects the slots that nothing bounds. The agent bounds its own, and a copy follows the primary's slot.
const unlimited = "current_setting('max_slot_wal_keep_size') = '-1' AND NOT starts_with(slot_name, '" + slotPrefix + "') AND " +
	"to_jsonb(pg_replication_slots)->>'synced' IS DISTINCT FROM 'true' AND pg_stat_file('pg_replslot/' || slot_name || '/" + copyMark + "', true) IS NULL"

// muchWAL is how much an unused slot may keep before its server counts as degraded.
const muchWAL = 1 << 30

// idleSlot is the warning about an unused slot that keeps at least so many bytes, and has no limit, or "". On a
// primary only a physical one with much WAL counts, such as an adopted replica has left.
func (c session) idleSlot(ctx context.Context, least int) string {
	row, err := c.row(ctx, 3, fmt.Sprintf("SELECT slot_name, pg_size_pretty(kept), CASE WHEN standby THEN 'replica' ELSE 'primary' END FROM pg_replication_slots, pg_is_in_recovery() AS standby, "+
		"pg_wal_lsn_diff(CASE WHEN standby THEN pg_last_wal_replay_lsn() ELSE pg_current_wal_lsn() END, restart_lsn) AS kept "+
		"WHERE (standby OR slot_type = 'physical' AND kept >= %d) AND NOT active AND kept >= %d AND %s ORDER BY kept DESC LIMIT 1", muchWAL, least, unlimited))
	if err != nil {
		return ""
	}
	return fmt.Sprintf("the unused replication slot %s retains WAL on this %s (%s so far): run SELECT pg_drop_replication_slot('%[1]s') on this node", row[0], row[2], row[1])
}
