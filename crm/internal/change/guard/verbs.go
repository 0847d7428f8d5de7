package guard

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
	WhatIf                      // a plan with imagined events

	SetServer // drain or weigh a server of a virtual server
	Record    // something that no placement depends on, and what agents report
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
