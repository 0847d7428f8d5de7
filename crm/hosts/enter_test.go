package hosts

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/internal/testenv"
)

// oneHost boots a host and the client.
func oneHost(t *testing.T) *Lab {
	t.Helper()
	if missing := Missing(true); len(missing) > 0 {
		testenv.Missing(t, "%s", strings.Join(missing, "; "))
	}
	lab, err := New(t.Context(), Config{Count: 1, WithSystemd: true, WithClient: true})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := lab.Close(); err != nil {
			t.Error(err)
		}
	})
	return lab
}

// TestMachineFilesAreReadOnly: a host can not reset the machine that it runs on.
// Not every kernel has the file that would, so a harmless one stands for it.
func TestMachineFilesAreReadOnly(t *testing.T) {
	lab := oneHost(t)
	for _, name := range []string{"n1", Client} {
		writes := func(path string) error {
			f, err := os.OpenFile(path, os.O_WRONLY, 0)
			if err == nil {
				err = f.Close()
			}
			return err
		}
		if err := Inside(lab.Init(name), func() error {
			const harmless = "/proc/1/oom_score_adj"
			if err := writes(harmless); err != nil {
				return err
			}
			if err := remount(harmless, unix.MS_RDONLY); err != nil {
				return err
			}
			if err := writes(harmless); !errors.Is(err, unix.EROFS) {
				t.Errorf("%s: a file that was made read-only: %v", name, err)
			}
			for _, path := range machineFiles {
				var now unix.Statfs_t
				if err := unix.Statfs(path, &now); err == nil && now.Flags&unix.ST_RDONLY == 0 {
					t.Errorf("%s can write to %s", name, path)
				}
			}
			if err := writes("/proc/sys/net/ipv4/ip_forward"); err != nil {
				t.Errorf("%s can not set up its own network: %v", name, err)
			}
			return nil
		}); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// TestNobodyHasTheRightsOfTheMachine looks at every way into a host. A host that could
// set the clock would set it for everybody.
func TestNobodyHasTheRightsOfTheMachine(t *testing.T) {
	lab := oneHost(t)
	check := func(who string, status []byte, err error) {
		t.Helper()
		_, rest, _ := strings.Cut(string(status), "CapBnd:")
		var rights uint64
		if _, serr := fmt.Sscanf(rest, "%x", &rights); err != nil || serr != nil || rights == 0 {
			t.Fatalf("%s: the rights are unknown: %q, %v, %v", who, status, err, serr)
		}
		for right, name := range machineRights {
			if rights&(1<<right) != 0 {
				t.Errorf("%s has the right %s", who, name)
			}
		}
	}
	for _, name := range []string{"n1", Client} {
		status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", lab.Init(name)))
		check("the init of "+name, status, err)
		err = Inside(lab.Init(name), func() (err error) {
			status, err = exec.Command("cat", "/proc/self/status").Output()
			return err
		})
		check("who enters "+name, status, err)
		out, err := lab.Exec(t.Context(), name, "cat", "/proc/self/status")
		check("a command on "+name, []byte(out), err)
	}
	out, err := lab.Exec(t.Context(), "n1", "systemd-run", "--quiet", "--pipe", "--wait", "cat", "/proc/self/status")
	check("a unit on n1", []byte(out), err)
}
