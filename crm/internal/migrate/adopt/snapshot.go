package adopt

import (
	"bytes"
	"encoding/xml"
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/cib"
	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/importer/model"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

const maintenanceOption = "maintenance-mode"

// snapshot is Pacemaker's CIB at one moment.
type snapshot struct {
	*cib.Document
	header
	text   []byte
	marker *marker // nil: no change of managers is under way
}

// header is what the root element of a CIB says.
type header struct {
	FeatureSet string `xml:"crm_feature_set,attr"`
	Validation string `xml:"validate-with,attr"`
	AdminEpoch int64  `xml:"admin_epoch,attr"`
	Epoch      int64  `xml:"epoch,attr"`
}

// version is a text that sorts as Pacemaker orders configurations.
func (h header) version() string { return fmt.Sprintf("%010d.%010d", h.AdminEpoch, h.Epoch) }

func readSnapshot(text []byte) (*snapshot, error) {
	doc, err := cib.Read(bytes.NewReader(text), "the CIB")
	if err != nil {
		return nil, err
	}
	s := &snapshot{Document: doc, text: text}
	if err := xml.Unmarshal(text, &s.header); err != nil {
		return nil, fmt.Errorf("the CIB: %w", err)
	}
	s.marker, err = parseMarker(s.option(markerName))
	return s, err
}

func (s *snapshot) option(name string) string { return state.Option(s.Config, name) }

// inMaintenance requires every maintenance-mode to be true, and one of them to have no rule.
func (s *snapshot) inMaintenance() bool {
	notTrue := func(value string) bool { return !policy.IsTrue(value) }
	return !slices.ContainsFunc(static.WrittenValues(s.Config.Options, maintenanceOption), notTrue) && policy.IsTrue(s.option(maintenanceOption))
}

var maintenancePair = model.Pattern(`<nvpair\s[^>]*name="maintenance-mode"[^>]*/>`)

// managing is the CIB's text without maintenance mode.
func (s *snapshot) managing() []byte { return maintenancePair().ReplaceAll(s.text, nil) }

// nodes are the names of the cluster nodes, sorted.
func (s *snapshot) nodes() []string {
	var names []string
	for _, n := range s.Config.Nodes {
		if n.Type != "remote" {
			names = append(names, n.Name)
		}
	}
	slices.Sort(names)
	return names
}

func (s *snapshot) nodeState(name string) policy.NodeState {
	i := slices.IndexFunc(s.Status.Nodes, func(n policy.NodeState) bool { return n.Name == name })
	if i < 0 {
		return policy.NodeState{}
	}
	return s.Status.Nodes[i]
}

// absent are the nodes whose Pacemaker has not joined the cluster.
func (s *snapshot) absent() []string {
	return slices.DeleteFunc(s.nodes(), func(name string) bool {
		n := s.nodeState(name)
		return n.Join != nil && *n.Join == "member" && n.Online != nil && *n.Online != "offline" && *n.Online != "0"
	})
}

// busy names an operation that is under way, or returns nil.
func (s *snapshot) busy() error {
	absent := s.absent()
	for _, n := range s.Status.Nodes {
		for _, h := range n.History {
			for _, op := range h.Ops {
				if op.Status == policy.OpPending && op.IntervalMS == 0 && !slices.Contains(absent, n.Name) {
					return fmt.Errorf("the %s of %s on %s is still in progress", op.Operation, h.ID, n.Name)
				}
			}
		}
	}
	return nil
}

// attributes are the until-reboot attributes of a node that outlive its manager.
func (s *snapshot) attributes(node string) map[string]string {
	out := map[string]string{}
	for _, p := range static.Written(s.nodeState(node).Attributes) {
		if !managersOwn(p.Name) {
			out[p.Name] = p.Value
		}
	}
	return out
}

// managersOwn reports whether an attribute is a manager's bookkeeping. Node health is not, although
// its names begin with "#".
func managersOwn(name string) bool {
	for _, prefix := range []string{"fail-count-", "last-failure-", "holdfast-"} {
		if strings.HasPrefix(name, prefix) {
			return true
		}
	}
	return name == "shutdown" || name == "terminate" || name == "probe_complete" || strings.HasPrefix(name, "#") && !strings.HasPrefix(name, "#health")
}
