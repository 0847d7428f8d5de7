package health

import (
	"slices"

	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/fleethealth"
	"github.com/holdfast-ha/holdfast/crm/internal/jobs/jobhealth"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/health/report"
	"github.com/holdfast-ha/holdfast/crm/internal/service/db/dbhealth"
	"github.com/holdfast-ha/holdfast/crm/internal/service/lb/lbhealth"
	"github.com/holdfast-ha/holdfast/crm/internal/sites/sitehealth"
)

// The codes of the cluster and its quorum.
const (
	NoQuorum        finding.Code = "no-quorum"
	VotersMissing   finding.Code = "voters-missing"
	StatusStale     finding.Code = "status-stale"
	CannotGoOnAlone finding.Code = "cannot-go-on-alone"
	TakeoverByHand  finding.Code = "takeover-by-hand"
	NodeRefused     finding.Code = "node-refused"
	NoSpareVote     finding.Code = "no-spare-vote"
	NoDecision      finding.Code = "no-decision"
	NotConfigured   finding.Code = "not-configured"
	CatchingUp      finding.Code = "catching-up"
	NetworkMissing  finding.Code = "network-missing"
	AddressChanging finding.Code = "address-change-unfinished"
	ACLsNotEnforced finding.Code = "acls-not-enforced"
)

// The codes of nodes.
const (
	NodeUnclean         finding.Code = "node-unclean"
	NodeOffline         finding.Code = "node-offline"
	NodeNotJoined       finding.Code = "node-not-joined"
	NodeStandby         finding.Code = "node-in-standby"
	StandbyAfterFailure finding.Code = "standby-after-failure"
	StandbyWithheld     finding.Code = "standby-withheld"
	NodeLeaving         finding.Code = "node-leaving"
	LeftRunning         finding.Code = "left-running"
	DiskSlow            finding.Code = "disk-slow"
	ColdStart           finding.Code = "cold-start"
)

// The codes of fencing.
const (
	BeingFenced      finding.Code = "being-fenced"
	FencingFailed    finding.Code = "fencing-failed"
	FencingSlowed    finding.Code = "fencing-slowed"
	AwaitsFencing    finding.Code = "awaits-fencing"
	DeviceWrong      finding.Code = "fence-device-wrong"
	Unfenceable      finding.Code = "node-unfenceable"
	DeviceStarting   finding.Code = "fence-device-starting"
	WatchdogNotArmed finding.Code = "watchdog-not-armed"
	TrialFailed      finding.Code = "fence-trial-failed"
	TimeoutTight     finding.Code = "failure-timeout-tight"
	TimeoutNotQuick  finding.Code = "failure-timeout-not-quick"
	Untested         finding.Code = "fencing-untested"
	FencedStillRuns  finding.Code = "fenced-still-runs"
	StillOff         finding.Code = "node-still-off"
	UnfencingFailed  finding.Code = "unfencing-failed"
)

// The codes of resources.
const (
	Blocked         finding.Code = "action-blocked"
	OperationFailed finding.Code = "operation-failed"
	NotifyFailed    finding.Code = "notification-failed"
	OperationSlow   finding.Code = "operation-slow"
	Down            finding.Code = "resource-down"
	StoppedByHand   finding.Code = "stopped-by-hand"
	Interrupted     finding.Code = "service-interrupted"
	Failing         finding.Code = "resource-failing"
	InstanceFailed               = decide.InstanceFailed
	CrashLoop       finding.Code = "crash-loop"
	RestartPaused   finding.Code = "restart-paused"
	Degraded        finding.Code = "resource-degraded"
	CheckNotPassed  finding.Code = "check-not-passed"
	NotPromoted     finding.Code = "not-promoted"
	PromotionWaits  finding.Code = "promotion-waits"
	NodeTestFails   finding.Code = "node-test-fails"
)

// The codes of maintenance.
const (
	ClusterMaintenance  finding.Code = "cluster-in-maintenance"
	NodeMaintenance     finding.Code = "node-in-maintenance"
	ResourceMaintenance finding.Code = "resource-in-maintenance"
	Deferred                         = report.Deferred
	UnmanagedStopped    finding.Code = "unmanaged-stopped"
	UnmanagedUnserved   finding.Code = "unmanaged-unserved"
	FollowerApart       finding.Code = "follower-apart"
)

