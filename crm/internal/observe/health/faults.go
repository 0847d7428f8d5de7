package health

import (
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/internal/fault"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/health/report"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
)

// slowDisk finds a write to this node's log that hangs.
func slowDisk(b *report.Builder) {
	if c := b.Cluster; c.DiskAge > 5000 {
		b.Warn(DiskSlow, "a write to the disk of %s has been pending for %.1f s", c.Self, float64(c.DiskAge)/1000).On(c.Self)
	}
}

// ownFaults finds what the answering node knows of itself. That is newer than its report in the log.
func ownFaults(b *report.Builder) {
	c := b.Cluster
	for _, f := range apitypes.Ailments(c) {
		switch f.Code {
		case fault.Stalled, fault.Stray, fault.AddressMissing: // these have checks of their own
		case fault.TableDamaged, fault.PortClosed, fault.StoreBroken, fault.StoreUnserved, fault.NoSpace, fault.InternalError, fault.PendingOff:
			warnOn(b, c.Self, f.Code, f.Text)
		default: // its text names the node or the link
			b.Found = append(b.Found, f)
		}
	}
	warnOn(b, c.Self, fault.StartsAtBoot, c.AtBoot...)
	if lacks := ownReport(b).Of(fault.Lacks...); len(lacks) > 0 && len(c.Unfit) > 0 {
		warnOfFaults(b, c.Self, lacks)
	} else {
		warnOn(b, c.Self, fault.CannotStart, c.Unfit...)
	}
	warnOfFaults(b, c.Self, ownReport(b).Of(fault.Hazards...))
	warnOfFaults(b, c.Self, ownReport(b).Of(fault.Strains...))
	warnOfFaults(b, c.Self, ownReport(b).Of(fault.PortUnopened, fault.ClockWrong, fault.SBDDiskLost, fault.CredentialExpiring, fault.StoreCertificate))
	warnOn(b, c.Self, fault.AlertsLost, c.LostAlerts...)
}

// ownReport is what the log has of this node's faults, with their subjects. Without quorum it may be out of date, and is empty.
func ownReport(b *report.Builder) fault.List {
	if n := b.State.Nodes[b.Cluster.Self]; b.Cluster.Quorum && n != nil && n.Phase == state.PhaseMember {
		return n.Faults()
	}
	return nil
}

// reportedFaults finds what the other members have reported of themselves, and the disks that are mounted outside the cluster.
func reportedFaults(b *report.Builder) {
	for _, name := range mapkeys.Sorted(b.State.Nodes) {
		n := b.State.Nodes[name]
		aside := n.MountedAside()
		for _, rsc := range mapkeys.Sorted(aside) {
			b.Warn(fault.MountedAside, "%s", decide.AsideText(rsc, name, aside[rsc])).About(rsc, name)
		}
		if name != b.Cluster.Self && n.Phase == state.PhaseMember {
			warnOfFaults(b, name, n.Faults())
		}
	}
}

// warnOn puts a node's name before sentences that speak of "here".
func warnOn(b *report.Builder, node string, code finding.Code, texts ...string) {
	for _, text := range texts {
		b.Warn(code, "%s: %s", node, text).On(node)
	}
}

func warnOfFaults(b *report.Builder, node string, faults fault.List) {
	for _, f := range faults.Findings() {
		b.Warn(f.Code, "%s: %s", node, f.Text).About(f.Resource, node)
	}
}

// brokenPaths leaves out the answering node, whose status shows the other member as away.
func brokenPaths(b *report.Builder) {
	for _, p := range BrokenPaths(b.State) {
		if p.Node != b.Cluster.Self {
			b.Warn(fault.Unheard, "%s", p).On(p.Node)
		}
	}
}

// brokenPath is a member that does not hear another one.
type brokenPath struct{ Node, DeafTo string }

func (p brokenPath) String() string {
	return p.Node + ": receives no heartbeats from " + p.DeafTo + ": repair the network between these nodes; otherwise one more node failure may break quorum"
}

// BrokenPaths are those that members report.
func BrokenPaths(s *state.State) []brokenPath {
	var out []brokenPath
	for _, name := range mapkeys.Sorted(s.Nodes) {
		if n := s.Nodes[name]; n.Phase == state.PhaseMember {
			for _, other := range n.Faults().Of(fault.Unheard).Objects() {
				out = append(out, brokenPath{name, other})
			}
		}
	}
	return out
}

