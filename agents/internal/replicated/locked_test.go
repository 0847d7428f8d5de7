package replicated

import (
	"bufio"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/internal/proc"
)

const lockVariable = "HOLDFAST_TEST_LOCK"

// With that variable the test program locks a file, and ends its first thread at a line of input. The others
// keep the lock, as those of a killed server do for a while. Only init is sure to run on the first thread.
func init() {
	path := os.Getenv(lockVariable)
	if path == "" {
		return
	}
	fd, err := unix.Open(path, unix.O_RDWR|unix.O_CREAT, 0o600)
	if err != nil || unix.FcntlFlock(uintptr(fd), unix.F_SETLK, &unix.Flock_t{Type: unix.F_WRLCK}) != nil {
		os.Exit(1)
	}
	fmt.Println("locked")
	_, _ = fmt.Scanln()
	_, _, _ = unix.Syscall(unix.SYS_EXIT, 0, 0, 0)
}

func TestALockOfAProcessThatIsEnding(t *testing.T) {
	path := filepath.Join(t.TempDir(), "data")
	holder := exec.CommandContext(t.Context(), os.Args[0])
	holder.Env = append(os.Environ(), lockVariable+"="+path)
	in, _ := holder.StdinPipe()
	out, _ := holder.StdoutPipe()
	if err := holder.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = holder.Wait() })
	if _, err := bufio.NewReader(out).ReadString('\n'); err != nil {
		t.Fatal(err)
	}
	if who, ending := LockedBy(path); who == "" || ending {
		t.Errorf("while it runs: %q, ending %t", who, ending)
	}
	in.Close()
	for proc.Arguments(holder.Process.Pid) != nil {
		runtime.Gosched()
	}
	if who, ending := LockedBy(path); who == "" || !ending {
		t.Errorf("while it ends: %q, ending %t", who, ending)
	}
}
