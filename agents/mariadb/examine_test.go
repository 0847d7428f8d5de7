package mariadb

import (
	"errors"
	"os"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/internal/testenv"
)

// A replica that does not listen gets no readers, and stands in no failover's way. Options with which a
// server would not start again are named while it runs.
func TestAReplicaThatOnlyLooksWell(t *testing.T) {
	t.Parallel()
	servers, all := newServers(t, 3)
	primary, deaf, sound := servers[0], servers[1], servers[2]
	configure := func(in *instance, lines string) {
		t.Helper()
		text, err := os.ReadFile(in.req.Params["config"])
		if err == nil {
			before, _, _ := strings.Cut(string(text), "# added\n")
			err = os.WriteFile(in.req.Params["config"], []byte(before+"# added\n"+lines+"\n"), 0o644)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	configure(deaf, "bind-address = 127.0.0.9")
	general := sound.req.Params["config"] + ".general"
	if err := errors.Join(os.WriteFile(general, nil, 0o666), os.Chmod(general, 0o666)); err != nil {
		t.Fatal(err)
	}
	configure(sound, "general_log = ON\ngeneral_log_file = "+general)
	for _, in := range servers {
		in.does(t, in.req, agents.Start, agents.OK, "")
	}
	primary.logIn(t, "")
	primary.sql(t, "CREATE USER replicator@'%' IDENTIFIED BY 'right'", "GRANT ALL ON *.* TO replicator@'%'")
	primary.does(t, primary.req, agents.Promote, agents.OK, "")
	for _, in := range servers {
		in.watch()
	}
	deaf.comesTo(t, deaf.req, agents.Degraded, "refuses connections")
	testenv.Await(t, "the record names the sound replica only", func() bool {
		record := all.Attribute("", "mariadb-"+primary.req.Resource)
		return !strings.Contains(record, "n2/") && strings.Contains(record, "n3/") && strings.Contains(record, `"whole":true`)
	})
	if all.Attribute("n2", deaf.req.Resource+"-serves") != "" {
		t.Error("readers are sent to a server that does not listen")
	}

	for lines, says := range map[string]string{
		"max_conections = 5":           "unknown variable 'max_conections=5': correct",
		"innodb_buffer_pool_size = 8Q": "Error while setting value '8Q'",
		"ssl_cert = /no such/file":     "ssl-cert: mysql cannot read /no such/file:",
		"[mysqld":                      "Wrong group definition",
	} {
		configure(sound, lines)
		sound.does(t, sound.req, agents.ValidateAll, agents.ErrInstalled, says) // before any monitor
		sound.comesTo(t, sound.req, agents.Degraded, says)
	}
	configure(sound, "") // INSTALL reads the file
	sound.logIn(t, "")
	sound.sql(t, "INSTALL SONAME 'query_response_time'")
	configure(sound, "query_response_time_stats = ON")
	sound.comesTo(t, sound.req, agents.OK, "")

	// An account that can write on a replica is named.
	primary.sql(t, "CREATE USER admin@'%'", "GRANT ALL ON *.* TO admin@'%'")
	primary.does(t, primary.req, agents.ValidateAll, agents.OK, "REVOKE READ_ONLY ADMIN ON *.* FROM 'admin'@'%'")
	testenv.Await(t, "the replica has caught up", func() bool {
		return sound.answers(t, "SELECT @@gtid_binlog_pos") == primary.answers(t, "SELECT @@gtid_binlog_pos")
	})
	if text, _ := os.ReadFile(general); !strings.Contains(string(text), "RESET SLAVE") || strings.Contains(string(text), "MASTER_PASSWORD='right'") {
		t.Error("the general log is off, or has the password")
	}
}
