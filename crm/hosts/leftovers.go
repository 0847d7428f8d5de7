package hosts

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/internal/proc"
	"github.com/holdfast-ha/holdfast/internal/program"
)

// Sweep ends and removes what the labs of a process have left that was killed
// together with its guard, and says what that was. While a process has that number
// nothing is touched.
func Sweep(pid int) ([]string, error) {
	if pid <= 0 || alive(pid) {
		return nil, nil
	}
	roots, err := hierarchies()
	if err != nil {
		return nil, err
	}
	var left []string
	for _, root := range roots {
		found, err := filepath.Glob(filepath.Join(root, fmt.Sprintf("%s%d-*", idPrefix(), pid)))
		if err != nil {
			return nil, err
		}
		left = append(left, found...)
	}
	if len(left) == 0 {
		return nil, nil
	}
	killed := map[int]bool{}
	for deadline := time.Now().Add(killLimit); ; time.Sleep(5 * time.Millisecond) { // the kernel is at it
		running := processesIn(left)
		if len(running) == 0 {
			break
		}
		if time.Now().After(deadline) {
			return nil, fmt.Errorf("processes %v did not exit", running)
		}
		for _, p := range running {
			killed[p] = true
			if err := unix.Kill(p, unix.SIGKILL); err != nil && !errors.Is(err, unix.ESRCH) {
				return nil, err
			}
		}
	}
	what := []string{fmt.Sprintf("%d cgroups", len(left))}
	if len(killed) > 0 {
		what = append(what, fmt.Sprintf("%d processes", len(killed)))
	}
	return what, removeCgroups(left)
}

// alive says whether a process runs. One that has ended counts as such also while
// nobody has waited for it.
func alive(pid int) bool {
	stat, err := proc.Read(pid)
	return err == nil && !stat.Dead()
}

// processesIn are the processes in cgroups and below them.
func processesIn(dirs []string) []int {
	var pids []int
	for _, top := range dirs {
		_ = filepath.WalkDir(top, func(path string, d fs.DirEntry, err error) error {
			if err != nil || d.Name() != "cgroup.procs" {
				return nil // what is gone is gone
			}
			text, _ := os.ReadFile(path)
			for field := range strings.FieldsSeq(string(text)) {
				// 0 is a process that this namespace does not see.
				if pid, err := strconv.Atoi(field); err == nil && pid > 0 {
					pids = append(pids, pid)
				}
			}
			return nil
		})
	}
	slices.Sort(pids)
	return slices.Compact(pids)
}

// guardScript waits until our end of the pipe is closed. If that happens without
// a word, we were killed: it kills what runs in the hosts' cgroups and removes
// them. The rest goes with the processes.
const guardScript = `
id=$1; shift
read -r word
[ "$word" = done ] && exit 0
for round in 1 2 3 4 5 6 7 8 9 10; do
	for root; do find "$root/$id"-* -name cgroup.procs -exec cat {} + ; done 2>/dev/null | sort -u | xargs -r kill -KILL 2>/dev/null
	sleep 0.1
	left=
	for root; do
		find "$root/$id"-* -depth -type d -exec rmdir {} + 2>/dev/null
		for dir in "$root/$id"-*; do [ -d "$dir" ] && left=yes; done
	done
	[ -n "$left" ] || exit 0
done`

func startGuard(id string) (end func() error, err error) {
	roots, err := hierarchies()
	if err != nil {
		return nil, err
	}
	cmd := exec.Command("/bin/sh", append([]string{"-c", guardScript, "guard", id}, roots...)...)
	cmd.Env = []string{"PATH=" + searchPath}
	return program.StartGuard(cmd)
}
