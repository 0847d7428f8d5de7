package filesystem

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
)

func TestNothingIsMountedOverAWriter(t *testing.T) {
	for script, refused := range map[string]bool{
		"exec 3>>log":                           true,
		"mkdir db; cd db; echo $$ >server.pid":  true,
		"mkdir db; cd db; echo 1$$ >server.pid": false,
		": >page; exec 3<page":                  false,
		": >page; exec 3>gone; rm gone":         false,
	} {
		a, req := New(DefaultConfig()), tmpfs(t)
		cmd, ended := process(t, "cd "+req.Params["directory"]+"; "+script+"; echo; exec sleep infinity")
		for _, action := range []agents.Action{agents.ValidateAll, agents.Start} {
			if r := run(a, req, action); (r.Code != agents.OK) != refused || strings.Contains(r.Reason, "stop that process first") != refused {
				t.Errorf("%s: %s: %s", script, action, r)
			}
		}
		if c, _ := a.read(req.Params); refused && a.complete(c) {
			t.Errorf("%s: the node is to try again", script)
		}
		if err := cmd.Process.Kill(); err != nil {
			t.Fatal(err)
		}
		<-ended
		expectRun(t, a, req, agents.Start, "ok")
		expectRun(t, a, req, agents.Stop, "ok")
	}
}

func TestAWriterUnderTheMountIsNamed(t *testing.T) {
	a, req := New(DefaultConfig()), tmpfs(t)
	early, err := os.OpenRoot(req.Params["directory"])
	if err != nil {
		t.Fatal(err)
	}
	defer early.Close()
	expectRun(t, a, req, agents.Start, "ok")
	recurring := req
	recurring.Interval = time.Second
	cmd, ended := process(t, fmt.Sprintf("for d in /proc/%d/fd/*; do [ \"$(readlink $d)\" = %s ] && exec 3>$d/log; done; echo; exec sleep infinity", os.Getpid(), req.Params["directory"]))
	if r := run(a, recurring, agents.Monitor); r.Code != agents.Degraded || !strings.Contains(r.Reason, "underneath") {
		t.Errorf("with a writer: %s", r)
	}
	if err := cmd.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	<-ended
	expectRun(t, a, recurring, agents.Monitor, "ok")
	expectRun(t, a, req, agents.Stop, "ok")
}
