package daemon

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/internal/fault"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

func TestANodeTellsOfASecretThatHasGone(t *testing.T) {
	cfg := Config{StateDir: t.TempDir()}
	d := &scanService{secret: cfg.secret}
	stopped := &state.ResourceHistory{Records: map[string]policy.OpRecord{"app_last_0": {Operation: policy.TaskMonitor, RC: 7, ExpectedRC: 7}}}
	st := &state.State{Nodes: map[string]*state.Node{"n2": {Phase: state.PhaseMember, History: map[string]*state.ResourceHistory{"app": stopped}}}}
	u := &unfitness{needy: []policy.Action{{Resource: "app", Params: map[string]string{"password": "secret:pw"}}}}
	u.look(st, "n2", d.lacksFor)
	if got := u.list().Of(fault.SecretMissing).Sentences(); len(got) != 1 || !strings.Contains(got[0], `app: this node has no secret "pw"`) {
		t.Errorf("without it: %q", got)
	}
	device := &unfitness{needy: []policy.Action{{Resource: "app", Class: "stonith", Params: u.needy[0].Params}}}
	if got := device.look(st, "n2", d.lacksFor); len(got) != 1 || len(device.list()) > 0 {
		t.Errorf("of a fence device: probed are %q, and told is %q", got, device.list())
	}
	if err := os.Mkdir(cfg.secretsDir(), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(cfg.secretsDir(), "pw"), []byte("x"), 0o600); err != nil {
		t.Fatal(err)
	}
	if u.look(st, "n2", d.lacksFor); len(u.list()) > 0 {
		t.Errorf("with it: %q", u.list())
	}
}
