package health

import (
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
)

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
		return here + " and does not monitor it; the cluster runs it nowhere, and probes here before it starts it", false
	}
	maintenance := st.Settings.Nodes[there.Name].Maintenance
	switch {
	case there.Phase != state.PhaseMember:
		return fmt.Sprintf("%s; %s had it last and is away, so this may be the only copy: the cluster takes it over once %s is back or fenced", here, there.Name, there.Name), false
	case maintenance || st.Settings.Cluster.Maintenance || st.Unwatched[name]:
		end := "ending the maintenance or 'crm resource manage'"
		if st.Settings.Cluster.Maintenance {
			end = "'crm maintenance off'"
		} else if maintenance {
			end = "'crm node ready " + there.Name + "'"
		}
		return fmt.Sprintf("%s; it is left alone on %s, so this may be the only copy: make sure that it runs only once, then %s lets the cluster take it over", here, there.Name, end), false
	case !there.RunsWell(name) || changing(st, name):
		return fmt.Sprintf("%s; it has failed or is being changed on %s, so this may be the only copy that works", here, there.Name), false
	}
	return fmt.Sprintf("%s runs on %s, and here too, where the cluster did not start it: %s", name, there.Name, remedy), true
}

// ofStrays finds the resources that are known to run twice.
func ofStrays(st *state.State) (out []apitypes.Finding) {
	for _, node := range mapkeys.Sorted(st.Nodes) {
		n := st.Nodes[node]
		found := n.Strays()
		for _, name := range mapkeys.Sorted(found) {
			if text, twice := describeStray(st, name, found[name]); n.Phase == state.PhaseMember && !n.MayRun(name) && twice {
				out = append(out, apitypes.Finding{Kind: apitypes.FindingOther, Critical: true, Text: node + ": " + text, Node: node, Resource: name})
			}
		}
	}
	return out
}

// FindsSecondCopy describes a copy that the probes of a refresh would find beside the one that serves, or is "".
func FindsSecondCopy(st *state.State, c *state.Cleanup) string {
	parts := state.Descendants(state.FindResource(st.Config.Policy, c.Resource))
	for _, f := range ofStrays(st) {
		if c.Forget && (c.Resource == "" || parts[f.Resource]) && (c.Node == "" || c.Node == f.Node) {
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
	var out []string
	for _, node := range mapkeys.Sorted(st.Nodes) {
		found := st.Nodes[node].Strays()
		for _, name := range mapkeys.Sorted(found) {
			if parts[name] {
				text, _ := describeStray(st, name, found[name])
				out = append(out, node+": "+text)
			}
		}
	}
	return strings.Join(out, "; ")
}
