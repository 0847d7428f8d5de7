// Package exit defines the exit codes of the crm command and maps errors to them.
package exit

import (
	"errors"
	"fmt"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/internal/plain"
	"github.com/holdfast-ha/holdfast/membership/identity"
)

// Code is what the process ends with. The numbers are those that scripts
// around Pacemaker know.
type Code int

// The exit codes.
const (
	OK            Code = 0
	Failure       Code = 1   // anything without a code of its own
	Changes       Code = 2   // with --detailed-exitcode: there is something to do
	Unformatted   Code = 3   // with fmt --check: a file is not in its canonical form
	NoPrivilege   Code = 4   // the cluster does not let this user do that
	Usage         Code = 64  // wrong flags or arguments
	Data          Code = 65  // the input is malformed
	NoInput       Code = 66  // the input cannot be read
	Unavailable   Code = 69  // a service that is needed does not answer
	Software      Code = 70  // a bug of ours
	CannotCreate  Code = 73  // the output cannot be written
	Busy          Code = 75  // somebody else has the lock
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
	CannotRun     Code = 126 // the command of a lock
	NoCommand     Code = 127
)

// Error is an error that decides the exit code. Err may be nil for codes
// that say it all, such as Changes: then nothing is printed.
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

// Errorf builds an [Error] from a message.
func Errorf(code Code, format string, args ...any) error {
	return &Error{Code: code, Err: fmt.Errorf(format, args...)}
}

// Refuse builds an [Error] for a refusal that 'crm explain' knows by the code of its finding.
func Refuse(code Code, why finding.Code, format string, args ...any) error {
	return &Error{Code: code, Err: &refusal{fmt.Errorf(format, args...), why}}
}

type refusal struct {
	error
	why finding.Code
}

func (r *refusal) Unwrap() error { return r.error }

// Misuse is a wrong command line. Its exit code is [Usage].
type Misuse struct {
	Text string
	Hint string // what to type or read instead
	Flag bool   // a flag is wrong, and not an argument
}

// Error implements error.
func (m *Misuse) Error() string { return m.Text + " (" + m.Hint + ")" }

// Invalid is an error about configuration text that was read here.
type Invalid struct{ Found config.Diagnostics }

// Error says how many errors there are; they are printed beside it.
func (d *Invalid) Error() string {
	if n := len(d.Found.Errors()); n != 1 {
		return "the configuration is invalid: " + plain.Count(n, "error") + ", see above"
	}
	return "the configuration is invalid: see above"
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
			return Config, (&Invalid{found}).Error()
		}
		return CodeOf(err), err.Error()
	}
	if exit.Err == nil {
		return exit.Code, ""
	}
	return exit.Code, err.Error()
}

// kindCodes are the exit codes of what a daemon answers.
var kindCodes = map[api.Kind]Code{
	api.BadRequest: Usage, api.Privilege: NoPermission, api.NoSuch: NoSuchObject, api.Exists: Exists,
	api.Stale: Stale, api.Unsafe: Unsafe, api.NotApplicable: NotApplicable, api.Invalid: Config,
	api.NoQuorum: NoQuorum, api.Unknown: Timeout, api.Timeout: Timeout, api.Unavailable: Unavailable,
	api.NotConnected: NotConnected, api.Internal: Software,
}

// CodeOf is the exit code of an error that is no [Error].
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
	case errors.As(err, new(*Misuse)):
		return Usage
	}
	return Failure
}

// DiagnosticsOf are the findings that an error carries, for printing.
func DiagnosticsOf(err error) config.Diagnostics {
	if e, ok := errors.AsType[*api.Error](err); ok {
		return e.Diagnostics
	}
	if d, ok := errors.AsType[*Invalid](err); ok {
		return d.Found
	}
	return nil
}

// FindingsOf are the code that an error stands for, or "", and all findings that the daemon gave with it.
func FindingsOf(err error) (finding.Code, finding.List) {
	if r, ok := errors.AsType[*refusal](err); ok {
		return r.why, nil
	}
	if e, ok := errors.AsType[*api.Error](err); ok && e.Code != "" {
		return e.Code, e.Findings
	}
	if found := DiagnosticsOf(err).Errors(); len(found) > 0 {
		return found[0].Code, nil
	}
	return "", nil
}
