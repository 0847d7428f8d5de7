package postgres

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// The agent's settings stand after the server's own configuration. Only postgresql.auto.conf overrides them,
// where ALTER SYSTEM and backup tools write.

// needed are the settings that a replica needs to be queried, rewound and heard in time, and to follow any primary.
var needed = [][2]string{
	{"hot_standby", "on"},
	{"wal_log_hints", "on"},
	{"wal_receiver_status_interval", "1s"},
	{"primary_slot_name", ""}, // a slot stays behind on a former primary
	{"recovery_target_timeline", "latest"},
	{"recovery_target", ""}, // a target is idle in a plain start, and would end a replica's replay
	{"recovery_target_lsn", ""},
	{"recovery_target_name", ""},
	{"recovery_target_time", ""},
	{"recovery_target_xid", ""},
}

// overrides says whether a line of postgresql.auto.conf contradicts the agent's settings.
func overrides(line string) bool {
	name, value := parseSetting(line)
	name = strings.ToLower(name)
	return name == "primary_conninfo" || name == "synchronous_standby_names" ||
		slices.ContainsFunc(needed, func(n [2]string) bool { return n[0] == name && n[1] != value })
}

// dropOverrides removes such lines while no server runs.
func dropOverrides(op operation, o owner) error {
	path := filepath.Join(op.s.data, alteredFile)
	if info, err := os.Lstat(path); err != nil || !info.Mode().IsRegular() { // the watch resets what is behind a link
		return nil
	}
	text, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	var kept []byte
	for line := range strings.Lines(string(text)) {
		if overrides(line) {
			name, _ := parseSetting(line)
			op.log.Warn("a cluster-managed setting was found in "+alteredFile+"; removing it", "setting", name)
		} else {
			kept = append(kept, line...)
		}
	}
	if len(kept) == len(text) {
		return nil
	}
	return replaceFile(path, kept, o)
}

// enforceSettings removes one of the agent's settings from postgresql.auto.conf, where ALTER SYSTEM has put it and where
// it overrides the agent's. If it is not there, the server may have missed a reload.
func (c session) enforceSettings(ctx context.Context, op operation, name string) error {
	rows, err := c.rows(ctx, "SELECT 1 FROM pg_settings WHERE name = '"+name+"' AND sourcefile LIKE '%/postgresql.auto.conf'")
	if err != nil {
		return err
	}
	if len(rows) == 0 {
		return c.reloadIfStale(ctx, name)
	}
	return c.resetAltered(ctx, op, name)
}

// keepNeeded resets the needed settings that ALTER SYSTEM has given another value.
func (c session) keepNeeded(ctx context.Context, op operation) error {
	for _, setting := range needed {
		if altered := settingIn(filepath.Join(op.s.data, alteredFile), setting[0], 0); altered != "" && altered != setting[1] {
			return c.resetAltered(ctx, op, setting[0])
		}
	}
	return nil
}

// resetAltered undoes an ALTER SYSTEM.
func (c session) resetAltered(ctx context.Context, op operation, name string) error {
	op.log.Warn("a cluster-managed setting was changed with ALTER SYSTEM; resetting it", "setting", name)
	if _, err := c.rows(ctx, "ALTER SYSTEM RESET "+name); err != nil {
		return err
	}
	_, err := c.rows(ctx, "SELECT pg_reload_conf()")
	return err
}
