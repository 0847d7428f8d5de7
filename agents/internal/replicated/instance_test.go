package replicated

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// The advice is run as written, with a crm that only notes its arguments. The data is moved after the
// ban, and not at all if the ban fails.
func TestTheWayOutKeepsTheData(t *testing.T) {
	i := Instance{Node: "n2", Name: "db", Data: filepath.Join(t.TempDir(), "it's data")}
	if err := errors.Join(os.Mkdir(i.Data, 0o700), os.WriteFile(filepath.Join(i.Data, ".rows"), nil, 0o600)); err != nil {
		t.Fatal(err)
	}
	failure := errors.New("no start")
	if text := i.WayOut(failure, "").Error(); strings.Contains(text, "mv ") || !strings.Contains(text, "only copy") {
		t.Errorf("without a primary: %s", text)
	}
	_, command, _ := strings.Cut(i.WayOut(failure, "n1").Error(), "run on n2: ")
	if err := exec.Command("sh", "-c", "crm() { false; }; "+command).Run(); err == nil || Occupied(i.Data, "sign") == "" {
		t.Fatalf("the data was moved though the ban failed (%v)", err)
	}
	out, err := exec.Command("sh", "-c", `crm() { echo "$2"; }; `+command).CombinedOutput()
	if err != nil || string(out) != "ban\ncleanup\nclear\n" {
		t.Fatalf("%s: %v: %s", command, err, out)
	}
	if kept, _ := filepath.Glob(i.Data + ".old.*/.rows"); len(kept) != 1 || Occupied(i.Data, "sign") != "" {
		t.Errorf("kept: %q; %s", kept, Occupied(i.Data, "sign"))
	}
}
