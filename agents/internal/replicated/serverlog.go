package replicated

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/internal/plain"
)

const (
	logTail     = 256 << 10 // how much of a log is read; a crash report has tens of kilobytes
	longestLine = 200       // of a quoted line, so that the remedy still fits into a reason
)

// ServerLog is a server's log from some point on. Older lines belong to earlier runs.
type ServerLog struct {
	Path string
	From int64
}

// LogFromNow is what will be appended to a log.
func LogFromNow(path string) ServerLog {
	if info, err := os.Stat(path); err == nil {
		return ServerLog{path, info.Size()}
	}
	return ServerLog{Path: path}
}

// Lines are the last lines, or none if the log can not be read.
func (l ServerLog) Lines() []string {
	f, err := os.Open(l.Path)
	if err != nil {
		return nil
	}
	defer f.Close()
	size, from := LogFromNow(l.Path).From, l.From
	if from > size { // it was rotated
		from = 0
	}
	from = max(from, size-logTail)
	text := make([]byte, size-from)
	n, _ := f.ReadAt(text, from) // what was read is enough
	return strings.FieldsFunc(string(text[:n]), func(r rune) bool { return r == '\n' })
}

// Quote joins the relevant lines and names the log.
func (l ServerLog) Quote(lines ...string) string {
	if len(lines) == 0 {
		return "its log " + l.Path + " shows no cause"
	}
	var short []string
	for _, line := range lines {
		short = append(short, strings.TrimRight(plain.Line(strings.TrimSpace(line), longestLine), "."))
	}
	return strings.Join(slices.Compact(short), "; ") + " (log: " + l.Path + ")"
}

// Silent describes the end of a running server that logged nothing about it.
func (l ServerLog) Silent() string {
	return l.Quote() + ", so it was probably killed (see journalctl -k)"
}

// HasAny says whether a text contains one of the parts.
func HasAny(text string, parts ...string) bool {
	return slices.ContainsFunc(parts, func(part string) bool { return strings.Contains(text, part) })
}

// Killed is the remark of an operation that succeeded only by killing the server.
func Killed(grace time.Duration, log, data string) error {
	text := fmt.Sprintf("the server did not shut down within %v and was killed; it will perform crash recovery at the next start (log: %s)", grace, log)
	if full := NoRoom(data); full != "" {
		text += "; " + full
	}
	return Says(agents.OK, "%s", text)
}
