package adopt

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/importer"
	conf "github.com/holdfast-ha/holdfast/crm/internal/migrate/importer/corosync"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/importer/model"
	"github.com/holdfast-ha/holdfast/internal/plain"
	"github.com/holdfast-ha/holdfast/membership/identity"
	"github.com/holdfast-ha/holdfast/policy"
)

// needCorosync are the agents of services that are clients of Corosync or of its lock manager.
var needCorosync = []string{"controld", "o2cb", "clvm", "clvmd", "lvmlockd", "cmirrord", "dlm"}

// surveyConfig finds what Holdfast cannot take over, whatever runs at the moment.
func (s *Survey) surveyConfig(old *snapshot, t *translation, catalog config.AgentCatalog) {
	s.Nodes = old.nodes()
	for _, p := range old.Problems {
		s.remark(p.Object, p.Text)
	}
	for _, r := range slices.Concat(t.Remarks, t.Findings) {
		if r.Pos.File != corosyncFile {
			r.Pos = policy.Pos{} // a line of a CIB that exists only in memory
		} else if strings.Contains(r.Write, "address = ") {
			continue // each node asks Corosync for its addresses
		}
		s.Remarks = append(s.Remarks, r)
	}
	s.surveySelfFencing(old)
	s.surveyTickets(old)
	for _, r := range allResources(old.Config) {
		s.surveyResource(r)
	}
	if t.Invalid || t.Altered {
		s.refuse("the configuration cannot be converted: 'cibadmin --query | crm import -' shows why")
		return
	}
	s.Cluster = t.clusterName()
	s.surveyNames()
	s.surveyText(t, catalog)
	if catalog != nil {
		s.surveyAgents(t.Decoded.Policy, catalog)
	}
}

// hiddenValue stands in the CIB for a parameter whose value cibsecret keeps in a file.
const hiddenValue = "lrm://"

func (s *Survey) surveyResource(r *policy.Resource) {
	fstype, _ := model.Value(r.Params, "fstype")
	if slices.Contains(needCorosync, strings.TrimSuffix(r.Type, ".service")) || fstype == "gfs2" || fstype == "ocfs2" {
		s.refuse("%s needs Corosync and its lock manager (DLM), which Holdfast does not provide", r.ID)
	}
	for _, p := range static.Written(r.Params) {
		if p.Value == hiddenValue {
			s.refuse("%s: Holdfast cannot read the value of %s: run 'cibsecret unstash %[1]s %[2]s' first", r.ID, p.Name)
		}
	}
}

// surveySelfFencing finds what resets the last nodes when Corosync loses its quorum.
func (s *Survey) surveySelfFencing(old *snapshot) {
	sbd := policy.IsTrue(old.option("have-watchdog"))
	for _, r := range primitives(old.Config) {
		sbd = sbd || r.Class == model.FenceClass && slices.Contains([]string{"external/sbd", "fence_sbd", "fence_watchdog"}, r.Type)
	}
	if sbd {
		s.refuse("the cluster uses sbd, which would reset a node when Pacemaker stops or loses quorum: change to another fence device and disable sbd first")
	}
	if p := old.option("no-quorum-policy"); strings.EqualFold(p, "suicide") || strings.EqualFold(p, "fence") {
		s.refuse("no-quorum-policy=%s could fence the nodes that are adopted last: set the option to 'stop' first", p)
	}
}

func (s *Survey) surveyNames() {
	if err := identity.CheckName("cluster name", s.Cluster); err != nil {
		s.refuse("%v", err)
	}
	for _, name := range s.Nodes {
		if err := identity.CheckName("node name", name); err != nil {
			s.refuse("%v", err)
		}
	}
}

// surveyText finds what a cluster would refuse to commit, such as bundles.
func (s *Survey) surveyText(t *translation, catalog config.AgentCatalog) {
	set := config.NewSet(config.Document{Name: documentName, Text: t.Text})
	d, found := config.Decode(set, config.Options{Agents: catalog, ToRun: true, Force: true, NoLints: true})
	if !found.HasErrors() {
		found = config.Problems(set, policy.Check(d.Policy))
	}
	for _, e := range found.Errors() {
		s.refuse("%s", importer.Remark{Object: e.Context, Text: e.Text})
		s.Remarks = slices.DeleteFunc(s.Remarks, func(r importer.Remark) bool { return r.Cause == e.Text })
	}
}

// surveyAgents finds fence devices that would fence nothing, and agents that this node lacks.
func (s *Survey) surveyAgents(c *policy.Config, catalog config.AgentCatalog) {
	for _, r := range primitives(c) {
		if r.Class == model.FenceClass {
			if _, err := catalog.FenceMetadata(r.Type); err != nil {
				s.refuse("%s: Holdfast cannot run the fence agent %s on this node: install it, or change to another device first", r.ID, r.Type)
			}
		} else if _, err := catalog.Lookup(agents.Spec{Class: r.Class, Provider: r.Provider, Type: r.Type}); errors.Is(err, config.ErrUnknownAgent) {
			s.remark(r.ID, "this node does not have the agent "+r.Type)
		}
	}
}

// surveyStatus finds what is not at rest. A node that is away could return with a CIB that is not
// in maintenance.
func (s *Survey) surveyStatus(old *snapshot) {
	if absent := old.absent(); len(absent) > 0 {
		s.refuse("Pacemaker does not run on %s: start it there, or remove the node from the cluster", strings.Join(absent, ", "))
	}
	if err := old.busy(); err != nil {
		s.refuse("%v: wait for it with 'crm_resource --wait'", err)
	}
	for _, n := range old.Status.Nodes {
		for _, p := range static.Written(n.Attributes) {
			if strings.HasPrefix(p.Name, "fail-count-") && p.Value != "0" {
				s.remark(n.Name, p.Name+" = "+p.Value+" is not carried over")
			}
		}
	}
}

// surveyCorosync checks that Corosync would form the same cluster again. With the file of a new
// installation, this node would be a cluster of its own, and have a quorum.
func (p *Pacemaker) surveyCorosync(s *Survey, nodes []string) {
	const remedy = "restore this file from another node or a backup"
	text, err := os.ReadFile(p.path(corosyncFile))
	var listed []string
	if err == nil {
		listed, err = conf.NodeNames(corosyncFile, strings.TrimPrefix(string(text), "\ufeff"))
	}
	switch {
	case err != nil:
		s.refuse("%v: %s", err, remedy)
	case len(listed) == 0: // Corosync 2 can find its nodes by multicast
		s.Obstacles = append(s.Obstacles, Obstacle{Text: fmt.Sprintf("%s lists no nodes: %s", corosyncFile, remedy), Forcible: true})
	case !sameNodes(listed, nodes):
		for i, name := range listed {
			listed[i] = cmp.Or(plain.OneLine(name), "an unnamed node")
		}
		s.refuse("%s has the nodes %s, but the cluster has %s: %s", corosyncFile, strings.Join(listed, ", "), strings.Join(nodes, ", "), remedy)
	}
}

// sameNodes lets an entry without a name stand for any node, because Pacemaker then uses the host name.
func sameNodes(listed, nodes []string) bool {
	left := slices.Clone(nodes)
	for _, name := range listed {
		if i := slices.IndexFunc(left, func(node string) bool { return strings.EqualFold(node, name) }); i >= 0 {
			left = slices.Delete(left, i, i+1)
		} else if name != "" {
			return false
		}
	}
	return len(listed) == len(nodes)
}
