package remotecmd

import (
	"context"
	"fmt"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/nodeset"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/remoteexec"
	"github.com/holdfast-ha/holdfast/internal/plain"
	"github.com/holdfast-ha/holdfast/internal/screen"
)

// session follows one errand.
type session struct {
	app   *console.App
	take  func(remoteexec.Progress) // by default it keeps the output
	quiet bool                      // the terminal gets no line of progress

	stdout, stderr map[string][]byte

	mu      sync.Mutex
	nodes   int
	waiting []string
}

func newSession(app *console.App) *session {
	s := &session{app: app, stdout: map[string][]byte{}, stderr: map[string][]byte{}}
	s.take = func(p remoteexec.Progress) {
		s.stdout[p.Node], s.stderr[p.Node] = append(s.stdout[p.Node], p.Stdout...), append(s.stderr[p.Node], p.Stderr...)
	}
	return s
}

func (s *session) tell(p remoteexec.Progress) {
	s.take(p)
	s.mu.Lock()
	defer s.mu.Unlock()
	if p.Warning != "" {
		s.app.Note("warning: %s", plain.OneLine(p.Warning))
	}
	if s.nodes, s.waiting = s.nodes+len(p.Nodes), append(s.waiting, p.Nodes...); p.Outcome != nil {
		s.waiting = slices.DeleteFunc(s.waiting, func(node string) bool { return node == p.Node })
	}
}

// follow returns the answers to ask, which passes its progress to tell.
func (s *session) follow(ctx context.Context, ask func() (remoteexec.Outcomes, error)) (answers, error) {
	defer s.showProgress(ctx)()
	outcomes, err := ask()
	all := make(answers, len(outcomes))
	for i, o := range outcomes {
		all[i] = answer{Outcome: o, Stdout: string(s.stdout[o.Node]), Stderr: string(s.stderr[o.Node])}
	}
	return all, err
}

// showProgress keeps one line on a terminal up to date, until stop wipes it.
func (s *session) showProgress(ctx context.Context) (stop func()) {
	const wipe = "\r\x1b[K"
	terminal, is := s.app.Err.(*os.File)
	if !is || s.quiet || s.app.Output == console.JSON || screen.Columns(terminal) == 0 {
		return func() {}
	}
	began, shown := time.Now(), false
	end := console.Meanwhile(ctx, time.Second/2, func(context.Context) {
		s.mu.Lock()
		defer s.mu.Unlock()
		if len(s.waiting) > 0 {
			line := fmt.Sprintf("%v: %d of %d done, waiting for %s", time.Since(began).Truncate(time.Second), s.nodes-len(s.waiting), s.nodes, nodeset.Fold(s.waiting))
			fmt.Fprint(terminal, wipe, plain.Line(line, max(screen.Columns(terminal)-1, 10)))
			shown = true
		}
	})
	return func() {
		if end(); shown {
			fmt.Fprint(terminal, wipe)
		}
	}
}
