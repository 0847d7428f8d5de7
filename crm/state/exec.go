package state

import "slices"

// AuditExec is the kind of a command that was run on nodes, or of a file that was copied.
const AuditExec AuditAction = "exec"

// keepExecs is their share of the audit. A script that runs commands must not push the changes out.
const keepExecs = keepAudit / 4

// RecordExec notes who is about to run a command or to copy a file.
type RecordExec struct {
	What  string `json:"what,omitempty"`  // such as "run uptime"
	Nodes string `json:"nodes,omitempty"` // a node set
}

// RecordChange notes an administrative change that no other command describes, such as one of the store's users.
type RecordChange struct {
	What string `json:"what,omitempty"`
}

// AuditAdministration is the kind of such a change.
const AuditAdministration AuditAction = "administration"

func (t *transition) recordExec(c *RecordExec) *Refusal {
	t.auditWithinShare(AuditExec, c.What+" on "+c.Nodes)
	return nil
}

func (t *transition) recordChange(c *RecordChange) *Refusal {
	t.auditWithinShare(AuditAdministration, c.What)
	return nil
}

func (t *transition) auditWithinShare(action AuditAction, what string) {
	var same []int
	for i, r := range t.s.Audit {
		if r.Action == action {
			same = append(same, i)
		}
	}
	if len(same) >= keepExecs {
		t.s.Audit = slices.Concat(t.s.Audit[:same[0]], t.s.Audit[same[0]+1:])
	}
	t.audit(AuditRecord{Action: action}, "%s", what)
}
