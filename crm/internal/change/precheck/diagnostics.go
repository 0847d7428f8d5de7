package precheck

import (
	"cmp"
	"maps"
	"slices"

	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/fault"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/policy"
)

// Strictness says which findings refuse a configuration.
type Strictness struct {
	Force   bool // only what could never run anywhere
	Lenient bool // none: the cluster has had this configuration before
}

const runsBut = "Runs, but"

// titles are the headings of diagnostics. A code that has none gets that of its level.
var (
	titles = map[finding.Code]string{
		AgentRemark: runsBut, fault.StartsAtBoot: runsBut, CheckProgramMissing: runsBut, UnitActiveTwice: runsBut, UnitStopsSlowly: runsBut,
		AlertUndeliverable: runsBut, fault.NoWatchdog: runsBut, fault.Balancing: runsBut,
		JobUnstartable: "May not run", CheckFails: "The check fails now", ServersFail: "The check fails now", ScriptFails: "The script fails now",
		DiskAlias: "Two owners of a disk", UnitAlias: "Two owners of a unit", PortInUse: "The port is in use", FirewallDoubt: "Check the firewall",
		fault.FileNotPlaced: "File refused", FileReplaced: "File replaced", FileStays: "File stays",
	}
	levelTitles = map[finding.Level]string{finding.Warn: "May not run", finding.NeedsForce: "Can not run", finding.Refuse: "Wrong parameter"}
)

// Diagnostics weighs findings, and puts them at the lines that they are about.
func Diagnostics(set config.Set, dec *config.Decoded, found finding.List, strict Strictness) (out config.Diagnostics) {
	var before finding.List
	if strict.Lenient {
		before = found
	}
	primitives := map[string]policy.Resource{}
	for _, top := range dec.Policy.Resources {
		for _, r := range static.Primitives(top) {
			primitives[r.ID] = r
		}
	}
	for i, f := range finding.Weigh(before, found, strict.Force) {
		f.At = cmp.Or(f.At, static.ParamPos(primitives[f.Resource], f.Object))
		if at := slices.IndexFunc(dec.Alerts, func(a config.Alert) bool { return a.Name == f.Object }); at >= 0 && f.Code == AlertUndeliverable {
			f.At = dec.Alerts[at].Pos
		}
		out = append(out, config.Diagnose(cmp.Or(titles[f.Code], levelTitles[found[i].Level]), f))
	}
	return config.Locate(set, out)
}

// FromNodes reports whether a diagnostic is what nodes said.
func FromNodes(d config.Diagnostic) bool {
	return slices.Contains(sharedCodes, d.Code) || slices.ContainsFunc(Codes, func(e finding.Explanation) bool { return has(d, e.Code) })
}

// IsDoubt reports whether a diagnostic of the nodes names something that need not be a fault.
func IsDoubt(d config.Diagnostic) bool { return has(d, FirewallDoubt) }

// has reports whether a diagnostic has a code. A daemon of the releases sends only the heading.
func has(d config.Diagnostic, code finding.Code) bool {
	if d.Code != "" {
		return d.Code == code
	}
	return d.Title != "" && d.Title == titles[code] || code == ValidationFailed && slices.Contains(slices.Collect(maps.Values(levelTitles)), d.Title)
}

// The codes of what nodes say to a change.
const (
	NodeNotAsked        finding.Code = "node-not-asked"
	AgentNotOnNode      finding.Code = "agent-not-on-node"
	ParameterRejected   finding.Code = "parameter-rejected"
	ValidationFailed    finding.Code = "validation-failed"
	AgentRemark         finding.Code = fault.AgentRemark
	AddressInUse        finding.Code = "address-in-use"
	DiskAlias           finding.Code = "disk-alias"
	UnitAlias           finding.Code = "unit-alias"
	UnitStartsOther     finding.Code = fault.UnitStartsOther
	UnitsConflict       finding.Code = fault.UnitsConflict
	UnitActiveTwice     finding.Code = "unit-active-twice"
	UnitStopsSlowly     finding.Code = "unit-stops-slowly"
	CheckFails          finding.Code = "new-check-fails"
	CheckProgramMissing finding.Code = fault.CheckProgramMissing
	ScriptFails         finding.Code = "new-script-fails"
	FileStays           finding.Code = "file-stays"
	FileReplaced        finding.Code = "file-replaced"
	JobUnstartable      finding.Code = "job-unstartable"
	AlertUndeliverable  finding.Code = fault.AlertUndeliverable
	ServersFail         finding.Code = "new-servers-fail"
	PortInUse           finding.Code = "port-in-use"
	FirewallDoubt       finding.Code = "firewall-doubt"
)

// sharedCodes are those that nodes also report of themselves.
var sharedCodes = []finding.Code{fault.FileNotPlaced, fault.SecretMissing, fault.NoWatchdog, fault.StartsAtBoot, fault.Balancing}

