package process

import (
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/holdfast-ha/holdfast/agents/internal/logfile"
	"github.com/holdfast-ha/holdfast/internal/plain"
)

// lastBytes is how much of a log is searched for its last lines.
const lastBytes = 4096

// lastWords are the last lines that a process of ours has printed, for a reason; ""
// if there are none. What an earlier one has printed says nothing about this.
func (a *Agent) lastWords(s settings, id identity) string {
	out := output{path: logfile.Latest(filepath.Join(a.logs.dir, s.logName), filepath.Join(a.logs.spare, s.logName))}
	if c := a.ours(s.pidfile, id); c != nil {
		out = c.output
	}
	last := plain.LastLines(endOf(out.path, out.from), 3)
	if last == "" {
		return ""
	}
	return fmt.Sprintf("; %s ends with: %s", out.path, last)
}

// output is where that of one process begins.
type output struct {
	path string
	from int64
}

// endOf is the end of a file, after a position. A log that is shorter than that has been begun
// anew since.
func endOf(file string, from int64) string {
	f, err := os.Open(file)
	if err != nil {
		return ""
	}
	defer f.Close()
	size, err := f.Seek(0, io.SeekEnd)
	if err != nil {
		return ""
	}
	if size < from {
		from = 0
	}
	from = max(from, size-lastBytes)
	text, _ := io.ReadAll(io.NewSectionReader(f, from, size-from))
	return string(text)
}