// DescribeStrays returns a warning for each copy that runs on a node although the cluster did not
// start it there. remedies says, by primitive, how to stop the copy.
//
// Invariant: nobody is told to stop a copy unless the cluster monitors another one, and that one
// runs well. Otherwise this may be the only one.
func DescribeStrays(st *state.State, node string, remedies map[string]string) []string {
	var out []string
	for _, name := range mapkeys.Sorted(remedies) {
		if n := st.Nodes[node]; n != nil && !n.MayRun(name) {
			text, _ := describeStray(st, name, remedies[name])
			out = append(out, text)
		}
	}
	return out
}

func describeStray(st *state.State, name, remedy string) (text string, twice bool) {
	here := name + " runs here, where the cluster did not start it"
	there := lastKnownOn(st, name)
	if there == nil {
		return here + " and does not monitor it; no managed copy is running, and the cluster probes this node before starting one", false
	}
	maintenance := st.Settings.Nodes[there.Name].Maintenance
	switch {
	case there.Phase != state.PhaseMember:
		return fmt.Sprintf("%s; this may be the only copy, because its last node %s is offline; the cluster adopts it once %s is back or fenced", here, there.Name, there.Name), false
	case maintenance || st.Settings.Cluster.Maintenance || st.Unwatched[name]:
		end := "ending the maintenance or 'crm resource manage'"
		if st.Settings.Cluster.Maintenance {
			end = "'crm maintenance off'"
		} else if maintenance {
			end = "'crm node ready " + there.Name + "'"
		}
		return fmt.Sprintf("%s; it is unmanaged on %s, so this may be the only copy: check that no other copy runs; %s then adopts this copy", here, there.Name, end), false
	case !there.RunsWell(name) || changing(st, name):
		return fmt.Sprintf("%s; the managed copy on %s has failed or is changing state, so this may be the only working copy", here, there.Name), false
	}
	return fmt.Sprintf("%s runs on %s, but a second copy runs here outside the cluster's control: %s", name, there.Name, remedy), true
}

// strays finds the copies that the cluster did not start. It is critical if a resource is known to run twice.
func strays(b *report.Builder) {
	reported := len(ownReport(b).Of(fault.Stray)) > 0
	if !reported {
		warnOn(b, b.Cluster.Self, fault.Stray, b.Cluster.Strays...)
	}
	for _, f := range reportedStrays(b.State) {
		if b.State.Nodes[f.Node].Phase == state.PhaseMember && (reported || f.Node != b.Cluster.Self) {
			b.Found = append(b.Found, f)
		}
	}
}

func reportedStrays(st *state.State) (out finding.List) {
	for _, node := range mapkeys.Sorted(st.Nodes) {
		found := st.Nodes[node].Strays()
		for _, name := range mapkeys.Sorted(found) {
			text, twice := describeStray(st, name, found[name])
			out = append(out, finding.New(fault.Stray, criticalIf(twice), "%s: %s", node, text).About(name, node))
		}
	}
	return out
}

// FindsSecondCopy describes a copy that the probes of a refresh would find beside the one that serves, or is "".
func FindsSecondCopy(st *state.State, c *state.Cleanup) string {
	parts := state.Descendants(state.FindResource(st.Config.Policy, c.Resource))
	for _, f := range reportedStrays(st).At(finding.Critical) {
		if c.Forget && st.Nodes[f.Node].Phase == state.PhaseMember && (c.Resource == "" || parts[f.Resource]) && (c.Node == "" || c.Node == f.Node) {
			return f.Text
		}
	}
	return ""
}

// lastKnownOn returns the node on which a primitive may run by the cluster's history, or nil.
func lastKnownOn(st *state.State, name string) *state.Node {
	for _, node := range mapkeys.Sorted(st.Nodes) {
		if n := st.Nodes[node]; n.MayRun(name) || slices.ContainsFunc(n.Kept, func(k state.Kept) bool { return k.Resource == name }) {
			return n
		}
	}
	return nil
}

func changing(st *state.State, name string) bool {
	for _, op := range st.Pending {
		if op.Action.Resource == name && state.Changes(op.Action.Task) {
			return true
		}
	}
	return false
}

// SecondCopies describes the copies of a resource's parts that nodes report, or returns "".
func SecondCopies(st *state.State, resource string) string {
	parts := state.Descendants(state.FindResource(st.Config.Policy, resource))
	return strings.Join(slices.DeleteFunc(reportedStrays(st), func(f finding.Finding) bool { return !parts[f.Resource] }).Texts(), "; ")
}
