package callback

import (
	"context"
	"slices"
	"strings"
)

const waits = " [--wait[=SECONDS]]"

// pcsCommands are the commands of pcs by their names.
func pcsCommands() map[string]pcsCommand {
	all := map[string]pcsCommand{}
	add := func(names, syntax string, least, most int, do func(*pcsCall, context.Context) error) {
		for name := range strings.SplitSeq(names, ", ") {
			all[name] = pcsCommand{strings.TrimSpace(syntax), least, most, do}
		}
	}
	addClusterCommands(add)
	addResourceCommands(add)
	// Fence devices are resources.
	for verb := range strings.FieldsSeq("status config show enable disable cleanup refresh create update meta delete remove describe") {
		all["stonith "+verb] = all["resource "+verb]
	}
	all["stonith"] = all["resource"]
	add("stonith fence", "NODE [--off]", 1, 1, (*pcsCall).fenceNode)
	add("stonith confirm", "NODE", 1, 1, (*pcsCall).confirmNode)
	add("stonith history", "", 0, 0, (*pcsCall).fenceHistory)
	add("stonith history show", "[NODE]", 0, 1, (*pcsCall).fenceHistory)
	add("stonith history cleanup", "[NODE]", 0, 1, changes("fence", "cleanup"))
	add("stonith list", "", 0, 0, shows("ra", "list", "stonith"))
	return all
}

type addCommand func(names, syntax string, least, most int, do func(*pcsCall, context.Context) error)

func addClusterCommands(add addCommand) {
	add("status", "[--full] [--hide-inactive]", 0, 0, (*pcsCall).status)
	add("status xml", "", 0, 0, (*pcsCall).statusXML)
	add("status nodes", "", 0, 0, (*pcsCall).statusNodes)
	add("status cluster, cluster status", "", 0, 0, (*pcsCall).statusCluster)
	add("status quorum, quorum status", "", 0, 0, (*pcsCall).statusQuorum)
	add("status corosync", "", 0, 0, (*pcsCall).statusQuorum)
	add("cluster start", "[NODE…] [--all]"+waits, 0, -1, (*pcsCall).startCluster)
	add("cluster stop", "[NODE…] [--all]"+waits, 0, -1, (*pcsCall).stopCluster)
	add("cluster config, cluster config show", "--output-format=json", 0, 0, (*pcsCall).onlyJSON)
	add("constraint config", "--output-format=json [--all] [--full]", 0, 0, (*pcsCall).onlyJSON)
	add("cluster cib", "[FILE] [scope=SECTION] [--config]", 0, 2, (*pcsCall).cib)
	for verb, to := range map[string]setting{
		"standby": {"standby", "on"}, "unstandby": {"standby", "off"}, "maintenance": {"maintenance", "on"}, "unmaintenance": {"maintenance", "off"},
	} {
		names := "node " + verb
		if to.name == "standby" {
			names += ", cluster " + verb // as in pcs 0.9
		}
		add(names, "[NODE…] [--all]"+waits, 0, -1, func(p *pcsCall, ctx context.Context) error { return p.switchNodes(ctx, to) })
	}
	add("node attribute, node utilization", "[NODE [NAME=VALUE…]]", 0, -1, (*pcsCall).nodeValues)
	add("property", "", 0, 0, (*pcsCall).showProperties)
	add("property config, property show, property list", "[NAME…]", 0, -1, (*pcsCall).showProperties)
	add("property set", "NAME=VALUE…"+waits, 1, -1, (*pcsCall).changeProperties)
	add("property unset", "NAME…"+waits, 1, -1, (*pcsCall).changeProperties)
}

