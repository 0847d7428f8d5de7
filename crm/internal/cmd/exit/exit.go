// Package exit holds the exit codes of crm, and finds the one that an error stands for.
package exit

import (
	"context"
	"errors"
	"fmt"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/internal/plain"
	"github.com/holdfast-ha/holdfast/membership/identity"
)

// kindCodes are the exit codes of what a daemon answers.
var kindCodes = map[api.Kind]Code{
	api.BadRequest: Usage, api.Privilege: NoPermission, api.NoSuch: NoSuchObject, api.Exists: Exists,
	api.Stale: Stale, api.Unsafe: Unsafe, api.NotApplicable: NotApplicable, api.Invalid: Config,
	api.NoQuorum: NoQuorum, api.Unknown: Timeout, api.Timeout: Timeout, api.Unavailable: Unavailable,
	api.NotConnected: NotConnected, api.Internal: Software,
}

// CodeOf is the exit code of an error that is no ExitError.
func CodeOf(err error) Code {
	var e *api.Error
	var refused *identity.Refusal
	switch {
	case errors.As(err, &e):
		if code, ok := kindCodes[e.Kind]; ok {
			return code
		}
	case errors.As(err, &refused):
		switch refused.Code {
		case identity.NameTaken, identity.AddressTaken:
			return Exists
		case identity.Unavailable:
			return Unavailable
		}
		return NoPrivilege
	case errors.Is(err, identity.ErrMistyped):
		return Data
	case errors.Is(err, identity.ErrNone):
		return NotConnected
	case errors.Is(err, context.Canceled):
		return Failure
	}
	return Failure
}

// DiagnosticsOf are the findings that an error carries, for printing.
func DiagnosticsOf(err error) config.Diagnostics {
	var e *api.Error
	if errors.As(err, &e) {
		return e.Diagnostics
	}
	var d *Invalid
	if errors.As(err, &d) {
		return d.Found
	}
	return nil
}

// Invalid is an error about configuration text that was read here.
type Invalid struct{ Found config.Diagnostics }

// Error says how many errors there are; they are printed beside it.
func (d *Invalid) Error() string { return invalidText(d.Found) }

func invalidText(found config.Diagnostics) string {
	switch n := len(found.Errors()); n {
	case 1:
		return "the configuration is invalid: see above"
	default:
		return "the configuration is invalid: " + plain.Count(n, "error") + ", see above"
	}
}

// Code is what the process ends with. The numbers are those that scripts
// around Pacemaker know.
type Code int

// The exit codes.
const (
	OK            Code = 0
	Failure       Code = 1   // anything without a code of its own
	Changes       Code = 2   // with --detailed-exitcode: there is something to do
	NoPrivilege   Code = 4   // the cluster does not let this user do that
	Usage         Code = 64  // wrong flags or arguments
	Data          Code = 65  // the input is malformed
	NoInput       Code = 66  // the input cannot be read
	Unavailable   Code = 69  // a service that is needed does not answer
	Software      Code = 70  // a bug of ours
	CannotCreate  Code = 73  // the output cannot be written
	NoPermission  Code = 77  // the operating system does not let this user do that
	Config        Code = 78  // the configuration is invalid
	NotConnected  Code = 102 // no cluster is running here
	Stale         Code = 103 // someone else changed it first
	NoSuchObject  Code = 105
	NoQuorum      Code = 106
	Unsafe        Code = 107 // refused: it could harm, and was not forced
	Exists        Code = 108 // the object exists already
	Multiple      Code = 109 // more than one object matches
	NotApplicable Code = 113
	Timeout       Code = 124
)

// Error is an error that decides the exit code. Err may be nil for codes
// that say it all, such as ExitChanges: then nothing is printed.
type Error struct {
	Code Code
	Err  error
}

// Error implements error.
func (e *Error) Error() string {
	if e.Err == nil {
		return fmt.Sprintf("exit code %d", e.Code)
	}
	return e.Err.Error()
}

// Unwrap gives the cause to errors.Is and errors.As.
func (e *Error) Unwrap() error { return e.Err }

// Errorf builds an ExitError from a message.
func Errorf(code Code, format string, args ...any) error {
	return &Error{Code: code, Err: fmt.Errorf(format, args...)}
}

// Outcome splits an error into the exit code and the message to print, which
// is "" if there is none.
func Outcome(err error) (Code, string) {
	if err == nil {
		return OK, ""
	}
	var exit *Error
	if !errors.As(err, &exit) {
		if found := DiagnosticsOf(err); found.HasErrors() {
			return Config, invalidText(found)
		}
		return CodeOf(err), err.Error()
	}
	if exit.Err == nil {
		return exit.Code, ""
	}
	return exit.Code, err.Error()
}

// Unformatted is the exit code of "crm fmt --check" for files that are not
// in their canonical form.
const Unformatted Code = 3
