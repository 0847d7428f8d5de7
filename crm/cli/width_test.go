package cli

import (
	"io"
	"strings"
	"testing"

	"github.com/mattn/go-runewidth"
	"github.com/spf13/cobra"
	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/internal/screen"
	"github.com/holdfast-ha/holdfast/internal/testenv"
)

// onTerminal runs something with a terminal of so many columns, and returns what is on it.
func onTerminal(t *testing.T, columns uint16, do func(*console.App)) string {
	t.Helper()
	ours, theirs, err := screen.NewTerminal()
	if err != nil {
		testenv.Missing(t, "there are no pseudo terminals here: %v", err)
	}
	defer ours.Close()
	if err := unix.IoctlSetWinsize(int(ours.Fd()), unix.TIOCSWINSZ, &unix.Winsize{Row: 24, Col: columns}); err != nil {
		t.Fatal(err)
	}
	read := make(chan string)
	go func() {
		all, _ := io.ReadAll(ours) // a terminal that nobody has open any more ends with EIO
		read <- string(all)
	}()
	do(console.NewApp(strings.NewReader(""), theirs, theirs))
	if err := theirs.Close(); err != nil {
		t.Fatal(err)
	}
	return strings.ReplaceAll(<-read, "\r\n", "\n")
}

// No terminal breaks our lines in the middle of a word: the help of each command, the help of
// the shell, an error and a note. Commands to copy stay whole.
func TestLinesFitTheTerminal(t *testing.T) {
	for _, columns := range []uint16{33, 80, 100} {
		text := onTerminal(t, columns, func(a *console.App) {
			var all func(*cobra.Command)
			all = func(c *cobra.Command) {
				if err := c.Help(); err != nil {
					t.Error(err)
				}
				for _, sub := range c.Commands() {
					all(sub)
				}
			}
			all(newRoot(a))
			a.ErrColor = false
			s := newSession(a)
			if code := s.Line(t.Context(), "help"); code != 0 {
				t.Errorf("help ends with %d", code)
			}
			a.PrintError(strings.Repeat("ресурс 東京都 остановлен ", 9))
			a.Note("%s", strings.Repeat("a failover on this machine ", 9))
		})
		if len(text) < 10_000 {
			t.Fatalf("only this was written: %q", text)
		}
		for line := range strings.Lines(text) {
			line = strings.TrimRight(line, "\n")
			words := strings.Fields(line)
			if runewidth.StringWidth(line) > int(columns) && len(words) > 1 && !strings.HasPrefix(strings.TrimLeft(line, " "), "crm ") && !strings.Contains(line, "| crm ") {
				t.Errorf("wider than %d: %q", columns, line)
			}
		}
	}
}
