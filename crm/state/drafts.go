package state

import (
	"regexp"
	"slices"
)

// Limits of the drafts, which every member keeps in memory and in each snapshot.
const (
	MaxDrafts     = 16
	MaxDraftBytes = 8 << 20 // of all drafts together, with their bases
)

// LiveDraft is the name that stands for the configuration in force. No draft has it.
const LiveDraft = "live"

var draftName = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9_.-]*$`)

// Draft is a configuration that somebody is preparing. No decision looks at it.
type Draft struct {
	Name     string `json:"name,omitempty"`
	Revision uint64 `json:"revision,omitempty"` // the index of its last change
	Author   string `json:"author,omitempty"`   // of that change
	At       int64  `json:"at,omitempty"`       // Unix milliseconds

	DraftText
}

// DraftText is a draft's documents, and those that they were made from. A commit merges
// the difference into the configuration in force, which may have changed since.
type DraftText struct {
	Base      []Document `json:"base,omitempty"`
	Documents []Document `json:"documents,omitempty"`
}

func (d DraftText) size() int {
	n := 0
	for _, doc := range slices.Concat(d.Base, d.Documents) {
		n += len(doc.Name) + len(doc.Text)
	}
	return n
}

// SetDraft creates, replaces or deletes a draft, if Seen is still its revision. Seen is 0 for
// a new one.
type SetDraft struct {
	Name   string `json:"name,omitempty"`
	Seen   uint64 `json:"seen,omitempty"`
	Delete bool   `json:"delete,omitempty"`

	DraftText
}

// setDraft audits only the first and the last change of a draft: its edits would push the
// changes of the cluster out of the audit.
func (t *transition) setDraft(c *SetDraft) *Refusal {
	old, exists := t.s.Drafts[c.Name]
	switch {
	case c.Name == LiveDraft || len(c.Name) > 64 || !draftName.MatchString(c.Name):
		return refuse(Invalid, "%.80q is not a valid draft name: use up to 64 letters, digits, dots, dashes and underscores, and not %q", c.Name, LiveDraft)
	case !exists && (c.Seen != 0 || c.Delete):
		return refuse(NoSuch, "there is no draft %s", c.Name)
	case old.Revision != c.Seen:
		return refuse(Stale, "the draft %s was changed by %s meanwhile: try again", c.Name, old.Author)
	}
	drafts := clone(t.s.Drafts)
	if c.Delete {
		delete(drafts, c.Name)
		t.audit(AuditRecord{Action: AuditDraft}, "deleted the draft %s", c.Name)
	} else {
		drafts[c.Name] = Draft{Name: c.Name, Revision: t.s.Index, Author: t.c.By, At: t.c.clusterTime(), DraftText: c.DraftText}
	}
	if !exists {
		t.audit(AuditRecord{Action: AuditDraft}, "created the draft %s", c.Name)
	}
	if t.s.Drafts = drafts; len(drafts) == 0 {
		t.s.Drafts = nil
	}
	return draftsFit(drafts)
}

func draftsFit(drafts map[string]Draft) *Refusal {
	size := 0
	for _, d := range drafts {
		size += d.size()
	}
	if len(drafts) > MaxDrafts || size > MaxDraftBytes {
		return refuse(Conflict, "a cluster keeps at most %d drafts, with a total size of %d MiB: see 'crm cib list', and delete a draft", MaxDrafts, MaxDraftBytes>>20)
	}
	return nil
}
