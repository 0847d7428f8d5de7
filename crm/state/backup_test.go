package state

import (
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/fencing"
	"github.com/holdfast-ha/holdfast/policy"
)

// What was set in one cluster is restored in another one; what happened there is not.
func TestABackupBringsBackWhatWasSet(t *testing.T) {
	old := begin(t)
	old.join("n1", 1, 1)
	old.join("n2", 1, 1)
	old.must(Command{SetConfig: &SetConfig{Policy: &policy.Config{}, Comment: "the first"}})
	yes := true
	old.must(Command{SetNode: &SetNode{Node: "n1", Standby: &yes}})
	old.must(Command{By: "root@n1", SetCluster: &SetCluster{Maintenance: &yes}})
	old.must(Command{SetAttribute: &SetAttribute{Node: "n1", Name: "rack", Value: "4", Lasting: true}})
	old.must(Command{SetAttribute: &SetAttribute{Node: "n2", Name: "rack", Value: "5", Lasting: true}})
	old.must(Command{SetAttribute: &SetAttribute{Name: "site", Value: "here"}})

	saved := old.s.Saved()
	if n := saved.Nodes["n1"]; n.Phase != PhaseDown || n.Boot != 0 {
		t.Errorf("the backup says that n1 is %+v", n)
	}
	fresh := begin(t)
	fresh.join("n1", 7, 9)
	config := SetConfig{Policy: saved.Config.Policy, Documents: saved.Config.Documents}
	fresh.must(Command{RestoreBackup: NewRestoreBackup(saved, config, "a backup")})
	n1 := fresh.s.Nodes["n1"]
	if !fresh.s.Settings.Nodes["n1"].Standby || n1.Lasting["rack"] != "4" || n1.Boot != 7 || fresh.s.Attributes["site"] != "here" {
		t.Errorf("restored: %+v, %+v, %v", fresh.s.Settings, n1, fresh.s.Attributes)
	}
	if set := fresh.s.Settings.Cluster; !set.Maintenance || set.By != "root@n1" || Option(fresh.s.Effective(timeOf(fresh.s)), "maintenance-mode") != "true" {
		t.Errorf("the cluster was in maintenance, and is not: %+v", set)
	}
	saved.Settings.Cluster = ClusterSetting{}
	config.Base = 1
	fresh.must(Command{RestoreBackup: NewRestoreBackup(saved, config, "an earlier backup")})
	if !fresh.s.Settings.Cluster.Maintenance {
		t.Error("a restored backup has ended the maintenance")
	}
	if fresh.s.Nodes["n2"] != nil {
		t.Error("a backup made a node")
	}
	// Made on a version that is not in force any more, it changes nothing at all.
	no := false
	fresh.must(Command{SetNode: &SetNode{Node: "n1", Standby: &no}})
	fresh.refused(Stale, "version 2", Command{RestoreBackup: NewRestoreBackup(saved, config, "a backup")})
	if fresh.s.Settings.Nodes["n1"].Standby {
		t.Error("half of a backup was restored")
	}
}

// A recovery marks all other nodes as off, and the log records its author and reason.
func TestARecoveryMarksTheOthersOff(t *testing.T) {
	h := begin(t)
	for _, n := range []string{"n1", "n2", "n3"} {
		h.join(n, 3, 1)
	}
	r := Recovered{Node: "n1", Account: "n2: had entry 9", Receipts: []fencing.Receipt{*receipt("n2", 3), *receipt("n3", 3), *receipt("new", 0)}}
	h.must(Command{By: "root@n1", Recovered: &r})
	h.phase("n1", PhaseMember)
	h.phase("n2", PhaseDown)
	h.phase("n3", PhaseDown)
	if last := h.s.Audit[len(h.s.Audit)-1]; last.By != "root@n1" || !strings.Contains(last.What, "n2: had entry 9") {
		t.Errorf("the audit says %+v", last)
	}
}
