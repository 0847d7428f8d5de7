package state

import (
	"maps"
	"slices"

	"github.com/holdfast-ha/holdfast/policy"
)

// Saved is the part of the state that a backup keeps: what people and agents have set. What
// happened, and what runs where, belongs to the cluster that it happened in. The
// configuration is kept as text, for it is decoded anew on restore.
func (s *State) Saved() *State {
	out := New()
	out.Index, out.Term, out.Clock = s.Index, s.Term, s.Clock
	out.Config, out.Attributes, out.Audit = s.Config, s.Attributes, s.Audit
	out.Certificates = s.Certificates
	out.Config.Policy, out.Config.Cluster = &policy.Config{}, Cluster{}
	out.Settings = Settings{Cluster: s.Settings.Cluster, Nodes: s.Settings.Nodes, Resources: s.Settings.Resources, Rules: s.Settings.Rules, Servers: s.Settings.Servers}
	for name, n := range s.Nodes {
		out.Nodes[name] = &Node{Name: name, Phase: PhaseDown, Lasting: n.Lasting}
	}
	return out
}

// RestoreBackup puts back what a backup has kept, all of it at once.
type RestoreBackup struct {
	Config     SetConfig                    `json:"config"`
	Settings   Settings                     `json:"settings,omitzero"`
	Attributes map[string]string            `json:"attributes,omitempty"` // of the whole cluster
	Lasting    map[string]map[string]string `json:"lasting,omitempty"`    // of nodes
	Source     string                       `json:"source"`               // which backup, in words

	Certificates map[string]Certificate `json:"certificates,omitempty"`
}

// NewRestoreBackup is the command that restores s, with its configuration as it was decoded
// now.
func NewRestoreBackup(s *State, config SetConfig, source string) *RestoreBackup {
	r := &RestoreBackup{Config: config, Settings: s.Settings, Attributes: s.Attributes, Lasting: map[string]map[string]string{}, Source: source, Certificates: s.Certificates}
	for name, n := range s.Nodes {
		if len(n.Lasting) > 0 {
			r.Lasting[name] = n.Lasting
		}
	}
	return r
}

// restore replaces the configuration and everything that lies over it. Attributes of nodes
// that are not members yet are skipped; the operator is told.
func (t *transition) restore(r *RestoreBackup) *Refusal {
	if refused := t.setConfig(&r.Config); refused != nil {
		return refused
	}
	set := Settings{Moves: map[string]Move{}, Nodes: map[string]NodeSetting{}, Resources: r.Settings.Resources, Servers: r.Settings.Servers}
	if set.Cluster = r.Settings.Cluster; !set.Cluster.Maintenance {
		set.Cluster = t.s.Settings.Cluster // a restore does not end a maintenance
	}
	for name, s := range r.Settings.Nodes {
		if t.knownNode(name) {
			set.Nodes[name] = s
		}
	}
	set.Rules = slices.DeleteFunc(slices.Clone(r.Settings.Rules), func(m ManualRule) bool {
		return m.Expires != 0 && m.Expires < t.c.At/1000 || !t.knownNode(m.Node)
	})
	t.s.Settings, t.s.Attributes = set, maps.Clone(r.Attributes)
	for _, name := range sortedKeys(t.s.Nodes) {
		if !maps.Equal(t.s.Nodes[name].Lasting, r.Lasting[name]) {
			t.node(name).Lasting = maps.Clone(r.Lasting[name])
		}
	}
	t.restoreCertificates(r.Certificates)
	t.touch("nodes")
	t.audit("restored %s", r.Source)
	return nil
}
