package cli

import (
	"context"
	"io"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/setup"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/history"
)

// App is what every command works with: the streams, and the global flags.
type App console.App

// NewApp looks at the streams once.
func NewApp(in io.Reader, out, errs io.Writer) *App { return (*App)(console.NewApp(in, out, errs)) }

// API is the client for the daemon.
func (a *App) API() *api.Client { return (*console.App)(a).API() }

// Run runs one command line and prints what went wrong.
func (a *App) Run(ctx context.Context, args []string) ExitCode {
	return runLine(ctx, (*console.App)(a), args)
}

type (
	// Format is how results are printed.
	Format = console.Format
	// Draft is a working copy of the configuration.
	Draft = console.Draft
	// Failure is an error with -o json: one line on standard error.
	Failure = console.Failure
	// Remark is what a command says beside its result, with -o json.
	Remark = console.Remark
	// Founded is the answer of 'crm cluster init'.
	Founded = setup.Founded
	// Joined is the answer of 'crm cluster join'.
	Joined = setup.Joined
	// HistoryEvent is one line of the history.
	HistoryEvent = history.Event
	// ExitCode is what the process ends with.
	ExitCode = exit.Code
	// ExitError is an error that decides the exit code.
	ExitError = exit.Error
)

// The formats.
const (
	Text = console.Text
	JSON = console.JSON
)

// The exit codes. 'crm man' says what they mean.
const (
	ExitOK            = exit.OK
	ExitFailure       = exit.Failure
	ExitChanges       = exit.Changes
	ExitUnformatted   = exit.Unformatted
	ExitNoPrivilege   = exit.NoPrivilege
	ExitUsage         = exit.Usage
	ExitData          = exit.Data
	ExitNoInput       = exit.NoInput
	ExitUnavailable   = exit.Unavailable
	ExitSoftware      = exit.Software
	ExitCannotCreate  = exit.CannotCreate
	ExitNoPermission  = exit.NoPermission
	ExitConfig        = exit.Config
	ExitNotConnected  = exit.NotConnected
	ExitStale         = exit.Stale
	ExitNoSuchObject  = exit.NoSuchObject
	ExitNoQuorum      = exit.NoQuorum
	ExitUnsafe        = exit.Unsafe
	ExitExists        = exit.Exists
	ExitMultiple      = exit.Multiple
	ExitNotApplicable = exit.NotApplicable
	ExitTimeout       = exit.Timeout
)
