package filesystem

import (
	"os"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/agents"
)

// A file system that runs is judged as if it were mounted anew with the changed parameters: a
// typo is the same mistake as before the first start, and its own mount is none.
func TestChangeOfARunningFileSystem(t *testing.T) {
	cfg := DefaultConfig()
	cfg.RunDir = t.TempDir()
	a := New(cfg)
	device, other, link := disk(t), t.TempDir(), filepath.Join(t.TempDir(), "alias")
	if err := os.Symlink(device, link); err != nil {
		t.Fatal(err)
	}
	req := tmpfs(t, "device", device, "fstype", "ext4")
	dir := req.Params["directory"]
	expectRun(t, a, req, agents.Start, "ok")
	busy := tmpfs(t)
	if err := unix.Mount("foreign", busy.Params["directory"], "tmpfs", 0, ""); err != nil {
		t.Fatal(err)
	}
	for _, a := range []*Agent{a, New(cfg)} { // also after a restart of the daemon
		for _, c := range []struct {
			name, value, want string
			lasting           bool
		}{
			{"options", "noatime", "ok", false},
			{"fstype", "ext3", "not installed: fstype ext3 does not match device " + device + ", which has the file system ext4", true},
			{"device", link, "ok", false},
			{"directory", other, "ok", false},
			{"fstype", "btrfs", "not installed: fstype btrfs does not match device " + device + ", which has the file system ext4", true},
			{"fstype", "ext5", `not installed: fstype ext5: this node's kernel does not support it, and there is no program mount.ext5; did you mean "ext4"?; fstype ext5 does not match device ` + device + ", which has the file system ext4", true},
			{"options", "noatme", "not installed: parameter options: ext4: option noatme: invalid argument (ext4: Unknown parameter 'noatme')", true},
			{"device", "/dev/vg/dta", "not installed: device /dev/vg/dta does not exist on this node", false},
			{"directory", "/srv/dta", "not installed: directory /srv/dta does not exist; create it, or set create-directory=true", false},
			{"directory", busy.Params["directory"], "not installed: directory " + busy.Params["directory"] + " has foreign mounted on it already, not " + device, false},
		} {
			changed := request(map[string]string{"device": device, "directory": dir, "fstype": "ext4"})
			changed.Params[c.name] = c.value
			if got := run(a, changed, agents.ValidateAll); got.String() != c.want || got.Lasting != c.lasting {
				t.Errorf("%s = %s:\n got %s (lasting: %t)\nwant %s", c.name, c.value, got, got.Lasting, c.want)
			}
		}
	}
	expectRun(t, a, req, agents.Monitor, "ok")
	expectRun(t, a, req, agents.Stop, "ok")
}
