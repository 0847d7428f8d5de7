package filesystem

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/agents"
)

// expectPart runs an action and expects its result to begin and to go on as told.
func expectPart(t *testing.T, a *Agent, req agents.Request, action agents.Action, begin string, parts ...string) {
	t.Helper()
	got := run(a, req, action).String()
	if !strings.HasPrefix(got, begin) {
		t.Errorf("%s of %s:\n got %s\nwant %s…", action, req.Resource, got, begin)
	}
	for _, part := range parts {
		if !strings.Contains(got, part) {
			t.Errorf("%s of %s:\n got %s\nwant %q in it", action, req.Resource, got, part)
		}
	}
}

// expectFree fails unless another node could mount the device now.
func expectFree(t *testing.T, device string) {
	t.Helper()
	fd, err := unix.Open(device, unix.O_RDONLY|unix.O_EXCL, 0)
	if err != nil {
		t.Fatalf("the stop said ok, but %s is still in use: %v", device, err)
	}
	unix.Close(fd)
}

func lazily(t *testing.T, req agents.Request) {
	t.Helper()
	if err := unix.Unmount(req.Params["directory"], unix.MNT_DETACH); err != nil {
		t.Fatal(err)
	}
}

// The mount is gone from the directory, and a program writes to the disk as
// before: no stop may say that another node can have it. The daemon may have been
// restarted meanwhile.
func TestLazyUnmount(t *testing.T) {
	cfg := DefaultConfig()
	cfg.RunDir = t.TempDir()
	a, device := New(cfg), disk(t)
	req := tmpfs(t, "device", device, "fstype", "")
	dir := req.Params["directory"]
	writer := "exec 3>>" + dir + "/log; cd /; echo; while :; do echo >&3; sleep 0.01; done"

	expectRun(t, a, req, agents.Start, "ok")
	cmd, ended := process(t, writer)
	lazily(t, req)
	who := fmt.Sprintf("it was unmounted lazily, and is held by sh (process %d: open file", cmd.Process.Pid)
	req.Params["kill"] = "none"
	for _, agent := range []*Agent{a, New(cfg)} {
		expectPart(t, agent, req, agents.Monitor, "error: "+device+" is no longer mounted on "+dir+", but the device is still in use: ", who)
		expectPart(t, agent, req, agents.Stop, "error: "+device+" is no longer mounted on "+dir+", but the device is still in use: ", who)
	}
	req.Params["kill"] = "holders"
	expectEnded(t, New(cfg), req)
	expectFree(t, device)
	if err := <-ended; err == nil {
		t.Error("the writer ended by itself")
	}
	expectRun(t, a, req, agents.Monitor, "not running")

	// Started again in place, the new mount is no excuse for the old one.
	expectRun(t, a, req, agents.Start, "ok")
	_, ended = process(t, writer)
	lazily(t, req)
	expectRun(t, a, req, agents.Start, "ok")
	bystander, _ := process(t, "cd "+dir+"/.. && "+thenSleep)
	expectEnded(t, a, req)
	expectFree(t, device)
	<-ended
	if !alive(bystander) {
		t.Error("a process outside was ended")
	}
	if left, _ := os.ReadDir(cfg.RunDir); len(left) != 0 {
		t.Errorf("a released file system is still noted: %v", left)
	}
}

// A container keeps the mount, which an administrator has taken away outside.
func TestContainerKeepsTheMount(t *testing.T) {
	a, device := New(DefaultConfig()), disk(t)
	req := tmpfs(t, "device", device, "fstype", "ext4", "kill", "none") // so that it gives up early
	expectRun(t, a, req, agents.Start, "ok")
	cmd, ended := process(t, thenSleep, func(c *exec.Cmd) { c.SysProcAttr.Unshareflags = unix.CLONE_NEWNS })
	unmountBehind(t, req)
	who := fmt.Sprintf("in the mount namespace of sleep (process %d) on %s", cmd.Process.Pid, req.Params["directory"])
	expectPart(t, a, req, agents.Monitor, "error: ", who)
	for range 2 { // the first failure changes nothing
		expectPart(t, a, req, agents.Stop, "error: ", who)
	}
	syscall.Kill(cmd.Process.Pid, syscall.SIGKILL)
	<-ended
	expectRun(t, a, req, agents.Stop, "ok")
	expectFree(t, device)
}

