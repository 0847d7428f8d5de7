package console

import (
	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/state"
)

// StoredDraft is the draft on the cluster that a working copy was made from.
type StoredDraft struct {
	Name     string
	Revision uint64
	Set      config.Set // as it was opened
}

// DraftInUse is the name of the draft that commands work on, or "" for the live cluster.
func (a *App) DraftInUse() string {
	if a.InUse == nil || *a.InUse == state.LiveDraft {
		return ""
	}
	return *a.InUse
}

// Text is the working copy as a draft stores it.
func (d *Draft) Text() state.DraftText {
	return state.DraftText{Base: d.Base.Documents, Documents: api.Documents(d.Set)}
}

// Draft is a working copy of the configuration, bound to the version that it
// was made from.
type Draft struct {
	Base  *api.Configuration
	Set   config.Set
	Dirty bool

	Stored *StoredDraft // nil: it is a copy of the configuration in force
	Named  []Attribute  // what commands have set or removed by name
}

// Attribute is a value of the text that a setting can override.
type Attribute struct {
	Kind   string // "options", "property" (one that agents keep), "resource" or "node"
	Object string // empty for an option
	Name   string
}
