package process_test

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/process"
	"github.com/holdfast-ha/holdfast/internal/testenv"
)

// A program prints five times what is kept, and goes on serving. The log is short
// again while it runs, ends with whole lines, and the next ones arrive in it.
func TestChattyProcess(t *testing.T) {
	r := newRunner(t)
	up, more := filepath.Join(r.dir, "up"), filepath.Join(r.dir, "more")
	line := strings.Repeat("x", 99)
	req := request("chatty", "", fmt.Sprintf("sh -c 'yes %s | head -c %d; echo >%s; while ! [ -e %s ]; do sleep 0.01; done; echo further; exec sleep 1000'",
		line, 5*process.MaxLog, up, more))
	req.Params["ready"] = up
	r.started(req)
	// A rotation empties the log last. Until then, the old one may be missing or half written.
	testenv.Await(t, "the log is short", func() bool {
		info, err := os.Stat(filepath.Join(r.dir, "chatty.log"))
		return err == nil && info.Size() <= process.MaxLog
	})
	old := r.read("chatty.log.1")
	if len(old) < process.MaxLog/2 || len(old) > process.MaxLog || !strings.HasPrefix(old, line+"\n") {
		t.Errorf("%d bytes are left of the old log, beginning with %.20q", len(old), old)
	}
	next := "chatty.log"
	if len(r.read(next)+"further\n") > process.MaxLog { // that line causes one more rotation
		next = "chatty.log.1"
	}
	if err := os.WriteFile(more, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	testenv.Await(t, "the next line", func() bool { return strings.HasSuffix(r.read(next), "further\n") })
	if bytes.ContainsRune([]byte(r.read("chatty.log")), 0) {
		t.Error("there is a hole in the log")
	}
}

// Logs go with their resources: at once, or when the process has ended.
func TestLogsOfDeletedResources(t *testing.T) {
	r := newRunner(t)
	left := func() string {
		files, _ := filepath.Glob(filepath.Join(r.dir, "*.log*"))
		for i := range files {
			files[i] = filepath.Base(files[i])
		}
		return strings.Join(files, " ")
	}
	for _, name := range []string{"old", "old.log", "web", "web-2", "clone:1", "running"} {
		req := request(name, "", "sleep 1000.7")
		r.started(req)
		if name != "running" {
			r.do(req, agents.Stop, "ok")
		}
	}
	if err := os.WriteFile(filepath.Join(r.dir, "old.log.1"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	testenv.Await(t, "the stopped ones are reaped", func() bool {
		r.Keep([]string{"web", "clone"})
		return left() == "clone:1.log running.log web.log"
	})
	r.do(request("running", "", "sleep 1000.7"), agents.Stop, "ok")
	testenv.Await(t, "the last one goes", func() bool { return left() == "clone:1.log web.log" })
}

// A process that dies without a word is not blamed for what its predecessor said.
func TestLastWordsAreItsOwn(t *testing.T) {
	r := newRunner(t)
	r.do(request("web", "", "sh -c 'echo no licence; exit 1'"), agents.Start, "error: main process")
	if got := r.do(request("web", "", "sh -c 'exit 1'"), agents.Start, "error: main process"); strings.Contains(got.Reason, "licence") {
		t.Errorf("reason %q", got.Reason)
	}
}

// The run directory is lost with a reboot, and the node reads an older configuration first.
func TestOutputOutlastsAReboot(t *testing.T) {
	lasting := filepath.Join(t.TempDir(), "logs")
	log := filepath.Join(lasting, "web.log")
	for _, word := range []string{"before", "after"} {
		r := newRunner(t)
		r.LogTo(lasting)
		r.Keep(nil)
		got := r.do(request("web", "", "sh -c 'echo "+word+"; exit 1'"), agents.Start, "error: main process")
		if !strings.HasSuffix(got.Reason, log+" ends with: "+word) {
			t.Errorf("reason %q", got.Reason)
		}
	}
	if text, err := os.ReadFile(log); string(text) != "before\nafter\n" {
		t.Errorf("the log has %q (%v)", text, err)
	}
}

func TestAStartNeedsNoFolderOfLogs(t *testing.T) {
	r := newRunner(t)
	r.LogTo("/dev/null/logs")
	r.started(request("web", "", "sh -c 'echo up; exec sleep 1000'"))
	testenv.Await(t, "the run directory has the output", func() bool { return r.read("web.log") == "up\n" })
}
