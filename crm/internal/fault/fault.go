// Package fault defines the problems that a node detects in itself and publishes through the replicated log.
//
// Resource placement, health reports and the history use a fault's code and subject. Its text is only for
// display. The package performs no I/O.
package fault

import (
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/internal/lists"
)

// Fault is a problem that a node has detected in itself. It is stored in the log, so it omits values that change often.
type Fault struct {
	Code     finding.Code `json:"code"`
	Resource string       `json:"resource,omitempty"` // the primitive that it concerns
	Object   string       `json:"object,omitempty"`   // see the code
	Text     string       `json:"text,omitempty"`
}

// ScanInterval is the time between a node's scans for [Stray] and [MountedAside].
const ScanInterval = 5 * time.Second

// Faults about a resource.
const (
	SecretMissing finding.Code = "secret-missing"
	CannotStart   finding.Code = "cannot-start"
	FenceLogin    finding.Code = "fence-login-fails"
	Balancing     finding.Code = "balancing-impaired" // Resource may be empty
	DropsClients  finding.Code = "clients-dropped"
	ServesNobody  finding.Code = "all-clients-dropped"
	SilentServer  finding.Code = "server-silent" // Object is its address and port
	Stray         finding.Code = "stray-copy"    // Text says how to stop the copy
	MountedAside  finding.Code = "mounted-aside" // Object is the directory, or the program that uses the disk
)

// Faults that keep nothing from starting, and may do harm after a failover. Package precheck explains them.
const (
	AgentRemark         finding.Code = "agent-remark"
	CheckProgramMissing finding.Code = "check-program-missing"
	AlertUndeliverable  finding.Code = "alert-undeliverable" // Object is the alert
	UnitStartsOther     finding.Code = "unit-starts-other"
	UnitsConflict       finding.Code = "units-conflict"
)

// Faults of the node and its links.
const (
	StartsAtBoot   finding.Code = "starts-at-boot"
	StateGone      finding.Code = "state-folder-gone"
	NoWatchdog     finding.Code = "watchdog-unusable"
	SBDDiskLost    finding.Code = "sbd-disk-lost" // Object is its path
	AddressMissing finding.Code = "own-address-missing"
	TableDamaged   finding.Code = "table-damaged"
	PortClosed     finding.Code = "cluster-port-closed"
	PortUnopened   finding.Code = "port-not-opened" // Object is the argument of the cluster block
	AlertsLost     finding.Code = "alerts-lost"
	DiskFull       finding.Code = "disk-nearly-full"
	NoSpace        finding.Code = "disk-full"
	ClockWrong     finding.Code = "clock-wrong"
	DiskFilling    finding.Code = "disk-filling"     // Object is the mount point
	Pressure       finding.Code = "lasting-pressure" // Object is the metric
	Other          finding.Code = "node-fault"
	LinkDown       finding.Code = "link-down" // Object is the link and the member, as "1:n2"
	LinkDegraded   finding.Code = "link-degraded"
	Stalled        finding.Code = "log-stalled"
	Unheard        finding.Code = "member-unheard" // Object is the member
)

// Faults of the applications' store on the node.
const (
	StoreBroken   finding.Code = "store-broken"
	StoreUnserved finding.Code = "store-not-listening" // Object is the address
)

// StoreCertificate reports a file of the etcd block that cannot be loaded. Object is its path. The code needs log format 10.
const StoreCertificate finding.Code = "store-certificate-unusable"

// CredentialExpiring reports a certificate or token in use that expires soon. Object is its ID. The code needs log format 10.
const CredentialExpiring finding.Code = "credential-expiring"

// PendingOff reports an abandoned fencing that a device may still carry out. Object is its target. The code needs log format 11.
const PendingOff finding.Code = "power-off-pending"

// InternalError reports a panic that the daemon has survived. The code needs log format 11.
const InternalError finding.Code = "internal-error"

// Faults of files and secrets. Object is the path, or the secret's name.
const (
	FileNotPlaced    finding.Code = "file-not-placed"
	FileChanged      finding.Code = "file-changed"
	ThenFailed       finding.Code = "file-then-failed"
	SecretNotCarried finding.Code = "secret-not-carried"
)