// The device is configured by a link that has vanished since, and was mounted by
// its own name, as Pacemaker does.
func TestVanishedLink(t *testing.T) {
	cfg := DefaultConfig()
	cfg.RunDir = t.TempDir()
	a, device := New(cfg), disk(t)
	link := filepath.Join(t.TempDir(), "by-label")
	if err := os.Symlink(device, link); err != nil {
		t.Fatal(err)
	}
	req := tmpfs(t, "device", link, "fstype", "ext4")
	if err := unix.Mount(device, req.Params["directory"], "ext4", 0, ""); err != nil {
		t.Fatal(err)
	}
	expectRun(t, a, req, agents.Monitor, "ok")
	os.Remove(link)
	a = New(cfg)
	expectRun(t, a, req, agents.Monitor, "ok")
	expectRun(t, a, req, agents.Stop, "ok")
	expectFree(t, device)
	if _, mounted := mountedOn(t, req.Params["directory"]); mounted {
		t.Error("it is still mounted")
	}
	expectRun(t, a, req, agents.Monitor, "not running")
	expectRun(t, a, req, agents.Start, "not installed: device "+link+" does not exist on this node")
	expectRun(t, a, req, agents.Stop, "ok")
}

func mountedOn(t *testing.T, dir string) (source string, mounted bool) {
	t.Helper()
	all, err := readTable()
	if err != nil {
		t.Fatal(err)
	}
	if top := all.top(dir); top != nil {
		return top.Source, true
	}
	return "", false
}

// A file system that was never mounted stops at once, even if its device is in use. The
// answer names the user.
func TestNeverMounted(t *testing.T) {
	a, device, other := New(DefaultConfig()), disk(t), t.TempDir()
	req := tmpfs(t, "device", device, "fstype", "ext4")
	expectRun(t, a, req, agents.Stop, "ok")
	if err := unix.Mount(device, other, "ext4", 0, ""); err != nil {
		t.Fatal(err)
	}
	remark := "ok: " + device + " is not mounted on " + req.Params["directory"] + ", but is in use: "
	expectRun(t, a, req, agents.Monitor, "not running")
	expectRun(t, a, req, agents.Stop, remark+"it is also mounted on "+other)
	expectRun(t, a, req, agents.ValidateAll, "error: device "+device+" is in use now: it is also mounted on "+other+"; release it before starting the resource")
	expectPart(t, a, req, agents.Start, "not installed: device "+device+" is mounted on "+other+" already")
	expectRun(t, a, req, agents.Stop, remark+"it is also mounted on "+other)
	if err := unix.Unmount(other, 0); err != nil {
		t.Fatal(err)
	}
	fd, err := unix.Open(device, unix.O_RDONLY|unix.O_EXCL, 0) // as a disk of another cluster's software
	if err != nil {
		t.Fatal(err)
	}
	expectPart(t, a, req, agents.Start, "error: cannot mount "+device, "the device is in use")
	expectRun(t, a, req, agents.Stop, strings.TrimSuffix(remark, ": ")+", although no process or mount on this host holds it: the device was unmounted lazily, or is mounted in another container or on the container host")
	unix.Close(fd)
	expectRun(t, a, req, agents.Stop, "ok")
}

