package mariadb

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/internal/replicated"
	"github.com/holdfast-ha/holdfast/internal/testenv"
)

func TestReadOnlyOfEachSeries(t *testing.T) {
	for value, want := range map[string]bool{"0": false, "1": true, "OFF": false, "ON": true, "NO_LOCK": true, "NO_LOCK_NO_ADMIN": true} {
		if got, err := readOnly(value); got != want || err != nil {
			t.Errorf("%s: %t, %v", value, got, err)
		}
	}
	for _, value := range []string{"", "2", "STRICT"} {
		if _, err := readOnly(value); err == nil {
			t.Errorf("%q passes for a role", value)
		}
	}
}

// The package is replaced under a running server. That goes on and can be stopped, but a series that the agent does
// not know is not started.
func TestUnknownSeriesAreNotStarted(t *testing.T) {
	p := newPlace(t)
	a, req := p.agent, p.request(t)
	bin := filepath.Join(p.dir, "bin")
	if err := os.Mkdir(bin, 0o755); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"mariadbd", "mariadb", "mariadb-dump", "mariadb-install-db"} {
		script := fmt.Sprintf("#!/bin/sh\n[ \"$2\" = --version ] && exec cat %s/version\nexec %s \"$@\"\n", bin, new(settings).program(name))
		if err := os.WriteFile(filepath.Join(bin, name), []byte(script), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	install := func(version string) {
		t.Helper()
		if err := os.WriteFile(filepath.Join(bin, "version"), []byte("/usr/sbin/mariadbd  Ver "+version+" for Linux on x86_64 (MariaDB Server)\n"), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	req.Params["bin"] = bin
	for _, version := range []string{"10.6.4-MariaDB", "10.11.14-MariaDB-0+deb12u2", "11.4.5-3-MariaDB-enterprise", "11.8.9-MariaDB-0+deb13u1 from Debian", "12.3.2-MariaDB-ubu2404"} {
		install(version)
		a.does(t, req, agents.ValidateAll, agents.OK, "")
	}
	a.does(t, req, agents.Start, agents.OK, "")
	t.Cleanup(func() { (&instance{Agent: a, req: req}).stopped(t) })
	install("13.0.1-MariaDB")
	a.does(t, req, agents.Monitor, agents.Degraded, "MariaDB 13.0.1 is newer than 12.3")
	a.does(t, req, agents.Start, agents.OK, "")
	a.does(t, req, agents.Stop, agents.OK, "")
	a.does(t, req, agents.Start, agents.ErrInstalled, replicated.AllowUntested)
	req.Params[replicated.AllowUntested] = "true"
	a.does(t, req, agents.ValidateAll, agents.OK, "")
	install("10.5.29-MariaDB")
	a.does(t, req, agents.Start, agents.ErrInstalled, "MariaDB 10.5.29 is too old")
	a.does(t, req, agents.Stop, agents.OK, "")
	install("12.3.2-MariaDB")
	addOptions(t, req, "binlog_storage_engine = innodb")
	a.does(t, req, agents.Start, agents.ErrInstalled, "binlog_storage_engine prevents semi-synchronous replication")
}

func TestTheVersionOfRestoredData(t *testing.T) {
	const backup = "tool_version = 12.3.2-MariaDB\nserver_version = 10.11.14-MariaDB-log\n"
	for _, c := range []struct {
		files map[string]string
		want  string
	}{
		{nil, ""},
		{map[string]string{"xtrabackup_info": backup}, "10.11.14-MariaDB-log"},
		{map[string]string{"mariadb_backup_info": backup}, "10.11.14-MariaDB-log"},
		{map[string]string{"xtrabackup_info": "server_version = \n"}, ""},
		{map[string]string{"xtrabackup_info": backup, "mysql_upgrade_info": "10.6.4-MariaDB"}, "10.6.4-MariaDB"},
		{map[string]string{"xtrabackup_info": backup, "mariadb_upgrade_info": "11.8.9-MariaDB"}, "11.8.9-MariaDB"},
	} {
		data := t.TempDir()
		for name, text := range c.files {
			if err := os.WriteFile(filepath.Join(data, name), []byte(text), 0o644); err != nil {
				t.Fatal(err)
			}
		}
		if got := adaptedTo(data); got != c.want {
			t.Errorf("%v: %q, want %q", c.files, got, c.want)
		}
	}
}

// The start returns during an upgrade, and the promotion that follows waits for its end.
func TestAPromotionWaitsForTheUpgrade(t *testing.T) {
	servers, _ := newServers(t, 1)
	in := servers[0]
	for _, name := range upgradeNotes {
		if err := replicated.RemoveIfThere(filepath.Join(in.dataFolder(), name)); err != nil {
			t.Fatal(err)
		}
	}
	in.does(t, in.req, agents.Start, agents.OK, "mariadb-upgrade")
	in.does(t, in.req, agents.Promote, agents.OK, "")
	if adaptedTo(in.dataFolder()) == "" {
		t.Error("the server was promoted before the end of its upgrade")
	}
}

// A start adapts system tables of an earlier series, and the replica does not diverge by that.
func systemTablesAreUpgraded(t *testing.T, primary, replica *instance, _ *members) {
	data := replica.dataFolder()
	replica.sql(t, "SET sql_log_bin=0", "DROP TABLE mysql.servers")
	for _, name := range upgradeNotes {
		if err := os.WriteFile(filepath.Join(data, name), []byte("10.5.29-MariaDB\x00"), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	replica.does(t, replica.req, agents.Monitor, agents.Degraded, "have not been upgraded from MariaDB 10.5: run mariadb-upgrade")
	replica.does(t, replica.req, agents.Stop, agents.OK, "")
	replica.does(t, replica.req, agents.Start, agents.OK, "mariadb-upgrade")
	replica.comesTo(t, replica.req, agents.OK, "")
	replica.logIn(t, "")
	replica.answers(t, "SELECT count(*) FROM mysql.servers")
	replica.catchesUp(t, primary)
}

// A replica has no replica of its own, and deletes its binary logs all the same.
func aReplicaPurgesItsLogs(t *testing.T, _, replica *instance, _ *members) {
	replica.sql(t, "FLUSH LOCAL BINARY LOGS")
	testenv.Await(t, "one binary log is left", func() bool {
		replica.sql(t, "PURGE BINARY LOGS BEFORE NOW() + INTERVAL 1 DAY")
		logs, err := replica.admin.rows(t.Context(), "SHOW BINARY LOGS")
		return err == nil && len(logs) == 1
	})
}
