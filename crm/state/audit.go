package state

import "fmt"

func (t *transition) audit(format string, args ...any) {
	t.s.Audit = bounded(t.s.Audit, keepAudit, AuditRecord{At: t.c.At, By: t.c.By, What: fmt.Sprintf(format, args...)})
}

// AuditRecord says who changed what.
type AuditRecord struct {
	At   int64  `json:"at"`
	By   string `json:"by"`
	What string `json:"what"`
}
