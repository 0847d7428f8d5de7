package postgres

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/agents/internal/logfile"
	"github.com/holdfast-ha/holdfast/agents/internal/replicated"
)

// serverLog is the log since the last launch. With logging_collector the server goes on in
// another file, which it names in current_logfiles.
func (a *Agent) serverLog(op operation) replicated.ServerLog {
	log := replicated.ServerLog{Path: logfile.Latest(op.s.logFiles(a.cfg)), From: op.hold.logged.Load()}
	if !replicated.HasAny(strings.Join(log.Lines(), "\n"), "redirecting log output") {
		return log
	}
	text, _ := os.ReadFile(filepath.Join(op.s.data, "current_logfiles")) // without it the first log says where to look
	for line := range strings.Lines(string(text)) {
		if path, ok := strings.CutPrefix(strings.TrimSpace(line), "stderr "); ok {
			if !filepath.IsAbs(path) {
				path = filepath.Join(op.s.data, path)
			}
			return replicated.ServerLog{Path: path}
		}
	}
	return log
}

// message is the text of a log line that has one of these levels.
func message(line string, levels ...string) (string, bool) {
	for _, level := range levels {
		if _, text, ok := strings.Cut(line, level+": "); ok {
			return strings.TrimSpace(text), true
		}
	}
	return "", false
}

// fatalError is the last error that can end a server, with the line of the configuration if it is
// about that. The errors with which a server turns clients away, or misses its primary, do not count.
func fatalError(lines []string) []string {
	for i, line := range slices.Backward(lines) {
		if replicated.HasAny(line, "ready to accept", "starting PostgreSQL") {
			break
		}
		text, ok := message(line, "PANIC", "FATAL")
		if !ok || replicated.HasAny(text, "the database system is", "primary server", "terminating", "authentication failed", "pg_hba.conf entry", "WAL stream") {
			continue
		}
		if strings.HasPrefix(text, "configuration file") {
			for _, before := range slices.Backward(lines[:i]) { // a hint may stand between them
				if detail, ok := message(before, "LOG"); ok {
					return []string{detail}
				}
			}
		}
		return []string{text}
	}
	return nil
}

// startError is the fatal error of a start, or else the last thing that a server has logged.
func startError(lines []string) []string {
	if said := fatalError(lines); said != nil {
		return said
	}
	for _, line := range slices.Backward(lines) {
		if text, ok := message(line, "LOG", "postgres"); ok && !replicated.HasAny(text, "shut", "aborting startup", "terminating") {
			return []string{text}
		}
	}
	return nil
}

// startFailure explains a server that ended as it started. how is its exit status.
func (a *Agent) startFailure(ctx context.Context, op operation, how error) error {
	log := a.serverLog(op)
	said := startError(log.Lines())
	for i := range said {
		said[i] = op.s.placed(said[i])
	}
	words := strings.Join(said, "")
	if strings.HasPrefix(words, "requested timeline") { // it followed a server whose history has diverged
		op.hold.view.stray(words, true)
	}
	failure := replicated.EndedAtOnce(how, log.Quote(said...))
	if replicated.HasAny(strings.Join(log.Lines(), "\n"), "Create this directory for the tablespace") {
		return fmt.Errorf("%w; this is a tablespace directory: create it, owned by %s, then run crm resource cleanup %s", failure, op.s.user, op.s.name)
	}
	if how == nil || replicated.HasAny(words, "parameter", ".conf", "socket", "shared memory", "certificate", "private key", "permissions") { // a new copy would not help
		return failure
	}
	return a.wayOut(ctx, op, failure)
}

// notReady explains a start that has run out of time. A replica whose log is damaged does not end: it waits for more.
func (a *Agent) notReady(ctx context.Context, op operation, j *job) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Second)
	defer cancel()
	log := a.serverLog(op)
	return a.wayOut(ctx, op, fmt.Errorf("the server is not ready: %s; startup continues; if recovery is slow, increase the timeout: %s", j.Doing(), log.Quote(startError(log.Lines())...)))
}

// wayOut adds to a failure what to do about damaged data.
func (a *Agent) wayOut(ctx context.Context, op operation, failure error) error {
	live := ""
	if rec, err := a.record(op.s); err == nil {
		if n, _, err := a.primary(ctx, op, rec); err == nil {
			live = n.Name
		}
	}
	return a.instance(op).WayOut(failure, live)
}

// whyEnded explains the end of a server that was running. Such a server logs the fatal errors of single
// sessions, too, so one counts only if the server has begun to shut down after it.
func whyEnded(log replicated.ServerLog) string {
	lines := log.Lines()
	ending := false
	for _, line := range slices.Backward(lines) {
		if replicated.HasAny(line, "ready to accept", "starting PostgreSQL") {
			break
		}
		text, _ := message(line, "LOG")
		if replicated.HasAny(text, "shutdown request", "lock file is invalid") {
			return log.Quote(text)
		}
		ending = ending || replicated.HasAny(line, "PANIC: ", "database system is shut down", "startup process")
	}
	if !ending {
		return log.Silent()
	}
	return log.Quote(fatalError(lines)...)
}

// whyNoStream explains a replica that does not receive from a primary which answers.
func whyNoStream(log replicated.ServerLog) string {
	for _, line := range slices.Backward(log.Lines()) {
		if replicated.HasAny(line, "started streaming") {
			break
		}
		if text, ok := message(line, "FATAL"); ok && replicated.HasAny(text, "primary server", "WAL stream") {
			return log.Quote(text)
		}
	}
	return "see " + log.Path
}
