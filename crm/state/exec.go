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

func (t *transition) recordExec(c *RecordExec) *Refusal {
	var execs []int
	for i, r := range t.s.Audit {
		if r.Action == AuditExec {
			execs = append(execs, i)
		}
	}
	if len(execs) >= keepExecs {
		t.s.Audit = slices.Concat(t.s.Audit[:execs[0]], t.s.Audit[execs[0]+1:])
	}
	t.audit(AuditRecord{Action: AuditExec}, "%s on %s", c.What, c.Nodes)
	return nil
}