// Codes explains the others.
var Codes = []finding.Explanation{
	{Code: NodeNotAsked, Meaning: "A node was silent, too slow or not yet a member, so it is not known whether it could run the changed resources.", Remedy: "Run 'crm doctor' when the node is online."},
	{Code: AgentNotOnNode, Meaning: "A node lacks the agent or the unit of a resource. The change is refused if no node could run the resource.", Remedy: "Install it, correct its name, or keep the resource off that node."},
	{Code: ParameterRejected, Meaning: "The agent says that a parameter is wrong on any node.", Remedy: "Correct the parameter; -F does not help."},
	{Code: ValidationFailed, Meaning: "The agent says that a node lacks something for a resource, such as a program, user, interface or device. That is only a warning if another node can run it, or if a resource that starts earlier may bring it.", Remedy: "Mend the node or the parameter. Use -F if it will be there by the start."},
	{Code: AgentRemark, Meaning: "A node could run the resource, but something there may cost data or a service, such as a unit that also starts at boot.", Remedy: "Do what the message says on the named nodes."},
	{Code: AddressInUse, Meaning: "Another machine has the address that a resource is to bring.", Remedy: "Take a free address. If keepalived has it, run 'systemctl disable --now keepalived' on every node."},
	{Code: DiskAlias, Meaning: "Two resources name one device differently. If two machines mount it, its file system is destroyed.", Remedy: "Give the device to one resource, or put both into one group. To hand it over, use the same name or stop the former owner first."},
	{Code: UnitAlias, Meaning: "Two resources name one systemd unit differently, so the stop of one stops the other.", Remedy: "Keep one resource for the unit."},
	{Code: UnitStartsOther, Meaning: "A unit also starts the unit or mount of another resource (by Requires=, Wants=, BindsTo= or RequiresMountsFor=), which may run on another node.", Remedy: "Put both into one group, or tie them with an order and a colocation."},
	{Code: UnitsConflict, Meaning: "Two units stop each other (Conflicts=), and may run on the same node.", Remedy: "Keep them apart by a colocation with the score -INFINITY."},
	{Code: UnitActiveTwice, Meaning: "The unit of a new resource is active on several nodes. The cluster stops it on all of them, and then starts it on one.", Remedy: "First stop it on the nodes that shall not have it, or make it a clone."},
	{Code: UnitStopsSlowly, Meaning: "On some nodes systemd waits longer for a unit than the resource's stop timeout, so a hung service gets the node fenced.", Remedy: "Give the unit the same TimeoutStopSec on all nodes, and run 'systemctl daemon-reload'."},
	{Code: CheckFails, Meaning: "A new check fails where its resource runs, so a healthy service would be restarted. That is only a warning if other resources change too.", Remedy: "Correct the check, or mend the service first."},
	{Code: CheckProgramMissing, Meaning: "A node lacks the program, user or ca-file of a check. The service would go unchecked there.", Remedy: "Install it on every node that may run the resource."},
	{Code: ScriptFails, Meaning: "A new or changed tracked script fails where the resources that go by it run. It is tried if its timeout is at most 8 s. The change is refused if it passes on no node, and only scripts and virtual servers change.", Remedy: "Correct the script, or mend what it tests first."},
	{Code: FileStays, Meaning: "A file block is removed, also by a rollback. The file stays on the nodes with its present content, and nothing puts an earlier one back.", Remedy: "Remove or replace it with 'crm run'. Each node has the file from before the block below /var/lib/holdfast/replaced."},
	{Code: FileReplaced, Meaning: "A file of the configuration replaces one that came with a package or was changed by hand. The node keeps the first and the last such file of each path.", Remedy: "Compare them first, with 'crm file diff' or 'crm get', and carry over what matters."},
	{Code: JobUnstartable, Meaning: "A node lacks the user, the program or a secret of a job. A run that comes there goes on to another node, and fails if none has them.", Remedy: "Install them, or add the node to the job's avoids."},
	{Code: AlertUndeliverable, Meaning: "A node lacks a secret or the script of an alert, so alerts are lost while that node is the DC.", Remedy: "Install them on every node."},
	{Code: ServersFail, Meaning: "Servers of a changed virtual server do not pass from its director or a backup. The change is refused if it would leave no good server, or lose the quorum.", Remedy: "Correct the check, the port or the server, or open the way to it."},
	{Code: PortInUse, Meaning: "A program listens on a port that a virtual server would take, and would get no new clients. Or the daemon would take the port, as metrics-port or health-port, when the program stops.", Remedy: "Choose another port, move the program, or make it one of the servers."},
	{Code: FirewallDoubt, Meaning: "A firewall rule may affect a virtual server, perhaps on purpose, or could not be judged.", Remedy: "Read the named rule. Nothing needs doing if it is meant."},
}
