package ops

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/change/guard"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/health"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// Backup is what people have set in the cluster.
func (r *Request) Backup() (*apitypes.Backup, error) { return r.backupOf(r.Backend.State()) }

func (r *Request) backupOf(st *state.State) (*apitypes.Backup, error) {
	r.Trail.Note(r.By, "made a backup")
	c := r.Backend.Cluster()
	content, err := st.Saved().Snapshot()
	if err != nil {
		return nil, err
	}
	sum, err := apitypes.Checksum(content)
	if err != nil {
		return nil, err
	}
	return &apitypes.Backup{
		Format: apitypes.BackupFormat, Cluster: c.Name, ID: c.ID, Taken: time.Now().UTC().Truncate(time.Second), Index: st.Index, Sum: sum, Content: content,
		ACLs: st.Config.Cluster.ACLs, OmittedSecrets: r.secretNames(st), FailedRollouts: st.RolloutFailures(),
	}, nil
}

// Restore puts a backup into force, in this cluster or in a new one. A dry run says
// what would change.
func (r *Request) Restore(b apitypes.Backup) (*apitypes.Change, error) {
	saved, err := b.Open()
	if err != nil {
		return nil, err
	}
	now := r.Backend.State()
	c := candidate{Candidate: apitypes.Candidate{Base: now.Config.Version, Documents: saved.Config.Documents, Comment: "restored from " + b.String(), Secrets: b.Secrets}, restored: true}
	if err := r.resolveSecrets(&c); err != nil {
		return nil, err
	}
	cmd, dec, diags, err := r.command(r.Ctx, &c)
	if err != nil {
		return nil, err
	}
	cmd.SetConfig.Cluster.ACLs = b.ACLs && config.ACLsEnabled(dec.Policy)
	if cluster := &cmd.SetConfig.Cluster; !dec.Cluster.NamesTimeout {
		cluster.FailureTimeoutMS = cmp.Or(savedTimeout(saved), cluster.FailureTimeoutMS)
	}
	restore := state.NewRestoreBackup(saved, *cmd.SetConfig, b.String())
	omitted := restore.KeepReplication(now)
	attributes := restoredAttributes(restore, saved, now)
	waiting := restore.AwaitPrimaries(omitted)
	if now.InMaintenance() && !now.Settings.Cluster.Maintenance && !saved.InMaintenance() { // by the text, which is replaced
		restore.Settings.Cluster = state.ClusterSetting{Maintenance: true, By: r.By, At: time.Now().UnixMilli()}
	}
	change, err := r.Submit(Change{
		Intent: guard.Intent{Verb: guard.Restore}, Commands: []state.Command{{RestoreBackup: restore, Log: cmd.Log}},
		Text: "restored " + b.String(), Already: "the cluster already matches " + b.String() + nothingChanges,
		Carry: func(propose func() (*apitypes.Change, error)) (*apitypes.Change, error) {
			if err := r.offerSecrets(&c, &restore.Config); err != nil {
				return nil, err
			}
			return propose()
		},
		Describe: func(judged *guard.Case) {
			judged.Plan.Changes, judged.Plan.Diagnostics = append(config.Diff(r.decodeInForce(), dec), secretChanges(&c)...), diags
		},
	})
	if err == nil {
		change.Notes = slices.Concat(change.Notes, attributes, notJoinedYet(saved, now, b.ID != r.Backend.Cluster().ID),
			unknownPrimaries(omitted, waiting, dec.Policy, saved, now), notRestored(saved, now, dec.Policy), endedByRestore(saved, now, time.Now()))
	}
	return change, err
}

// savedTimeout returns the default failure timeout of a backup's cluster in milliseconds, or 0 if it is unknown.
// Releases up to 0.3 did not save it. Audit records have had an action since 0.3, which also shortened the default,
// so a record without one identifies a cluster that was created with the earlier default.
func savedTimeout(saved *state.State) int64 {
	timeout := saved.Config.Cluster.FailureTimeoutMS
	if timeout == 0 && len(saved.Audit) > 0 && saved.Audit[0].Action == "" {
		return config.DefaultCluster().FailureTimeout.Milliseconds()
	}
	return timeout
}

