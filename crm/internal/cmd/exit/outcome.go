package exit

import (
	"errors"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/membership/identity"
)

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
