package packaging

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/internal/testenv"
)

func TestInstallWritesTheUnitOnceAndTouchesNoOther(t *testing.T) {
	root := t.TempDir()
	wrote, err := Install(root, Node, "/opt/crm")
	path := filepath.Join(root, "etc/systemd/system", Node)
	if err != nil || len(wrote) != 1 || wrote[0] != path {
		t.Fatalf("wrote %v, %v", wrote, err)
	}
	text, err := os.ReadFile(path)
	if err != nil || !strings.Contains(string(text), "\nExecStart=/opt/crm agent\n") {
		t.Fatalf("got %s, %v", text, err)
	}
	if err := os.WriteFile(path, []byte("mine"), 0o600); err != nil {
		t.Fatal(err)
	}
	if wrote, err := Install(root, Node, "/opt/crm"); err != nil || wrote != nil {
		t.Errorf("wrote %v over an administrator's unit, %v", wrote, err)
	}
	other := t.TempDir()
	dir := filepath.Join(other, "usr/lib/systemd/system")
	if err := os.MkdirAll(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, Node), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if wrote, err := Install(other, Node, "/opt/crm"); err != nil || wrote != nil {
		t.Errorf("wrote %v beside a package's unit, %v", wrote, err)
	}
	if _, err := Install(root, Node, "crm"); err == nil {
		t.Error("a relative program was taken")
	}
}

// What the daemon relies on must not get lost in an edit.
func TestTheUnitKeepsItsPromises(t *testing.T) {
	text := Unit(Node, "/usr/local/bin/crm")
	for line, why := range map[string]string{
		"Type=notify":                  "others wait until this node has a view of the cluster",
		"KillMode=process":             "resources outlive the daemon",
		"RuntimeDirectoryPreserve=yes": "a restart must be told from a reboot",
		"WatchdogSec=30s":              "a daemon that hangs is replaced",
		"RestartMode=direct":           "a restart is no stop for the units that wait for this one",
		"TimeoutStopSec=330s":          "a stop may take the drain limit",
	} {
		if !strings.Contains(text, "\n"+line+"\n") {
			t.Errorf("the unit lacks %s: %s", line, why)
		}
	}
}

// Debian 12 has systemd 252, which complains of RestartMode= in the journal.
func TestAnOlderSystemdGetsWhatItKnows(t *testing.T) {
	for version, want := range map[int]bool{0: true, 252: false, 253: false, 254: true, 257: true} {
		text := For(version, Unit(Node, "/opt/crm"))
		if strings.Contains(text, "RestartMode") != want || !strings.Contains(text, "\nRestart=on-failure\n") {
			t.Errorf("systemd %d gets %s", version, text)
		}
	}
}

func TestSystemdUnderstandsTheUnits(t *testing.T) {
	verify, err := exec.LookPath("systemd-analyze")
	if err != nil {
		testenv.Missing(t, "needs systemd-analyze")
	}
	for _, name := range []string{Node, Witness} {
		path := filepath.Join(t.TempDir(), name)
		if err := os.WriteFile(path, []byte(UnitHere(name, "/bin/true")), 0o600); err != nil {
			t.Fatal(err)
		}
		out, err := exec.CommandContext(t.Context(), verify, "verify", "--man=no", path).CombinedOutput()
		for line := range strings.Lines(string(out)) {
			if strings.Contains(line, name) {
				t.Errorf("%s", line)
			}
		}
		if err != nil && len(out) == 0 {
			testenv.Missing(t, "systemd-analyze does not work here (%v)", err)
		}
	}
}
