package hosts_test

import (
	"os"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/hosts"
	"github.com/holdfast-ha/holdfast/internal/testenv"
)

// The first block's check needs the later files.
const backedUp = `
secret "password" {}
file "/etc/app/app.conf" {
  on      = [app]
  content = "managed\n"
  check   = "test -s /etc/app/password && test -s /srv/site/index.html"
}
file "/etc/app/password" {
  on      = [app]
  content = secret("password")
  mode    = "0600"
}
file "/srv/site" {
  on     = [app]
  source = "site"
}
attachment "site" {
  entry "index.html" { text = "Welcome\n" }
}
resource "process" "app" {
  command = "/bin/sh -c 'cat /etc/app/app.conf /srv/site/index.html >>/started; exec sleep 1000'"
  clone {}
}
resource "postgres" "db" {
  data                  = "/var/lib/postgresql/15/main"
  replication           = "async"
  replication-password  = secret("password")
  make-replication-user = true
  first                 = "n1"
  promotable {}
  op "start" { timeout = "120s" }
  op "monitor" { interval = "2s" }
}
job "nightly" {
  schedule = "0 3 * * *"
  command  = "test -s /etc/app/password"
}
`

func TestRebuildFromABackup(t *testing.T) {
	alongside(t)
	if _, err := os.Stat(hostsRoot() + "/etc/postgresql/15/main"); err != nil {
		testenv.Missing(t, "needs PostgreSQL 15 (package postgresql)")
	}
	files := []hosts.File{{Path: "/passphrase", Data: []byte("correct horse\n")}, {Path: "/etc/app/app.conf", Data: []byte("packaged\n")}}
	boot := func(t *testing.T) *cluster {
		c := newClusterOn(t, hosts.Config{Count: 2, Links: 1, Files: files})
		mustExec(t, c.lab, "n1", "crm", "run", "--on", "@all", `systemctl disable --now postgresql; [ $HOLDFAST_NODE = n1 ] || rm -r /var/lib/postgresql/15/main/*
cd /etc/postgresql/15/main; echo "listen_addresses = '*'" >>postgresql.conf; printf 'host %s all samenet scram-sha-256\n' all replication >>pg_hba.conf`)
		return c
	}
	var password string
	if !t.Run("original", func(t *testing.T) {
		c := boot(t)
		c.configure("failure-timeout = \"10s\"", backedUp)
		mustExec(t, c.lab, "n1", "sh", "-ec", "crm kv put color blue; crm file status; crm cluster backup --passphrase-file /passphrase /backup")
		password = mustExec(t, c.lab, "n1", "cat", "/etc/app/password")
		files = append(files, hosts.File{Path: "/backup", Data: []byte(strings.TrimSpace(mustExec(t, c.lab, "n1", "cat", "/backup")) + "\n")})
	}) {
		return
	}
	c := boot(t)
	c.play(readTranscript(`n1# restore() { crm -y cluster restore --passphrase-file "$@" >/output 2>&1; echo $?; }
n1# contents() { crm configure show; crm secret list; crm kv get color; } 2>&1; contents >/before
n1# echo wrong | restore - /backup
65
n1# head -c 500 /backup | restore /passphrase -
65
n1# head -c -10 /backup | restore /passphrase -
65
n1# contents | diff /before -
n1# restore /passphrase /backup; cat /output
0
…
n2# cat /started
managed
Welcome
n2# cat /etc/app/password
` + password + `
n2# crm kv get color
blue
n2# crm job run nightly >/dev/null 2>&1; echo $?
0
`))
	c.await("a primary and a replica", 90*time.Second, func(s *api.Status) bool { return saying(s, "db-serves", "yes") == 2 })
	mustExec(t, c.lab, "n1", "env", "PGPASSWORD="+password, "psql", "-h", "127.0.0.1", "-U", "replicator", "postgres", "-c", "select 1")
}
