package state

import (
	"maps"
	"net/netip"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/fault"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/file"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// Deliveries are what each node has to have on its disk.
type Deliveries struct {
	Index    uint64            `json:"index,omitempty"` // of their last change
	Files    []File            `json:"files,omitempty"`
	Secrets  map[string]Secret `json:"secrets,omitempty"`
	Replaced []ReplacedSecret  `json:"replaced,omitempty"` // oldest first
}

// File is a file block of the active configuration.
type File struct {
	file.Spec
	Version int64 `json:"version"` // of the configuration that last changed it

	// These fields are the same for all files of a set.
	Changed   uint64 `json:"changed,omitempty"`   // index of the last change of a file or a secret
	Immediate bool   `json:"immediate,omitempty"` // that change needs no rollout
	Rejected  string `json:"rejected,omitempty"`  // why its rollout failed
}

// Delivered is a node's report that it has dealt with the deliveries up to an index.
type Delivered struct {
	Node        string `json:"node"`
	Incarnation uint64 `json:"incarnation"`
	Receipt
}

// Receipt is the latest [Delivered] of a node.
type Receipt struct {
	Index  uint64     `json:"index,omitempty"`
	Boot   uint64     `json:"boot,omitempty"`
	Faults fault.List `json:"faults,omitempty"` // their objects are paths, or names of secrets

	Waiting    []string `json:"waiting,omitempty"`    // changed files that need a turn in a rollout
	Unusable   []string `json:"unusable,omitempty"`   // files whose resources must not start
	Unfinished bool     `json:"unfinished,omitempty"` // the node is still working
}

// NewReceipt summarizes the outcomes of files and secrets, which are keyed by path or name.
func NewReceipt(index uint64, outcomes map[string]file.Outcome) Receipt {
	r := Receipt{Index: index}
	for _, object := range mapkeys.Sorted(outcomes) {
		o := outcomes[object]
		if o.Err != nil {
			r.Faults = append(r.Faults, fault.Fault{Code: o.Code, Object: object, Text: o.Err.Error()})
		}
		if o.Waiting {
			r.Waiting = append(r.Waiting, object)
		}
		if o.Unusable {
			r.Unusable = append(r.Unusable, object)
		}
	}
	return r
}

// FilesIndex is the index of the latest change of a node's files and secrets.
func (s *State) FilesIndex(node string) uint64 {
	return max(s.Deliveries.Index, s.Nodes[node].FilesOrdered)
}

// FilesBehind reports whether a member has yet to deal with a change of files or secrets, or to look at them after a boot.
func (s *State) FilesBehind(node string) bool {
	n := s.Nodes[node]
	return s.Deliveries.Index > 0 && n != nil && n.Phase == PhaseMember && (n.Receipt.Index < s.FilesIndex(node) || n.Receipt.Boot != n.Boot)
}

// FileSpecs are the file blocks in force.
func (s *State) FileSpecs() []file.Spec {
	return lists.Map(s.Deliveries.Files, func(f File) file.Spec { return f.Spec })
}

// GetsFile returns a function that says whether a node gets a file under this configuration.
func (s *State) GetsFile(now time.Time) func(f file.Spec, node string) bool {
	var ruledOut func(resource, node string) bool
	return func(f file.Spec, node string) bool {
		if len(f.On) > 0 && ruledOut == nil {
			ruledOut = policy.RuledOut(s.WithJobs(s.Allowed(now)))
		}
		return len(f.On) == 0 || slices.ContainsFunc(f.On, func(resource string) bool { return !ruledOut(resource, node) })
	}
}

// FileFacts are those of each node, for templates. Of the attributes it has those of the node blocks that depend on no rule,
// and the permanent ones: the others would change files all the time.
func (s *State) FileFacts(addresses map[string][]string) map[string]file.Facts {
	var all []file.Node
	configured := policy.NodeAttributes(s.Config.Policy)
	for _, name := range mapkeys.Sorted(s.Nodes) {
		n := file.Node{Name: name, Attr: map[string]string{}}
		for _, a := range addresses[name] {
			if with, err := netip.ParseAddrPort(a); err == nil {
				a = with.Addr().String()
			}
			n.Addresses = append(n.Addresses, a)
		}
		maps.Copy(n.Attr, configured[name])
		maps.Copy(n.Attr, s.Nodes[name].Lasting)
		all = append(all, n)
	}
	out := map[string]file.Facts{}
	for _, n := range all {
		out[n.Name] = file.Facts{Node: n, Nodes: all}
	}
	return out
}

// configureFiles counts every new configuration as a change if a file follows resources, or is a template.
func (t *transition) configureFiles(specs []file.Spec) {
	old, d := t.s.Deliveries.Files, &t.s.Deliveries
	if d.Files = nil; len(specs) != len(old) {
		d.Index = t.s.Index
	}
	for _, spec := range specs {
		f := File{Spec: spec, Version: t.s.Config.Version}
		if i := slices.IndexFunc(old, func(o File) bool { return o.Path == spec.Path }); i >= 0 && sameJSON(old[i].Spec, spec) {
			f = old[i]
		}
		if d.Files = append(d.Files, f); f.Version == t.s.Config.Version || f.Template || len(f.On) > 0 {
			d.Index = t.s.Index
		}
	}
}

func sameFiles(c *SetConfig, is *State) bool {
	return slices.EqualFunc(c.Files, is.Deliveries.Files, func(a file.Spec, b File) bool { return sameJSON(a, b.Spec) })
}

// delivered takes a node's report.
//
// Invariant: only its present daemon is believed, and a report that was delayed does not replace a later one.
func (t *transition) delivered(c *Delivered) *Refusal {
	if n := t.s.Nodes[c.Node]; n == nil || n.Incarnation != c.Incarnation || c.Index < n.Receipt.Index {
		return refuse(Stale, "the daemon of node %s has restarted, or has sent a newer file report", c.Node)
	}
	if n := t.node(c.Node); !slices.Equal(n.Receipt.Faults, c.Faults) || !slices.Equal(n.Receipt.Unusable, c.Unusable) {
		t.touch("nodes") // placement avoids a node that lacks a file
	}
	t.node(c.Node).Receipt = c.Receipt
	return nil
}
