package hosts_test

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/hosts"
	"github.com/holdfast-ha/holdfast/internal/testenv"
)

// transcripts are those of a page of the manual, in one.
func (c *cluster) transcripts(page, from string) (all []typed, blocks [][]string) {
	c.t.Helper()
	text, err := os.ReadFile("../../docs/" + page)
	c.must(err)
	_, rest, _ := strings.Cut(string(text), from)
	blocks = codeBlock.FindAllStringSubmatch(rest, -1)
	for _, b := range blocks {
		all = append(all, readTranscript(b[2])...)
	}
	return all, blocks
}

// TestFilesAndSecrets plays the manual, and then what goes wrong.
func TestFilesAndSecrets(t *testing.T) {
	alongside(t)
	c := newClusterOn(t, hosts.Config{Count: 3, Links: 1})
	c.configure("")
	manual, blocks := c.transcripts("files.md", "# Files and secrets\n")
	mustExec(t, c.lab, "n1", "sh", "-c", `printf %s "$0" >/banner.hcl; printf %s "$1" >/peers.hcl`, blocks[0][2], blocks[3][2])
	c.play(manual)
	story, err := os.ReadFile("testdata/files.txt")
	c.must(err)
	before, after, _ := strings.Cut(string(story), "# n3 returns.\n")
	c.play(readTranscript(before))
	mustExec(t, c.lab, "n3", "systemctl", "start", "holdfast")
	c.awaitFinding("file-not-placed", 1)
	c.play(readTranscript(after))
	c.awaitFinding("file-not-placed", 0)
}

// TestPostgresIsSetUpOnOneNode types the manual's setup and switchover.
func TestPostgresIsSetUpOnOneNode(t *testing.T) {
	alongside(t)
	found, _ := filepath.Glob(hostsRoot() + "/etc/postgresql/15/main")
	if len(found) == 0 {
		testenv.Missing(t, "needs PostgreSQL 15 (package postgresql)")
	}
	c := newClusterOn(t, hosts.Config{Count: 3, Links: 1})
	c.configure("")
	manual := readSection(t, "postgresql.md", "Setup").commands()
	status := slices.IndexFunc(manual, func(l typed) bool { return l.command == "crm status" })
	c.play(manual[:status])
	c.await("a synchronous replica", 90*time.Second, func(s *api.Status) bool {
		return saying(s, "db-serves", "yes") == 3 && c.replicated() && saying(s, "master-db", "") > 1
	})
	if successors(c.await("a replica may take over", time.Minute, c.mayMove))[0] == "n3" {
		c.play(manual[status:])
	} else { // the replicas have exchanged their roles, and therefore their rows
		const second, third = "    n2    replica              streaming  0    no: n2 is not the synchronous replica\n", "    n3    synchronous replica  streaming  0    yes\n"
		exchange := strings.NewReplacer("n2", "n3", "n3", "n2")
		c.play(readSection(t, "postgresql.md", "Setup", second+third, exchange.Replace(third+second), "n3", "n2").commands()[status:])
	}

	// The password is nowhere but in its own files, and in the one by which the replicas log in.
	// The server's temporary files may vanish during the search, so its exit status is ignored. It must find the secret itself.
	holders := c.script("n1", `grep -srlF -f /var/lib/holdfast/secrets/replicator /var/lib/holdfast /var/log /etc/postgresql /var/lib/postgresql >/run/holders || true
		grep -q secrets/replicator /run/holders; cat /run/holders`)
	if rest := regexp.MustCompile(`(?m)^/var/lib/holdfast/(secrets|carried)/.*\n?`).ReplaceAllString(holders, ""); rest != "" {
		t.Errorf("the password is in:\n%s", rest)
	}

	// The synchronous replica changes twice in a rolling restart.
	c.await("a replica may take over again", time.Minute, c.mayMove)
	mustExec(t, c.lab, "n1", "crm", "-y", "resource", "restart", "db", "--rolling")

	// A new rule is in force without a restart.
	c.play(readTranscript(`n1# sed -i 's/^ *local all  *all .*/local all all reject/' db.hcl; crm -y apply db.hcl >/dev/null
…
`))
	c.until("the replica refuses root", func() bool {
		out, _ := c.lab.Exec(t.Context(), "n2", "sh", "-c", "psql postgres 2>&1 || true")
		return strings.Contains(out, "pg_hba.conf rejects")
	})
}
