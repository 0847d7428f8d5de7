package backend

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/internal/nearest"
	"github.com/holdfast-ha/holdfast/policy"
)

// UnknownName is the code of a request that names something which does not exist.
const UnknownName finding.Code = "no-such-object"

// Codes explains the findings of this package.
var Codes = []finding.Explanation{
	{Code: UnknownName, Meaning: "A command names a node, resource, server or alert that the cluster does not have.", Remedy: "Check the spelling; 'crm status' lists the names."},
}

// Unknown is the error for such a request. about has the name as its subject.
func Unknown(about finding.Finding, format string, args ...any) error {
	about.Code, about.Level, about.Text = UnknownName, finding.Refuse, fmt.Sprintf(format, args...)
	return apitypes.Refuse(apitypes.NoSuch, about)
}

// KnownNodes are the nodes that exist without a node block.
func KnownNodes(b Backend) []string {
	names := mapkeys.Sorted(b.State().Nodes)
	for _, m := range b.Cluster().Members {
		if !m.Witness {
			names = append(names, m.Name)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// NoNode is the error for an unknown node.
func NoNode(b Backend, name string) error {
	return Unknown(finding.Finding{Node: name}, "there is no node %s: the cluster knows %s", name, strings.Join(KnownNodes(b), ", "))
}

// NoResource is the error for an unknown resource.
func NoResource(st *state.State, name string) error {
	var names []string
	state.EachResource(st.Config.Policy, func(r *policy.Resource) { names = append(names, r.ID) })
	hint := ""
	if st.Nodes[name] != nil {
		hint = fmt.Sprintf(": that is a node; to stop a resource on that node, run 'crm resource ban RESOURCE %s'; to undo the ban, run 'crm resource clear RESOURCE %[1]s'", name)
	} else if near := nearest.Name(name, names); near != "" {
		hint = ": did you mean " + near + "?"
	}
	return Unknown(finding.Finding{Resource: name}, "there is no resource %s%s", name, hint)
}

// freshLimit is how long a read waits for this node to catch up.
const freshLimit = 2 * time.Second

// Fresh is the state with all that was acknowledged anywhere. Without a majority it is what this node has, and ok is false.
func Fresh(ctx context.Context, b Backend) (st *state.State, ok bool) {
	ctx, cancel := context.WithTimeout(ctx, freshLimit)
	defer cancel()
	err := b.Sync(ctx)
	return b.State(), err == nil
}
