package remotecmd

import (
	"bytes"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/remoteexec"
	"github.com/holdfast-ha/holdfast/internal/plain"
)

// longestLine bounds what waits for the end of its line.
const longestLine = 64 << 10

// liveOutput prints each line when it is whole, behind its node.
type liveOutput struct {
	app    *console.App
	broken func() // is called when nobody reads any more

	width          int
	stdout, stderr map[string][]byte // the begin of each node's next line
}

// liveLine is a line of output with -o json.
type liveLine struct {
	Node   string `json:"node"`
	Stream string `json:"stream"`
	Line   string `json:"line"`
}

func (l *liveOutput) take(p remoteexec.Progress) {
	if p.Node == "" {
		l.stdout, l.stderr = map[string][]byte{}, map[string][]byte{}
		for _, node := range p.Nodes {
			l.width = max(l.width, len(node))
		}
		return
	}
	l.stdout[p.Node] = l.print(l.app.Out, "stdout", p, append(l.stdout[p.Node], p.Stdout...))
	l.stderr[p.Node] = l.print(l.app.Err, "stderr", p, append(l.stderr[p.Node], p.Stderr...))
}

// print prints the whole lines of a text, and returns the rest.
func (l *liveOutput) print(out io.Writer, stream string, p remoteexec.Progress, text []byte) []byte {
	whole := bytes.LastIndexByte(text, '\n') + 1
	if p.Outcome != nil || len(text)-whole > longestLine {
		whole = len(text)
	}
	var shown bytes.Buffer
	for line := range strings.Lines(string(text[:whole])) {
		if line = strings.TrimSuffix(line, "\n"); l.app.Output != console.JSON {
			fmt.Fprintf(&shown, "%-*s  %s\n", l.width, plain.OneLine(p.Node), visible(line))
		} else if l.app.PrintLine(liveLine{p.Node, stream, line}) != nil {
			l.broken()
		}
	}
	if _, err := shown.WriteTo(out); err != nil {
		l.broken()
	}
	return text[whole:]
}

// endLive tells what the output has not, and returns the worst exit code.
func (all answers) endLive(app *console.App) error {
	if app.Output != console.JSON {
		remarkable := slices.DeleteFunc(slices.Clone(all), func(a answer) bool { return a.verdict() == "" })
		fmt.Fprint(app.Err, layOut(remarkable.folded("")))
		return all.worst()
	}
	for _, a := range all {
		if err := app.PrintLine(a); err != nil {
			return err
		}
	}
	return all.worst()
}
