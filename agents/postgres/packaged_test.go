package postgres

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/internal/logfile"
)

func TestLinesOfAConfiguration(t *testing.T) {
	for line, want := range map[string][2]string{
		"port=5433#other":                     {"port", "5433"},
		"\tport 5433\r\n":                     {"port", "5433"},
		`a.b = 'cp "%p" #1 ''x'' \'y\' \\' #`: {"a.b", `cp "%p" #1 'x' 'y' \`},
		"empty = ''":                          {"empty", ""},
		"#port = 1":                           {},
		"port":                                {},
		"port = ":                             {},
	} {
		if name, value := parseSetting(line); name != want[0] || value != want[1] {
			t.Errorf("%q: %q, %q", line, name, value)
		}
	}
}

func TestTheServerRunsAsFromItsPackage(t *testing.T) {
	s := settings{data: "/var/lib/postgresql/15/main"}
	text := "# NO = 1\nTZ = UTC # why\n KRB5_KTNAME='/etc/it''s a#key'\nLANG = de_DE.UTF-8"
	if got := environment(text); !slices.Equal(got, []string{"LC_ALL=", "TZ=UTC", "KRB5_KTNAME=/etc/it's a#key", "LANG=de_DE.UTF-8"}) {
		t.Errorf("environment %q", got)
	}
	if got := s.packageUnit().Names; !slices.Equal(got, []string{"postgresql@15-main.service"}) {
		t.Errorf("unit %q", got)
	}
}

func TestTheLogIsWhereItLasts(t *testing.T) {
	s, lasting := settings{name: "db", data: "/srv/db"}, t.TempDir()
	for dir, want := range map[string]string{lasting: lasting + "/db.log", "/dev/null/logs": "/run/db.log"} {
		if got := logfile.Choose(s.logFiles(Config{RunDir: "/run", LogDir: dir})); got != want {
			t.Errorf("with %s the log is %s", dir, got)
		}
	}
}

func TestThePackagesLayouts(t *testing.T) {
	for _, c := range []struct{ data, config, version, name string }{
		{"/var/lib/postgresql/99/shop", "", "99", "99-shop"},
		{"/absent/pg", "/etc/postgresql/99/shop/postgresql.conf", "99", "99-shop"},
		{"/var/lib/pgsql/99/data", "", "99", ""},
	} {
		if s := (settings{data: c.data, config: c.config}); s.version() != c.version || s.debianName() != c.name {
			t.Errorf("%s: version %q, name %q", c.data, s.version(), s.debianName())
		}
	}
	for path, made := range map[string]bool{"/var/run/postgresql/13-main.pg_stat_tmp": true, "/run/postgresql": true, "/run/postgresql/a/b": false, "/run/sysctl.d": false} {
		if inPackageRun(path) != made {
			t.Errorf("root makes %s: %t", path, !made)
		}
	}
}

// The server gets the folders and the environment that its package would give it. Then a package that is
// too new is installed under it.
func TestAStartAsByThePackage(t *testing.T) {
	t.Parallel()
	w := newTown(t)
	home := filepath.Join(w.dir, "n1")
	w.configure("n1", fmt.Sprintf("unix_socket_directories = '%[1]s/boot/socket'\nexternal_pid_file = '%[1]s/pids/db.pid'", home))
	w.file(filepath.Join(home, "environment"), "# for the archive\nBUCKET = 'it''s here'\nLANG = C\n")
	w.file(filepath.Join(home, "pg_ctl.conf"), "pg_ctl_options = '-t 600 -o --work_mem=1GB'\n")
	w.do("n1", agents.Start)
	w.do("n1", agents.Promote)
	w.ask("n1", "CREATE TEMP TABLE env (line text); COPY env FROM PROGRAM 'env >"+home+"/env'")
	text, _ := os.ReadFile(filepath.Join(home, "env"))
	for _, want := range []string{"BUCKET=it's here", "LANG=C", "PGDATA=" + home + "/data"} {
		if !slices.ContainsFunc(strings.Split(string(text), "\n"), func(line string) bool { return strings.HasPrefix(line, want) }) {
			t.Errorf("no %s in the server's environment:\n%s", want, text)
		}
	}
	if !isFile(filepath.Join(home, "pids", "db.pid")) {
		t.Error("external_pid_file is not written")
	}
	if score := w.ask("n1", "SELECT trim(E'\\n' FROM pg_read_file('/proc/self/oom_score_adj'))"); score != "[[0]]" {
		t.Errorf("a session has the postmaster's protection: %s", score)
	}
	w.says("n1", agents.ValidateAll, agents.OK, "pg_ctl.conf:1: the cluster does not pass these options")

	// A base backup waits for its checkpoint, or for its reader.
	if work := w.agents["n1"].Unfinished(t.Context(), "db"); work != "" {
		t.Errorf("an idle primary has to finish: %s", work)
	}
	o, _ := ownerOf(w.user)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	backup := o.Command(ctx, filepath.Join(w.bin, "pg_basebackup"), "-h", "127.0.0.1", "-p", w.port, "-d", `user=replicator password=it\'s`, "-r", "32k", "-X", "none", "-D", home+"/backup")
	if err := backup.Start(); err != nil {
		t.Fatal(err)
	}
	w.until("the backup is named", func() bool {
		return strings.Contains(w.agents["n1"].Unfinished(t.Context(), "db"), "is sending a base backup")
	})
	cancel()
	_ = backup.Wait()

	w.ask("n1", "SET password_encryption = md5; ALTER ROLE replicator PASSWORD 'it''s'")
	w.says("n1", agents.Monitor, agents.DegradedMaster, "md5 password", "SET password_encryption")

	sound := w.bin
	w.watches["n1"]()
	installed := func(version string) {
		w.bin = sound
		w.shell(`rm -rf bin; mkdir bin; ln -s "$1"/* bin; rm bin/postgres; printf '#!/bin/sh\n[ $1 != --version ] || exec echo "postgres (PostgreSQL) ` + version + `"\nexec %s "$@"\n' "$1/postgres" >bin/postgres; chmod +x bin/postgres`)
		w.bin = filepath.Join(w.dir, "bin")
	}
	installed("99beta1")
	w.says("n1", agents.Monitor, agents.DegradedMaster, "PostgreSQL 99beta1 is newer", agents.CannotRestart)
	routine := w.request("n1", agents.ValidateAll)
	routine.Routine = true
	if r := w.agents["n1"].Run(t.Context(), routine); r.Code != agents.OK || r.Reason != "" {
		t.Errorf("the routine check repeats the monitor or a remark: %s", r)
	}
	w.do("n1", agents.Stop)
	w.says("n1", agents.Start, agents.ErrInstalled, "allow-untested-version = true")
	allowed := w.request("n1", agents.Start)
	allowed.Params["allow-untested-version"] = "true"
	if r := w.agents["n1"].Run(t.Context(), allowed); !strings.Contains(r.Reason, "but the programs are version 99beta1") {
		t.Errorf("programs of another version than the data: %s", r)
	}
	installed("12.22")
	w.says("n1", agents.Start, agents.ErrInstalled, "PostgreSQL 12.22 is too old")
}
