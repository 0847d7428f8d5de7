package postgres

import (
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/internal/replicated"
)

func TestSharedBuffersBeyondTheMemory(t *testing.T) {
	mode, _ := os.ReadFile("/proc/sys/vm/overcommit_memory")
	for buffers, refused := range map[string]bool{"": false, "16384": false, "1MB": false, "8000GB": string(mode) != "1\n"} {
		if why := tooMuchMemory(buffers); (why != "") != refused {
			t.Errorf("%q: %q", buffers, why)
		}
	}
}

// A replica follows well, and would be useless after a switch or a restart, for one reason after another.
func TestAReplicaThatOnlyLooksWell(t *testing.T) {
	t.Parallel()
	w := newTown(t)
	config, hba := filepath.Join(w.dir, "n2", "postgresql.conf"), filepath.Join(w.dir, "n2", "hba")
	content := func(path string) string {
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		return string(text)
	}
	settings, rules := content(config), content(hba)
	attribute := func(name string) string { return member{w}.Attribute("n2", name) }
	only := func(node string) {
		t.Helper()
		w.await(node+" may take over", func(r Record) bool { return slices.Equal(r.May, []string{node}) })
	}
	w.do("n1", agents.Start)
	w.do("n1", agents.Promote)

	w.configure("n2", "listen_addresses = '127.0.0.9'")
	w.do("n2", agents.Start)
	only("n2")
	w.file(config, settings) // that takes a restart
	w.says("n2", agents.Monitor, agents.Degraded, "refuses connections", "crm node standby n2")
	if attribute("db-serves") != "" {
		t.Error("readers are sent to a server that does not listen")
	}
	w.do("n3", agents.Start)
	only("n3")
	w.do("n2", agents.Stop)
	w.configure("n2", "wal_level = logical")
	w.do("n2", agents.Start)
	w.code("n2", agents.OK)
	w.says("n2", agents.ValidateAll, agents.OK, "wal_level = 'logical', but the server on n1 uses 'replica'")

	for _, c := range []struct{ settings, rules, says string }{
		{"", "host all app 10.0.0.0/8 scram-sha256\n", "hba:4: invalid authentication method"},
		{"ssl = on\n", "", `ssl_cert_file: could not open file`},
		{"shared_preload_libraries = 'plpgsql, absent'\n", "", "absent is not installed"},
		{"wal_level = minimal\n", "", "does not support replication"},
		{"hba_file = '/absent/hba'\n", "", "hba_file: there is no /absent/hba"},
		{"unix_socket_directories = '/tmp, /absent'\n", "", "there is no /absent"},
		{"unix_socket_directories = ''\n", "", "unix_socket_directories is empty"},
	} {
		w.file(config, settings+c.settings)
		w.file(hba, rules+c.rules)
		w.says("n2", agents.ValidateAll, agents.ErrInstalled, c.says) // before any monitor
		w.says("n2", agents.Monitor, agents.Degraded, c.says, "can not start again")
	}
	w.file(config, settings+"port = 5433\n")
	w.says("n2", agents.Monitor, agents.Degraded, "port = 5433 is pending a restart, but the server still uses port "+w.port, "crm resource restart db")
	w.file(config, settings)
	w.file(hba, rules+"hostssl all other 10.0.0.0/8 scram-sha-256\n") // never matches, and does no harm
	w.code("n2", agents.OK)

	w.ask("n1", "ALTER ROLE replicator NOSUPERUSER")
	w.until("the lost right is named", func() bool { return strings.Contains(w.run("n2", agents.ValidateAll).Reason, "is not a superuser") })
	w.ask("n1", "ALTER ROLE replicator SUPERUSER")

	startup, _ := strconv.Atoi(strings.Trim(w.ask("n2", "SELECT pid FROM pg_stat_activity WHERE backend_type = 'startup'"), "[]"))
	if startup == 0 || syscall.Kill(startup, syscall.SIGSTOP) != nil {
		t.Fatal("the replay can not be stopped")
	}
	w.until("a stopped replay is named", func() bool { return strings.Contains(w.run("n2", agents.Monitor).Reason, "kill -CONT") })
	_ = syscall.Kill(startup, syscall.SIGCONT)
	w.until("it has readers again", func() bool { return attribute("db-serves") != "" })

	w.ask("n2", "ALTER SYSTEM SET recovery_min_apply_delay = '1h'")
	w.ask("n2", "SELECT pg_reload_conf()")
	w.until("a delayed replica has no readers", func() bool { return attribute("db-serves") == "" })
	w.says("n2", agents.Monitor, agents.Degraded, "recovery_min_apply_delay = 1h")
	w.ask("n2", "ALTER SYSTEM RESET recovery_min_apply_delay")
	w.ask("n2", "SELECT pg_reload_conf()")

	w.ask("n2", "ALTER SYSTEM SET hot_standby = off")
	w.ask("n2", "ALTER SYSTEM SET primary_slot_name = 'absent'")
	w.ask("n2", "SELECT pg_reload_conf()")
	w.until("the settings are reset", func() bool {
		return !replicated.HasAny(content(filepath.Join(w.dir, "n2", "data", alteredFile)), "hot_standby", "primary_slot_name")
	})
	w.awaitStream("n1", "n2")

	const client = "host app app 10.0.0.0/8 scram-sha-256\n"
	w.file(filepath.Join(w.dir, "n1", "hba"), rules+"host replication backup 10.0.0.7/32 trust\n"+client)
	w.until("the missing rule is noticed", func() bool { return w.run("n2", agents.Monitor).Code == agents.Degraded })
	w.says("n2", agents.Monitor, agents.Degraded, `lacks the rule for "host app app 10.0.0.0 255.0.0.0" that exists on n1`)
	w.file(hba, rules+client)
	w.until("the rule is there", func() bool { return w.run("n2", agents.Monitor).Code == agents.OK })

	w.file(hba, "local all all peer\n"+client)
	w.ask("n2", "SELECT pg_reload_conf()")
	w.until("the primary is not let in", func() bool {
		w.code("n1", agents.RunningMaster)
		return attribute("db-serves") == "" && attribute("db-hindered") != "" && member{w}.Attribute("n1", "db-unreached") != ""
	})
	w.says("n2", agents.Monitor, agents.Degraded, "n1 cannot connect to the server on n2: no pg_hba.conf entry")

	// The same fault on the primary is the primary's, and does not keep a move away from it.
	w.file(filepath.Join(w.dir, "n1", "hba"), "local all all peer\n")
	w.ask("n1", "SELECT pg_reload_conf()")
	w.until("a replica is not let in", func() bool {
		w.code("n3", agents.OK)
		return member{w}.Attribute("n3", "db-unreached") != ""
	})
	w.says("n1", agents.Monitor, agents.DegradedMaster, "n3 cannot connect to the server on n1: no pg_hba.conf entry")
}