// DeliveryCodes explains them.
var DeliveryCodes = []finding.Explanation{
	{Code: FileNotPlaced, Meaning: "A managed file cannot be written on a node, or fails validation there. If this is detected while a configuration is being applied, the change is refused. If it is detected later, the node keeps its old file, and the resources in the file's 'on' list start on another node if possible.", Remedy: "Fix the file or the node. The node retries every minute, and when you run 'crm file status'."},
	{Code: FileChanged, Meaning: "A managed file was modified on a node outside the cluster's control. The next update of the file overwrites the modification, and saves a backup on that node.", Remedy: "View the change with 'crm file diff'. Adopt it with 'crm file take', or undo it with 'crm file repair'."},
	{Code: ThenFailed, Meaning: "A new file was installed, but its 'then' command failed. The service may still use the old version.", Remedy: "Fix the cause; 'crm file repair' runs the command again."},
	{Code: SecretNotCarried, Meaning: "A node has not received the current value of a secret, and keeps using the previous value.", Remedy: "Start a node that has the current value, or run 'crm secret set' again."},
}

// Groups of codes, for [List.Of].
var (
	// Lacks are the faults for which a start on the node would fail.
	Lacks = []finding.Code{SecretMissing, CannotStart, FenceLogin}
	// Objections are the faults that keep the node's kernel from balancing as configured.
	Objections = []finding.Code{Balancing, DropsClients, ServesNobody}
	// Hazards are the faults with which a resource starts, and is not safe.
	Hazards = []finding.Code{AgentRemark, CheckProgramMissing, AlertUndeliverable, UnitStartsOther, UnitsConflict}
	// Strains are what the node's own figures show.
	Strains = []finding.Code{DiskFilling, Pressure}
	// Ailments are the faults whose text is a whole warning.
	Ailments = append([]finding.Code{StartsAtBoot, StateGone, NoWatchdog, SBDDiskLost, AddressMissing, TableDamaged, PortClosed, PortUnopened, AlertsLost, DiskFull, NoSpace, ClockWrong, DiskFilling, Pressure, StoreBroken, StoreUnserved, StoreCertificate, CredentialExpiring, InternalError, PendingOff, Other}, Hazards...)
)

