package mariadb

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"sync"

	"github.com/holdfast-ha/holdfast/agents/internal/replicated"
)

// known are the series that the agent runs. Before 10.6 a crashed primary keeps the transactions that no replica has.
var known = replicated.Versions{Product: "MariaDB", Oldest: "10.6", Newest: "12.3"}

var versionWord = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`\bVer (\d+(?:\.\d+)+)`) })

// unsupported is why the installed server is not started with these options, or "".
func (s *settings) unsupported(ctx context.Context, o replicated.Owner, options string) string {
	said, _ := o.Tell(ctx, s.program("mariadbd"), "--no-defaults", "--version") // no version is a reason, too
	if ctx.Err() != nil {
		return ""
	}
	version := ""
	if found := versionWord().FindStringSubmatch(said); found != nil {
		version = found[1]
	}
	if why := known.Refuses(version, s.untested); why != "" {
		return why
	}
	if engine, _ := option(wordsOf(options), "binlog-storage-engine"); engine != "" { // since 12.3
		return "binlog_storage_engine prevents semi-synchronous replication: remove that option from " + s.configFile() + " or its includes"
	}
	return ""
}

// After an upgrade to another series, mariadb-upgrade has to adapt the system tables. The package leaves that to
// mariadb.service, so the agent does it in each start, before the server replicates. It writes no binary log.

// upgradeNotes are the files in which the data says to which version it was adapted. Series differ in the name.
var upgradeNotes = []string{"mariadb_upgrade_info", "mysql_upgrade_info"}

// series is the first two numbers of a version, or zeros.
func series(version string) []int {
	var major, minor int
	_, _ = fmt.Sscanf(version, "%d.%d", &major, &minor)
	return []int{major, minor}
}

// adaptedTo is that version, or "" if the data does not say.
func adaptedTo(data string) (version string) {
	for _, name := range upgradeNotes {
		if text, _ := os.ReadFile(filepath.Join(data, name)); slices.Compare(series(string(text)), series(version)) > 0 {
			version = string(text)
		}
	}
	return cmp.Or(version, backedUpFrom(data))
}

// backupNotes are the files that mariadb-backup leaves in restored data. It may leave out the [upgradeNotes].
var backupNotes = []string{"mariadb_backup_info", "xtrabackup_info"}

var serverVersion = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`(?m)^server_version = (\d+\.\d+.*)$`) })

// backedUpFrom is the version of the server whose backup was restored in the folder, or "".
func backedUpFrom(data string) string {
	for _, name := range backupNotes {
		text, _ := os.ReadFile(filepath.Join(data, name)) // most data is no backup
		if found := serverVersion().FindSubmatch(text); found != nil {
			return string(found[1])
		}
	}
	return ""
}

// newerThan says whether the server is of a later series than a version.
func (c session) newerThan(ctx context.Context, version string) bool {
	own, err := c.value(ctx, "SELECT VERSION()")
	return err == nil && slices.Compare(series(own), series(version)) > 0
}

// upgrade adapts the system tables, if they may need it. As with the package, a failure does not keep the server from running.
func (a *Agent) upgrade(ctx context.Context, op operation, j *job) {
	c, err := a.local(ctx, op.s)
	if err != nil { // monitors tell why
		return
	}
	defer c.close()
	if !c.newerThan(ctx, adaptedTo(op.s.data)) {
		return
	}
	j.Now(false, "running mariadb-upgrade to upgrade the tables to this version")
	j.Detach() // it may outlast a start's timeout; a promotion waits for it
	if _, err := op.s.client(ctx, "mariadb-upgrade", nil, nil, op.s.asRoot("--skip-write-binlog", "--silent")); err != nil {
		op.log.Warn("cannot upgrade the system tables", "error", err)
	}
}

// notUpgraded is the warning about system tables of an earlier series, or "".
func (c session) notUpgraded(ctx context.Context, s settings) string {
	if version := adaptedTo(s.data); version != "" && c.newerThan(ctx, version) {
		return fmt.Sprintf("the system tables have not been upgraded from MariaDB %d.%d: run mariadb-upgrade --socket=%s on this node", series(version)[0], series(version)[1], s.socket)
	}
	return ""
}

// noteOrigin lets the next start upgrade a copy that has the system tables of an earlier series.
func (c session) noteOrigin(ctx context.Context, s settings, from session) error {
	version, err := from.value(ctx, "SELECT VERSION()")
	if err != nil || !c.newerThan(ctx, version) {
		return err
	}
	for _, name := range upgradeNotes {
		err = errors.Join(err, replicated.RemoveIfThere(filepath.Join(s.data, name)))
	}
	return err
}
