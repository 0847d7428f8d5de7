package apitypes

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"

	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/membership/core"
)

// Kind tells errors apart where a caller acts differently.
type Kind string

// The kinds of errors.
const (
	BadRequest    Kind = "bad-request"    // the request makes no sense
	Privilege     Kind = "privilege"      // this user may not do that
	NoSuch        Kind = "no-such"        // the object does not exist
	Exists        Kind = "exists"         // the object exists already
	Stale         Kind = "stale"          // someone else changed it first: read again
	Gone          Kind = "gone"           // this node does not have that part of the history
	Unsafe        Kind = "unsafe"         // it could harm, and was not forced
	NotApplicable Kind = "not-applicable" // the request does not apply to the object in its current state
	Invalid       Kind = "configuration"  // the configuration is invalid: see Diagnostics
	NoQuorum      Kind = "no-quorum"      // there is no leader: nothing can be changed
	Unknown       Kind = "unknown"        // nobody can say whether the change got through
	Timeout       Kind = "timeout"        // the operation did not finish in time and is still in progress
	Unavailable   Kind = "unavailable"    // this node cannot answer now
	NotConnected  Kind = "not-connected"  // no daemon answers here; only clients make it
	Internal      Kind = "internal"       // a bug of ours
)

// Status is the HTTP status of each kind.
func (k Kind) Status() int {
	switch k {
	case BadRequest:
		return http.StatusBadRequest
	case Privilege:
		return http.StatusForbidden
	case NoSuch:
		return http.StatusNotFound
	case Exists, Stale, NotApplicable:
		return http.StatusConflict
	case Gone:
		return http.StatusGone
	case Unsafe:
		return http.StatusPreconditionFailed
	case Invalid:
		return http.StatusUnprocessableEntity
	case NoQuorum, Unavailable:
		return http.StatusServiceUnavailable
	case Unknown, Timeout:
		return http.StatusGatewayTimeout
	}
	return http.StatusInternalServerError
}

// Error is the response to a request that failed.
type Error struct {
	Kind        Kind               `json:"kind"`
	Message     string             `json:"message"`
	Diagnostics config.Diagnostics `json:"diagnostics,omitempty"`

	Code     finding.Code `json:"code,omitempty"`     // of the first finding
	Findings finding.List `json:"findings,omitempty"` // why a change is refused, or what name is unknown
}

// Error is the message.
func (e *Error) Error() string { return e.Message }

func Errorf(k Kind, format string, args ...any) *Error {
	return &Error{Kind: k, Message: fmt.Sprintf(format, args...)}
}

// Refuse is the error for what some findings forbid. Its message is the first one's.
func Refuse(k Kind, found ...finding.Finding) *Error {
	e := &Error{Kind: k, Message: found[0].Text, Code: found[0].Code, Findings: found}
	if found[0].Level == finding.NeedsForce {
		e.Message += " (-F overrides this)"
	}
	return e
}

// AsError finds the kind of an error that came from below.
func AsError(err error) *Error {
	var known *Error
	var refused *state.Refusal
	var tooLarge *http.MaxBytesError
	switch {
	case errors.As(err, &known):
		return known
	case errors.As(err, &refused):
		return FromRefusal(refused)
	case errors.As(err, &tooLarge):
		return Errorf(BadRequest, "the request is larger than %d bytes", tooLarge.Limit)
	case errors.As(err, new(*json.SyntaxError)):
		return Errorf(BadRequest, "the request is not valid JSON: %v", err)
	case errors.Is(err, core.ErrNoQuorum):
		return Errorf(NoQuorum, "%v", err)
	case errors.Is(err, core.ErrOutcomeUnknown), errors.Is(err, context.Canceled):
		return Errorf(Unknown, "%v", err)
	case errors.Is(err, context.DeadlineExceeded):
		return Errorf(Timeout, "the request timed out: the change may still take effect; check 'crm status' before trying again")
	case errors.Is(err, core.ErrBusy):
		return Errorf(Unavailable, "%v", err)
	case errors.Is(err, core.ErrNoMember):
		return Errorf(NoSuch, "%v", err)
	case errors.Is(err, core.ErrLastVoter), errors.Is(err, core.ErrVotersDown):
		return Errorf(Unsafe, "%v", err)
	case errors.Is(err, core.ErrTooLarge):
		return Errorf(BadRequest, "%v: make it smaller, or split the configuration", err)
	}
	return Errorf(Internal, "%v", err)
}

func FromRefusal(r *state.Refusal) *Error {
	k := map[state.Kind]Kind{state.Stale: Stale, state.NoSuch: NoSuch, state.Conflict: NotApplicable, state.Invalid: BadRequest}[r.Kind]
	k = cmp.Or(k, Internal)
	return Errorf(k, "%s", r.Text)
}

// HTTPStatus is the status with which the API sends an error.
func (e *Error) HTTPStatus() int { return e.Kind.Status() }

// WhySilent says why another member gave no answer.
func WhySilent(err error) string {
	switch e := AsError(err); e.Kind {
	case NoSuch:
		return "it runs an older version that does not support this query"
	case NotConnected, Timeout:
		return "it did not answer in time"
	default:
		return e.Message
	}
}
