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

const runsBut = "Runs with risks"

// titles are the headings of diagnostics. A code that has none gets that of its level.
var (
	titles = map[finding.Code]string{
		AgentRemark: runsBut, fault.StartsAtBoot: runsBut, CheckProgramMissing: runsBut, UnitActiveTwice: runsBut, UnitStopsSlowly: runsBut,
		AlertUndeliverable: runsBut, fault.NoWatchdog: runsBut, fault.Balancing: runsBut,
		JobUnstartable: "May not run", CheckFails: "The check fails now", ServersFail: "The check fails now", ScriptFails: "The script fails now",
		DiskAlias: "Two owners of a disk", UnitAlias: "Two owners of a unit", PortInUse: "The port is in use", FirewallDoubt: "Check the firewall",
		fault.FileNotPlaced: "File refused", FileReplaced: "File replaced", FileStays: "File stays",
	}
	levelTitles = map[finding.Level]string{finding.Warn: "May not run", finding.NeedsForce: "Cannot run", finding.Refuse: "Wrong parameter"}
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
		d := config.Diagnose(cmp.Or(titles[f.Code], levelTitles[found[i].Level]), f)
		if f.Code == AddressInUse && primitives[f.Resource].Type == vip.Type {
			d.Text = f.Text // do not suggest -F: the start makes the same test, and would fail
		}
		out = append(out, d)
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
	d.Title = cmp.Or(formerTitles[d.Title], d.Title)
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
	{Code: NodeNotAsked, Meaning: "A node was unreachable, too slow or not yet a member, so it is not known whether it could run the changed resources.", Remedy: "Run 'crm doctor' when the node is online."},
	{Code: AgentNotOnNode, Meaning: "A node lacks the agent or the unit of a resource. The change is refused if no node could run the resource.", Remedy: "Install the agent or unit, correct its name, or keep the resource off that node."},
	{Code: ParameterRejected, Meaning: "The agent reports that a parameter is invalid, regardless of the node.", Remedy: "Correct the parameter. This error cannot be overridden with -F."},
	{Code: ValidationFailed, Meaning: "The agent reports that a node lacks a prerequisite of a resource, such as a program, user, interface or device. This is only a warning if another node can run the resource, or if a resource that starts earlier may provide the prerequisite.", Remedy: "Fix the node or the parameter. Use -F if the prerequisite will exist when the resource starts."},
	{Code: AgentRemark, Meaning: "A node can run the resource, but its setup risks data loss or an outage, for example because the unit also starts at boot.", Remedy: "Follow the instructions in the message on each node that it lists."},
	{Code: AddressInUse, Meaning: "Another machine already uses the address that a resource would configure.", Remedy: "Choose a free address. If keepalived holds the address, run 'systemctl disable --now keepalived' on every node. Some software-defined networks answer ARP for reserved addresses themselves; there, set check-duplicate = false in the vip resource."},
	{Code: DiskAlias, Meaning: "Two resources refer to the same device by different names. If two machines mount it, its file system is destroyed.", Remedy: "Use the device in only one resource, or put both resources into one group. To transfer the device to another resource, keep the same device name, or stop the old resource first."},
	{Code: UnitAlias, Meaning: "Two resources refer to the same systemd unit by different names, so stopping one also stops the other.", Remedy: "Remove one of the two resources, so that only one resource manages the unit."},
	{Code: UnitStartsOther, Meaning: "The systemd unit of one resource also starts the unit or mount of a second resource (through Requires=, Wants=, BindsTo= or RequiresMountsFor=). If the cluster runs the second resource on another node, it becomes active on both nodes.", Remedy: "Put both resources into one group, or link them with order and colocation constraints."},
	{Code: UnitsConflict, Meaning: "Two systemd units conflict (Conflicts=), so starting either unit stops the other. No constraint prevents the cluster from placing both on the same node.", Remedy: "Keep the resources apart with a colocation constraint with the score -INFINITY."},
	{Code: UnitActiveTwice, Meaning: "The systemd unit of a new resource is already active on several nodes. The cluster will stop the unit on all of these nodes, and then start it on a single node.", Remedy: "First stop the unit on the nodes that should not run it, or make the resource a clone."},
	{Code: UnitStopsSlowly, Meaning: "On some nodes, the unit's stop timeout in systemd is longer than the resource's stop timeout. If the service hangs while stopping, the node is fenced before systemd kills the service.", Remedy: "Give the unit the same TimeoutStopSec on all nodes, and run 'systemctl daemon-reload'."},
	{Code: CheckFails, Meaning: "A new check fails on the node where its resource runs, so a healthy service would be restarted. If the same change also modifies other resources, this is only a warning.", Remedy: "Correct the check, or fix the service first."},
	{Code: CheckProgramMissing, Meaning: "The program, user or ca-file that a health check needs is missing on a node, so the check cannot run on that node.", Remedy: "Install the missing item on every node that may run the resource."},
	{Code: ScriptFails, Meaning: "A new or changed tracked script (a health test that affects placement) fails on a node that runs resources depending on its result. The change is refused if the script fails on every node and the change affects only scripts and virtual servers. Scripts with a timeout above 8 s are not tested in advance.", Remedy: "Correct the script, or first fix the service that it tests."},
	{Code: FileStays, Meaning: "A change or rollback removes a file block. The file stays on the nodes with its current content; the earlier version is not restored.", Remedy: "Remove or replace the file with 'crm run'. Each node keeps the original file under /var/lib/holdfast/replaced."},
	{Code: FileReplaced, Meaning: "A managed file will overwrite a file that was installed by a package or edited manually. The node keeps backups of the original file and of the most recently overwritten version.", Remedy: "Compare the files first with 'crm file diff' or 'crm get', and copy any changes that you need."},
	{Code: JobUnstartable, Meaning: "A user account, program or secret that a job needs is missing on a node. Runs assigned to that node move to another node. If no node meets the requirements, the run fails.", Remedy: "Install the missing items, or add the node to the job's 'avoids' list."},
	{Code: AlertUndeliverable, Meaning: "A secret or script that an alert needs is missing on a node. The alert cannot be sent while that node is the designated controller (DC).", Remedy: "Install the alert's secrets and script on every node."},
	{Code: ServersFail, Meaning: "Backend servers of a changed virtual server fail their checks from the director or a backup director. The change is refused if it would leave no healthy server, or fewer than the virtual server's quorum, unless it also changes a resource that may repair them. A failing sorry server causes only a warning.", Remedy: "Correct the check, the port or the server, or allow network access to the server."},
	{Code: PortInUse, Meaning: "Another program already listens on a port that the configuration uses. If a virtual server uses the port, new clients will reach the virtual server instead of that program. If the port is the metrics-port or health-port, Holdfast will bind it as soon as that program stops, and the program will then fail to restart.", Remedy: "Choose another port, move the program to another port, or make the program a backend server of the virtual server."},
	{Code: FirewallDoubt, Meaning: "A firewall rule may affect the traffic of a virtual server, or the rule could not be analyzed.", Remedy: "Review the named rule. No action is needed if it is intentional."},
}
