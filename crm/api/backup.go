package api

import (
	"context"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/health"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

func (s *Server) getBackup(*http.Request) (any, error) {
	st, c := s.backend.State(), s.backend.Cluster()
	content, err := st.Saved().Snapshot()
	if err != nil {
		return nil, err
	}
	sum, err := apitypes.Checksum(content)
	if err != nil {
		return nil, err
	}
	return &apitypes.Backup{Format: apitypes.BackupFormat, Cluster: c.Name, ID: c.ID, Taken: time.Now().UTC().Truncate(time.Second), Index: st.Index, Sum: sum, Content: content, ACLs: st.Config.Cluster.ACLs}, nil
}

// postRestore puts a backup into force, in this cluster or in a new one. A dry run says
// what would change.
func (s *Server) postRestore(r *http.Request) (any, error) {
	var b apitypes.Backup
	if err := decode(r, &b); err != nil {
		return nil, err
	}
	saved, err := b.Open()
	if err != nil {
		return nil, err
	}
	now := s.backend.State()
	c := apitypes.Candidate{Base: now.Config.Version, Documents: saved.Config.Documents, Comment: "restored from " + b.String(), Restored: true}
	cmd, dec, diags, err := s.command(r.Context(), &c)
	if err != nil {
		return nil, err
	}
	cmd.SetConfig.Cluster.ACLs = b.ACLs && config.ACLsEnabled(dec.Policy)
	restore := state.NewRestoreBackup(saved, *cmd.SetConfig, b.String())
	omitted := restore.KeepReplication(now)
	attributes := restoredAttributes(restore, saved, now)
	waiting := restore.AwaitPrimaries(omitted)
	if now.InMaintenance() && !now.Settings.Cluster.Maintenance && !saved.InMaintenance() { // by the text, which is replaced
		restore.Settings.Cluster = state.ClusterSetting{Maintenance: true, By: author(r.Context()), At: time.Now().UnixMilli()}
	}
	cmd = state.Command{RestoreBackup: restore}
	doubts := s.doubtsAbout(r.Context(), cmd)
	change, err := s.change(r, cmd, "", "restored "+b.String())
	if out, ok := change.(*apitypes.Change); ok {
		out.Notes = slices.Concat(out.Notes, doubts, attributes, notJoinedYet(saved, now, b.ID != s.backend.Cluster().ID), unknownPrimaries(omitted, waiting, dec.Policy), notRestored(saved, now, dec.Policy), endedByRestore(saved, now, time.Now()))
		if out.Plan != nil {
			out.Plan.Changes, out.Plan.Diagnostics = config.Diff(s.decodeInForce(), dec), diags
		}
	}
	return change, err
}

// restoredAttributes names the attributes of the cluster that a restore sets back.
func restoredAttributes(restore *state.RestoreBackup, saved, now *state.State) []string {
	names := slices.DeleteFunc(mapkeys.Sorted(saved.Attributes), func(name string) bool {
		return restore.Attributes[name] == now.Attributes[name] || restore.Config.RenamedAttributes[name] != ""
	})
	if len(names) == 0 {
		return nil
	}
	return []string{"these attributes of the cluster get their values of that time: " + strings.Join(names, ", ")}
}

// notJoinedYet warns of the backup's nodes that a rebuilt cluster lacks. It neither probes nor fences them.
func notJoinedYet(saved, now *state.State, rebuilt bool) []string {
	absent := slices.DeleteFunc(mapkeys.Sorted(saved.Nodes), func(name string) bool { return now.Nodes[name] != nil })
	if !rebuilt || len(absent) == 0 {
		return nil
	}
	return []string{"not online in this cluster yet: " + strings.Join(absent, ", ") + ". Resources start as soon as a node is, even if the plan lists none. " +
		"WHAT STILL RUNS ON THE OTHERS THEN RUNS TWICE: join them first, or switch them off"}
}

// unknownPrimaries tells of the records of replication that only the backup has, as in a new cluster.
func unknownPrimaries(omitted []string, waiting map[string]string, c *policy.Config) (notes []string) {
	if len(omitted) == 0 {
		return nil
	}
	state.EachResource(c, func(r *policy.Resource) {
		if name := waiting[r.ID]; name != "" {
			notes = append(notes, "this cluster does not know the last primary of "+r.ID+": with wait_last_known_master none is promoted until you name it, and without that any node is, "+
				"with its older data: /run/holdfast/bin/crm_attribute --type crm_config --name "+name+" -v NODE")
		}
		if state.IsBuiltInDatabase(r) && slices.Contains(omitted, r.Type+"-"+r.ID) {
			notes = append(notes, "this cluster does not know the last primary of "+r.ID+`: only the node that first = "NODE" names is promoted; `+
				"join all nodes and name the one that was primary last, or its later commits can be lost")
		}
	})
	return append(notes, "these records of replication are not restored, since the data may be newer: "+strings.Join(omitted, ", "))
}

// doubtsAbout says which running services a restore would stop in vain. A restore is not refused for
// that: it may be the first step of a repair.
func (s *Server) doubtsAbout(ctx context.Context, restore state.Command) []string {
	f, err := s.forecast(s.backend.State(), restore, time.Now())
	if err != nil {
		return nil
	}
	why, doubts := s.unstartable(ctx, f.to, f.before.Plan.Current, f.after.Plan.Placement, f.after.Plan.Actions, f.now)
	if why != "" {
		return []string{why}
	}
	return doubts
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
			notes = append(notes, "the restore ends this setting, and no rollback brings it back: "+m.Text)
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
			notes = append(notes, "node "+name+" has not joined yet, so what the backup sets for it (bans, standby, attributes) is left out: restore again when 'crm status' shows it online")
		}
	}
	return notes
}
