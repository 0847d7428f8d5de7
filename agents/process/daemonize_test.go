package process_test

import (
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/internal/proc"
)

// A command that daemonizes fails to start, says why, and is ended by the stop that follows, although it
// has left its session and has no environment. Another resource is not touched.
func TestACommandThatDaemonizes(t *testing.T) {
	r := newRunner(t)
	other := r.started(request("other", "", "sleep 1000.7"))
	script := filepath.Join(r.dir, "daemonize")
	text := `pid=$(setsid -f env -i sh -c 'echo $$; exec sleep 1000 >/dev/null'); echo $pid >"$0.pid"`
	if err := os.WriteFile(script, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	req := request("web", "", "sh "+script)
	req.Params["ready"] = filepath.Join(r.dir, "never")
	if got := r.do(req, agents.Start, "error"); !strings.Contains(got.Reason, "must stay in the foreground") {
		t.Errorf("start: %s", got)
	}
	r.do(req, agents.Monitor, "error")
	r.do(req, agents.Stop, "ok")
	pid, err := strconv.Atoi(strings.TrimSpace(r.read("daemonize.pid")))
	if err != nil {
		t.Fatal(err)
	}
	if s, err := proc.Read(pid); err == nil && !s.Dead() {
		t.Errorf("process %d has survived the stop", pid)
	}
	if s, err := proc.Read(other); err != nil || s.Dead() {
		t.Error("another resource was ended")
	}
}
