package repotest

import (
	"strconv"
	"strings"
	"testing"
)

// layers order the packages, the lowest first. A package is in the layer of the longest entry that contains it.
// docs/dev/architecture.md describes the layers, and docs/dev/packages.md is generated from this table.
var layers = []struct{ name, packages string }{
	{"libraries", "internal agents fencing membership policy examples"},
	{"vocabulary", "crm/internal/sites/protocol crm/internal/fleet/settings crm/internal/fleet/roll crm/internal/fleet/nodeset crm/internal/fleet/file crm/internal/jobs/jobstate crm/internal/jobs/schedule crm/internal/finding crm/internal/fault crm/internal/access crm/internal/node crm/internal/language crm/internal/service/track crm/internal/service/reach crm/internal/service/drbd crm/internal/store/settings crm/internal/store/share crm/internal/store/auth crm/internal/store/kv crm/internal/store/zkwire crm/internal/store/znode"},
	{"state and language", "crm/state crm/config crm/cib crm/render crm/advice"},
	{"acting", "crm/internal/access/audit crm/internal/fleet crm/internal/jobs crm/internal/store crm/internal/decide crm/control crm/executor crm/fencejob crm/internal/fencerace crm/internal/node/fenceloop crm/internal/node/lease crm/internal/node/standalone crm/alert crm/internal/service/lb crm/internal/change/precheck"},
	{"observing", "crm/internal/service/lb/lbhealth crm/internal/fleet/fleethealth crm/internal/jobs/jobhealth crm/internal/sites/sitehealth crm/internal/fleet/groups crm/internal/fleet/rollview crm/internal/jobs/jobview crm/internal/lookup crm/internal/apitypes crm/internal/node/backend crm/internal/observe crm/internal/service crm/internal/access/grant"},
	{"changing", "crm/internal/service/lb/lbops crm/internal/service/db/dbops crm/internal/fleet/fleetops crm/internal/fleet/rollrules crm/internal/jobs/jobops crm/internal/jobs/jobrules crm/internal/sites/siteops crm/internal/sites/siterules crm/sim crm/internal/fleet/roller crm/internal/change crm/internal/store/lock crm/internal/service/db/dbrules crm/internal/service/lb/lbrules crm/internal/service/track/trackrules"},
	{"API", "crm/api crm/internal/codes crm/internal/cmd/clicodes"},
	{"daemon and clients", "crm/internal/node/local crm/internal/service/lb/lbservice crm/internal/service/db/dbservice crm/internal/fleet/fleetservice crm/internal/jobs/jobservice crm/internal/sites/link crm/daemon crm/witness crm/internal/web crm/callback crm/internal/migrate crm/crmsh crm/shell crm/hosts crm/demo crm/internal/lab"},
	{"commands", "crm/internal/service/lb/lbcmd crm/internal/service/db/dbcmd crm/internal/fleet/filecmd crm/internal/fleet/remotecmd crm/internal/fleet/rollcmd crm/internal/jobs/jobcmd crm/internal/sites/sitecmd crm/internal/cmd crm/cli crm/internal/compat bench packaging"},
}

// layerOf is the index of a package's layer, or -1.
func layerOf(dir string) int {
	layer, longest := -1, 0
	for i, f := range layers {
		for pkg := range strings.FieldsSeq(f.packages) {
			if within(dir, pkg) && len(pkg) > longest {
				layer, longest = i, len(pkg)
			}
		}
	}
	return layer
}

func TestNoLayerImportsAHigherOne(t *testing.T) {
	for _, f := range sources(t) {
		own := layerOf(f.dir)
		if f.dir == "crm" { // main
			continue
		} else if own < 0 {
			t.Errorf("%s is in no layer", f.dir)
			continue
		}
		for _, imp := range f.ast.Imports {
			path, _ := strconv.Unquote(imp.Path.Value)
			if pkg, ok := strings.CutPrefix(path, module); ok && layerOf(pkg) > own {
				t.Errorf("%s (%s) imports %s (%s)", f.path, layers[own].name, pkg, layers[layerOf(pkg)].name)
			}
		}
	}
}
