package ocf

import (
	"context"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/agents"
)

// AbsentPath finds a path among the parameters, defaults included, that does not exist here. One that
// the agent's reason names comes first.
func AbsentPath(params map[string]string, meta *agents.Metadata, reason string) string {
	values := slices.Collect(maps.Values(params))
	for _, p := range meta.Parameters {
		if _, given := params[p.Name]; !given {
			values = append(values, p.Default)
		}
	}
	slices.Sort(values)
	named := slices.DeleteFunc(slices.Clone(values), func(v string) bool { return !strings.Contains(reason, v) })
	for _, v := range append(named, values...) {
		if filepath.IsAbs(v) {
			if _, err := os.Stat(v); errors.Is(err, fs.ErrNotExist) {
				return v
			}
		}
	}
	return ""
}

// lackOfThisNode turns "not configured", after which no node may run a resource, into "not
// installed" where a file is missing here that others may have: agents such as redis call both so.
func (a *Agent) lackOfThisNode(ctx context.Context, req agents.Request, r agents.Result) agents.Result {
	if r.Status != agents.Done || r.Code != agents.ErrConfigured || req.Action != agents.Start && req.Action != agents.Monitor {
		return r
	}
	meta, err := a.Metadata(ctx, req.Agent)
	if err != nil {
		return r
	}
	if path := AbsentPath(req.Params, meta, r.Reason); path != "" {
		r.Code, r.Reason = agents.ErrInstalled, r.Reason+" ("+path+" does not exist on this node)"
	}
	return r
}
