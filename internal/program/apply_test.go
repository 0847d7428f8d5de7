package program

import (
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/internal/testenv"
)

// A child loses an inherited advantage, and keeps a handicap that the administrator has chosen.
func TestPriority(t *testing.T) {
	for inherited, want := range map[int]int{-10: 0, 15: 15} {
		child := exec.CommandContext(t.Context(), "sleep", "infinity")
		child.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
		if err := child.Start(); err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = child.Wait() })
		pid := child.Process.Pid
		t.Run(fmt.Sprint("nice ", inherited), func(t *testing.T) {
			if err := unix.Setpriority(unix.PRIO_PROCESS, pid, inherited); err != nil {
				testenv.Missing(t, "needs CAP_SYS_NICE: %v", err)
			}
			Ordinary().apply(pid, nil)
			if raw, err := unix.Getpriority(unix.PRIO_PROCESS, pid); err != nil || 20-raw != want {
				t.Errorf("nice is %d (%v), want %d", 20-raw, err, want)
			}
		})
		t.Run(fmt.Sprint("oom_score_adj ", inherited), func(t *testing.T) {
			path := fmt.Sprintf("/proc/%d/oom_score_adj", pid)
			if err := os.WriteFile(path, []byte(strconv.Itoa(inherited)), 0); err != nil {
				t.Skip("left out: needs CAP_SYS_RESOURCE:", err)
			}
			Ordinary().apply(pid, nil)
			if got, err := os.ReadFile(path); err != nil || strings.TrimSpace(string(got)) != strconv.Itoa(want) {
				t.Errorf("oom_score_adj is %q (%v), want %d", got, err, want)
			}
		})
	}
}
