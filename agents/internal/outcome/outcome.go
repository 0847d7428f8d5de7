// Package outcome provides constructors for the operation results that built-in resource agents return.
package outcome

import (
	"context"
	"fmt"

	"github.com/holdfast-ha/holdfast/agents"
)

// OK is a success without a remark.
func OK() agents.Result { return agents.Result{Status: agents.Done, Code: agents.OK} }

// Of is the result of an operation that ran to its end, with an OCF code and a reason.
func Of(code agents.Code, format string, args ...any) agents.Result {
	return agents.Result{Status: agents.Done, Code: code, Reason: fmt.Sprintf(format, args...)}
}

// Cancelled is the result of an operation whose context ended. limited.Run turns it into a
// timeout if the request's deadline was the cause.
func Cancelled(format string, args ...any) agents.Result {
	return agents.Result{Status: agents.Cancelled, Code: agents.ErrGeneric, Reason: fmt.Sprintf(format, args...)}
}

// Refusal checks a request before any work begins, and returns true with the result if the
// request cannot be carried out. subject names the kind of resource ("an address"), and
// supported says whether the agent has the requested action.
func Refusal(ctx context.Context, req agents.Request, subject string, supported bool) (agents.Result, bool) {
	r := agents.Result{Status: agents.Failed, Code: agents.ErrArgs}
	switch {
	case !supported:
		r.Status, r.Code = agents.NotSupported, agents.ErrUnsupported
		r.Reason = fmt.Sprintf("%s has no action %q", subject, req.Action)
	case req.Timeout <= 0:
		r.Reason = fmt.Sprintf("timeout %s is not positive; give the operation a timeout", req.Timeout)
	case ctx.Err() != nil:
		r = Cancelled("%s was cancelled before it began", req.Action)
	default:
		return agents.Result{}, false
	}
	return r, true
}

// Unnamed refuses a request without a resource name. It is for agents that keep files under that name.
func Unnamed() agents.Result {
	return agents.Result{Status: agents.Failed, Code: agents.ErrArgs, Reason: "the request does not specify a resource"}
}
