// Package finding defines the common type for Holdfast's diagnostics: configuration warnings, failed checks,
// refused changes, confirmation prompts and health problems.
//
// A program branches on a finding's code, level and subject. Its text is for display and is never parsed.
// Each package that makes findings lists their codes as [Explanation]s, which 'crm explain CODE' prints.
package finding

import (
	"fmt"
	"time"

	"github.com/holdfast-ha/holdfast/policy"
)

// Code names a kind of finding, such as "replica-behind". A released code keeps its meaning.
type Code string

// Explanation says what a code means and what to do about it, in a sentence or two each.
type Explanation struct {
	Code    Code   `json:"code"`
	Meaning string `json:"meaning"`
	Remedy  string `json:"remedy"`
}

// Level says how much a finding weighs.
type Level string

// The levels. The last one is for the health; the others are for changes too.
const (
	Note       Level = "note"        // worth knowing
	Warn       Level = "warning"     // it may hurt
	Ask        Level = "ask"         // a person at a terminal is asked first; a script is warned
	NeedsForce Level = "needs-force" // the change is refused without -F
	Refuse     Level = "refuse"      // the change is refused
	Critical   Level = "critical"    // a service is down or in danger now
)

// Refuses reports whether a change with a finding of this level is not made.
func (l Level) Refuses() bool { return l == NeedsForce || l == Refuse }

// Finding is one diagnostic about a configuration, a change or the cluster.
type Finding struct {
	Code  Code  `json:"code"`
	Level Level `json:"level"`

	// The subject. Any part may be empty.
	Resource string     `json:"resource,omitempty"`
	Node     string     `json:"node,omitempty"`
	Object   string     `json:"object,omitempty"` // another thing that it is about: a device, a server, an option
	At       policy.Pos `json:"at,omitzero"`      // in the configuration

	Text   string    `json:"text"`             // what is the matter
	Detail string    `json:"detail,omitempty"` // what an agent or a device said
	Fix    string    `json:"fix,omitempty"`    // a command that fixes the problem
	Since  time.Time `json:"since,omitzero"`

	*Precheck `json:"-"` // nil except in the results of daemon.CheckHere
}

// New makes a finding without a subject.
func New(code Code, level Level, format string, args ...any) Finding {
	return Finding{Code: code, Level: level, Text: fmt.Sprintf(format, args...)}
}

// About returns f with a resource and a node as its subject.
func (f Finding) About(resource, node string) Finding {
	f.Resource, f.Node = resource, node
	return f
}