// Codes explains them.
var Codes = []finding.Explanation{
	{Code: CredentialExpiring, Meaning: "A client certificate, bearer token or HTTPS server certificate that is in use expires soon or has expired. Its clients lose access to the API and the store.", Remedy: "Give the client a new credential from 'crm access issue' or 'crm access token'. If the old one is no longer needed, run 'crm access revoke' or 'crm access sign-out'."},
	{Code: PendingOff, Meaning: "A node began to fence its peer, and the contact returned before the device had answered. A device cannot recall a request, so the peer may still lose power.", Remedy: "Wait before you move services to the peer. The finding clears after one head start."},
	{Code: InternalError, Meaning: "A part of a node's daemon has failed because of a bug. Resources keep running, and the daemon retries the failed task. The finding clears an hour after the last failure.", Remedy: "Undo the change that preceded the failure, or install a corrected version. Report the bug with 'crm report'; the daemon's log has the stack trace."},
	{Code: SecretMissing, Meaning: "A node lacks a secret that a resource needs. The resource starts on another node if possible.", Remedy: "Run 'crm secret set NAME', or put its file into /var/lib/holdfast/secrets on that node."},
	{Code: CannotStart, Meaning: "A node has detected that a resource would fail to start there, for example because its unit is masked, or a program, user, device or mount point is missing. The resource starts on another node if possible.", Remedy: "Fix the problem in the message. The node detects the fix within 15 seconds, and retries any start that failed because of the problem."},
	{Code: FenceLogin, Meaning: "The secret of a fence device was changed on a node, and the device now rejects that node's requests. The node cannot use the device for fencing.", Remedy: "Correct the secret on that node, then run 'crm fence test'."},
	{Code: Balancing, Meaning: "A firewall rule or kernel setting on a node would block the clients of a floating address, or prevents load balancing from working as configured.", Remedy: "Change the rule or setting that the message names."},
	{Code: DropsClients, Meaning: "Client connections would hang if a virtual server ran on this node. The cluster moves a virtual server to this node only if no other node can run it. A virtual server that is already on this node is not moved.", Remedy: "Change the rule or setting that the message names."},
	{Code: ServesNobody, Meaning: "A node drops all client traffic of a virtual server. The virtual server moves if another node can run it.", Remedy: "Change the rule or setting that the message names."},
	{Code: SilentServer, Meaning: "A backend server does not respond to any of the client connections that the load balancer forwards to it.", Remedy: "Check the server's route back to the clients, and the director's firewall."},
	{Code: Stray, Meaning: "A resource runs on a node where the cluster did not start it. The cluster does not stop that copy.", Remedy: "Stop the copy with the command that the status shows."},
	{Code: MountedAside, Meaning: "A resource's disk is being used outside the cluster's control on one of the nodes, so the resource cannot start on any node.", Remedy: "Unmount the disk on that node, or wait for the program that uses it to exit."},
	{Code: StartsAtBoot, Meaning: "A systemd unit, an fstab entry or keepalived would start a second copy of a resource when the node boots, outside the cluster's control.", Remedy: "Disable the unit, or remove the line from fstab."},
	{Code: StateGone, Meaning: "A node's keys or cluster log are missing from its disk. If the daemon on that node stops, it will not be able to start again.", Remedy: "Run 'crm cluster leave' on that node, then join it again."},
	{Code: NoWatchdog, Meaning: "A node cannot use the watchdog that the configuration asks for.", Remedy: "Load the watchdog's driver, set software = true on the watchdog fence device, or stop the program that holds the device."},
	{Code: SBDDiskLost, Meaning: "A node cannot read its slot on an SBD disk. The node resets itself if it loses both quorum and access to a majority of the SBD disks.", Remedy: "Restore that node's access to the disk. To see the error, run 'journalctl -u holdfast' on that node."},
	{Code: TableDamaged, Meaning: "A virtual server's load-balancing table in the kernel was changed outside the cluster. The cluster does not repair the table during maintenance.", Remedy: "End the maintenance."},
	{Code: AddressMissing, Meaning: "No network interface of a member's machine has the address at which the other members expect it.", Remedy: "Add the address to an interface, or change it with 'crm cluster address'. Without quorum, stop the daemons and run 'crm cluster renumber' on each member."},
	{Code: PortClosed, Meaning: "A firewall drops connections to the cluster's port.", Remedy: "Open the port for TCP and UDP between all nodes."},
	{Code: PortUnopened, Meaning: "A node cannot open the health-port or the metrics-port, usually because another program is using the port. If that program stops, Holdfast binds the port, and the program will then fail to restart.", Remedy: "Configure another port, or stop the other program."},
	{Code: AlertsLost, Meaning: "Alerts could not be delivered to a recipient.", Remedy: "Check the alert's recipient. The message shows the last delivery error."},
	{Code: DiskFull, Meaning: "The disk under a node's state directory is nearly full.", Remedy: "Free up space on that disk."},
	{Code: NoSpace, Meaning: "The disk that holds a node's state directory is full. The node uses reserved space to keep managing resources, but starts no jobs and refuses writes that add data to the coordination store. If the disks of half of the nodes are full, all nodes refuse such writes.", Remedy: "Free at least 100 MB on that disk. Do not remove files from the state directory."},
	{Code: ClockWrong, Meaning: "A node's clock differs significantly from the clocks of the other nodes. Event timestamps, time-based rules and moves are not affected, but relative times, such as ages and --since, are wrong on that node.", Remedy: "Repair the time synchronization of that node."},
	{Code: StoreBroken, Meaning: "A node cannot read or apply an entry or a snapshot of the coordination store. It serves no store clients and does not compact its log. Resources are managed as before.", Remedy: "Point clients to other nodes. Install the same version as on the other nodes; if the fault persists, remove the node from the cluster and join it again."},
	{Code: StoreCertificate, Meaning: "A node cannot load the cert-file, key-file or client-ca-file of the etcd block. The node keeps using the last valid version until its daemon restarts. Without such a version, clients cannot connect to tls-port.", Remedy: "Install a valid PEM file, and check that the key matches the certificate. The node reloads the files automatically."},
	{Code: StoreUnserved, Meaning: "A node cannot listen on an address in the coordination block, usually because etcd still runs there. Applications get no response, or reach the other program.", Remedy: "Stop the other program, or change the address. The node retries every 5 seconds."},
	{Code: DiskFilling, Meaning: "A file system's space or inode usage has exceeded disk-warning (default 90%) for a minute. While this lasts, the node has the attribute holdfast-disk-filling.", Remedy: "Free up space; 'crm top NODE' lists the disks. If the usage is expected, raise disk-warning in the cluster block."},
	{Code: Pressure, Meaning: "CPU, memory or I/O pressure on a node has exceeded pressure-warning (default 50%) for ten minutes. While this lasts, the node has the attribute holdfast-cpu-pressure, holdfast-memory-pressure or holdfast-io-pressure.", Remedy: "Find the cause with 'crm top NODE', and move or limit it. If the load is expected, raise pressure-warning in the cluster block."},
	{Code: Other, Meaning: "A node reports a fault that has no specific finding code, because some nodes run an older version that does not support these codes.", Remedy: "Follow the instructions in the message."},
	{Code: LinkDown, Meaning: "A link to a member is down, while another one still works.", Remedy: "Check the link's cables, switches and interfaces before another link fails."},
	{Code: LinkDegraded, Meaning: "A link to a member loses heartbeats or is slow, so other links are preferred.", Remedy: "Check the link's cables, switches and load."},
	{Code: Stalled, Meaning: "A node sends heartbeats but does not replicate the cluster log, so resources that fail on that node are not recovered. The node is fenced if the other nodes have quorum without it.", Remedy: "Check that every node accepts new TCP connections to the cluster's port, and that their disks work."},
	{Code: Unheard, Meaning: "A voter receives no heartbeats from another voter on any link. If a third node fails, the cluster may lose quorum.", Remedy: "Repair the network between the two nodes."},
}

