package hosts_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/hosts"
	"github.com/holdfast-ha/holdfast/internal/testenv"
)

// labMachine stands in a transcript for the machine that runs a lab.
const labMachine = "machine"

// reading is a section of the manual, with the steps that its text describes in words.
type reading struct {
	page, heading string
	edits         []string // see readSection
	saveAs        string   // the file on the lab's machine for the section's first HCL block
	prepare       string   // a script that runs on the lab's machine before the section's own commands
}

// tlsServers makes the client answer for three servers, of which the third is unhealthy.
const tlsServers = `cd /root
for i in 21 22 23; do ip address add 10.77.0.$i/24 dev eth0; done
openssl req -x509 -newkey ed25519 -nodes -subj /CN=www.example.com -addext subjectAltName=DNS:www.example.com -keyout key.pem -out cert.pem
cat >nginx.conf <<END
events {}
http {
  ssl_certificate /root/cert.pem;
  ssl_certificate_key /root/key.pem;
  ssl_protocols TLSv1.3;
  server { listen 8443 ssl; return 200; }
  server { listen 10.77.0.23:8443 ssl; return 503 "db timeout"; }
}
END
nginx -c /root/nginx.conf >/dev/null 2>&1`

// labSessions has the pages whose examples need no test of their own. Each session has one lab.
var labSessions = map[string][]reading{
	"introduction": {
		{page: "configuration.md", heading: "Configuration", prepare: `crm lab up; crm lab copy "$EXAMPLES/lab/web.hcl" n1:/root/`},
		{page: "fencing.md", heading: "Fencing"},
		{
			page: "concepts.md", heading: "Concepts", prepare: "crm lab kill n1",
			edits: []string{
				"# crm history --since 15s", "n2# crm history --since 10min", "UTC  n2", "UTC  …", "UTC  n3", "UTC  …", "on n3", "on …",
				"address, web\n", "address, web\n…\n", "fenced\n", "fenced\n…\n", "booted\n", "booted\n…\n", // the fence device moves meanwhile
			},
		},
	},
	"balancer": {{
		page: "load-balancing.md", heading: "Load balancing", saveAs: "web.hcl",
		edits: []string{
			"10.0.0.100", "10.77.0.100", "10.0.1.1", "10.77.0.2", "tls        = true", "tls = true\nca-file = \"/root/cert.pem\"",
			"412", "0", "drained  12", "drained  0", "3min", "…", "nat  on n1", "nat  on n…",
		},
		prepare: `crm lab up --nodes 2; crm lab exec client -- sh -ec '` + tlsServers + `'
			for n in n1 n2; do crm lab copy client:/root/cert.pem $n:/root/; crm lab exec $n -- sh -c 'echo 1 >/proc/sys/net/ipv4/ip_forward'; done
			crm -y lab apply web.hcl; crm lab exec n1 -- crm -y lb drain web_lb app2`,
	}},
	"etcd": {
		{
			page: "etcd-clients.md", heading: "Connecting and monitoring etcd clients", saveAs: "store.hcl",
			edits:   []string{"10.0.0.", "10.77.0.", "health --cluster", "health --cluster 2>&1 | sort"},
			prepare: "crm lab up --nodes 2; crm -y lab apply store.hcl",
		},
		{
			page: "etcd-access.md", heading: "Users and passwords for etcd clients",
			edits: []string{"$ROOT_PASSWORD", "one", "$SHOP_PASSWORD", "two"},
		},
		{
			page: "etcd-access.md", heading: "If the root password is lost",
			edits: []string{"passwd root", "passwd root --interactive=false <<<three"},
		},
		{
			page: "etcd-clients.md", heading: "Certificates from the cluster", saveAs: "store.hcl",
			edits:   []string{"10.0.0.", "10.77.0.", "db1$", "# crm lab copy n1:ca.pem client: && crm lab copy n1:patroni.pem client:\ndb1$"},
			prepare: "crm -y -F lab apply store.hcl",
		},
	},
	"sites": {
		{
			page: "two-sites.md", heading: "Setup", saveAs: "a-site.hcl",
			prepare: `sed 's/site "b"/site "a"/; s/0\.13/0.11/; s/0\.14/0.12/' a-site.hcl >b-site.hcl`,
		},
		{
			page: "tickets.md", heading: "Moving a service to another site", saveAs: "web.hcl",
			edits: []string{"/usr/local/bin/shop", "/bin/sleep infinity", "on a1", "on a…", "on b1", "on b…"},
			prepare: `crm lab exec a1 -- crm -y ticket grant shop
				for site in a b; do crm -y lab apply --site $site $site-db.hcl $site-site.hcl web.hcl; done`,
		},
		{
			page: "two-sites.md", heading: "Switchover", prepare: awaitStandby,
			edits: []string{releasing, anyOutput, promoting, ""},
		},
		{
			page: "two-sites.md", heading: "Drills", edits: []string{"on b1", "on b…"},
			prepare: "until crm lab exec a1 -- crm -y site switchover a; do sleep 0.5; done\n" + awaitStandby,
		},
		{page: "lab.md", heading: "Two sites", prepare: awaitStandby + replayCommit},
		{
			page: "two-sites.md", heading: "Takeover",
			edits: []string{
				"crm site takeover", "echo a | script -E never -qec 'crm site takeover' /dev/null", "its name: a\n", "its name:",
				"answered 7s ago", "answered … ago", "0 bytes", "… bytes", promoting, "\n" + anyOutput,
			},
		},
	},
}

