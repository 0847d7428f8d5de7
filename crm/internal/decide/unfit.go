package decide

import (
	"fmt"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/fault"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
)

// Unfit says that a resource is better off on another node than this one.
type Unfit struct {
	Node     string
	Resource string // a primitive
	Why      finding.Code
	Text     string
}

// The causes of unfitness that the history shows. The others are faults that nodes report.
const (
	Flaps          finding.Code = "flapping"
	PromotionFails finding.Code = "promotion-fails"
	Displaces      finding.Code = "displaces-on-trial"
	NotReached     finding.Code = "address-not-reached"
)

// Codes explains them.
var Codes = []finding.Explanation{
	{Code: NotReached, Meaning: "A node cannot ping an address in a resource's 'reaches' list. The resource moves if a node that reaches more addresses can run it. If no node reaches the address, nothing moves.", Remedy: "Check that node's network. If no node reaches the address, check that its machine is up and that no firewall drops ICMP echo."},
	{Code: reachUnproven, Meaning: "A node has not yet confirmed that it can ping an address in a resource's 'reaches' list. Until it does, the cluster does not move a healthy resource to that node.", Remedy: "Wait for the node's first ping results, or check that the address responds."},
	{Code: Flaps, Meaning: "A resource lost its network link or disk on a node three times in a row. The resource avoids that node for an hour, provided that another node can run it.", Remedy: "Repair the link or disk, then run 'crm resource cleanup'."},
	{Code: PromotionFails, Meaning: "A promotion failed three times on a node, so other nodes are preferred. If it has failed on all nodes, they are tried in turn.", Remedy: "Fix the cause, then run 'crm resource cleanup'."},
	{Code: Displaces, Meaning: "A new or changed resource has failed, and is not allowed to share a node with another resource. The cluster does not stop or move the other resource to make room for the failing resource.", Remedy: "Correct the resource. The restriction ends when the resource has run for a minute."},
}

// UnfitNodes lists which nodes are unfit for which resources, by node.
func UnfitNodes(s *state.State, now time.Time) (out []Unfit) {
	out = unusableFiles(s)
	for _, node := range mapkeys.Sorted(s.Nodes) {
		n := s.Nodes[node]
		for _, name := range failingPromotions(n) {
			out = append(out, Unfit{node, name, PromotionFails, passedOver(n, name).Text})
		}
		if n.Phase != state.PhaseMember {
			continue
		}
		out = append(out, lackingFiles(s, n)...)
		for _, f := range n.Faults() {
			switch f.Code {
			case fault.SecretMissing, fault.CannotStart:
				out = append(out, Unfit{node, f.Resource, f.Code, f.Resource + " would fail to start on " + node + ": " + f.Text})
			case fault.DropsClients, fault.ServesNobody:
				out = append(out, Unfit{node, f.Resource, f.Code, f.Resource + " would not work on " + node + ": " + f.Text})
			}
		}
		for _, name := range mapkeys.Sorted(n.Flaps) {
			if f := n.Flaps[name]; now.Before(f.Until()) {
				text := fmt.Sprintf("%s lost a prerequisite on %s %d times in a row: run 'crm resource cleanup %[1]s' to allow that node again", name, node, f.Losses)
				out = append(out, Unfit{node, name, Flaps, text})
			}
		}
	}
	return out
}

// Flapping says that a resource keeps losing what it needs on a node, such as its link.
type Flapping struct {
	Resource, Node string
	state.Flap
}

// noteFlapping lists what flaps, and has the plan made anew when such a node is trusted again.
func (d *Decision) noteFlapping(s *state.State, unfit []Unfit) {
	for _, u := range unfit {
		if u.Why != Flaps || state.FindResource(d.Input.Config, u.Resource) == nil {
			continue
		}
		f := Flapping{u.Resource, u.Node, s.Nodes[u.Node].Flaps[u.Resource]}
		d.Flapping = append(d.Flapping, f)
		if d.Plan.RecheckAt.IsZero() || f.Until().Before(d.Plan.RecheckAt) {
			d.Plan.RecheckAt = f.Until()
		}
	}
}
