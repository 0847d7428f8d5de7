package filesystem

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/contract"
)

// unmountBehind is what an administrator does who forgot about the cluster.
func unmountBehind(t *testing.T, req agents.Request) {
	t.Helper()
	if err := unix.Unmount(req.Params["directory"], 0); err != nil {
		t.Fatal(err)
	}
}

var badParams = []contract.Bad{
	{Names: "directory", Params: map[string]string{"directory": "srv"}},
	{Names: "directory", Params: map[string]string{"directory": "/"}},
	{Names: "fstype", Params: map[string]string{"fstype": "a/b"}},
	{Names: "kill", Params: map[string]string{"kill": "everyone"}},
	{Names: "create-directory", Params: map[string]string{"create-directory": "perhaps"}},
	{Names: "options", Params: map[string]string{"options": "remount"}},
	{Names: "options", Params: map[string]string{"options": "loop"}},
	{Names: "options", Params: map[string]string{"options": "ro noexec"}},
}

var lacking = []contract.Bad{{Names: "directory", Params: map[string]string{"directory": "/no/such/place", "create-directory": "no"}}}

// impatient waits only briefly for servers, since those of the contract never end by themselves.
func impatient(cfg Config) *Agent {
	a := New(cfg)
	a.grace = 200 * time.Millisecond
	return a
}

func TestContractTmpfs(t *testing.T) {
	needRoot(t)
	// A helper that never ends stands for a server that never answers.
	cfg := Config{HelperDir: t.TempDir()}
	script := "#!/bin/sh\nsleep 3600\n"
	if err := os.WriteFile(filepath.Join(cfg.HelperDir, "mount.nfs"), []byte(script), 0o755); err != nil {
		t.Fatal(err)
	}
	n := 0
	cfg.RunDir = t.TempDir()
	contract.Test(t, contract.Subject{
		Agent: impatient(cfg),
		New: func(t *testing.T) agents.Request {
			n++
			return request(map[string]string{"device": fmt.Sprintf("scratch%d", n), "directory": t.TempDir(), "fstype": "tmpfs", "options": "size=64k,noatime"})
		},
		Hang: func(t *testing.T) agents.Request {
			return request(map[string]string{"device": "192.0.2.1:/export", "directory": t.TempDir(), "fstype": "nfs"})
		},
		Break: unmountBehind,
		Spawn: func(t *testing.T, program string, start func(agents.Request)) {
			// This helper leaves a server, as that of a FUSE file system does.
			script := "#!/bin/sh\n" + program + " &\nexec mount -i -t tmpfs \"$1\" \"$2\"\n"
			if err := os.WriteFile(filepath.Join(cfg.HelperDir, "mount.fuse"), []byte(script), 0o755); err != nil {
				t.Fatal(err)
			}
			req := request(map[string]string{"device": "pool", "directory": t.TempDir(), "fstype": "fuse.own"})
			req.Timeout = time.Minute
			start(req)
		},
		Successor: func(*testing.T) agents.Agent { return impatient(cfg) },
		Bad:       badParams,
		Lacks:     append(lacking, contract.Bad{Names: "fstype", Params: map[string]string{"fstype": "tmpfz"}, Lasting: true}),
	})
}

func TestContractBlockDevice(t *testing.T) {
	needRoot(t)
	contract.Test(t, contract.Subject{
		Agent: New(DefaultConfig()),
		New: func(t *testing.T) agents.Request {
			return request(map[string]string{"device": disk(t), "directory": t.TempDir() + "/made", "create-directory": "true"})
		},
		Break: unmountBehind,
		Bad:   badParams,
		Lacks: append(lacking, contract.Bad{Names: "device", Params: map[string]string{"device": "/dev/vg/none"}}),
	})
}

func TestContractBind(t *testing.T) {
	needRoot(t)
	contract.Test(t, contract.Subject{
		Agent: New(DefaultConfig()),
		New: func(t *testing.T) agents.Request {
			return request(map[string]string{"device": t.TempDir(), "directory": t.TempDir(), "options": "bind,ro,nosuid"})
		},
		Break: unmountBehind,
		Bad:   badParams,
		Lacks: lacking,
	})
}
