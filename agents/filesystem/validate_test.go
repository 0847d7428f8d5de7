package filesystem

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/moby/sys/mountinfo"
	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/agents"
)

// Mistakes in every parameter that need no look at a machine.
func TestTypos(t *testing.T) {
	good := map[string]string{"device": "/dev/vg/data", "directory": "/srv/data", "fstype": "ext4"}
	for _, c := range []struct{ name, value, want string }{
		{"device", "UUID=1234", ""},
		{"device", "dev/vg/data", `parameter device: "dev/vg/data" is not an absolute path, such as /dev/sdb1`},
		{"device", "UIID=1234", `parameter device: "UIID=1234" is neither a path nor UUID=, LABEL=, PARTUUID=, PARTLABEL= or ID=; did you mean "UUID"?`},
		{"device", "server:/export", `parameter device: "server:/export" looks like a network share; set fstype, such as nfs`},
		{"device", "", "parameter device is missing: specify the device to mount"},
		{"directory", "srv/other", `parameter directory: "srv/other" is not an absolute path; did you mean "/srv/other"?`},
		{"directory", "//", "parameter directory: nothing can be mounted over the root directory"},
		{"fstype", "nfs", `parameter device: "/dev/vg/data" is not SERVER:/PATH`},
		{"fstype", "cifs", `parameter device: "/dev/vg/data" is not //SERVER/SHARE`},
		{"fstype", "ext4,xfs", `parameter fstype: "ext4,xfs" is not a valid file system type`},
		{"fstype", "ext5", ""}, // the next kernel may know it
		{"options", "noatime,nodev", ""},
		{"options", "noatime nodev", `parameter options: "noatime nodev" contains a space; options are separated by commas`},
		{"options", `context="a b,c d",ro`, ""},
		{"options", `context="a b`, `parameter options: a quote " is not closed`},
		{"options", "remount,ro", "parameter options: remount is a mount operation and cannot be used as an option"},
		{"kill", "holder", `parameter kill: "holder" must be one of holders, none; did you mean "holders"?`},
		{"create-directory", "ys", `parameter create-directory: "ys" is neither true nor false`},
	} {
		params := map[string]string{c.name: c.value}
		for name, value := range good {
			if name != c.name {
				params[name] = value
			}
		}
		if got := agents.Sentence(Check(params)); got != c.want {
			t.Errorf("%s = %s:\n got %s\nwant %s", c.name, c.value, got, c.want)
		}
	}
}

// A device that nobody on this host shows to use is no lack while another node runs the resource:
// hosts with one kernel see each other's mounts. A user on this host always counts.
func TestInUseElsewhere(t *testing.T) {
	a, device, other := New(DefaultConfig()), disk(t), t.TempDir()
	req := tmpfs(t, "device", device, "fstype", "ext4")
	fd, err := unix.Open(device, unix.O_RDONLY|unix.O_EXCL, 0)
	if err != nil {
		t.Fatal(err)
	}
	expectPart(t, a, req, agents.ValidateAll, "error: device "+device+" is in use now, although no process or mount on this host holds it")
	req.Elsewhere = true
	expectRun(t, a, req, agents.ValidateAll, "ok")
	unix.Close(fd)
	if err := unix.Mount(device, other, "ext4", 0, ""); err != nil {
		t.Fatal(err)
	}
	expectRun(t, a, req, agents.ValidateAll, "error: device "+device+" is in use now: it is also mounted on "+other+"; release it before starting the resource")
	for flags, want := range map[uintptr]string{0: other, unix.MS_RDONLY: ""} {
		if err := unix.Mount("", other, "", unix.MS_REMOUNT|flags, ""); err != nil {
			t.Fatal(err)
		}
		req.Action = agents.Monitor
		if r := a.Run(t.Context(), req); r.Code != agents.NotRunning || r.Aside != want {
			t.Errorf("mounted with the flags %d, the monitor says %+v", flags, r)
		}
	}
	if err := unix.Unmount(other, 0); err != nil {
		t.Fatal(err)
	}
}

