// Package audit records administrative changes and refused requests, whichever protocol they arrive by.
//
// A change is recorded in the replicated log, from which the history is derived. Events that clients can cause at any
// rate are recorded only on the node that handles them, within the limits of a [refusals.Book].
package audit

import (
	"context"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/holdfast-ha/holdfast/crm/internal/access/refusals"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/plain"
)

const (
	recordLimit = 7 * time.Second
	longestText = 2000
)

// Trail is the audit trail of one node.
type Trail struct {
	Node string
	Book *refusals.Book
	Log  hclog.Logger
	// Propose writes to the replicated log. If it is nil, all records are local.
	Propose func(context.Context, state.Command) (state.Outcome, error)
}

// InMemory returns a trail for a server that belongs to no daemon.
func InMemory() *Trail {
	log := hclog.NewNullLogger()
	return &Trail{Book: refusals.Open("", log), Log: log}
}

// Refused records a refused request or a failed login on this node. No argument may contain a password.
func (t *Trail) Refused(who, what, why string) {
	t.Book.Note(refusals.Record{At: time.Now(), Node: t.Node, Who: who, What: what, Why: why})
}

// Note records a change on this node.
func (t *Trail) Note(who, what string) {
	t.Book.Note(refusals.Record{At: time.Now(), Node: t.Node, Who: who, What: what, Granted: true})
}

// Record records a change in the replicated log, or on this node if the log does not accept it.
func (t *Trail) Record(ctx context.Context, who, what string) {
	what = plain.Line(what, longestText)
	t.Log.Info("changed", "author", who, "what", what)
	if t.Propose != nil {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), recordLimit)
		defer cancel()
		if out, err := t.Propose(ctx, state.Command{By: who, RecordChange: &state.RecordChange{What: what}}); err == nil && out.Refused == nil {
			return
		}
	}
	t.Note(who, what)
}

// Before records a change and then makes it, so that a crash between the two cannot hide the change. A failure gets a second record.
func (t *Trail) Before(ctx context.Context, who, what string, change func() error) error {
	t.Record(ctx, who, what)
	err := change()
	if err != nil {
		t.Record(ctx, who, "failed or unconfirmed: "+what)
	}
	return err
}
