package api

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/service/lb"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/internal/plain"
	"github.com/holdfast-ha/holdfast/policy"
)

// BackupFormat is the version of a backup's form. A binary reads its own and all earlier
// ones.
const BackupFormat = 1

// Backup is what people have set in a cluster, in one file: the configuration, what was
// asked of nodes and resources, lasting attributes, and the audit.
type Backup struct {
	Format  int             `json:"holdfast-backup"`
	Cluster string          `json:"cluster"`
	ID      string          `json:"id"`
	Taken   time.Time       `json:"taken"`
	Index   uint64          `json:"index"`
	Sum     string          `json:"sha256"` // of the content without white space
	Content json.RawMessage `json:"content"`

	ACLs bool `json:"acls,omitempty"` // its acl blocks were enforced
}

// String says which backup it is.
func (b *Backup) String() string {
	return fmt.Sprintf("the backup of cluster %s of %s", plain.OneLine(b.Cluster), b.Taken.Format(time.RFC3339))
}

func checksum(content []byte) (string, error) {
	var b bytes.Buffer
	if err := json.Compact(&b, content); err != nil {
		return "", err
	}
	sum := sha256.Sum256(b.Bytes())
	return hex.EncodeToString(sum[:]), nil
}

// Open checks a backup and returns what it holds.
func (b *Backup) Open() (*state.State, error) {
	switch {
	case b.Format == 0:
		return nil, errorf(BadRequest, "this is no backup of a cluster")
	case b.Format > BackupFormat:
		return nil, errorf(BadRequest, "the backup has format %d, and this version reads up to %d: use the newer version that wrote it", b.Format, BackupFormat)
	}
	if sum, err := checksum(b.Content); err != nil || sum != b.Sum {
		return nil, errorf(BadRequest, "the backup is damaged: its checksum does not fit")
	}
	s, err := state.Restore(b.Content)
	if err != nil {
		return nil, errorf(BadRequest, "the backup can not be used: %v", err)
	}
	return s, nil
}

func (s *Server) getBackup(*http.Request) (any, error) {
	st, c := s.backend.State(), s.backend.Cluster()
	content, err := st.Saved().Snapshot()
	if err != nil {
		return nil, err
	}
	sum, err := checksum(content)
	if err != nil {
		return nil, err
	}
	return &Backup{Format: BackupFormat, Cluster: c.Name, ID: c.ID, Taken: time.Now().UTC().Truncate(time.Second), Index: st.Index, Sum: sum, Content: content, ACLs: st.Config.Cluster.ACLs}, nil
}

// postRestore puts a backup into force, in this cluster or in a new one. A dry run says
// what would change.
func (s *Server) postRestore(r *http.Request) (any, error) {
	var b Backup
	if err := decode(r, &b); err != nil {
		return nil, err
	}
	saved, err := b.Open()
	if err != nil {
		return nil, err
	}
	now := s.backend.State()
	c := Candidate{Base: now.Config.Version, Documents: saved.Config.Documents, Comment: "restored from " + b.String(), restored: true}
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
	if out, ok := change.(*Change); ok {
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
	for _, m := range manualRules(saved, now) {
		kept[m.Text] = true
	}
	for _, m := range manualRules(current, now) {
		if !kept[m.Text] && m.Kind != "move" && m.Kind != "cluster" {
			notes = append(notes, "the restore ends this setting, and no rollback brings it back: "+m.Text)
		}
	}
	return notes
}

// manualRules are all settings of a state, as the status lists them.
func manualRules(s *state.State, now time.Time) []ManualRule {
	b := statusBuilder{state: s, now: now, out: &Status{}}
	b.manual()
	for _, resource := range mapkeys.Sorted(s.Settings.Servers) {
		b.out.Manual = append(b.out.Manual, serverSettings(lb.View{State: s, Now: now}, resource)...)
	}
	return b.out.Manual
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
