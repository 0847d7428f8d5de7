package hosts_test

import (
	"context"
	"os"
	"path"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/txtar"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/hosts"
)

// mistake is one entry of testdata/mistakes.txt.
type mistake struct {
	name  string
	files []txtar.File
	run   string
	says  []string
}

func readMistakes(t *testing.T) []mistake {
	t.Helper()
	data, err := os.ReadFile("testdata/mistakes.txt")
	if err != nil {
		t.Fatal(err)
	}
	var all []mistake
	for _, text := range strings.Split(string(data), "\n== ")[1:] {
		name, rest, _ := strings.Cut(text, "\n")
		m := mistake{name: name}
		for _, f := range txtar.Parse([]byte(rest)).Files {
			switch f.Name {
			case "run":
				m.run = string(f.Data)
			case "says":
				m.says = strings.Split(strings.TrimSpace(string(f.Data)), "\n")
			default:
				m.files = append(m.files, f)
			}
		}
		all = append(all, m)
	}
	return all
}

// failing is an agent that fails at everything it is asked.
const failing = `#!/bin/sh
case "$1" in
meta-data) cat <<END
<?xml version="1.0"?>
<resource-agent name="broken" version="1.0"><version>1.0</version><longdesc lang="en">Fails</longdesc><shortdesc lang="en">Fails</shortdesc><parameters/>
<actions><action name="start" timeout="20s"/><action name="stop" timeout="20s"/><action name="monitor" timeout="20s" interval="10s"/><action name="meta-data" timeout="5s"/><action name="validate-all" timeout="5s"/></actions></resource-agent>
END
exit 0 ;;
validate-all) exit 0 ;;
esac
exit 1
`

// TestMistakes: a person's mistake costs what was mistaken, and nothing else.
func TestMistakes(t *testing.T) {
	alongside(t)
	c := newCluster(t, 3, hosts.File{Path: "/usr/lib/ocf/resource.d/test/broken", Mode: 0o755, Data: []byte(failing)})
	other := `resource "vip" "second" { ip = "10.77.0.101/24" }`
	c.configure("", group(), other)
	c.awaitOn(time.Now(), 30*time.Second)
	c.neverOKWhileDown(c.asked)
	for _, m := range readMistakes(t) {
		t.Run(strings.ReplaceAll(m.name, " ", "_"), func(t *testing.T) {
			began := time.Now()
			out := c.make(m)
			t.Logf("%s\n%s", strings.TrimSpace(m.run), out)
			s := c.await("nothing is under way", 60*time.Second, func(s *api.Status) bool { return len(s.Pending) == 0 && len(s.Fencing) == 0 })
			for _, line := range m.says {
				if !strings.Contains(out, line) {
					t.Errorf("it does not say %q", line)
				}
			}
			if len(s.FenceLog) > 0 {
				t.Fatalf("a node was fenced: %+v", s.FenceLog)
			}
			c.configure("", group(), other)
			c.await("all is as before", 60*time.Second, func(s *api.Status) bool { return c.settled(s) })
			if gaps := c.asked.Outages(began, limit(100*time.Millisecond)); len(gaps) > 0 {
				t.Errorf("the service did not answer: %v", gaps)
			}
		})
	}
	c.neverTwo()
	c.startsByHand()
	c.enablesAtBoot()
}

// startsByHand starts the service's unit on a node where the cluster does not run it. Every node
// can tell of it, and the cluster stops neither.
func (c *cluster) startsByHand() {
	c.t.Helper()
	active := c.awaitOn(time.Now(), 10*time.Second)
	hosts := c.lab.Hosts()
	passive := hosts[slices.IndexFunc(hosts, func(h string) bool { return h != active })]
	mustExec(c.t, c.lab, passive, "systemctl", "start", "nginx.service")
	c.await("every node tells of it", 30*time.Second, func(*api.Status) bool {
		out, _ := c.lab.Exec(c.t.Context(), active, "crm", "status")
		return strings.Contains(out, passive+": ") && strings.Contains(out, "but a second copy runs here outside the cluster's control: systemctl stop nginx.service")
	})
	mustExec(c.t, c.lab, passive, "systemctl", "stop", "nginx.service")
	if now := c.awaitOn(time.Now(), 5*time.Second); now != active {
		c.t.Errorf("the service went from %s to %s", active, now)
	}
}

// enablesAtBoot enables the service's unit on one node, and puts its disk into fstab. The status warns of both
// until that is undone.
func (c *cluster) enablesAtBoot() {
	c.t.Helper()
	warnings := func(s *api.Status) int {
		all := strings.Join(s.Warnings, "\n")
		return strings.Count(all, "n3: nginx.service is started at boot") + strings.Count(all, "n3: /srv/www is mounted at boot")
	}
	mustExec(c.t, c.lab, "n3", "sh", "-c", "systemctl enable nginx.service && echo /dev/shared /srv/www ext4 defaults 0 0 >/etc/fstab")
	c.configure("", group())
	c.await("the status warns", 30*time.Second, func(s *api.Status) bool { return warnings(s) == 2 })
	mustExec(c.t, c.lab, "n3", "sh", "-c", "systemctl disable nginx.service && : >/etc/fstab")
	c.await("the warnings end", 30*time.Second, func(s *api.Status) bool { return warnings(s) == 0 })
}

// make makes a mistake on n1 and returns all that was printed.
func (c *cluster) make(m mistake) string {
	c.t.Helper()
	const dir = "/root/mistake"
	files := []hosts.File{{Path: path.Join(dir, "run"), Data: []byte("cd " + dir + "\n" + m.run)}}
	for _, f := range m.files {
		files = append(files, hosts.File{Path: path.Join(dir, f.Name), Data: f.Data})
	}
	if err := c.lab.Install("n1", slices.Clip(files)...); err != nil {
		c.t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(context.Background(), 90*time.Second)
	defer cancel()
	out, _ := c.lab.Exec(ctx, "n1", "sh", path.Join(dir, "run")) // most of them are refused, with an exit code
	return out
}
