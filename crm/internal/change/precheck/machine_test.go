package precheck

import (
	"context"
	"errors"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/ocf"
	"github.com/holdfast-ha/holdfast/crm/internal/access/secretref"
	"github.com/holdfast-ha/holdfast/internal/check"
)

// talkative is an agent that repeats its password, and has its own idea of each level.
const talkative = `#!/bin/sh
if [ "$1" = meta-data ]; then cat <<END
<resource-agent name="t" version="1"><version>1.1</version>
<parameters><parameter name="password"/><parameter name="dir"/><parameter name="code"/></parameters>
<actions><action name="validate-all" timeout="5s" DEPTH/></actions></resource-agent>
END
exit 0; fi
echo "ocf-exit-reason:password $OCF_RESKEY_password is wrong" >&2
exit $OCF_RESKEY_code
`

// machine has the agents ocf:test:plain and ocf:test:levels, and one secret.
func machine(t *testing.T) Machine {
	t.Helper()
	root := t.TempDir()
	dir := filepath.Join(root, "resource.d", "test")
	if err := os.MkdirAll(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	for name, depth := range map[string]string{"plain": "", "levels": `depth="0"`} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(strings.Replace(talkative, "DEPTH", depth, 1)), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	cfg := ocf.DefaultConfig()
	cfg.Root, cfg.RunDir = root, filepath.Join(root, "run")
	programs, err := ocf.New(cfg, nil)
	if err != nil {
		t.Fatal(err)
	}
	return Machine{
		Node: "n1", Secrets: "/secrets",
		Agents: func(agents.Spec) (agents.Agent, error) { return programs, nil },
		Secret: func(name string) (string, error) {
			if name != "db" {
				return "", errors.New("none")
			}
			return "geheim", nil
		},
	}
}

func ask(agent string, params ...string) Question {
	q := Question{Resource: "r", Agent: agents.Spec{Class: "ocf", Provider: "test", Type: agent}, Timeout: 10 * time.Second, Params: map[string]string{}}
	for _, p := range params {
		name, value, _ := strings.Cut(p, "=")
		q.Params[name] = value
	}
	return q
}

func TestWhatAMachineSays(t *testing.T) {
	secret := "password=" + secretref.Ref("db")
	got := machine(t).Answer(t.Context(), []Question{
		ask("plain", "code=0"),
		ask("plain", "code=6", secret),
		ask("plain", "code=5", "password=as text", "dir=/not/there"),
		ask("levels", "code=6", secret),
		ask("plain", "code=6", "password="+secretref.Ref("other"), "dir="+secretref.Ref("third")),
	})
	no := Answer{Status: agents.Done, Code: agents.ErrConfigured, Reason: "password *** is wrong"}
	inner, away := no, no
	inner.Inner = true
	away.Code, away.Absent = agents.ErrInstalled, "/not/there"
	want := []Answer{
		{Status: agents.Done},
		no, away, inner,
		{Missing: []Secret{{"dir", "third", "/secrets/third"}, {"password", "other", "/secrets/other"}}},
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
	if missing := machine(t).Answer(t.Context(), []Question{ask("nowhere")}); missing[0].Status != agents.NotInstalled {
		t.Errorf("an agent that is not there: %+v", missing[0])
	}
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	if late := machine(t).Answer(ended, []Question{ask("plain")}); late[0].Status != agents.Cancelled {
		t.Errorf("without time: %+v", late[0])
	}
}

func TestTrialsDoNotWaitForEachOther(t *testing.T) {
	const trials = 3 * atOnce
	var come atomic.Int32
	all := make(chan struct{})
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		if come.Add(1) == trials {
			close(all)
		}
		select {
		case <-all:
		case <-r.Context().Done():
		}
	}))
	defer server.Close()
	at := server.Listener.Addr().(*net.TCPAddr)
	q := Trial("lb", "http timeout=20s", check.Target{Host: at.IP.String(), Port: at.Port})
	for _, a := range (Machine{}).Answer(t.Context(), slices.Repeat([]Question{q}, trials)) {
		if len(a.Checks) != 1 || !a.Checks[0].OK {
			t.Fatalf("%+v", a)
		}
	}
}