// restoredAttributes names the attributes of the cluster that a restore sets back.
func restoredAttributes(restore *state.RestoreBackup, saved, now *state.State) []string {
	names := slices.DeleteFunc(mapkeys.Sorted(saved.Attributes), func(name string) bool {
		return restore.Attributes[name] == now.Attributes[name] || restore.Config.RenamedAttributes[name] != ""
	})
	if len(names) == 0 {
		return nil
	}
	return []string{"these cluster attributes are reset to their values in the backup: " + strings.Join(names, ", ")}
}

// notJoinedYet warns of the backup's nodes that a rebuilt cluster lacks. It neither probes nor fences them.
func notJoinedYet(saved, now *state.State, rebuilt bool) []string {
	absent := slices.DeleteFunc(mapkeys.Sorted(saved.Nodes), func(name string) bool { return now.Nodes[name] != nil })
	if !rebuilt || len(absent) == 0 {
		return nil
	}
	return []string{"these nodes are not online yet: " + strings.Join(absent, ", ") + ". ANY RESOURCE STILL ACTIVE ON THEM WILL RUN TWICE: join the nodes first, or switch them off"}
}

// unknownPrimaries tells of the records of replication that only the backup has, as in a new cluster.
func unknownPrimaries(omitted []string, waiting map[string]string, c *policy.Config, saved, now *state.State) (notes []string) {
	if len(omitted) == 0 {
		return nil
	}
	state.EachResource(c, func(r *policy.Resource) {
		if name := waiting[r.ID]; name != "" {
			notes = append(notes, "the last primary of "+r.ID+" is unknown; to set it, run: /run/holdfast/bin/crm_attribute --type crm_config --name "+name+" -v NODE")
		}
		if state.IsBuiltInDatabase(r) && slices.Contains(omitted, r.Type+"-"+r.ID) && !renamed(r, saved, now) {
			notes = append(notes, "the last primary of "+r.ID+` is unknown: join all nodes and specify that primary with first = "NODE"; otherwise recent commits can be lost`)
		}
	})
	return append(notes, "this replication state is not restored, because the databases may be newer than the backup: "+strings.Join(omitted, ", "))
}

// renamed reports whether the cluster has the record of a backup's database under another name.
func renamed(r *policy.Resource, saved, now *state.State) bool {
	for key, name := range saved.Attributes {
		if name == r.ID && strings.HasPrefix(key, r.Type+"-system-") && now.Attributes[r.Type+"-"+now.Attributes[key]] != "" {
			return true
		}
	}
	return false
}

// endedByRestore names the settings that the backup does not have. A rollback of the configuration
// does not bring them back.
func endedByRestore(saved, current *state.State, now time.Time) (notes []string) {
	kept := map[string]bool{}
	for _, m := range health.ManualRules(saved, now) {
		kept[m.Text] = true
	}
	for _, m := range health.ManualRules(current, now) {
		if !kept[m.Text] && m.Kind != "move" && m.Kind != "cluster" {
			notes = append(notes, "the restore removes this setting, and a rollback does not bring it back: "+m.Text)
		}
	}
	return notes
}

// notRestored names the nodes whose settings a restore leaves out, because they have not joined yet.
// A node block in the configuration keeps a node's rules and standby, but not its attributes.
func notRestored(saved, now *state.State, c *policy.Config) (notes []string) {
	for _, name := range mapkeys.Sorted(saved.Nodes) {
		_, set := saved.Settings.Nodes[name]
		ruled := slices.ContainsFunc(saved.Settings.Rules, func(r state.ManualRule) bool { return r.Node == name })
		configured := slices.ContainsFunc(c.Nodes, func(n policy.Node) bool { return n.Name == name })
		if now.Nodes[name] == nil && ((set || ruled) && !configured || len(saved.Nodes[name].Lasting) > 0) {
			notes = append(notes, "node "+name+" has not joined yet, so its bans, standby and attributes are not restored: restore again when 'crm status' shows it online")
		}
	}
	return notes
}