// What this node lacks, and what is odd on it; nothing is mounted or made.
func TestValidate(t *testing.T) {
	a := New(Config{HelperDir: t.TempDir()})
	device, dir := disk(t), t.TempDir()
	file := filepath.Join(dir, "file")
	if err := os.WriteFile(file, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	fstab := filepath.Join(t.TempDir(), "fstab")
	if err := os.WriteFile(fstab, []byte("# the host's\n/dev/sdx /srv/boot ext4 defaults 0 2\n/dev/sdy /srv/quiet ext4 noauto 0 2\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := unix.Mount(fstab, "/etc/fstab", "", unix.MS_BIND, ""); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { unix.Unmount("/etc/fstab", 0) })
	before, err := readTable()
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ params, want string }{
		{"", "ok"},
		{"device=/dev/vg/none", "not installed: device /dev/vg/none does not exist on this node"},
		{"device=" + file, "not installed: device " + file + " is a file; attach it with losetup and mount the loop device"},
		{"directory=" + dir + "/none", "not installed: directory " + dir + "/none does not exist; create it, or set create-directory=true"},
		{"directory=" + dir + "/none/deep create-directory=true", "ok"},
		{"directory=" + file + "/x create-directory=true", "not installed: directory " + file + "/x cannot be used: stat " + file + "/x: not a directory"},
		{"directory=" + file, "not installed: directory " + file + " is not a directory"},
		{"fstype=ext5", `not installed: fstype ext5: this node's kernel does not support it, and there is no program mount.ext5; did you mean "ext4"?`},
		{"fstype=xfs", "not installed: fstype xfs does not match device " + device + ", which has the file system ext4"},
		{"fstype=nfs device=srv:/x", "not installed: fstype nfs needs the program mount.nfs, which is not installed on this node"},
		{"options=noatme", "not installed: parameter options: ext4: option noatme: invalid argument (ext4: Unknown parameter 'noatme')"},
		{"options=noatime,data=orderd", "not installed: parameter options: ext4: option data=orderd: invalid argument"},
		{"device=dev/sdb1", `not configured: fs: parameter device: "dev/sdb1" is not an absolute path, such as /dev/sdb1`},
		{"directory=/srv/boot create-directory=true", "ok: /srv/boot is mounted at boot, outside the cluster, by /etc/fstab (/dev/sdx /srv/boot ext4 defaults); remove the line, or add noauto"},
		{"directory=/srv/quiet create-directory=true", "ok"},
	} {
		params := map[string]string{"device": device, "directory": dir, "fstype": "ext4"}
		for pair := range strings.FieldsSeq(c.params) {
			name, value, _ := strings.Cut(pair, "=")
			params[name] = value
		}
		req := request(params)
		req.Resource = "fs"
		if got := run(a, req, agents.ValidateAll).String(); !strings.HasPrefix(got, c.want) || c.want == "ok" && got != "ok" {
			t.Errorf("%s:\n got %s\nwant %s", c.params, got, c.want)
		}
	}
	after, err := readTable()
	if err != nil {
		t.Fatal(err)
	}
	for _, m := range after {
		if !slices.ContainsFunc(before, func(old *mountinfo.Info) bool { return *old == *m }) {
			t.Errorf("the checks made or changed a mount: %+v", m)
		}
	}
	// This namespace has inherited the temporary mounts of other packages' tests. They vanish with their directories.
	left := after.ids()
	for _, m := range before {
		if !left[uint64(m.ID)] && !strings.HasPrefix(m.Mountpoint, os.TempDir()) {
			t.Errorf("the checks removed a mount: %+v", m)
		}
	}
	if _, err := os.Stat(dir + "/none"); err == nil {
		t.Error("a check made a directory")
	}
}
