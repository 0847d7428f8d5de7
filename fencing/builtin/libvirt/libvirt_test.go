package libvirt

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/fencing"
	"github.com/holdfast-ha/holdfast/fencing/agent"
)

// virsh keeps one file for each machine, which holds its state.
const virsh = `#!/bin/sh
cd "$(dirname "$0")/machines" || exit 1
[ "$1 $2" = "--quiet --connect=qemu+ssh://root@kvm1/system" ] || { echo "error: failed to connect to the hypervisor" >&2; exit 1; }
shift 2
[ "$1" = list ] && { ls; exit; }
[ -e "$3" ] || { echo "error: failed to get domain '$3'" >&2; exit 1; }
state=$(cat "$3")
case "$1 $state" in
domstate*) echo "$state"; echo;;
"destroy stuck") echo "error: Failed to terminate process 4711 with SIGKILL: Device or resource busy" >&2; exit 1;;
"destroy shut off") echo "error: Requested operation is not valid: domain is not running" >&2; exit 1;;
destroy*) echo "shut off" > "$3";;
start*) echo running > "$3";;
esac
`

// install puts virsh on the PATH, with machines in the given states.
func install(t *testing.T, machines map[string]string) (dir string) {
	t.Helper()
	dir = t.TempDir()
	if err := os.Mkdir(filepath.Join(dir, "machines"), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, "virsh"), []byte(virsh), 0o755); err != nil {
		t.Fatal(err)
	}
	for name, state := range machines {
		if err := os.WriteFile(filepath.Join(dir, "machines", name), []byte(state), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	t.Setenv("PATH", dir+":"+os.Getenv("PATH"))
	return dir
}

func ask(t *testing.T, action fencing.Action, plug string, more ...string) agent.Result {
	t.Helper()
	params := map[string]string{"uri": "qemu+ssh://root@kvm1/system", "plug": plug}
	for _, m := range more {
		k, v, _ := strings.Cut(m, "=")
		params[k] = v
	}
	return Device{}.Run(t.Context(), agent.Request{Agent: Name, Action: action, Params: params, Timeout: time.Minute})
}

func TestPower(t *testing.T) {
	dir := install(t, map[string]string{"n1": "running", "n2": "paused"})
	for _, step := range []struct {
		action fencing.Action
		want   fencing.Outcome
		state  string
	}{
		{fencing.Status, fencing.IsOn, "running"},
		{fencing.Off, fencing.Succeeded, "shut off"},
		{fencing.Status, fencing.IsOff, "shut off"},
		{fencing.Off, fencing.Succeeded, "shut off"},
		{fencing.Reboot, fencing.Succeeded, "running"},
	} {
		got := ask(t, step.action, "n1")
		state, _ := os.ReadFile(filepath.Join(dir, "machines", "n1"))
		if got.Outcome != step.want || strings.TrimSpace(string(state)) != step.state {
			t.Fatalf("%s: %+v, %s", step.action, got, state)
		}
	}
	if got := ask(t, fencing.Status, "n2"); got.Outcome != fencing.IsOn {
		t.Errorf("a paused machine: %+v", got)
	}
	if got := ask(t, fencing.List, ""); got.Stdout != "n1\nn2" {
		t.Errorf("%+v", got)
	}
}

func TestRefusals(t *testing.T) {
	install(t, map[string]string{"n1": "stuck", "n2": "running (booted)", "n4": "shut off (migrated)"})
	for _, c := range []struct{ plug, more, want string }{
		{"", "", "the fence device needs the parameter plug, the machine's name"},
		{"n1", "", `virsh reports the unknown state "stuck" for n1`},
		{"n4", "", "n4 has migrated away from qemu+ssh://root@kvm1/system, and may run on another hypervisor"},
		{"n3", "", "virsh: failed to get domain 'n3'"},
		{"n2", "uri=qemu:///system", "virsh: failed to connect to the hypervisor"},
	} {
		if got := ask(t, fencing.Off, c.plug, c.more); got.Outcome != fencing.Failure || got.Reason != c.want {
			t.Errorf("%s %s: %+v", c.plug, c.more, got)
		}
	}
	if got := ask(t, fencing.Off, "n3", "missing_as_off=1"); got.Outcome != fencing.Succeeded {
		t.Errorf("%+v", got)
	}
	t.Setenv("PATH", t.TempDir())
	if got := ask(t, fencing.Monitor, ""); got.Reason != "virsh is not installed on this node: install the package libvirt-clients" {
		t.Errorf("%+v", got)
	}
}
