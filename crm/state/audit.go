package state

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// AuditRecord says who changed what.
type AuditRecord struct {
	At   int64  `json:"at"`
	By   string `json:"by"`
	What string `json:"what"` // for people

	// The rest is stored from log format 9 on. [AuditRecord.Typed] fills it in for older records.
	Action   AuditAction `json:"action,omitempty"`
	Node     string      `json:"node,omitempty"`
	Resource string      `json:"resource,omitempty"`
	Settings string      `json:"settings,omitempty"` // those that changed, as "name=value,name=value"; a value that is taken back is empty
	Version  int64       `json:"version,omitempty"`  // of a new configuration
}

// AuditAction is the kind of a change.
type AuditAction string

// The kinds of changes that programs tell apart.
const (
	AuditConfig     AuditAction = "config"     // a new version of the configuration
	AuditSetting    AuditAction = "setting"    // of a node, a resource or the cluster
	AuditQuarantine AuditAction = "quarantine" // a node is put into standby because it was fenced too often
	AuditDraft      AuditAction = "draft"
	AuditCredential AuditAction = "credential" // a certificate or a sign-out
	AuditOther      AuditAction = "other"
)

// audit records a change. about has the typed fields; its Action may be left out.
func (t *transition) audit(about AuditRecord, format string, args ...any) {
	about.Action = cmp.Or(about.Action, AuditOther)
	if t.c.Log < 9 {
		about = AuditRecord{}
	}
	if t.c.Log < 10 {
		format = cmp.Or(formerAuditWording[format], format)
	}
	about.At, about.By, about.What = t.c.clusterTime(), t.c.By, fmt.Sprintf(format, args...)
	t.s.Audit = bounded(t.s.Audit, keepAudit, about)
}

// Changed yields the names and new values of a record's settings.
func (r AuditRecord) Changed(yield func(name, value string) bool) {
	for pair := range strings.SplitSeq(r.Settings, ",") {
		if name, value, ok := strings.Cut(pair, "="); ok && !yield(name, value) {
			return
		}
	}
}

// LastSet finds the latest record that changed a setting of a node or of a resource: "standby", "maintenance",
// "target-role" or "is-managed". If the audit no longer has one, others reports whether it has other changes of that object.
func (s *State) LastSet(node, resource, setting string) (last AuditRecord, found, others bool) {
	object := cmp.Or(node, resource)
	for _, r := range slices.Backward(s.Audit) {
		if !r.mayBeAbout(object) {
			continue
		}
		if r = r.Typed(); r.Node != node || r.Resource != resource || r.Settings == "" {
			continue
		}
		for name := range r.Changed {
			if name == setting {
				return r, true, others
			}
		}
		others = true
	}
	return AuditRecord{}, false, others
}
