package contract

import (
	"cmp"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/internal/proc"
	"github.com/holdfast-ha/holdfast/internal/testenv"
)

// brood is a launcher with children that are hard to end: one is stopped, one is busy, one ignores signals, and one
// has daemonized, with a session of its own and no environment. Each of the five notes its pid when it is ready.
const brood = `#!/bin/sh
exec </dev/null >>"$0.pids" 2>&1
trap "" HUP # the kernel sends it if a launcher ends while a child is stopped
sh -c 'echo $$; kill -STOP $$; exec sleep 600' &
sh -c 'echo $$; while [ -e "$0" ]; do :; done' "$0" &
sh -c 'trap "" TERM INT QUIT HUP; echo $$; exec sleep 600' &
setsid -f env -i /bin/sh -c 'echo $$; exec sleep 600'
echo $$
exec sleep 600
`

const broodSize = 5

// spawned is a started resource with a brood.
type spawned struct {
	req     agents.Request
	victims []proc.Stat // its processes from the topmost down to the launcher, then the rest of the brood
	all     []proc.Stat // the same, and all else that descends from them
}

func (s Subject) spawn(t *testing.T) (r spawned) {
	t.Helper()
	dir, err := os.MkdirTemp("", "brood") // t.TempDir is closed to other users
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(dir) })
	program := filepath.Join(dir, "brood")
	if err := errors.Join(os.Chmod(dir, 0o777), os.WriteFile(program, []byte(brood), 0o755)); err != nil {
		t.Fatal(err)
	}
	s.Spawn(t, program, func(req agents.Request) {
		r.req = s.tidied(t, req)
		s.must(t, req, agents.Start, agents.OK)
	})
	var pids []string
	testenv.Await(t, "the test processes have started", func() bool {
		text, _ := os.ReadFile(program + ".pids") // it may not exist yet
		pids = strings.Fields(string(text))
		return len(pids) >= broodSize
	})
	ours := lineage(os.Getpid())
	for _, word := range pids {
		pid, _ := strconv.Atoi(word)
		line := lineage(pid)
		if len(line) == 0 {
			t.Fatalf("unexpected output from the test processes: %q", pids)
		}
		for _, p := range line {
			same := func(q proc.Stat) bool { return q.PID == p.PID }
			if !slices.ContainsFunc(ours, same) && !slices.ContainsFunc(r.victims, same) {
				r.victims = append(r.victims, p)
			}
		}
	}
	slices.SortStableFunc(r.victims, func(p, q proc.Stat) int { return cmp.Or(cmp.Compare(p.Born, q.Born), p.PID-q.PID) })
	c, err := proc.Count()
	if err != nil {
		t.Fatal(err)
	}
	r.all = c.WithDescendants(r.victims)
	t.Cleanup(func() { proc.Signal(r.all, syscall.SIGKILL) })
	return r
}

// lineage is a process and its ancestors.
func lineage(pid int) (line []proc.Stat) {
	for p, err := proc.Read(pid); err == nil; p, err = proc.Read(p.Parent) {
		line = append(line, p)
	}
	return line
}

func (r spawned) noneIsLeft(t *testing.T, after agents.Action) {
	t.Helper()
	for _, p := range r.all {
		if p.Lives() {
			t.Errorf("process %d %q is still running after the %s", p.PID, proc.Arguments(p.PID), after)
		}
	}
}

// restarted is the subject after a restart of the daemon. The former agent is left alone, as if it had died.
func (s Subject) restarted(t *testing.T) Subject {
	if s.Successor != nil {
		s.Agent = s.Successor(t)
	}
	return s
}

// stopLeavesNoProcess kills each process in turn, and at last none. Every other stop is by a restarted daemon,
// the first among them.
func stopLeavesNoProcess(t *testing.T, s Subject) {
	if s.Spawn == nil {
		t.Skip("left out: this subject has no processes")
	}
	for turn, more := 0, true; more; turn++ {
		more = false
		t.Run(strconv.Itoa(turn), func(t *testing.T) {
			r := s.spawn(t)
			if more = turn < len(r.victims); more {
				victim := r.victims[turn]
				t.Logf("killing %q", proc.Arguments(victim.PID))
				if err := syscall.Kill(victim.PID, syscall.SIGKILL); err != nil {
					t.Fatal(err)
				}
				testenv.Await(t, "the process has exited", func() bool { return !victim.Lives() })
			}
			stopper := s
			if turn%2 == 0 {
				stopper = s.restarted(t)
			}
			stopper.must(t, r.req, agents.Stop, agents.OK)
			r.noneIsLeft(t, agents.Stop)
		})
	}
}

// startEndsLeftovers: no stop follows a probe that says "not running", and none comes before a start.
func startEndsLeftovers(t *testing.T, s Subject) {
	if s.Spawn == nil || s.Break == nil {
		t.Skip("left out: the test subject has no processes, or cannot simulate a failure")
	}
	r := s.spawn(t)
	s.Break(t, r.req)
	next := s.restarted(t)
	next.must(t, r.req, agents.Monitor, agents.ErrGeneric)
	next.must(t, r.req, agents.Start, agents.OK)
	r.noneIsLeft(t, agents.Start)
	next.must(t, r.req, agents.Stop, agents.OK)
}
