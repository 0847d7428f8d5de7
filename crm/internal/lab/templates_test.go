package lab_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/internal/testenv"
)

// templateCase is a template of "crm new", with shell scripts that prepare its hosts and use its service.
type templateCase struct {
	name     string
	options  string // of "crm new"
	disk     string // a shared XFS disk
	resource string // its node loses power
	onNodes  string // runs on each node before the template is applied
	onClient string // runs on the client after that
	request  string // runs on the client, and prints "served"
}

var templateCases = []templateCase{
	{
		name: "web", disk: "/dev/vg_web/content", resource: "web_ip",
		onNodes: `mkdir -p /srv/www; sed -i s,/var/www/html,/srv/www, /etc/nginx/sites-available/default
			mount /dev/vg_web/content /mnt; echo served >/mnt/index.html; umount /mnt`,
		request: "curl -fsm1 http://192.0.2.100/",
	},
	{
		name: "postgres", options: "--var version=$(ls /etc/postgresql | tail -n1)", disk: "/dev/vg_pg/data", resource: "pg_ip",
		onNodes: `echo "listen_addresses = '*'" | tee -a /etc/postgresql/*/main/postgresql.conf
			echo 'host all postgres samenet trust' | tee -a /etc/postgresql/*/main/pg_hba.conf
			mount /dev/vg_pg/data /mnt; cp -au /var/lib/postgresql/. /mnt; umount /mnt`,
		onClient: `psql -h 192.0.2.102 -U postgres -c "CREATE TABLE written AS SELECT 'served'"`,
		request:  "PGCONNECT_TIMEOUT=2 psql -h 192.0.2.102 -U postgres -XAtc 'TABLE written'",
	},
	{
		name: "load-balancer", options: "--var first=192.0.2.12:8080 --var second=192.0.2.13:8080", resource: "front_ip",
		onNodes: `echo 1 >/proc/sys/net/ipv4/ip_forward; echo served >/var/www/html/index.html
			sed -i 's/80 default_server/8080/' /etc/nginx/sites-available/default; systemctl start nginx`,
		request: "curl -fsm1 http://192.0.2.110/",
	},
	{
		name: "demo", options: "--var address=0.0.0.0", resource: "app",
		onNodes: "echo served >/index.html",
		request: "curl -fsm1 'http://n[1-3]:8080/'",
	},
}

// TestTemplatesFailOver applies each template on the nodes of the template "cluster", and cuts the power of
// the active node. The lab's power switch replaces the management boards.
func TestTemplatesFailOver(t *testing.T) {
	needsHosts(t)
	for path, from := range map[string]string{
		"/usr/sbin/nginx": "nginx-light", "/sbin/mkfs.xfs": "xfsprogs", "/usr/bin/curl": "curl", "/usr/bin/python3": "python3",
		"/etc/postgresql/*/main": "postgresql", "/usr/lib/ocf/resource.d/heartbeat/pgsql": "resource-agents",
	} {
		if found, _ := filepath.Glob(path); len(found) == 0 {
			testenv.Missing(t, "needs %s (package %s)", path, from)
		}
	}
	for _, c := range templateCases {
		t.Run(c.name, c.failOver)
	}
}

func (c templateCase) failOver(t *testing.T) {
	t.Parallel()
	lab, dir := fmt.Sprintf("test-%d-%s", os.Getpid(), c.name), t.TempDir()
	t.Cleanup(func() { endLab(lab) })
	try := func(script string, args ...string) (string, error) {
		shell := exec.Command("sh", append([]string{"-ec", script, "sh"}, args...)...)
		shell.Dir, shell.Env = dir, append(os.Environ(), "HOLDFAST_LAB="+lab)
		out, err := shell.CombinedOutput()
		return strings.TrimSpace(string(out)), err
	}
	run := func(script string, args ...string) string {
		t.Helper()
		out, err := try(script, args...)
		if err != nil {
			t.Fatalf("%s: %v\n%s", script, err, out)
		}
		return out
	}
	const onClient = `crm lab exec client -- sh -ec "$1"`
	served := func() bool {
		out, _ := try(onClient, c.request)
		return out == "served"
	}
	run(`crm new "$1" cluster.hcl; crm new "$2" service.hcl `+c.options, "cluster", c.name)
	run(`crm lab up -y cluster.hcl ${1:+--disk $1:320:xfs}`, c.disk)
	run(`for node in n1 n2 n3; do crm lab exec $node -- sh -ec "$1"; done`, c.onNodes)
	t.Log(run("crm lab apply -y cluster.hcl service.hcl"))
	run(onClient, c.onClient)
	testenv.Await(t, "the client is served", served)

	_, active, _ := strings.Cut(run("crm lab exec n1 -- crm resource locate $1", c.resource), "running on: ")
	run("crm lab fencing stays-off $1; crm lab kill $1", active)
	testenv.Await(t, "the client is served without "+active, served)
}
