package cli

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"os"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"github.com/peterh/liner"
	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/internal/cmd/configure"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/shell"
)

// shellFlags belong to crm itself.
type shellFlags struct {
	file string
	goOn bool
}

// runRoot is crm without a command: a batch file, the shell on a terminal, the lines of
// standard input, or the help where there are none.
func runRoot(a *console.App, cmd *cobra.Command, f *shellFlags) error {
	switch {
	case f.file != "":
		return runFile(cmd.Context(), a, f)
	case a.Interactive && a.Terminal && !a.InShell:
		return runShell(cmd.Context(), a)
	case !a.Interactive && !a.InShell:
		lines := bufio.NewReader(a.In)
		if _, err := lines.Peek(1); err == nil {
			return runBatch(cmd.Context(), a, lines, f.goOn)
		}
	}
	return cmd.Help()
}

// runLevel is the name of a level alone: the shell in that level, or the lines of standard
// input.
func runLevel(a *console.App, cmd *cobra.Command) error {
	level := strings.Fields(cmd.CommandPath())[1:]
	switch {
	case a.InShell:
	case a.Interactive && a.Terminal:
		return runShell(cmd.Context(), a, level...)
	case !a.Interactive:
		text, err := a.ReadInput("-")
		if err != nil {
			return err
		}
		if len(bytes.TrimSpace(text)) > 0 {
			return runBatch(cmd.Context(), a, bytes.NewReader(console.AsWritten(text)), false, level...)
		}
	}
	return cmd.Help()
}

func runFile(ctx context.Context, a *console.App, f *shellFlags) error {
	if f.file == "-" {
		return runBatch(ctx, a, a.In, f.goOn)
	}
	text, err := console.ReadFile(f.file)
	if err != nil {
		return err
	}
	return runBatch(ctx, a, bytes.NewReader(console.AsWritten(text)), f.goOn)
}

func newSession(a *console.App) *shell.Session {
	a.InShell = true
	return &shell.Session{Host: &shellHost{app: a}, Out: console.Prose(a.Out), Err: console.Prose(a.Err)}
}

func runBatch(ctx context.Context, a *console.App, in interface{ Read([]byte) (int, error) }, goOn bool, level ...string) error {
	a.InBatch = true
	s := newSession(a)
	if code := s.Enter(ctx, level...); code != 0 {
		return &exit.Error{Code: exit.Code(code)}
	}
	code, err := s.RunBatch(ctx, in, goOn)
	if err != nil {
		return exit.Errorf(exit.Data, "%w", err)
	}
	if code != 0 {
		return &exit.Error{Code: exit.Code(code)}
	}
	return nil
}

// runShell talks to the person at the terminal.
func runShell(ctx context.Context, a *console.App, level ...string) error {
	ctx = context.WithoutCancel(ctx) // Ctrl-C ends a command, not the shell
	line := liner.NewLiner()
	defer line.Close()
	ended := make(chan os.Signal, 1)
	signal.Notify(ended, syscall.SIGTERM, syscall.SIGHUP)
	defer signal.Stop(ended)
	go func() {
		if sig, ok := <-ended; ok { // the terminal must be left as it was found
			_ = line.Close()
			signal.Reset(sig)
			_ = syscall.Kill(os.Getpid(), sig.(syscall.Signal))
		}
	}()
	a.Ask = line.Prompt
	s := newSession(a)
	if code := s.Enter(ctx, level...); code != 0 {
		return &exit.Error{Code: exit.Code(code)}
	}
	s.Run(ctx, line, historyFile())
	return nil
}

// historyFile is where the lines of the shell are kept between sessions.
func historyFile() string {
	if dir := os.Getenv("XDG_STATE_HOME"); dir != "" {
		return filepath.Join(dir, "holdfast", "history")
	}
	home, err := os.UserHomeDir()
	if err != nil {
		return ""
	}
	return filepath.Join(home, ".local", "state", "holdfast", "history")
}

// shellHost lets the shell run commands of this program.
type shellHost struct{ app *console.App }

// Tree is a fresh tree on a copy of the app.
func (h *shellHost) Tree() *cobra.Command {
	own := *h.app
	return newRoot(&own)
}

// Run runs a line on a copy of the app, so that its flags end with it.
func (h *shellHost) Run(ctx context.Context, args []string) int {
	own := *h.app
	if len(args) > 0 && args[0] != "configure" && args[0] != "cib" {
		own.Draft = nil // 'maintenance on' means now, whatever level it is typed in
	}
	return int(runLine(ctx, &own, args))
}

// Complete asks cobra's own completion.
func (h *shellHost) Complete(ctx context.Context, args []string) []string {
	var out, errs bytes.Buffer
	own := *h.app
	own.Out, own.Err, own.In = &out, &errs, strings.NewReader("")
	if runLine(ctx, &own, append([]string{cobra.ShellCompNoDescRequestCmd}, args...)) != exit.OK {
		return nil
	}
	var words []string
	for line := range strings.Lines(out.String()) {
		line = strings.TrimRight(line, "\n")
		if strings.HasPrefix(line, ":") {
			break // the directive ends the list
		}
		words = append(words, line)
	}
	return words
}

// Where names the node that answers.
func (h *shellHost) Where(ctx context.Context) string {
	limited, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	c, err := h.app.API().Cluster(limited)
	switch {
	case err != nil:
		return "offline"
	case !c.Quorum:
		return "no-quorum/" + c.Self
	}
	return cmp.Or(h.app.DraftInUse(), "live") + "/" + c.Self
}

// OpenDraft begins a working copy. Without a daemon the level has none, and
// only its help works.
func (h *shellHost) OpenDraft(ctx context.Context) error {
	d, err := configure.OpenWorkingCopy(ctx, h.app, h.app.DraftInUse())
	if err != nil {
		if exit.CodeOf(err) == exit.NotConnected {
			h.app.Note("cannot reach the local daemon: only help works at this level of the shell")
			return nil
		}
		return err
	}
	h.app.Draft = d
	return nil
}

// Dirty says whether the working copy was changed.
func (h *shellHost) Dirty() bool { return h.app.Draft != nil && h.app.Draft.Dirty }

// CloseDraft drops the working copy.
func (h *shellHost) CloseDraft() { h.app.Draft = nil }

// Confirm asks the person.
func (h *shellHost) Confirm(question string) error { return h.app.Confirm("", question) }

// Fail prints an error.
func (h *shellHost) Fail(message string) { h.app.PrintError(message) }
