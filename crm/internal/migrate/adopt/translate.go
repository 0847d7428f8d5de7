package adopt

import (
	"bytes"
	"cmp"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/cib"
	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/importer"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// documentName is the document that holds the adopted configuration.
const documentName = "cluster.hcl"

// translation is a CIB in Holdfast's terms. What commands and agents have written into the CIB
// stays out of the text, so that 'crm node online', 'crm resource clear' and the agents can take
// it back.
type translation struct {
	*importer.Result
	settings state.Settings
	scores   map[string]map[string]string // permanent promotion scores, by node
}

func translate(s *snapshot, corosync []byte, agents config.AgentCatalog) (*translation, error) {
	doc, err := cib.Read(bytes.NewReader(s.text), "the CIB") // a copy to edit
	if err != nil {
		return nil, err
	}
	t := &translation{settings: state.Settings{Nodes: map[string]state.NodeSetting{}}, scores: map[string]map[string]string{}}
	take(&doc.Config.Options, func(name string) bool {
		return slices.Contains([]string{markerName, maintenanceOption, "dc-version", "cluster-infrastructure", "have-watchdog", "last-lrm-refresh"}, name)
	})
	remote := releaseRemoteNodes(doc.Config) // they join later, so their settings stay in the text
	for i, n := range doc.Config.Nodes {
		if !remote[n.Name] {
			t.takeAttributes(&doc.Config.Nodes[i])
		}
	}
	doc.Config.Constraints = slices.DeleteFunc(doc.Config.Constraints, func(k policy.Constraint) bool {
		return k.Location != nil && !remote[k.Location.Node] && !remote[k.Location.Resource] && t.takeRule(k)
	})
	var text bytes.Buffer
	if err := doc.Export(&text); err != nil {
		return nil, err
	}
	t.Result, err = importer.Import([]importer.File{{Name: "the CIB", Text: text.Bytes()}, {Name: corosyncFile, Text: corosync}}, importer.Options{Agents: agents})
	return t, err
}

// take removes pairs from the sets that have no rule, and returns their values.
func take(sets *[]policy.NVSet, wanted func(name string) bool) map[string]string {
	taken := map[string]string{}
	var kept []policy.NVSet
	for _, set := range *sets {
		if len(set.Rules) == 0 && set.IDRef == "" {
			set.Pairs = slices.DeleteFunc(slices.Clone(set.Pairs), func(p policy.Pair) bool {
				if wanted(p.Name) {
					taken[p.Name] = cmp.Or(taken[p.Name], p.Value)
				}
				return wanted(p.Name)
			})
			if len(set.Pairs) == 0 {
				continue
			}
		}
		kept = append(kept, set)
	}
	*sets = kept
	return taken
}

func (t *translation) takeAttributes(n *policy.Node) {
	modes := take(&n.Attributes, func(name string) bool { return name == "standby" || name == "maintenance" })
	t.settings.Nodes[n.Name] = state.NodeSetting{Standby: policy.IsTrue(modes["standby"]), Maintenance: policy.IsTrue(modes["maintenance"])}
	t.scores[n.Name] = take(&n.Attributes, func(name string) bool { return strings.HasPrefix(name, "master-") })
}

// takeRule turns what a move or ban has left into a setting. One with a lifetime or for the
// promoted role stays a constraint.
func (t *translation) takeRule(k policy.Constraint) bool {
	l := k.Location
	if l == nil || l.Node == "" || l.Resource == "" || l.Role != "" && l.Role != "Started" || l.Discovery != "" {
		return false
	}
	ban := strings.HasPrefix(l.ID, "cli-ban-") && l.Score == "-INFINITY"
	if !ban && (!strings.HasPrefix(l.ID, "cli-prefer-") || l.Score != "INFINITY") {
		return false
	}
	t.settings.Rules = append(t.settings.Rules, state.ManualRule{ID: l.ID, Resource: l.Resource, Node: l.Node, Score: l.Score})
	return true
}

// clusterName is Corosync's name of the cluster.
func (t *translation) clusterName() string { return cmp.Or(t.Decoded.Cluster.Name, "holdfast") }

// primitives lists the primitives and templates of a configuration.
func primitives(c *policy.Config) []*policy.Resource {
	return slices.DeleteFunc(allResources(c), func(r *policy.Resource) bool { return r.Class == "" })
}

func allResources(c *policy.Config) []*policy.Resource {
	return slices.Collect(static.All(c.Templates, c.Resources))
}
