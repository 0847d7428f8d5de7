package lab_test

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/internal/testenv"
)

// TestTheSiteTutorial runs the tutorial's commands, which kill each node in turn, and expects the answers that it shows.
func TestTheSiteTutorial(t *testing.T) {
	const template = "site"
	needsHosts(t)
	bin := testenv.Conda(t, testenv.MySQL) + "/bin"
	if err := exec.Command("sh", "-ec", "haproxy -v; redis-server -v; /usr/bin/python3 -c 'import pymysql, redis'").Run(); err != nil {
		testenv.Missing(t, "needs the packages haproxy, redis-server, python3-pymysql and python3-redis")
	}
	page, err := os.ReadFile(testenv.Root(t) + "/docs/web-site.md")
	script := ""
	for _, block := range regexp.MustCompile("(?s)```sh\n(.*?)```").FindAllSubmatch(page, -1) {
		script += string(block[1])
	}
	answers := regexp.MustCompile(`guests: .*`).FindAll(page, -1)
	if len(answers) == 0 || !strings.Contains(script, "crm new "+template) || !strings.Contains(script, "crm lab kill") {
		t.Fatal("the page no longer fails the template over", err)
	}
	name := fmt.Sprintf("test-%d-site", os.Getpid())
	t.Cleanup(func() { endLab(name) })
	ctx, cancel := context.WithTimeout(t.Context(), 3*testenv.Hang)
	defer cancel()
	shell := exec.CommandContext(ctx, "bash", "-ec", script)
	shell.Dir, shell.Env = t.TempDir(), append(os.Environ(), "HOLDFAST_LAB="+name, "MYSQL="+bin)
	out, err := shell.CombinedOutput()
	t.Logf("%s", out)
	for _, answer := range answers {
		if err != nil || !bytes.Contains(out, answer) {
			t.Errorf("want %q and success, got %v", answer, err)
		}
	}
}
