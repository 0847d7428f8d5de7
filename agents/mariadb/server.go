package mariadb

import (
	"context"
	"errors"
	"fmt"
	"hash/fnv"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/holdfast-ha/holdfast/agents/internal/proc"
	"github.com/holdfast-ha/holdfast/agents/internal/replicated"
)

// never is the longest time for which a commit can wait (rpl_semi_sync_master_timeout, in ms).
const never = "18446744073709551615"

// serverID is a node's in the replication. Two servers with the same one would drop each
// other's transactions without a word, so [Agent.validate] looks for such names.
func serverID(node string) uint32 {
	h := fnv.New32a()
	_, _ = h.Write([]byte(node)) // it never fails
	return max(1, h.Sum32())
}

// pidFile is also the sign by which a server of this agent is known.
func (a *Agent) pidFile(s settings) string { return filepath.Join(a.cfg.RunDir, s.name, "pid") }

// look finds the server that this agent has started; 0 is none. Its file comes only when the
// recovery of the data has ended, and may outlive the server.
func (a *Agent) look(s settings) (int, error) {
	sign := "--pid-file=" + a.pidFile(s)
	if text, err := os.ReadFile(a.pidFile(s)); err == nil {
		if pid, err := strconv.Atoi(strings.TrimSpace(string(text))); err == nil && isServer(pid, sign) {
			return pid, nil
		}
	}
	all, err := proc.All()
	if err != nil {
		return 0, err
	}
	for _, p := range all {
		if p.Session == p.PID && !p.Dead() && proc.SameNamespace(p.PID) && isServer(p.PID, sign) {
			return p.PID, nil
		}
	}
	return 0, nil
}

func isServer(pid int, sign string) bool {
	if st, err := proc.Read(pid); err != nil || st.Dead() {
		return false
	}
	words, err := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", pid))
	return err == nil && strings.Contains("\x00"+string(words), "\x00"+sign+"\x00")
}

// movedFrom is the data folder of the server that runs, if the parameters name another one in
// which there is no database.
func (a *Agent) movedFrom(s settings) string {
	pid, err := a.look(s)
	if err != nil || pid == 0 || hasData(s.data) {
		return ""
	}
	words, err := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", pid))
	if err != nil {
		return ""
	}
	for word := range strings.SplitSeq(string(words), "\x00") {
		if dir, ok := strings.CutPrefix(word, "--datadir="); ok && dir != s.data && hasData(dir) {
			return dir
		}
	}
	return ""
}

// options are what every server is told. They come after the server's own configuration, and
// win over it.
func (a *Agent) options(s settings, node string, more ...string) []string {
	return append([]string{
		"--defaults-file=" + s.configFile(), "--datadir=" + s.data, "--socket=" + s.socket, "--port=" + s.port, "--pid-file=" + a.pidFile(s),
		fmt.Sprintf("--server-id=%d", serverID(node)), "--log-bin=holdfast-bin", "--relay-log=holdfast-relay", "--log-slave-updates=ON", "--gtid-strict-mode=ON",
		"--sync-binlog=1", "--innodb-flush-log-at-trx-commit=1", "--read-only=ON", "--skip-slave-start", "--event-scheduler=OFF",
		"--rpl-semi-sync-master-enabled=OFF", "--rpl-semi-sync-master-timeout=" + never, "--rpl-semi-sync-master-wait-point=AFTER_SYNC", "--rpl-semi-sync-master-wait-no-slave=ON",
		"--rpl-semi-sync-slave-kill-conn-timeout=1", // for as long ends no replication whose primary is off
		// A primary says each second that it is there (MASTER_HEARTBEAT_PERIOD). Most failovers are over
		// before this: a replica that tries to connect to a dead primary can not be told of the next one at once.
		"--slave-net-timeout=10",
		"--plugin-load-add=" + lockPlugin,
		"--ignore-db-dirs=lost+found", // in a mount point it would pass for a schema that no copy can read; this adds to the configured ones
	}, more...)
}

// launch starts a server. ended tells how it ended, if it does while this program lives.
func (a *Agent) launch(s settings, options []string) (ended <-chan error, err error) {
	o, err := replicated.OwnerOf(s.user)
	if err != nil {
		return nil, err
	}
	for _, dir := range []string{filepath.Dir(a.pidFile(s)), filepath.Dir(s.socket)} {
		if _, err := os.Stat(dir); err == nil {
			continue
		}
		if err := errors.Join(os.MkdirAll(dir, 0o755), o.Own(dir)); err != nil {
			return nil, err
		}
	}
	log := replicated.LogFromNow(a.errorLog(s, o))
	a.holds.Of(s.name).log.Store(&log)
	a.holds.Of(s.name).killed.Store(false)
	return o.Launch(s.logFile(a.cfg.RunDir), s.program("mariadbd"), options...)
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
		if err != nil || pid == 0 {
			return killed, err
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
			return killed, fmt.Errorf("server %d can not be signalled: %w", pid, err)
		}
		if err := replicated.Pause(ctx, pause); err != nil {
			return killed, fmt.Errorf("server %d still runs: %w", pid, err)
		}
	}
}
