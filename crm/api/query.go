package api

import (
	"net/http"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
)

// checkQuery refuses a change with a query parameter that its route would ignore. A mistyped
// "dry_run" would otherwise carry the change out.
func checkQuery(r *http.Request, hasDryRun bool) error {
	if !strings.HasPrefix(r.Pattern, "POST ") {
		return nil
	}
	for _, name := range mapkeys.Sorted(r.URL.Query()) {
		switch name {
		case "force", "unasked", "all", "prune":
		case "dry-run":
			if !hasDryRun {
				return apitypes.Errorf(apitypes.BadRequest, "%s has no dry run, and nothing was done; POST /v1/plan previews a configuration", r.Pattern)
			}
			if !dryRun(r) {
				return apitypes.Errorf(apitypes.BadRequest, "dry-run needs a value, as in ?dry-run=1; nothing was done")
			}
		default:
			return apitypes.Errorf(apitypes.BadRequest, "unknown query parameter %q, nothing was done: arguments go into the JSON body, and a dry run is ?dry-run=1", name)
		}
	}
	return nil
}