// List is the faults of one node.
type List []Fault

// Of returns the faults with these codes.
func (l List) Of(codes ...finding.Code) List {
	return lists.Filter(l, func(f Fault) bool { return slices.Contains(codes, f.Code) })
}

// About returns the faults that concern a primitive.
func (l List) About(resource string) List {
	return slices.DeleteFunc(slices.Clone(l), func(f Fault) bool { return f.Resource != resource })
}

// Objects returns the object of each fault.
func (l List) Objects() []string {
	return lists.Map(l, func(f Fault) string { return f.Object })
}

// Findings tells of the [Lacks], with one finding for each cause, and of the [Ailments].
func (l List) Findings() (out finding.List) {
	for _, same := range l.Of(slices.Concat(Lacks, Ailments)...).byText() {
		f := finding.Finding{Code: same[0].Code, Level: finding.Warn, Text: same[0].Text}
		if slices.Contains(Lacks, f.Code) {
			f.Text = CouldNotRun(same.resources(Lacks...), f.Text)
		}
		if len(same) == 1 {
			f.Resource = same[0].Resource
		}
		out = append(out, f)
	}
	return out
}

// Sentences are the texts of the [List.Findings].
func (l List) Sentences() []string { return l.Findings().Texts() }

// Objection is the [Objections] that have one cause.
type Objection struct {
	Text      string   `json:"text"`
	Resources []string `json:"resources,omitempty"` // the virtual servers that it concerns
	Stops     []string `json:"stops,omitempty"`     // those whose clients hang while this node is the director
	Ends      []string `json:"ends,omitempty"`      // those of them that its firewall has kept from all clients for some seconds
}

// Faults has the gravest fault of each virtual server.
func (o Objection) Faults() (out List) {
	for _, name := range slices.Compact(slices.Sorted(slices.Values(slices.Concat(o.Resources, o.Stops)))) {
		f := Fault{Code: Balancing, Resource: name, Text: o.Text}
		if slices.Contains(o.Ends, name) {
			f.Code = ServesNobody
		} else if slices.Contains(o.Stops, name) {
			f.Code = DropsClients
		}
		out = append(out, f)
	}
	if out == nil {
		return List{{Code: Balancing, Text: o.Text}}
	}
	return out
}

// Objections gathers those faults by their cause.
func (l List) Objections() (out []Objection) {
	for _, same := range l.Of(Objections...).byText() {
		out = append(out, Objection{same[0].Text, same.resources(Objections...), same.resources(DropsClients, ServesNobody), same.resources(ServesNobody)})
	}
	return out
}

func (l List) resources(codes ...finding.Code) (out []string) {
	for _, f := range l.Of(codes...) {
		if f.Resource != "" {
			out = append(out, f.Resource)
		}
	}
	return out
}

// byText groups faults with equal texts, in the order of their first appearance.
func (l List) byText() (groups []List) {
	index := map[string]int{}
	for _, f := range l {
		if _, known := index[f.Text]; !known {
			index[f.Text], groups = len(groups), append(groups, nil)
		}
		groups[index[f.Text]] = append(groups[index[f.Text]], f)
	}
	return groups
}
