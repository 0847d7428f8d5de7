package keepalived

import (
	"slices"

	"github.com/holdfast-ha/holdfast/crm/internal/migrate/importer/model"
)

var (
	commandEnd = model.Pattern(`;|&&|\|\|`)
	// daemonName matches keepalived as a unit, process, init script or PID file, and not its folder of scripts.
	daemonName = model.Pattern("(^|[\\s'\"(`]|init\\.d/|rc\\.d/|bin/)keepalived(@[\\w-]+)?(\\.service)?($|[\\s'\")`|>])|(keepalived|vrrp)[\\w-]*\\.pid")
	endingVerb = model.Pattern("(^|[\\s'\"(`/|])(stop|(try-|cond|reload-or-)?restart|(force-)?reload|p?kill|killall|killproc|--stop|--now)($|[\\s'\")`>])")
	nullSignal = model.Pattern(`\s(-0|-s\s*0|--signal[= ]0)\s`)
)

// endsKeepalived reports whether a command line stops, kills or restarts keepalived.
func endsKeepalived(line string) bool {
	return slices.ContainsFunc(commandEnd().Split(line, -1), func(command string) bool {
		return daemonName().MatchString(command) && endingVerb().MatchString(command) && !nullSignal().MatchString(command)
	})
}

// handOver reports a tracked or notify command that gives up the addresses by ending keepalived.
func (t *translator) handOver(s *statement, command string) {
	const finding = "%s: this command stops, kills or restarts keepalived. That no longer causes a failover: the node keeps the addresses. "
	switch {
	case !endsKeepalived(command):
	case s.is("script"):
		t.remark(s, "exit 1", finding+"Track the script without a weight, replace the keepalived command with the following, and import again:", s.keyword())
	default:
		t.remark(s, "crm resource ban GROUP NODE", finding+"Remove that command. If it handles a service failure, put the service into the group "+
			"as a resource, or track it. To fail over manually, run:", s.keyword())
	}
}
