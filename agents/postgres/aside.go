package postgres

import (
	"context"

	"github.com/holdfast-ha/holdfast/agents/internal/replicated"
)

// ownFile says whether an entry of a data folder is the server's (PostgreSQL's manual, "Database File
// Layout"). Configuration files and certificates are not: the primary's may differ.
func ownFile(path string) bool {
	return replicated.Named(path, "PG_VERSION", "base", "global", "pg_commit_ts", "pg_dynshmem", "pg_logical", "pg_multixact", "pg_notify", "pg_replslot",
		"pg_serial", "pg_snapshots", "pg_stat", "pg_stat_tmp", "pg_subtrans", "pg_tblspc", "pg_twophase", "pg_wal", "pg_xact", "postgresql.auto.conf",
		"postmaster.opts", "postmaster.pid", "current_logfiles", "standby.signal", "recovery.signal", "backup_label", "backup_label.old",
		"backup_manifest", "tablespace_map", "tablespace_map.old", "log")
}

// setAside saves other people's files from a copy, and says where they are.
func setAside(ctx context.Context, op operation, j *job, from Node) error {
	moved, err := replicated.SetAside(ctx, op.s.data, sign, ownFile)
	if moved != "" {
		op.log.Warn(moved)
		j.Now(true, "the data is copied from %s; %s", from.Name, moved)
	}
	return err
}
