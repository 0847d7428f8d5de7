package postgres

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/contract"
	"github.com/holdfast-ha/holdfast/internal/testenv"
)

func TestContract(t *testing.T) {
	w := newTown(t)
	made := 0
	o, _ := ownerOf(w.user)
	fresh := func(t *testing.T) agents.Request {
		made++
		req := w.request("n1", "")
		req.Resource = fmt.Sprintf("db%d", made)
		data := filepath.Join(w.dir, "n1", req.Resource)
		if out, err := exec.Command("cp", "-a", req.Params["data"], data).CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
		req.Params["data"], req.Params["port"], req.Params["first"] = data, testenv.Port(t), "n1"
		return req
	}
	contract.Test(t, contract.Subject{
		Agent: w.agents["n1"],
		New:   fresh,
		Break: func(t *testing.T, req agents.Request) {
			r, err := look(req.Params["data"])
			if err != nil || r == nil {
				t.Fatalf("no server: %v", err)
			}
			if out, err := o.Command(t.Context(), "/bin/kill", "-9", fmt.Sprint(r.pid)).CombinedOutput(); err != nil {
				t.Fatalf("%v: %s", err, out)
			}
			for r != nil {
				r, _ = look(req.Params["data"])
			}
		},
		Spawn: func(t *testing.T, program string, start func(agents.Request)) {
			req := fresh(t)
			start(req)
			s, _ := read(req.Params)
			r, err := look(s.data)
			if err != nil || r == nil {
				t.Fatalf("no server: %v", err)
			}
			c, err := s.local(t.Context(), r)
			if err != nil {
				t.Fatal(err)
			}
			ended := make(chan struct{})
			go func() { // the backend waits for the program, and does not look after the postmaster meanwhile
				defer close(ended)
				defer c.close()
				_, _ = c.rows(t.Context(), "COPY (SELECT 1) TO PROGRAM '"+program+"'")
			}()
			t.Cleanup(func() { <-ended })
		},
		Successor: func(*testing.T) agents.Agent { return New(w.agents["n1"].cfg) },
		Bad: []contract.Bad{
			{Names: "data", Params: map[string]string{"data": "main"}},
			{Names: "replication", Params: map[string]string{"replication": "synch"}},
			{Names: "max-lag", Params: map[string]string{"max-lag": "much"}},
			{Names: "port", Params: map[string]string{"port": "70000"}},
			{Names: "patience", Params: map[string]string{"patience": "soon"}},
		},
		Lacks: []contract.Bad{
			{Names: "nobody-here", Params: map[string]string{"user": "nobody-here"}},
			{Names: "/opt/none", Params: map[string]string{"bin": "/opt/none"}},
		},
		EventWithin: 10 * time.Second,
	})
}
