package ocf

import (
	"cmp"
	"fmt"
	"regexp"
	"strings"
	"sync"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/internal/plain"
)

// exitReasonPrefix marks the line by which an agent says why it fails.
const exitReasonPrefix = "ocf-exit-reason:"

// maxReason bounds a reason in bytes: one line that people read.
const maxReason = 400

// complaint finds the message of a log line of some gravity.
var complaint = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`(?:^|[\s\[(])(?:ERROR|CRIT|CRITICAL|FATAL)[\])]?:?\s+(\S.*)`)
})

// reason is why an operation ended with this code, or "" when there is nothing
// to explain. That a monitor found nothing running, and degraded, are explained if
// the agent did so.
func reason(action agents.Action, code agents.Code, stderr, output string) string {
	explicit := exitReason(stderr)
	if explicit == "" {
		explicit = exitReason(output)
	}
	switch {
	case code == agents.OK, code == agents.RunningMaster:
		return ""
	case explicit != "", code == agents.Degraded, code == agents.DegradedMaster, code == agents.NotRunning && action == agents.Monitor:
		return explicit
	}
	if said := lastWords(stderr); said != "" {
		return said
	}
	if said := lastWords(output); said != "" {
		return said
	}
	return fmt.Sprintf("the agent exited with code %d and no output", int(code))
}

// exitReason is the last reason that the agent gave in the API's own way.
func exitReason(text string) string {
	var last string
	for line := range strings.Lines(text) {
		if _, after, ok := strings.Cut(line, exitReasonPrefix); ok {
			if after = clean(after); after != "" {
				last = after
			}
		}
	}
	return last
}

// lastWords is the last exit reason, else the last error in the log, else its last line.
func lastWords(text string) string {
	if r := exitReason(text); r != "" {
		return r
	}
	var graveLine, line string
	for l := range strings.Lines(text) {
		if l = clean(l); l == "" {
			continue
		}
		line = l
		if m := complaint().FindStringSubmatch(l); m != nil {
			graveLine = m[1]
		}
	}
	return cmp.Or(graveLine, line)
}

// clean makes one printable line of bounded length.
func clean(s string) string { return plain.Line(s, maxReason) }
