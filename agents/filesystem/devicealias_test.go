package filesystem

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/holdfast-ha/holdfast/agents"
)

// twice are two resources that have one device, the second by a link.
func twice(t *testing.T) (first, second agents.Request) {
	t.Helper()
	device, link := disk(t), filepath.Join(t.TempDir(), "alias")
	if err := os.Symlink(device, link); err != nil {
		t.Fatal(err)
	}
	return tmpfs(t, "device", device, "fstype", "ext4"), tmpfs(t, "device", link, "fstype", "ext4")
}

// A device that another resource has under another name is not mounted again, not even after a
// lazy unmount that left a program on it, or a restart of the daemon.
func TestTakenUnderAnotherName(t *testing.T) {
	cfg := DefaultConfig()
	cfg.RunDir = t.TempDir()
	a := New(cfg)
	first, second := twice(t)
	device, dir, link := first.Params["device"], first.Params["directory"], second.Params["device"]
	expectRun(t, a, first, agents.Start, "ok")
	refused := fmt.Sprintf("not configured: device %s is already used for %s, as %s: two resources must not share a device", link, dir, device)
	expectRun(t, a, second, agents.Start, refused)

	cmd, ended := process(t, "exec 3>>"+dir+"/log; cd /; echo; exec sleep 3600 >&3")
	lazily(t, first)
	for _, a := range []*Agent{a, New(cfg)} {
		expectRun(t, a, second, agents.Start, refused)
	}
	if err := cmd.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	<-ended
	expectRun(t, a, first, agents.Stop, "ok")
	expectRun(t, a, second, agents.Start, "ok")
	expectRun(t, a, second, agents.Stop, "ok")
}

// Of two starts of one device at the same time, one mounts it.
func TestTwoStartsOfOneDevice(t *testing.T) {
	a := New(DefaultConfig())
	first, second := twice(t)
	results := make(chan agents.Result)
	for _, req := range []agents.Request{first, second} {
		go func() { results <- run(a, req, agents.Start) }()
	}
	one, other := <-results, <-results
	if min(one.Code, other.Code) != agents.OK || max(one.Code, other.Code) != agents.ErrConfigured {
		t.Errorf("the starts said %q and %q", one, other)
	}
	for _, req := range []agents.Request{first, second} {
		if r := run(a, req, agents.Stop); r.Code != agents.OK {
			t.Error(r)
		}
	}
	expectFree(t, first.Params["device"])
}
