package static

import (
	"regexp"
	"strings"
	"sync"

	"github.com/holdfast-ha/holdfast/policy"
)

// startsUnits finds the arguments of a systemctl that starts units which do not run.
var startsUnits = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`\bsystemctl(?:\s+-\S+)*\s+(?:start|restart|reload-or-restart|enable\s+--now)\s([^;&|\n]*)`)
})

// StartedBy returns the single-instance resources whose systemd units a shell command visibly starts.
func StartedBy(resources []policy.Resource, command string) (started []policy.Resource) {
	units := map[string]bool{}
	for _, found := range startsUnits().FindAllStringSubmatch(command, -1) {
		for unit := range strings.FieldsSeq(found[1]) {
			units[strings.TrimSuffix(strings.Trim(unit, `"'`), ".service")] = true
		}
	}
	if len(units) == 0 {
		return nil
	}
	for _, top := range resources {
		for _, r := range Primitives(top) {
			if top.Kind != policy.Clone && r.Class == "systemd" && units[strings.TrimSuffix(r.Type, ".service")] {
				started = append(started, r)
			}
		}
	}
	return started
}
