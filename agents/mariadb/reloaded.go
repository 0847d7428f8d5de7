package mariadb

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"
	"time"
)

// A dump that is loaded over existing tables drops and creates them, so InnoDB gives them new IDs. If a table gets a
// new ID on the primary but not on a replica that has caught up, the dump has bypassed the binary log.

// reloads follows the IDs of the tables on a replica and its primary. The maps are never modified.
type reloads struct {
	term, drops string            // the primary's, at the last sample
	own, theirs map[string]string // the IDs at that time
	table       string            // was reloaded only on the primary, or ""
}

// tableIDs omits partitions, and tables whose names InnoDB encodes.
func (c session) tableIDs(ctx context.Context) (map[string]string, error) {
	rows, err := c.rows(ctx, "SELECT NAME AS name, TABLE_ID AS id FROM information_schema.INNODB_SYS_TABLES WHERE NAME RLIKE '^[a-zA-Z0-9_]+/[a-zA-Z0-9_]+$' "+
		"AND NAME NOT LIKE 'mysql/%' AND NAME NOT LIKE BINARY '%/FTS\\_%' LIMIT 18446744073709551615")
	ids := map[string]string{}
	for _, row := range rows {
		schema, table, _ := strings.Cut(row["name"], "/")
		ids[identifier(schema)+"."+identifier(table)] = row["id"]
	}
	return ids, err
}

// drops changes with each statement that discards a table's rows. Others, such as OPTIMIZE LOCAL, only change its ID.
func (c session) drops(ctx context.Context) (string, error) {
	rows, err := c.rows(ctx, "SHOW GLOBAL STATUS WHERE Variable_name IN ('Com_drop_table', 'Com_drop_db', 'Com_truncate')")
	counts := ""
	for _, row := range rows {
		counts += row["Value"] + " "
	}
	return counts, err
}

// sampleIDs reads the replica first, so that it has no ID that is newer than the primary's.
func sampleIDs(ctx context.Context, c, source session, term string) (reloads, error) {
	own, err1 := c.tableIDs(ctx)
	drops, err2 := source.drops(ctx)
	theirs, err3 := source.tableIDs(ctx)
	return reloads{term: term, drops: drops, own: own, theirs: theirs}, cmp.Or(err1, err2, err3)
}

// next takes a sample. It keeps the last one while a table has a new ID only on the primary.
func (last reloads) next(ctx context.Context, c, source session, term string) reloads {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	now, err := sampleIDs(ctx, c, source, term)
	if err != nil || last.table != "" && now.own[last.table] == last.own[last.table] {
		return last
	}
	last.table = ""
	drops, err := source.drops(ctx)
	if err != nil {
		return last
	}
	if term != last.term || drops == last.drops {
		return now
	}
	own, theirs := now.own, now.theirs
	for _, name := range slices.Sorted(maps.Keys(own)) {
		if last.theirs[name] == "" || theirs[name] == last.theirs[name] || own[name] != last.own[name] {
			continue
		}
		if exists, _ := source.hasTable(ctx, name); !exists {
			now = last
			continue
		}
		err := c.catchUp(ctx, source)
		if again, err2 := c.tableIDs(ctx); err == nil && err2 == nil && again[name] == own[name] {
			last.table = name // the old sample stays, because more tables may have been reloaded
		}
		return last
	}
	return now
}
