package state

import (
	"maps"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/crm/internal/service/drbd"
	"github.com/holdfast-ha/holdfast/crm/state/internal/tree"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// Saved is the part of the state that a backup keeps: what people and agents have set. What
// happened, and what runs where, belongs to the cluster that it happened in. The
// configuration is kept as text, for it is decoded anew on restore.
func (s *State) Saved() *State {
	out := New()
	out.Index, out.Term, out.Clock = s.Index, s.Term, s.Clock
	out.Config, out.Attributes, out.Audit = s.Config, s.Attributes, s.Audit
	out.Config.Policy, out.Config.Cluster = &policy.Config{}, Cluster{}
	out.Config.Cluster.FailureTimeoutMS = s.Config.Cluster.FailureTimeoutMS // its default depends on the age of the cluster
	out.Settings = Settings{Cluster: s.Settings.Cluster, Nodes: s.Settings.Nodes, Resources: s.Settings.Resources, Rules: s.Settings.Rules, Servers: s.Settings.Servers, Jobs: s.Settings.Jobs}
	for name, n := range s.Nodes {
		out.Nodes[name] = &Node{Name: name, Phase: PhaseDown, Lasting: n.Lasting}
		if set := s.Settings.Nodes[name]; s.Roll.Holds(name) { // no roll would end that standby
			set.Standby = false
			(&transition{s: out}).setting(name, set)
		}
	}
	for part := range backupParts {
		part.save(s, out)
	}
	return out
}

// backupParts yields those of the table of commands.
func backupParts(yield func(*backupPart) bool) {
	for _, k := range commands {
		if part := k.saved(); part != nil && !yield(part) {
			return
		}
	}
}

// NewRestoreBackup is the command that restores s, with its configuration as it was decoded
// now.
func NewRestoreBackup(s *State, config SetConfig, source string) *RestoreBackup {
	r := &RestoreBackup{Config: config, Settings: s.Settings, Attributes: s.Attributes, Lasting: map[string]map[string]string{}, Source: source}
	for part := range backupParts {
		part.propose(s, r)
	}
	for name, n := range s.Nodes {
		if len(n.Lasting) > 0 {
			r.Lasting[name] = n.Lasting
		}
	}
	return r
}

// withLiveRecords copies a backup's attributes, with the present records of DRBD and of the configurations' built-in databases.
// These may have changed since [RestoreBackup.KeepReplication] read them.
//
// Invariant: a restore does not turn back who is primary and who has all commits, since it does not turn back the data.
func (s *State) withLiveRecords(saved map[string]string, configs ...*policy.Config) map[string]string {
	out := maps.Clone(saved)
	maps.DeleteFunc(out, func(name, _ string) bool { return drbd.IsFence(name) })
	for name, fence := range s.Attributes {
		if drbd.IsFence(name) {
			out = withAttribute(out, &SetAttribute{Name: name, Value: fence})
		}
	}
	for _, c := range configs {
		if c == nil {
			continue
		}
		tree.EachResource(c, func(r *policy.Resource) {
			if !IsBuiltInDatabase(r) {
				return
			}
			out = clone(out)
			for name, record := range s.Attributes {
				if strings.HasPrefix(name, r.Type+"-") { // by the resource's name, and by the identity of its data
					out[name] = record
				}
			}
		})
	}
	return out
}

// KeepReplication replaces what the backup says about replication by what a state says, also where that is nothing,
// as in a rebuilt cluster. It returns the names of the attributes that are thus left out.
//
// Invariant: no agent gets a record from a backup. The data may be newer, and its old primary would discard that.
func (r *RestoreBackup) KeepReplication(now *State) (omitted []string) {
	isRecord := recordsOf(now.Config.Policy, r.Config.Policy)
	keep := func(saved, live map[string]string) map[string]string {
		out := map[string]string{}
		for name, value := range saved {
			if !isRecord(name) {
				out[name] = value
			} else if live[name] == "" {
				omitted = append(omitted, name)
			}
		}
		for name, value := range live {
			if isRecord(name) {
				out[name] = value
			}
		}
		return out
	}
	r.Attributes = keep(r.Attributes, withRenamed(now.Attributes, r.Config.RenamedAttributes))
	for name, n := range now.Nodes {
		if r.Lasting[name] = keep(r.Lasting[name], n.Lasting); len(r.Lasting[name]) == 0 {
			delete(r.Lasting, name)
		}
	}
	slices.Sort(omitted)
	return slices.Compact(omitted)
}

// recordsOf recognises the attributes in which the agents of some configurations keep facts of replication. Agents
// that are not built in name them after the resource, as in db-data-status, db_REPL_INFO and master-db.
func recordsOf(configs ...*policy.Config) func(name string) bool {
	var prefixes, scores []string
	for _, c := range configs {
		for _, top := range c.Resources {
			promotable := slices.ContainsFunc(static.WrittenValues(top.Meta, "promotable"), policy.IsTrue)
			for r := range static.Parts(&top) {
				if IsBuiltInDatabase(r) {
					prefixes = append(prefixes, r.Type+"-")
				}
				if promotable {
					prefixes, scores = append(prefixes, r.ID+"-", r.ID+"_"), append(scores, "master-"+r.ID)
				}
			}
		}
	}
	return func(name string) bool {
		return drbd.IsFence(name) || slices.Contains(scores, name) || slices.ContainsFunc(prefixes, func(p string) bool { return strings.HasPrefix(name, p) })
	}
}

// restore replaces the configuration and everything that lies over it. Attributes of nodes
// that are not members yet are skipped; the operator is told.
func (t *transition) restore(r *RestoreBackup) *Refusal {
	attributes := t.s.withLiveRecords(r.Attributes, t.s.InForce(), r.Config.Policy)
	if refused := t.setConfig(&r.Config); refused != nil {
		return refused
	}
	set := Settings{Moves: map[string]Move{}, Nodes: map[string]NodeSetting{}, Resources: r.Settings.Resources, Servers: r.Settings.Servers, Jobs: t.pausesOfKnownJobs(r.Settings.Jobs)}
	if set.Cluster = r.Settings.Cluster; !set.Cluster.Maintenance {
		set.Cluster = t.s.Settings.Cluster // a restore does not end a maintenance
	}
	for name, s := range r.Settings.Nodes {
		if t.knownNode(name) {
			set.Nodes[name] = s
		}
	}
	set.Rules = slices.DeleteFunc(slices.Clone(r.Settings.Rules), func(m ManualRule) bool {
		return m.Expires != 0 && m.Expires < t.c.clusterTime()/1000 || !t.knownNode(m.Node)
	})
	t.s.Settings, t.s.Attributes = set, attributes
	for _, name := range mapkeys.Sorted(t.s.Nodes) {
		if !maps.Equal(t.s.Nodes[name].Lasting, r.Lasting[name]) {
			t.node(name).Lasting = maps.Clone(r.Lasting[name])
		}
	}
	t.touch("nodes")
	t.audit(AuditRecord{}, "restored %s", r.Source)
	return nil
}
