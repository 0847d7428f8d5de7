package mariadb

import (
	"cmp"
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/agents/internal/replicated"
)

// errorLog is the file that the server's configuration names for its log, or "".
func (s *settings) errorLog(o replicated.Owner) string {
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
	defer cancel()
	options, _ := s.printDefaults(ctx, o) // a broken file names no log
	path, set := option(wordsOf(options), "log-error")
	if !set {
		return ""
	}
	if path == "" {
		base, _ := option(wordsOf(options), "log-basename")
		host, _ := os.Hostname() // the server would not know it either
		path, _, _ = strings.Cut(cmp.Or(base, host), ".")
	}
	if filepath.Ext(path) == "" {
		path += ".err"
	}
	if !filepath.IsAbs(path) {
		path = filepath.Join(s.data, path)
	}
	return path
}

// serverLog is the log since the last launch, or all of it if an earlier daemon launched the server.
func (a *Agent) serverLog(op operation) replicated.ServerLog {
	if op.hold.log.Load() == nil {
		path := a.lastOutput(op.s)
		if o, err := op.s.owner(); err == nil {
			path = cmp.Or(op.s.errorLog(o), path)
		}
		op.hold.log.CompareAndSwap(nil, &replicated.ServerLog{Path: path})
	}
	log := *op.hold.log.Load()
	if _, err := os.Stat(log.Path); err != nil { // the server could not open it
		return replicated.ServerLog{Path: a.lastOutput(op.s)}
	}
	return log
}

// startErrors are the first and the last error of a failed start, without those that only follow from others.
func startErrors(lines []string) []string {
	var all []string
	for _, line := range lines {
		_, said, ok := strings.Cut(line, "[ERROR] ")
		if !ok && replicated.HasAny(line, "in config file", "defaults handling", "Assertion failure") {
			said, ok = line, true
		}
		if ok && !replicated.HasAny(said, "Aborting", "Unknown/unsupported storage engine", "Plugin '", "Failed to initialize plugins") {
			all = append(all, said)
		}
	}
	if len(all) > 2 {
		return []string{all[0], all[len(all)-1]}
	}
	return all
}

// startFailure explains a server that ended as it started. how is its exit status.
func (a *Agent) startFailure(ctx context.Context, op operation, how error) error {
	log := a.serverLog(op)
	said := startErrors(log.Lines())
	failure := replicated.EndedAtOnce(how, log.Quote(said...))
	elsewhere := replicated.HasAny(strings.Join(said, "\n"), "unknown variable", "unknown option", "while setting value", "config file", "defaults handling",
		"Bind on", "already have another", "allocate memory")
	if how == nil || elsewhere || !hasData(op.s.data) { // a new copy would not help
		return failure
	}
	return a.wayOut(ctx, op, failure)
}

// wayOut adds to a failure what to do about damaged data.
func (a *Agent) wayOut(ctx context.Context, op operation, failure error) error {
	n, err := a.primary(ctx, op)
	if err != nil {
		n.Name = ""
	}
	return a.instance(op).WayOut(failure, n.Name)
}

// whyEnded explains the end of a server that was running. Such a server logs errors that it survives,
// as when its primary is away, so only a crash report or a shutdown counts.
func whyEnded(log replicated.ServerLog) string {
	var said []string
	for _, line := range slices.Backward(log.Lines()) {
		if replicated.HasAny(line, "ready for connections", "[Note] Starting MariaDB") {
			break
		}
		if replicated.HasAny(line, "got signal", "[FATAL]", "Assertion failure", "Normal shutdown") {
			_, text, found := strings.Cut(line, "] ")
			if !found {
				text = line
			}
			said = []string{text} // the earliest one is the cause
		}
	}
	if said == nil {
		return log.Silent()
	}
	return log.Quote(said...)
}