func addResourceCommands(add addCommand) {
	add("resource", "", 0, 0, (*pcsCall).resourceStatus)
	add("resource status, status resources", "[RESOURCE] [node=NODE] [--hide-inactive]", 0, 2, (*pcsCall).resourceStatus)
	add("resource config, resource show", "[RESOURCE…] [--full]", 0, -1, (*pcsCall).resourceConfig)
	add("resource enable", "RESOURCE…"+waits, 1, -1, (*pcsCall).enable)
	add("resource disable", "RESOURCE… [--safe]"+waits, 1, -1, (*pcsCall).disable)
	add("resource manage", "RESOURCE…", 1, -1, changes("resource", "manage"))
	add("resource unmanage", "RESOURCE…", 1, -1, changes("resource", "unmanage"))
	add("resource restart", "RESOURCE"+waits, 1, 2, (*pcsCall).restart)
	add("resource move", "RESOURCE [NODE] [lifetime=DURATION] [--promoted] [--master]"+waits, 1, 3, (*pcsCall).place)
	add("resource move-with-constraint, resource ban", "RESOURCE [NODE] [lifetime=DURATION] [--promoted] [--master]"+waits, 1, 3, (*pcsCall).place)
	add("resource clear", "RESOURCE [NODE] [--promoted] [--master]"+waits, 1, 2, (*pcsCall).clear)
	add("resource cleanup, resource refresh", "[RESOURCE] [node=NODE] [operation=NAME [interval=DURATION]] [--full]"+waits, 0, 4, (*pcsCall).cleanup)
	add("resource failcount", "", 0, 0, (*pcsCall).failCounts)
	add("resource failcount show", "[RESOURCE] [node=NODE]", 0, 2, (*pcsCall).failCounts)
	add("resource failcount reset", "[RESOURCE] [node=NODE]", 0, 2, (*pcsCall).cleanup)
	add("resource create", "NAME AGENT [NAME=VALUE…] [op …] [meta …] [clone|promotable …] [--group GROUP [--before|--after MEMBER]] [--disabled] [--no-default-ops] [--future]"+waits,
		2, -1, (*pcsCall).create)
	add("resource update", "RESOURCE [NAME=VALUE…] [op NAME NAME=VALUE…] [meta NAME=VALUE…]"+waits, 2, -1, (*pcsCall).update)
	add("resource meta", "RESOURCE NAME=VALUE…"+waits, 2, -1, (*pcsCall).update)
	add("resource clone, resource promotable", "RESOURCE [CLONE] [meta] [NAME=VALUE…]"+waits, 1, -1, (*pcsCall).clone)
	add("resource group add", "GROUP RESOURCE… [--before|--after MEMBER]"+waits, 2, -1, (*pcsCall).addToGroup)
	add("resource group remove, resource group delete, resource ungroup", "GROUP [RESOURCE…]"+waits, 1, -1, (*pcsCall).removeFromGroup)
	add("resource group list", "", 0, 0, (*pcsCall).listGroups)
	add("resource delete, resource remove", "RESOURCE…", 1, -1, (*pcsCall).remove)
	add("resource defaults, resource op defaults, resource defaults update, resource op defaults update", "[NAME=VALUE…]", 0, -1, (*pcsCall).defaults)
	add("resource describe", "AGENT", 1, 1, shows("ra", "info"))
	add("resource list", "[CLASS[:PROVIDER]]", 0, 1, shows("ra", "list"))
	for _, action := range []string{"start", "stop", "promote", "demote", "monitor"} {
		add("resource debug-"+action, "RESOURCE", 1, 1, shows("resource", "debug", action))
	}
}

// changes is a command that is this one of crm, followed by its words.
func changes(crm ...string) func(*pcsCall, context.Context) error {
	return func(p *pcsCall, ctx context.Context) error { return p.changeBy(ctx, slices.Concat(crm, p.words)...) }
}

// shows is the same for a command whose output is the answer.
func shows(crm ...string) func(*pcsCall, context.Context) error {
	return func(p *pcsCall, ctx context.Context) error { return p.showBy(ctx, slices.Concat(crm, p.words)...) }
}

// pcsReplaced says what takes the place of the commands that are not answered.
var pcsReplaced = map[string]string{
	"acl":                  "write acl blocks into the configuration: see 'crm access --help'",
	"alert":                "'crm configure alert' adds an alert, and 'crm alert test' tests it",
	"booth":                "booth is not supported: move tickets manually with 'crm ticket'",
	"client":               "no authentication is needed, because commands connect through this node's local socket",
	"cluster":              "see 'crm cluster --help'",
	"cluster auth":         "nodes join with a token: 'crm cluster token'",
	"cluster cib-push":     "use 'crm configure load replace FILE' to load a CIB",
	"cluster config":       "use 'crm cluster status' and 'crm configure show'",
	"cluster report":       "'crm report'",
	"cluster destroy":      "run 'crm cluster leave' on each node",
	"cluster disable":      "run 'systemctl disable holdfast' on each node",
	"cluster enable":       "run 'systemctl enable holdfast' on each node",
	"cluster node":         "to add a node, run 'crm cluster join' on it; to remove a node, run 'crm cluster remove NODE'",
	"cluster setup":        "run 'crm cluster init' on the first node, and 'crm cluster join' on the other nodes",
	"cluster verify":       "'crm configure verify'",
	"config":               "use 'crm configure show', 'crm cluster backup' and 'crm rollback'",
	"constraint":           "'crm configure location', 'colocation' and 'order' add constraints, and 'crm configure show type:location type:colocation type:order' shows them",
	"dr":                   "check each cluster separately with 'crm status'",
	"host":                 "nodes join with a token: 'crm cluster token'",
	"pcsd":                 "Holdfast has no pcsd; check its daemon with 'systemctl status holdfast'",
	"qdevice":              "a witness replaces qdevice: see 'crm witness --help'",
	"quorum":               "'crm cluster status' shows the votes; see also 'crm witness' and 'crm cluster recover'",
	"resource bundle":      "this version does not support bundles",
	"resource op":          "use 'crm configure monitor' to add a monitor, and 'crm configure set NAME.op.…' to change an operation",
	"resource relocate":    "'crm resource move NAME'",
	"resource unclone":     "'crm configure delete CLONE'",
	"resource utilization": "'crm resource utilization NAME set KEY VALUE'",
	"status pcsd":          "Holdfast has no pcsd; check its daemon with 'systemctl status holdfast'",
	"stonith level":        "'crm fence levels NODE' shows fencing levels, and 'crm configure fencing_topology' sets them",
	"stonith sbd":          "see 'crm sbd --help'",
	"tag":                  "'crm configure tag ID OBJECT…'",
}
