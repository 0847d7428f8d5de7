// Package report holds a status report while it is being built. The health checks of the core and of each feature read
// its inputs and add findings.
package report

import (
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/node/backend"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// Deferred is the code of a change that waits for the end of a maintenance. Checks of several packages report it.
const Deferred finding.Code = "change-waits"

// Builder holds the inputs of one status report, and the report itself.
type Builder struct {
	State     *state.State
	Failed    *state.State   // the state with only the histories that may have a failure
	Config    *policy.Config // the configuration with the operators' settings
	Cluster   apitypes.Cluster
	Now       time.Time
	Decision  *decide.Decision
	Undecided error // why the decision is empty
	Outlook   backend.Outlook
	Dangers   finding.List // the findings about the configuration

	AwaitsTicket map[string]bool // by resource

	Out    *apitypes.Status
	Placed map[string][]policy.Placement // by primitive
	Found  finding.List
}

// Run runs checks in order, and returns all findings so far.
func (b *Builder) Run(checks ...func(*Builder)) finding.List {
	for _, check := range checks {
		check(b)
	}
	return b.Found
}

// Add records a finding. The returned entry can be used until the next finding is added.
func (b *Builder) Add(code finding.Code, level finding.Level, format string, args ...any) *Entry {
	b.Found = append(b.Found, finding.New(code, level, format, args...))
	return (*Entry)(&b.Found[len(b.Found)-1])
}

// Warn records a finding that makes the health a warning.
func (b *Builder) Warn(code finding.Code, format string, args ...any) *Entry {
	return b.Add(code, finding.Warn, format, args...)
}

// Critical records a finding that makes the health fail.
func (b *Builder) Critical(code finding.Code, format string, args ...any) *Entry {
	return b.Add(code, finding.Critical, format, args...)
}

// Entry is a recorded finding. Each method sets the fields that it is named for.
type Entry finding.Finding

func (e *Entry) About(resource, node string) *Entry { e.Resource, e.Node = resource, node; return e }
func (e *Entry) On(node string) *Entry              { e.Node = node; return e }
func (e *Entry) WithSince(t time.Time) *Entry       { e.Since = t; return e }
func (e *Entry) WithDetail(text string) *Entry      { e.Detail = text; return e }
func (e *Entry) WithFix(command string) *Entry      { e.Fix = command; return e }
