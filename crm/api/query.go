package api

import (
	"net/http"
	"slices"
	"strings"
)

// dryRunRoutes change nothing when they are asked for a dry run.
var dryRunRoutes = []string{
	"/v1/nodes/{node}/{verb}", "/v1/resources/{rsc}/{verb}", "/v1/attribute", "/v1/fencing/{node}/cleanup",
	"/v1/cluster/maintenance", "/v1/cluster/recover", "/v1/cluster/restore", "/v1/plan", "/v1/validate",
	"/v1/virtual-servers/{rsc}/{server}/{verb}",
}

// checkQuery refuses a change with a query parameter that its route would ignore. A mistyped
// "dry_run" would otherwise carry the change out.
func checkQuery(r *http.Request) error {
	path, changes := strings.CutPrefix(r.Pattern, "POST ")
	if !changes {
		return nil
	}
	for _, name := range sortedKeys(r.URL.Query()) {
		switch name {
		case "force", "unasked", "all":
		case "dry-run":
			if !slices.Contains(dryRunRoutes, path) {
				return errorf(BadRequest, "%s has no dry run, and nothing was done; POST /v1/plan previews a configuration", r.Pattern)
			}
			if !dryRun(r) {
				return errorf(BadRequest, "dry-run needs a value, as in ?dry-run=1; nothing was done")
			}
		default:
			return errorf(BadRequest, "unknown query parameter %q, nothing was done: arguments go into the JSON body, and a dry run is ?dry-run=1", name)
		}
	}
	return nil
}
