package apitypes

import (
	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/lists"
)

// Configuration is the configuration as text.
type Configuration struct {
	ConfigInfo
	Documents []state.Document `json:"documents"`
}

// Set is the configuration as package config takes it.
func (c *Configuration) Set() config.Set { return SetOf(c.Documents) }

func SetOf(docs []state.Document) config.Set {
	convert := func(d state.Document) config.Document { return config.Document{Name: d.Name, Text: []byte(d.Text)} }
	return config.NewSet(lists.Map(docs, convert)...)
}

// Documents is a set as the API carries it.
func Documents(set config.Set) []state.Document {
	out := make([]state.Document, len(set.Documents))
	for i, d := range set.Documents {
		out[i] = state.Document{Name: d.Name, Text: string(d.Text)}
	}
	return out
}

// Candidate is a configuration that somebody has in mind.
type Candidate struct {
	// Base is the version that it was made from. A commit is refused when another
	// version is active by then. A plan ignores this field.
	Base      int64            `json:"base"`
	Documents []state.Document `json:"documents"`
	Comment   string           `json:"comment,omitempty"`

	// Secrets are new values that take effect together with the documents. They never enter the log.
	Secrets map[string][]byte `json:"secrets,omitempty"`

	// RollbackTo is the version that a rollback returns to. Secrets that later commits have set get their previous
	// values. With AllSecrets, so do the secrets of files that were set separately.
	RollbackTo int64 `json:"rollback-to,omitempty"`
	AllSecrets bool  `json:"all-secrets,omitempty"`

	// Variables are values for variable blocks.
	Variables map[string]string `json:"variables,omitempty"`

	// If imagines something beside the change, for a plan: "node-fail=n2",
	// "node-standby=n2", "node-online=n2", "node-maintenance=n2",
	// "link-fail=1", "link-fail=n2:1", "resource-fail=web", "resource-stop=web",
	// "resource-start=web", "quorum-lost".
	If []string `json:"if,omitempty"`

	// Unchanged says that there is no candidate: the plan is about If alone.
	Unchanged bool `json:"unchanged,omitempty"`

	CheckOptions `json:"-"`
}

// Verdict is what validation found.
type Verdict struct {
	OK          bool               `json:"ok"`
	Diagnostics config.Diagnostics `json:"diagnostics,omitempty"`
}

// Names are the words that completion offers.
type Names struct {
	config.Names
	Options []string `json:"options,omitempty"`
	Alerts  []string `json:"alerts,omitempty"`
	Agents  []string `json:"agents"`
	Objects []Object `json:"objects,omitempty"` // with what they are
}

// Object is a named object and what it is, for completion with help.
type Object struct {
	Name string `json:"name"`
	Text string `json:"text"`
}