const (
	// awaitStandby waits until site b streams from the current primary, and could become the primary site.
	awaitStandby = `until crm lab exec b1 -- sh -c 'crm site drill start --dry-run && crm site switchover --dry-run' >/dev/null 2>&1
		do sleep 0.2; done
`
	// replayCommit has site b replay a commit, so that a takeover can name the time of the last one. Only the primary accepts it.
	replayCommit = `for node in a1 a2; do crm lab exec $node -- su - postgres -c "psql -c 'CREATE TABLE sample ()'" || true; done
		for node in b1 b2; do until crm lab exec $node -- su - postgres -c "psql -c 'TABLE sample'"; do sleep 0.2; done; done
`
	// A change of sites prints these lines only for the steps that take a while.
	releasing = "  waiting for site a to release the ticket: db is promoted on a1\n"
	promoting = "  waiting for site b to promote and start its resources\n"
)

// TestTheManualInALab plays each of labSessions with 'crm lab'.
func TestTheManualInALab(t *testing.T) {
	if reasons := hosts.Missing(true); len(reasons) > 0 {
		testenv.Missing(t, "%s", strings.Join(reasons, "; "))
	}
	if testing.Short() {
		t.Skip("left out: boots hosts (-short)")
	}
	needFiles(t, map[string]string{
		"/usr/bin/etcdctl": "etcd-client", "/usr/sbin/nginx": "nginx-light", "/usr/bin/openssl": "openssl", "/etc/postgresql/15/main": "postgresql-15",
	})
	alongside(t)
	for name, session := range labSessions {
		t.Run(name, func(t *testing.T) {
			alongside(t)
			dir := t.TempDir()
			bash := labShells(t, name, dir)
			for _, r := range session {
				s := readSection(t, r.page, r.heading, r.edits...)
				if r.saveAs != "" {
					if err := os.WriteFile(filepath.Join(dir, r.saveAs), []byte(s.hcl[0]), 0o600); err != nil {
						t.Fatal(err)
					}
				}
				script := typed{host: labMachine, command: "(set -e\n" + r.prepare + "\n" + strings.Join(s.scripts, "") + ")", prints: anyOutput, mustSucceed: true}
				play(t, bash, append([]typed{script}, s.commands()...))
			}
		})
	}
}

// labShells returns a function that prepares a shell on a host of a lab, or in dir on the lab's machine.
// The lab is removed when the test ends.
func labShells(t *testing.T, name, dir string) func(host string) (*exec.Cmd, error) {
	binary, err := program()
	if err != nil {
		t.Fatal(err)
	}
	lab := fmt.Sprintf("test-%d-%s", os.Getpid(), name)
	t.Cleanup(func() { _ = exec.Command(binary, "lab", "down", "--name", lab).Run() }) // the lab may never have started
	return func(host string) (*exec.Cmd, error) {
		cmd := exec.CommandContext(t.Context(), "bash")
		if host != labMachine {
			cmd = exec.CommandContext(t.Context(), binary, "lab", "exec", host, "--", "bash")
		}
		cmd.Dir = dir
		cmd.Env = append(os.Environ(), "HOLDFAST_LAB="+lab, "PATH="+filepath.Dir(binary)+":"+os.Getenv("PATH"), "EXAMPLES="+testenv.Root(t)+"/examples")
		return cmd, nil
	}
}
