package mariadb

import (
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/internal/replicated"
)

// A server hangs and is killed by a stop, and its redo log is damaged. No primary answers, so the
// operator is told to keep the data. An error in the configuration is not blamed on the data.
func TestAKilledServerAndDamagedData(t *testing.T) {
	p := newPlace(t)
	req := p.request(t)
	s, _ := read(req.Params)
	s.name = req.Resource
	p.agent.does(t, req, agents.Start, agents.OK, "")
	pid, _ := p.agent.look(s)
	if pid == 0 || syscall.Kill(pid, syscall.SIGSTOP) != nil {
		t.Fatal("no server")
	}
	hurried := req
	hurried.Timeout = time.Second // only for the grace: the context has no limit
	if err := p.agent.stop(t.Context(), p.agent.operation(t.Context(), hurried, s)); replicated.Refused(err) || err == nil || !strings.Contains(err.Error(), "was killed") {
		t.Fatalf("stop: %v", err)
	}

	if err := os.WriteFile(filepath.Join(s.data, "ib_logfile0"), make([]byte, 4<<20), 0o600); err != nil {
		t.Fatal(err)
	}
	req.Action = agents.Start
	r := p.agent.Run(t.Context(), req)
	for _, want := range []string{"): InnoDB: ", "(log: " + s.log + ")", "Do not modify " + s.data} {
		if r.Code != agents.ErrGeneric || !strings.Contains(r.Reason, want) {
			t.Errorf("start: %s; want %q", r, want)
		}
	}

	if err := os.WriteFile(p.config, []byte("[mariadbd\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	if r := p.agent.Run(t.Context(), req); !strings.Contains(r.Reason, "config file") || strings.Contains(r.Reason, "Keep") {
		t.Errorf("start with a broken configuration: %s", r)
	}
}

func TestWhyAServerEnded(t *testing.T) {
	const ran = "0 [ERROR] mysqld got signal 6 ;\n0 [Note] mariadbd: ready for connections.\n5 [ERROR] Slave I/O: error reconnecting to master\n"
	for end, want := range map[string]string{
		"":                                   "probably killed",
		"0 [ERROR] mysqld got signal 11 ;\n": "got signal 11",
		"0 [Note] mariadbd (initiated by: root): Normal shutdown\n": "Normal shutdown",
	} {
		log := replicated.ServerLog{Path: filepath.Join(t.TempDir(), "log")}
		if err := os.WriteFile(log.Path, []byte(ran+end), 0o600); err != nil {
			t.Fatal(err)
		}
		if got := whyEnded(log); !strings.Contains(got, want) || !strings.Contains(got, log.Path) {
			t.Errorf("%q: %s", end, got)
		}
	}
}
