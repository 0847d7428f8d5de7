package precheck

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/internal/service/track"
	"github.com/holdfast-ha/holdfast/policy"
)

func TestKeepalivedWithTheSameAddress(t *testing.T) {
	const unit = "etc/systemd/system/multi-user.target.wants/keepalived.service"
	for name, c := range map[string]struct {
		files  map[string]string
		ip     string
		warned bool
	}{
		"disabled":        {map[string]string{"run/keepalived.pid": "7\n"}, "10.0.0.100", false},
		"enabled":         {map[string]string{unit: ""}, "10.0.0.100", true},
		"running":         {map[string]string{"run/keepalived.pid": "7\n", "proc/7/comm": "keepalived\n"}, "10.0.0.100/24", true},
		"on one line":     {map[string]string{unit: ""}, "10.0.0.101", true},
		"another address": {map[string]string{unit: ""}, "10.0.0.10", false},
	} {
		root := t.TempDir()
		c.files["etc/keepalived/keepalived.conf"] = "vrrp_script chk {\n}\nvirtual_ipaddress {\n  10.0.0.100/24 dev eth0\n}\nvirtual_ipaddress { 10.0.0.101 }"
		for path, text := range c.files {
			path = filepath.Join(root, path)
			if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
				t.Fatal(err)
			}
			if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
				t.Fatal(err)
			}
		}
		if got := readKeepalived(root).explain(Question{Agent: vip}, map[string]string{"ip": c.ip}, Answer{}, "").Reason; (got != "") != c.warned {
			t.Errorf("%s: %q", name, got)
		}
		address := policy.Action{Resource: "front", Class: vip.Class, Type: vip.Type, Params: map[string]string{"ip": c.ip}}
		if got := KeepalivedRival(root, []policy.Action{address}); (got != "") != c.warned {
			t.Errorf("%s, for the status: %q", name, got)
		}
		got := readKeepalived(root).explain(Question{Resource: "chk:0", Agent: track.Agent}, nil, Answer{}, "").Reason
		if (got != "") != (name != "disabled") {
			t.Errorf("%s, of a tracker: %q", name, got)
		}
	}
}

func TestATrackedScriptThatIsMissing(t *testing.T) {
	for environment, want := range map[string]bool{
		`SCRIPT="/no/such/script.sh 'a b'" ATTRIBUTE=chk`:    true,
		`SCRIPT=/bin/true ATTRIBUTE=chk RUN_AS=no-such-user`: true,
		`SCRIPT="test '!' -e /no/such/file" ATTRIBUTE=chk`:   false,
		`SCRIPT=/no/such/script.sh`:                          false,
		``:                                                   false,
	} {
		if a, found := new(Machine).lacksTrackedScript("chk:0", agents.Spec{Class: agents.BuiltIn, Type: "process"}, map[string]string{"environment": environment}); found != want {
			t.Errorf("%s: %+v", environment, a)
		}
	}
}

func TestANotifyScriptThatIsMissing(t *testing.T) {
	for environment, want := range map[string]string{
		`MASTER='/bin/true; /no/such.sh A $(case $N in (n2) echo 1;; (*) echo 2;; esac)' BACKUP='/no/such.sh B'`: "a notify script cannot be run: /no/such.sh: no such file or directory",
		`MASTER='/bin/true up' BACKUP='cd /tmp'`: "",
	} {
		params := map[string]string{"command": `/bin/sh -c 'eval "$MASTER"'`, "environment": environment}
		if got := remarkOnNotify(agents.Spec{Class: agents.BuiltIn, Type: "process"}, params); got != want {
			t.Errorf("%s: %q", environment, got)
		}
	}
}

func TestAVirtualMACOfKeepalivedIsNoReasonToTakeAnother(t *testing.T) {
	k := keepalivedHolds{addresses: map[string]bool{"10.0.0.100": true}}
	said := Answer{Code: agents.ErrInstalled, Reason: "it is the MAC of this node's vrrp.51; take one that no machine has"}
	if got := k.explain(Question{Agent: vip}, map[string]string{"ip": "10.0.0.100/24"}, said, "it is the MAC of this node's vrrp.51").Reason; !strings.Contains(got, "vrrp.51. Also: keepalived runs") {
		t.Errorf("its address: %s", got)
	}
	if got := k.explain(Question{Agent: vip}, map[string]string{"ip": "10.0.0.101"}, said, "it is the MAC of this node's vrrp.51").Reason; got != said.Reason {
		t.Errorf("another address: %s", got)
	}
}
