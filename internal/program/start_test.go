package program

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"
)

// report prints the soft limits of core files, open files and locked memory, the umask, the ignored signals,
// the tag, and the daemon's variable.
const report = `echo $(ulimit -c) $(ulimit -n) $(ulimit -l) $(umask) $(awk '/^SigIgn/ { print substr($2, 16) } /^Max file locks/ { print $4 }' /proc/$$/status /proc/$$/limits) $NOTIFY_SOCKET`

// The test runs itself again as a daemon with other limits, another umask, and signals that are ignored.
func TestOnlyTheLimitOfOpenFilesIsInherited(t *testing.T) {
	if os.Getenv("NOTIFY_SOCKET") != "@test" {
		daemon := exec.Command("sh", "-c", `trap '' HUP INT; umask 077; ulimit -Sc $(ulimit -Hc); ulimit -Sn 2000; exec "$0" -test.run="^$1\$"`, os.Args[0], t.Name())
		daemon.Env = append(os.Environ(), "NOTIFY_SOCKET=@test")
		if out, err := daemon.CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
		return
	}
	users := []*syscall.Credential{nil}
	if os.Geteuid() == 0 {
		users = append(users, &syscall.Credential{Uid: 65534, Gid: 65534})
	}
	s := Settings{Mark: Mark{"HOLDFAST_TEST", "/a"}}.with(usual).with("LimitMEMLOCK=65536\nLimitMEMLOCKSoft=32768\n")
	for _, user := range users {
		cmd := exec.Command("sh", "-c", report)
		cmd.SysProcAttr = &syscall.SysProcAttr{Credential: user}
		out, err := s.Output(cmd)
		if want := fmt.Sprintf("0 2000 32 0022 0 %d\n", s.Mark.Tag()); err != nil || string(out) != want {
			t.Errorf("as %v: %q (%v), want %q", user, out, err, want)
		}
	}
}

func TestPropertiesOfAUnit(t *testing.T) {
	s := Settings{}.with(usual).with("LimitCORE=infinity\nLimitCORESoft=infinity\nLimitMEMLOCK=many\nUMask=0007\nNice=-3\nOOMScoreAdjust=-900\nAmbientCapabilities=cap_net_raw cap_ipc_lock\n")
	if s.limits["CORE"].Cur != unix.RLIM_INFINITY || s.limits["MEMLOCK"].Cur != 8<<20 || s.umask != "0007" || s.nice != -3 || s.oom != -900 || !s.locksMemory {
		t.Errorf("%+v", s)
	}
}

// The gate hides no error of the start, and no variable.
func TestWhatAShellWouldChange(t *testing.T) {
	for text, want := range map[string]error{"#!/no/such/shell\n": fs.ErrNotExist, "#!/bin/sh\r\n": fs.ErrNotExist, "echo\n": syscall.ENOEXEC} {
		script := filepath.Join(t.TempDir(), "script")
		if err := os.WriteFile(script, []byte(text), 0o700); err != nil {
			t.Fatal(err)
		}
		if _, err := Ordinary().Output(exec.Command(script)); !errors.Is(err, want) {
			t.Errorf("%q: %v, want %v", text, err, want)
		}
	}
	cmd := exec.Command("env")
	cmd.Env = []string{"OCF_RESKEY_a-b=c"}
	if out, err := Ordinary().Output(cmd); err != nil || !strings.Contains(string(out), cmd.Env[0]) {
		t.Errorf("%q, %v", out, err)
	}
}