// Codes explains the codes of the health.
var Codes = slices.Concat(dbhealth.Codes, lossCodes, storageCodes, lbhealth.Codes, storeCodes, jobhealth.Codes, sitehealth.Codes, fleethealth.Codes, repairCodes, []finding.Explanation{
	{Code: NoQuorum, Meaning: "This node has no contact with a leader that has quorum. It does not start, move or recover resources, except those with requires = \"nothing\".", Remedy: "Start the nodes that are off, or repair the network between them. If most nodes are permanently lost, read 'crm cluster recover --help'."},
	{Code: VotersMissing, Meaning: "This node has no quorum until more voting nodes are reachable. A node that was fenced or has just joined gets its vote only after a delay.", Remedy: "Start the nodes that the message names, or repair the network."},
	{Code: StatusStale, Meaning: "Without quorum, this node shows the last known status of other nodes and their resources.", Remedy: "Check the status on a node that has quorum."},
	{Code: CannotGoOnAlone, Meaning: "This node of a two-node cluster cannot continue alone yet: the other node is not known to be off, or may have a newer log.", Remedy: "Wait until the other node is back or fenced. Run 'crm node confirm-off' only if you are sure that the other node is powered off."},
	{Code: TakeoverByHand, Meaning: "Fencing is disabled or has no device, so this node of a two-node cluster does not take over automatically.", Remedy: "Enable fencing. Until then, switch a lost node off manually and run 'crm node confirm-off'."},
	{Code: NodeRefused, Meaning: "The other nodes respond, but do not recognize this node as a member. It was probably removed while it was offline.", Remedy: "Run 'crm cluster leave -F' on the node, then join it again."},
	{Code: NoSpareVote, Meaning: "So many voting nodes are offline that the cluster will lose quorum and stop all services if one more node fails.", Remedy: "Start the missing nodes before you stop another one."},
	{Code: NoDecision, Meaning: "The policy engine failed to compute resource placement, so no resource is started, stopped or recovered.", Remedy: "Correct the configuration as the message says, or go back with 'crm rollback'."},
	{Code: NotConfigured, Meaning: "The cluster has no configuration.", Remedy: "Write a configuration, and run 'crm apply FILE'."},
	{Code: CatchingUp, Meaning: "This node is still reading the cluster's log.", Remedy: "Check again in a few seconds, or query another node."},
	{Code: NetworkMissing, Meaning: "The configuration has more network blocks than a node has addresses, so that redundancy does not exist.", Remedy: "Run 'crm cluster address --add-link NODE=ADDRESS...', or remove the network block."},
	{Code: AddressChanging, Meaning: "A change of addresses is in progress or was interrupted. Members listen on both the old and the new addresses.", Remedy: "Run 'crm cluster address --finish'. 'crm cluster status' then shows which addresses are active."},
	{Code: ACLsNotEnforced, Meaning: "enable-acl was set under a version that did not enforce it. The acl blocks grant nothing yet.", Remedy: "Review the acl blocks with 'crm access list'. To activate them, set enable-acl to false, and then back to true."},

	{Code: NodeUnclean, Meaning: "A node is lost or has failed, and may still run its resources.", Remedy: "Wait for the node to be fenced. Its resources start elsewhere once it is known to be off."},
	{Code: NodeOffline, Meaning: "A node has left the cluster or was fenced.", Remedy: "Start the node. It joins automatically once the machine is up and runs holdfast.service."},
	{Code: NodeNotJoined, Meaning: "The configuration names a node that is not a member.", Remedy: "Run 'crm cluster join' on the node, or remove it from the configuration."},
	{Code: NodeStandby, Meaning: "A node is in standby and runs no resources, at an operator's request or because it was fenced too often.", Remedy: "Run 'crm node online NODE' when it is ready."},
	{Code: StandbyAfterFailure, Meaning: "A node is in standby and runs no resources, because a resource with on-fail = standby has failed there.", Remedy: "Fix the cause, then run 'crm resource cleanup'."},
	{Code: StandbyWithheld, Meaning: "A resource with on-fail = standby has failed, but its node was not put into standby: the resource has also failed on another node, or no other node is left.", Remedy: "Fix the cause, then run 'crm resource cleanup'."},
	{Code: NodeLeaving, Meaning: "A node is stopping its resources before it leaves the cluster.", Remedy: "Wait for the resources to stop. If this takes too long, check the resources listed in the message."},
	{Code: LeftRunning, Meaning: "A node's daemon exited without stopping its resources. They may still run there, unmonitored.", Remedy: "Start the daemon again, or fence the node."},
	{Code: DiskSlow, Meaning: "A write to a node's cluster log has been pending for several seconds. After 30 s the node is considered lost, provided that the disks of the other nodes are working.", Remedy: "Check the health and load of the disk that holds the state directory."},
	{Code: ColdStart, Meaning: "The whole cluster was down, and one node has not booted yet. That node is fenced only after dc-deadtime, two minutes by default. Its resources stay stopped until then.", Remedy: "Wait, or run 'crm node fence NODE'. If the node should stay off, verify that it is powered off, and run 'crm node confirm-off NODE'."},

	{Code: BeingFenced, Meaning: "A node is being fenced.", Remedy: "Wait."},
	{Code: FencingFailed, Meaning: "All attempts to fence the node have failed so far. The cluster keeps retrying, and does not recover the node's resources until fencing succeeds.", Remedy: "Fix the fence device. Alternatively, make sure that the machine is off, and only then run 'crm node confirm-off NODE' in a shell."},
	{Code: FencingSlowed, Meaning: "More than a third of a cluster of 16 or more nodes fell silent together, which suggests a network fault. The nodes are fenced in batches, and a node that returns before its turn is not fenced.", Remedy: "Repair the network. 'crm node fence NODE' fences a node immediately, and the option mass-fencing-interval = 0 disables the limit."},
	{Code: AwaitsFencing, Meaning: "Resources that may be running on a lost node start elsewhere only after that node is confirmed off.", Remedy: "Wait until the node has been fenced. If no device can fence the node, make sure that the machine is off, and only then run 'crm node confirm-off NODE'."},
	{Code: DeviceWrong, Meaning: "A fence device reported a running node as powered off, or controls the wrong machine. The cluster no longer relies on the device to fence that node.", Remedy: "Correct the device's plug or address, then test it as the message says."},
	{Code: Unfenceable, Meaning: "A node has no working fence device. If the node is lost, its resources cannot fail over.", Remedy: "Fix the device, then run 'crm fence test NODE'. Without any device, the choices are a device, a watchdog, or requires = \"nothing\": see 'crm explain no-fence-device'."},
	{Code: DeviceStarting, Meaning: "A node's fence device is being started and has not answered yet.", Remedy: "Wait."},
	{Code: WatchdogNotArmed, Meaning: "A node can be fenced only by its own watchdog, and the watchdog is not armed.", Remedy: "Make the watchdog work on that node, or add another fence device."},
	{Code: TimeoutTight, Meaning: "A node sent no heartbeats for more than half of failure-timeout, and then recovered. A longer pause could get the node fenced.", Remedy: "If you cannot find and fix the cause of the pause, raise failure-timeout in the cluster block."},
	{Code: TimeoutNotQuick, Meaning: "A failure-timeout below 1s works only if each node's kernel responds to TCP probes. A node that does not respond to them is declared lost only after 5s.", Remedy: "Open the cluster's port for TCP in both directions."},
	{Code: TrialFailed, Meaning: "The last test or attempt to fence a node has failed. The node counts as unprotected until a test or attempt succeeds.", Remedy: "Fix the device, then run 'crm fence test NODE'."},
	{Code: Untested, Meaning: "Fencing of a node has not been tested with its current devices, or was last tested more than 30 days ago.", Remedy: "Run 'crm fence test NODE'. The test does not power off the node."},
	{Code: FencedStillRuns, Meaning: "A node was fenced but still sends heartbeats. It cannot join until it reboots.", Remedy: "Reboot the node."},
	{Code: StillOff, Meaning: "A fenced node could not be switched on again.", Remedy: "Fix the fence device, or switch the node on manually."},
	{Code: UnfencingFailed, Meaning: "A node has not been unfenced (given access to shared storage) by its fence devices. Resources that require unfencing cannot start on that node.", Remedy: "Fix the problem that the device reports. The cluster retries automatically."},

	{Code: Blocked, Meaning: "A required start, stop, promotion or fencing is blocked.", Remedy: "Remove the cause that the message names. 'crm explain RESOURCE' lists all causes."},
	{Code: OperationFailed, Meaning: "A resource operation has failed. The failure is included in the resource's fail count on that node until it is cleaned up or expires.", Remedy: "Fix the cause, then clean up the resource to retry immediately. A start that failed on every node is also retried automatically."},
	{Code: NotifyFailed, Meaning: "A notification of a clone instance failed or timed out. The instance keeps running, but a replica may not be following its primary.", Remedy: "Fix the cause, then restart the instance. If the instance is healthy, run 'crm resource cleanup'."},
	{Code: OperationSlow, Meaning: "An operation is taking a long time and may time out. If a stop operation times out, the node may be fenced.", Remedy: "Run 'journalctl -u holdfast' on that node to see what the operation is waiting for."},
	{Code: Down, Meaning: "A resource has failed, and its recovery has not finished.", Remedy: "Wait. If the problem persists, fix the cause that the agent reports."},
	{Code: StoppedByHand, Meaning: "A resource was stopped or demoted by a command, or stop-all-resources is set. The service is unavailable to its clients.", Remedy: "Start the resource again. To keep it stopped without this warning, set target-role = \"Stopped\" in its meta block."},
	{Code: Interrupted, Meaning: "A resource's start or promotion has been pending for five seconds or more, for example during a slow move.", Remedy: "Wait. 'crm status' lists the operations in progress."},
	{Code: Failing, Meaning: "A resource is shown as started, but its monitor or check is failing. Either a restart did not fix the problem, or the resource is configured to ignore failures.", Remedy: "Fix the cause, or move the resource if only that node has the fault."},
	{Code: InstanceFailed, Meaning: "A clone instance has failed on a node where a dependent resource, such as an address, runs. Clients of that resource cannot reach the healthy instances on other nodes.", Remedy: "Wait for the clone instance to recover, or move the dependent resource to another node."},
	{Code: CrashLoop, Meaning: "A resource fails after every start. It is restarted on the same node with increasing delays.", Remedy: "Fix the cause, or move the resource if only that node has the fault."},
	{Code: RestartPaused, Meaning: "A resource has failed several times in a row, so its next start is delayed.", Remedy: "Fix the cause. A lower migration-threshold moves the resource off the node sooner."},
	{Code: Degraded, Meaning: "A resource runs, but its agent reports a fault. This is critical if a primary accepts no writes.", Remedy: "Fix the problem that the agent reports. The finding clears automatically."},
	{Code: CheckNotPassed, Meaning: "A resource's check has not passed yet, and is still within its grace period.", Remedy: "Wait if the service starts slowly. Otherwise fix the service or the check."},
	{Code: NotPromoted, Meaning: "All instances of a promotable clone run unpromoted, usually because the agent has set no promotion score.", Remedy: "Run 'crm explain RESOURCE'."},
	{Code: PromotionWaits, Meaning: "A clone has no promoted instance yet. An instance will be promoted after all pending start and notify operations have finished.", Remedy: "Wait, or look at the pending operations in 'crm status'."},
	{Code: NodeTestFails, Meaning: "A node fails a test that a resource's placement depends on. The resource may not work there.", Remedy: "Fix the cause of the failed test on that node."},

	{Code: ClusterMaintenance, Meaning: "The cluster is in maintenance. No node is fenced and no resource is recovered until maintenance ends.", Remedy: "Run 'crm maintenance off' when the work is done."},
	{Code: NodeMaintenance, Meaning: "Nothing on the node is monitored, started, stopped or recovered.", Remedy: "Run 'crm node ready NODE' when the work is done."},
	{Code: ResourceMaintenance, Meaning: "The resource is not monitored, started, stopped or recovered.", Remedy: "Run 'crm resource maintenance RESOURCE off' when the work is done."},
	{Code: Deferred, Meaning: "A change affects resources that are unmanaged or in maintenance. The change takes effect when the cluster manages those resources again.", Remedy: "End the maintenance at a time when a service interruption is acceptable."},
	{Code: UnmanagedStopped, Meaning: "A resource should be started or promoted, but the cluster takes no action because the resource is unmanaged or in maintenance.", Remedy: "End the maintenance, or make the resource managed again."},
	{Code: UnmanagedUnserved, Meaning: "A resource needs a service that is not running on its node. The resource cannot move, because it is unmanaged.", Remedy: "Make the resource managed again so that it can move, or start the service on its node."},
	{Code: FollowerApart, Meaning: "A resource must run on the same node as a promoted instance, but cannot move there because it is unmanaged or in maintenance.", Remedy: "End the resource's maintenance, or make it managed again."},
})
