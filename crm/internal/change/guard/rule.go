package guard

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/change/inquiry"
	"github.com/holdfast-ha/holdfast/crm/internal/change/preview"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/state"
)

// Rule finds one hazard in a change.
type Rule struct {
	Code    finding.Code
	Meaning string // for 'crm explain CODE'; "" if another table explains the code
	Remedy  string
	Level   finding.Level
	Judge   func(*Case) // calls [Case.Report] for each finding

	// The zero values of the rest suit most rules.

	On      Verbs         // that it judges; 0: all of Placing
	Refuses Verbs         // that it may refuse; of the others it warns. 0: all but restores, fencings, attributes and what-ifs
	Kind    apitypes.Kind // of its refusal; "": Unsafe
	Lists   Lists         // that repeat its texts

	// AtCommit says that it refuses a commit, but not the plan of a configuration, which shows the finding.
	AtCommit bool
	// Later says that it also judges what a standby or ban will do when all maintenance has ended.
	Later bool
}

// Lists is a set of the released lists of sentences in plans and answers.
type Lists uint16

// The lists. The notes of a change that was made also have each refusal that was lifted, and the findings of
// rules that name no list.
const (
	Notes Lists = 1 << iota // also of a dry run
	Held
	Resets
	Doubts
	Unserved
	Undrained
	Deferred
	NoList
	Always // also told of a change that finds all as asked
)

// Intent is what a request says beside its commands.
type Intent struct {
	Verb     Verbs
	Resource string   // that it names
	Nodes    []string // that it names

	Force   bool
	DryRun  bool
	Hurried bool // the caller waits for no probes
	Prune   bool // the caller knows that documents are removed
	Root    bool // at the control socket
	Planned bool // the nodes were just asked for the plan of this change
	Unasked bool // no node is to be asked
}

// Case is one change before the rules.
type Case struct {
	Intent
	*preview.Preview
	Command state.Command // the last one of the change
	Answers *inquiry.Answers

	found  finding.List
	shared map[reflect.Type]any
}

// Report adds a finding of the rule that is judging. resource and node are its subject, and may be empty.
func (c *Case) Report(resource, node, format string, args ...any) {
	c.found = append(c.found, finding.Finding{Resource: resource, Node: node, Text: fmt.Sprintf(format, args...)})
}

// Shared returns what several rules need to know of a case, and computes it once. Each such fact has a type of its own.
func Shared[T any](c *Case, compute func(*Case) T) (fact T) {
	key := reflect.TypeFor[T]()
	if known, ok := c.shared[key]; ok {
		return known.(T)
	}
	if c.Answers.Settled(func() { fact = compute(c) }) && c.Answers != nil {
		if c.shared == nil {
			c.shared = map[reflect.Type]any{}
		}
		c.shared[key] = fact
	}
	return fact
}

// Judges reports whether any rule of a table looks at a verb.
func Judges(table []Rule, verb Verbs) bool {
	return slices.ContainsFunc(table, func(r Rule) bool { return verb.In(cmp.Or(r.On, Placing)) })
}

// level is that of the rule's findings on a verb.
func (r *Rule) level(verb Verbs) finding.Level {
	if r.Level.Refuses() && !verb.In(cmp.Or(r.Refuses, ^repairs)) {
		return finding.Warn
	}
	return r.Level
}

// asks reports whether a change waits for the nodes' answers to the rule.
func (r *Rule) asks(c *Case) bool {
	switch {
	case c.Unasked:
		return false
	case r.Level == finding.Refuse:
		return true
	case c.Verb.In(urgent), c.Planned && !r.AtCommit && r.Lists&Resets == 0:
		return false
	case c.Verb == WhatIf || c.Force && c.DryRun: // only what the plan shows
		return r.Lists != 0
	case c.Force: // the node that is to be emptied may hang
		return r.Lists&Resets != 0 && !c.Verb.In(Evict)
	}
	return true
}

// Verbs is a set of the things that people ask for.
type Verbs uint32

// The verbs.
const (
	Apply     Verbs = 1 << iota // a configuration
	Restore                     // a backup
	Standby                     // a node
	Online                      // a node
	Leave                       // the cluster
	Start                       // a resource, as all down to Manage
	Stop                        //
	Promote                     // or demote
	Restart                     //
	Move                        //
	Ban                         //
	Prefer                      //
	Clear                       // bans, preferences and moves
	Cleanup                     // failures
	Refresh                     // a cleanup that forgets the history
	Manage                      //
	Hold                        // maintenance of the cluster, a node or a resource, or unmanage
	Release                     // the end of a maintenance
	Attribute                   // set by a person or a script
	Fence                       // a node, or confirm that it is off
	Ticket                      // grant or revoke one, or change its standby
	WhatIf                      // a plan with imagined events

	SetServer // drain or weigh a server of a virtual server
	Record    // something that no placement depends on, and what agents report
	Shutdown  // of the whole cluster
	Roll      // a command or reboot on one node after the other
	Readdress // members; [Intent.Nodes] are those that are not up
)

// Sets of verbs.
const (
	// Placing may start, stop or move resources. Their cases have decisions; the others have only the two states.
	Placing = WhatIf<<1 - 1
	// Evict take nodes away from resources.
	Evict = Standby | Ban | Prefer
	// Readmit give nodes back.
	Readmit = Online | Clear
	// Resume may end a maintenance.
	Resume = Apply | Restore | Release | Manage | Attribute

	// repairs are refused only by a rule that names them: they may be the way out of an emergency, or have no -F.
	repairs = Restore | Fence | Attribute | WhatIf
	// urgent wait only for the questions of a rule that -F does not lift: a failover may depend on them.
	urgent = Fence | Attribute
)

// In reports whether a verb is one of a set.
func (v Verbs) In(set Verbs) bool { return v&set != 0 }
