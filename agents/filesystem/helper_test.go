package filesystem

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/moby/sys/mountinfo"
	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/internal/testenv"
)

// helpers is a directory with a program mount.TYPE for each type, which mounts a
// tmpfs and writes down how it was called. The source is what the program makes of
// the one that it is given.
func helpers(t *testing.T, sources map[string]string) (cfg Config, called func() string) {
	t.Helper()
	cfg = Config{HelperDir: t.TempDir()}
	calls := filepath.Join(cfg.HelperDir, "calls")
	for fstype, source := range sources {
		script := "#!/bin/sh\necho \"${0##*/} $1 $3 $4 $5 $6\" >" + calls + "\nexec mount -i -t tmpfs " + source + " \"$2\"\n"
		if err := os.WriteFile(filepath.Join(cfg.HelperDir, "mount."+fstype), []byte(script), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	return cfg, func() string {
		text, _ := os.ReadFile(calls)
		return string(text)
	}
}

// A helper is called as mount(8) calls it.
func TestHelpers(t *testing.T) {
	needRoot(t)
	cfg, called := helpers(t, map[string]string{"lustre": `"$1"`, "fuse": `"$1"`, "fuse.own": `"$1"`, "ntfs": `"$1"`})
	a := New(cfg)
	for _, c := range []struct{ fstype, device, options, want string }{
		{"lustre", "mgs@tcp:/fs", "", "mount.lustre mgs@tcp:/fs -o rw  \n"},
		{"lustre", "mgs@tcp:/fs", "defaults,_netdev,flock", "mount.lustre mgs@tcp:/fs -o rw,flock  \n"},
		{"fuse.sshfs", "u@srv:", "ro", "mount.fuse u@srv: -o ro -t fuse.sshfs\n"},
		{"fuse.own", "pool", "", "mount.fuse.own pool -o rw  \n"},
	} {
		req := tmpfs(t, "device", c.device, "fstype", c.fstype, "options", c.options)
		expectRun(t, a, req, agents.Start, "ok")
		if got := called(); got != c.want {
			t.Errorf("%s: called %q, want %q", c.fstype, got, c.want)
		}
		expectRun(t, a, req, agents.Monitor, "ok")
		expectRun(t, a, req, agents.Stop, "ok")
		expectRun(t, a, req, agents.Monitor, "not running")
	}
}

// A helper that changes the source: what it mounted is ours all the same.
func TestRenamedSource(t *testing.T) {
	needRoot(t)
	cfg, _ := helpers(t, map[string]string{"ceph": "10.0.0.1:6789,10.0.0.2:6789:/", "nfs": "other"})
	for _, restarted := range []bool{false, true} {
		cfg.RunDir = t.TempDir()
		a := New(cfg)
		for _, c := range []struct{ fstype, device string }{{"ceph", "mon1,mon2:/"}, {"nfs", "srv:/export"}} {
			req := tmpfs(t, "device", c.device, "fstype", c.fstype)
			expectRun(t, a, req, agents.Start, "ok")
			if restarted {
				a = New(cfg)
			}
			expectRun(t, a, req, agents.Monitor, "ok")
			expectRun(t, a, req, agents.Stop, "ok")
			if source, mounted := mountedOn(t, req.Params["directory"]); mounted {
				t.Errorf("%s is still mounted, as %s", c.device, source)
			}
		}
	}
}

// Mounts of servers that somebody else has made, as the kernel's table shows them.
func TestServedAs(t *testing.T) {
	for _, c := range []struct {
		fstype, device, kernelType, source string
		want                               bool
	}{
		{"nfs", "srv:/export", "nfs4", "srv:/export/", true},
		{"nfs", "srv:/export", "nfs4", "10.0.0.7:/export", true},
		{"nfs", "srv:/export", "nfs4", "srv:/other", false},
		{"nfs", "srv:/export", "ext4", "10.0.0.7:/export", false},
		{"nfs", "[fd00::1]:/a//b", "nfs", "[fd00::2]:/a/b", true},
		{"nfs", "srv:/", "nfs4", "10.0.0.7:/", true},
		{"nfs", "srv:/A", "nfs4", "srv:/a", false},
		{"ceph", "mon1,mon2:/", "ceph", "10.0.0.1:6789,10.0.0.2:6789:/", true},
		{"ceph", "mon1:/a", "ceph", "10.0.0.1:6789:/b", false},
		{"ceph", "admin@.fs=/a", "ceph", "admin@1234-56.fs=/a", true},
		{"ceph", "admin@.fs=/a", "fuse.ceph-fuse", "admin@1234-56.fs=/a", true},
		{"cifs", `\\srv\Share`, "cifs", "//SRV/share", true},
		{"cifs", "//srv/share", "smb3", "//srv/share/", true},
		{"cifs", "//srv/share", "cifs", "//srv/home", false},
		{"glusterfs", "srv1:/vol", "fuse.glusterfs", "srv2:vol", true},
		{"fuse.sshfs", "u@srv:data", "fuse.sshfs", "u@srv:data", true},
		{"fuse.sshfs", "u@srv:data", "fuse.sshfs", "u@srv:home", false},
		{"lustre", "mgs@tcp:/fs", "lustre", "10.0.0.1@tcp:/fs", true},
	} {
		s := source{kind: network, name: c.device, fstype: c.fstype}
		if got := s.is(&mountinfo.Info{FSType: c.kernelType, Source: c.source}); got != c.want {
			t.Errorf("%s %s is %s %s: %v", c.fstype, c.device, c.kernelType, c.source, got)
		}
	}
}

// The helper mounts a real FUSE file system and ends, as a server does that crashes.
func TestAFUSEMountWithoutItsServer(t *testing.T) {
	needRoot(t)
	if err := unix.Access("/dev/fuse", unix.W_OK); err != nil {
		testenv.Missing(t, "needs /dev/fuse: %v", err)
	}
	cfg := Config{HelperDir: t.TempDir()}
	script := "#!/bin/sh\nexec mount -i -n -t fuse.own -o fd=3,rootmode=40000,user_id=0,group_id=0 \"$1\" \"$2\" 3<>/dev/fuse\n"
	if err := os.WriteFile(filepath.Join(cfg.HelperDir, "mount.fuse"), []byte(script), 0o755); err != nil {
		t.Fatal(err)
	}
	a, req := New(cfg), tmpfs(t, "device", "pool", "fstype", "fuse.own", "options", "")
	expectRun(t, a, req, agents.Start, "ok")
	expectRun(t, a, req, agents.Monitor, "error: pool is mounted on "+req.Params["directory"]+", but its FUSE server has exited")
	expectRun(t, a, req, agents.Stop, "ok")
	expectRun(t, a, req, agents.Monitor, "not running")
}
