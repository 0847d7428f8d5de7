package cli

import (
	"errors"
	"io"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
)

// harmlessCommands change nothing, and may compute or wait for input without a look at their
// context. Commands that only wait for the daemon end with their context.
var harmlessCommands = []string{
	"validate", "plan", "import", "export", "simulate", "sim", "explain", "doctor", "ra",
	"configure show", "configure verify", "configure diff", "configure plan", "cib diff",
}

// lastWords is how long an interrupted command has to end by itself, and to end its programs.
const lastWords = 250 * time.Millisecond

// changesNothing reports whether a command may be left at any point.
func changesNothing(cmd *cobra.Command) bool {
	path := strings.TrimPrefix(cmd.CommandPath(), cmd.Root().Name()+" ") + " "
	if path == "fmt " { // it rewrites the files that it is given
		check, _ := cmd.Flags().GetBool("check")
		return check || !slices.ContainsFunc(cmd.Flags().Args(), func(arg string) bool { return arg != "-" })
	}
	return slices.ContainsFunc(harmlessCommands, func(c string) bool { return strings.HasPrefix(path, c+" ") })
}

// endOnInterrupt makes the first signal end a command that changes nothing, whatever it is doing.
func endOnInterrupt(a *console.App, cmd *cobra.Command) {
	run := cmd.RunE
	if run == nil || cmd.HasSubCommands() && cmd.Flags().NArg() == 0 || !changesNothing(cmd) { // a level may open the shell
		return
	}
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		before, done, interrupted := *a, make(chan error, 1), cmd.Context().Done()
		if a.InShell { // the shell goes on, and what is left behind must not print into it
			defer ownStream(&a.Out)()
			defer ownStream(&a.Err)()
		}
		go func() {
			err := run(cmd, args)
			a.Out, a.Err = before.Out, before.Err
			done <- err
		}()
		select {
		case err := <-done:
			return err
		case <-interrupted:
		}
		select {
		case err := <-done:
			return err
		case <-time.After(lastWords):
			return &exit.Error{Code: before.Fail(nil, errors.New("interrupted"))}
		}
	}
}

// ownStream replaces a file by a duplicate, and returns the function that closes that.
func ownStream(stream *io.Writer) (release func()) {
	if file, ok := (*stream).(*os.File); ok {
		if fd, err := unix.FcntlInt(file.Fd(), unix.F_DUPFD_CLOEXEC, 0); err == nil {
			own := os.NewFile(uintptr(fd), file.Name())
			*stream = own
			return func() { _ = own.Close() } // nothing is buffered
		}
	}
	return func() {}
}
