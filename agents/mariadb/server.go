package mariadb

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"github.com/holdfast-ha/holdfast/agents/internal/replicated"
	"github.com/holdfast-ha/holdfast/internal/proc"
	"github.com/holdfast-ha/holdfast/internal/sleep"
)

// never is the longest time for which a commit can wait (rpl_semi_sync_master_timeout, in ms).
const never = "18446744073709551615"

// mark is the option by which every release knows a server of this agent. A later one names the real pid file.
func (a *Agent) mark(s settings) string {
	return "--pid-file=" + filepath.Join(a.cfg.RunDir, s.name, "pid")
}

// look finds the server that this agent has started; 0 is none.
func (a *Agent) look(s settings) (int, error) {
	last := &a.holds.Of(s.name).pid
	if pid := int(last.Load()); isServer(pid, a.mark(s)) {
		return pid, nil
	}
	all, err := proc.All()
	if err != nil {
		return 0, err
	}
	for _, p := range all {
		if p.Session == p.PID && !p.Dead() && proc.SameNamespace(p.PID) && isServer(p.PID, a.mark(s)) {
			last.Store(int64(p.PID))
			return p.PID, nil
		}
	}
	return 0, nil
}

func isServer(pid int, mark string) bool {
	st, err := proc.Read(pid)
	return err == nil && !st.Dead() && slices.Contains(proc.Arguments(pid), mark)
}

// movedFrom is the data folder of the server that runs, if the settings name another one in
// which there is no database.
func (a *Agent) movedFrom(s settings) string {
	if hasData(s.data) {
		return ""
	}
	if at, runs := a.runningAt(s); runs && hasData(at.data) {
		return at.data
	}
	return ""
}

// launch starts a server. ended tells how it ended, if it does while this program lives.
func (a *Agent) launch(s settings, node string, more ...string) (ended <-chan error, err error) {
	o, err := s.owner()
	if err != nil {
		return nil, err
	}
	output, reopens, err := a.nextOutput(s, o)
	if err := errors.Join(err, s.makeFolders(o)); err != nil {
		return nil, err
	}
	configured := s.errorLog(o)
	if configured == "" && reopens {
		more = append([]string{"--log-error=" + output}, more...)
	}
	log := replicated.LogFromNow(cmp.Or(configured, output))
	a.holds.Of(s.name).log.Store(&log)
	a.holds.Of(s.name).killed.Store(false)
	o.Mark, o.Unit = s.family.Mark, packageUnit
	return o.Launch(output, s.program("mariadbd"), a.options(s, node, more...)...)
}

// end is shutDown for callers to whom it does not matter how the server ended.
func (a *Agent) end(ctx context.Context, s settings, grace time.Duration) error {
	_, err := a.shutDown(ctx, s, grace)
	return err
}

// shutDown stops the server: in order while there is time, and then as in a crash, from which it
// recovers at its next start.
func (a *Agent) shutDown(ctx context.Context, s settings, grace time.Duration) (killed bool, err error) {
	hurry := time.Now().Add(grace)
	asked := false
	for pause := 2 * time.Millisecond; ; pause = min(pause*3/2, 50*time.Millisecond) {
		pid, err := a.look(s)
		if err != nil {
			return killed, err
		}
		if pid == 0 {
			return killed, s.family.Kill(ctx)
		}
		switch {
		case !asked:
			asked = true
			err = syscall.Kill(pid, syscall.SIGTERM)
		case !killed && time.Now().After(hurry):
			killed = true
			a.holds.Of(s.name).killed.Store(true)
			err = syscall.Kill(pid, syscall.SIGKILL)
		}
		if err != nil && !errors.Is(err, syscall.ESRCH) {
			return killed, fmt.Errorf("server %d cannot be signalled: %w", pid, err)
		}
		if err := sleep.For(ctx, pause); err != nil {
			return killed, fmt.Errorf("server %d is still running: %w", pid, err)
		}
	}
}