// An administrator has unmounted it in order, and uses the disk for something
// else: that is seen, and no concern of a later stop.
func TestUnmountedInOrder(t *testing.T) {
	a, device, other := New(DefaultConfig()), disk(t), t.TempDir()
	req := tmpfs(t, "device", device, "fstype", "ext4")
	expectRun(t, a, req, agents.Start, "ok")
	unmountBehind(t, req)
	expectRun(t, a, req, agents.Monitor, "not running")
	if err := unix.Mount(device, other, "ext4", 0, ""); err != nil {
		t.Fatal(err)
	}
	expectPart(t, a, req, agents.Stop, "ok: "+device+" is not mounted")
	if err := unix.Unmount(other, 0); err != nil {
		t.Fatal(err)
	}
}

// The kernel itself holds a file system that was unmounted lazily.
func TestLoopDeviceHoldsIt(t *testing.T) {
	a, device := New(DefaultConfig()), disk(t)
	req := tmpfs(t, "device", device, "fstype", "ext4", "kill", "none")
	expectRun(t, a, req, agents.Start, "ok")
	image := filepath.Join(req.Params["directory"], "image")
	if err := os.WriteFile(image, make([]byte, 64<<10), 0o600); err != nil {
		t.Fatal(err)
	}
	loop := command(t, "losetup", "--find", "--show", image)
	detach := func() { exec.Command("losetup", "--detach", loop).Run() }
	t.Cleanup(detach)
	expectPart(t, a, req, agents.Stop, "error: ", "no process holds it; it is used by the loop device "+loop+", which is backed by ")
	lazily(t, req)
	expectPart(t, a, req, agents.Stop, "error: ", "the device is still in use: it is used by the loop device "+loop+", which is backed by ")
	detach()
	expectRun(t, a, req, agents.Stop, "ok")
	expectFree(t, device)
}

// A bind mount is recognised by what it shows, also when the directory that was
// bound has been replaced since; and a program that writes through it after a
// lazy unmount is found.
func TestBindMountIsCertain(t *testing.T) {
	a := New(DefaultConfig())
	bound := filepath.Join(t.TempDir(), "bound")
	if err := os.Mkdir(bound, 0o755); err != nil {
		t.Fatal(err)
	}
	req := tmpfs(t, "device", bound, "fstype", "bind")
	dir := req.Params["directory"]
	expectRun(t, a, req, agents.Start, "ok")
	if err := os.Rename(bound, bound+".old"); err != nil {
		t.Fatal(err)
	}
	if err := os.Mkdir(bound, 0o755); err != nil {
		t.Fatal(err)
	}
	expectRun(t, a, req, agents.Monitor, "ok")
	expectRun(t, a, req, agents.Stop, "ok")
	if _, mounted := mountedOn(t, dir); mounted {
		t.Error("it is still mounted")
	}

	req.Params["kill"] = "none"
	expectRun(t, a, req, agents.Start, "ok")
	writer, ended := process(t, "exec 3>>"+dir+"/log; "+thenSleep)
	inHome, _ := process(t, "exec 3>>"+bound+"/log; "+thenSleep)
	lazily(t, req)
	expectPart(t, a, req, agents.Stop, "error: "+bound+" is no longer mounted on "+dir+", but it is still in use: ", fmt.Sprintf("(process %d: open file", writer.Process.Pid))
	req.Params["kill"] = "holders"
	expectEnded(t, a, req)
	<-ended
	if !alive(inHome) {
		t.Error("a process in the directory that was bound was ended")
	}
}

// The only name of a device is one that an administrator made, as in a container;
// then it is gone, too.
func TestDeviceWithoutAName(t *testing.T) {
	device := disk(t)
	var st unix.Stat_t
	if err := unix.Stat(device, &st); err != nil {
		t.Fatal(err)
	}
	for _, names := range [][]string{{device}, {"/dev/none"}, nil} {
		node, remove, err := nodeOf(st.Rdev, names)
		if err != nil {
			t.Fatal(err)
		}
		expectFree(t, node)
		remove()
	}
	if left, _ := filepath.Glob("/dev/.holdfast-*"); left != nil {
		t.Errorf("left behind: %v", left)
	}
}
