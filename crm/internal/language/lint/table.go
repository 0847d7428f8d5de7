package lint

import (
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/language/syntax"
)

// The codes. The table explains them.
const (
	LoneConstraint         finding.Code = "lone-constraint"
	WrongParameter         finding.Code = "wrong-parameter"
	QuotedSecret           finding.Code = "quoted-secret"
	TwoOwners              finding.Code = "two-owners"
	Contradiction          finding.Code = "contradicting-colocations"
	RemovedDatabase        finding.Code = "attribute-of-removed-database"
	FloatingCheck          finding.Code = "clone-checks-floating-address"
	NestedMounts           finding.Code = "nested-mounts"
	PathOnMount            finding.Code = "path-on-untied-mount"
	MountRemoved           finding.Code = "mount-removed"
	WrongTrackedScript     finding.Code = "wrong-tracked-script"
	WrongMachine           finding.Code = "fences-wrong-machine"
	BalancerWithoutAddress finding.Code = "balancer-without-address"
	AddressFirst           finding.Code = "address-before-balancer"
	NoWayBack              finding.Code = "no-way-back"
	FencingDisabled        finding.Code = "fencing-disabled"
	NoFencing              finding.Code = "no-fence-device"
	FencePlan              finding.Code = "fence-plan"
	MajorityIgnored        finding.Code = "majority-ignored"
	TwoNodesUnfenced       finding.Code = "two-nodes-without-fencing"
	OtherAddress           finding.Code = "other-node-address"
	OtherCluster           finding.Code = "other-cluster"
	CheckWithoutPort       finding.Code = "check-without-port"
	BareCheck              finding.Code = "check-without-protocol"
	QuorumWithoutTimeout   finding.Code = "server-quorum-without-timeout"
	StickinessAddsUp       finding.Code = "stickiness-adds-up"
	ScriptOutweighed       finding.Code = "script-outweighed"
	ClientNetwork          finding.Code = "client-network-not-tested"
	ServiceUnderScript     finding.Code = "service-under-script"
	UnorderedAddress       finding.Code = "address-without-order"
	UntiedAddress          finding.Code = "address-without-service"
	NoWriteAddress         finding.Code = "no-address-for-primary"
	LateMount              finding.Code = "service-before-mount"
	NeedsQuorum            finding.Code = "still-needs-quorum"
	MayRunTwice            finding.Code = "may-run-twice"
	NotOnePrimary          finding.Code = "not-one-primary"
	OCFRedis               finding.Code = "ocf-redis-replication"
	OCFMySQL               finding.Code = "ocf-mysql-replication"
	NoStickiness           finding.Code = "no-stickiness"
	NoMonitor              finding.Code = "no-monitor"
	BusyMonitor            finding.Code = "busy-monitor"
	HopelessTimeout        finding.Code = "hopeless-timeout"
	ShortTimeout           finding.Code = "short-timeout"
	DataAtRisk             finding.Code = "data-at-risk"
)

// lint is one row of the table. A row that shares its code with another row or package has no explanation.
type lint struct {
	code  finding.Code
	title string
	flags flags
	find  func(*config) finding.List

	meaning, remedy string
}

type flags uint

const (
	advice          flags = 1 << iota // runs only with Input.Advice, and only if the configuration has no error
	objection                         // does not run with Input.Foreign
	grave                             // a person is asked about its warnings
	stands                            // its findings stay in the status while the configuration is in force
	standsIfCertain                   // only those that would refuse a change
)

// table has all lints. Findings on one line are shown in this order.
var table = []lint{
	{syntax.WithoutEffect, "Option without effect", objection, optionsWithoutEffect, "", ""},
	{syntax.NotInThisVersion, "Not in this version", objection, unsupported, "", ""},
	{syntax.WithoutEffect, "Without effect", objection, unrelatedSets, "", ""},
	{
		code: LoneConstraint, title: "One resource", flags: objection, find: loneConstraints,
		meaning: "A colocation or an order names only one resource.",
		remedy:  "Name the other resource, or remove the constraint.",
	},
	{
		code: WrongParameter, title: "Wrong parameter", flags: objection, find: wrongParams,
		meaning: "The agent rejects a parameter, so the resource cannot start on any node.",
		remedy:  "Correct the parameter.",
	},
	{
		code: QuotedSecret, title: "Not a secret", flags: stands, find: quotedSecrets,
		meaning: "A parameter has secret(…) inside quotes, so the agent receives that literal text instead of the secret.",
		remedy:  `Write NAME = secret("NAME") without quotes around the call.`,
	},
	{
		code: TwoOwners, title: "Two owners", flags: objection | standsIfCertain, find: twoOwners,
		meaning: "An address, device, unit or server has two owners: two resources, two instances of a clone, or a resource and a node. Stopping either owner would also disrupt the other.",
		remedy:  "Give each resource its own address, device, unit or server, or remove one resource.",
	},
	{
		code: Contradiction, title: "Contradiction", flags: objection | standsIfCertain, find: tornApart,
		meaning: "A colocation separates resources that a group or another colocation keeps together. A group would be split.",
		remedy:  "Remove one of the conflicting constraints.",
	},
	{
		code: RemovedDatabase, title: "Attribute of a removed database", flags: objection, find: removedDatabases,
		meaning: "A rule tests an attribute of a database that the change removes or renames. The resources placed by that rule would stop.",
		remedy:  "Update the rule to use the database's new name.",
	},
	{
		code: FloatingCheck, title: "One address for all instances", flags: objection | stands, find: cloneChecks,
		meaning: "Every instance of a clone checks the same address, which is active on only one node. A failure on that node would restart all instances.",
		remedy:  "Remove the 'address' argument from the check.",
	},
	{
		code: NestedMounts, title: "Nested mounts", flags: objection | stands, find: nestedMounts,
		meaning: "A file system is mounted inside another without a constraint between them. The outer file system can hide the inner file system or fail to unmount. A failed unmount causes the node to be fenced.",
		remedy:  "Put both file systems into one group, with the outer file system first. Alternatively, add an order and a colocation constraint.",
	},
	{
		code: PathOnMount, title: "Not tied to its file system", flags: objection | stands, find: pathsOnMounts,
		meaning: "A resource uses a path on a cluster-managed file system, but can run on a node where that file system is not mounted. The resource would then use the node's local disk.",
		remedy:  "Put the file system and the resource into one group, with the file system first. Alternatively, add an order and a colocation constraint.",
	},
	{
		code: MountRemoved, title: "Without its file system", flags: objection | grave, find: removedMounts,
		meaning: "After this change, a service would run without its file system, or the file system would use a different device. The service would no longer see its current data.",
		remedy:  "Keep the file system ordered before the service, or stop the service and move its data first. If the service no longer needs the file system, add a colocation between the two with a score of 0.",
	},
	{
		code: WrongTrackedScript, title: "Wrong tracked script", flags: objection, find: wrongLoops,
		meaning: "A resource that runs a keepalived tracking script in a shell loop has an invalid environment variable. Earlier versions of 'crm import' created such resources. The script would count as always failing or always passing.",
		remedy:  "Correct the variable, or replace the shell loop with a resource that uses the built-in agent \"track\".",
	},
	{
		code: WrongMachine, title: "Wrong machine", flags: objection | stands, find: all(sharedBoards, mixedPlugs),
		meaning: "The fence device of one node points to the BMC or power plug of another node. Fencing would power off a healthy node, and the cluster would treat the lost node as powered off although it may still be running.",
		remedy:  "Configure each node's fence device with the BMC address or power plug of that node.",
	},
	{
		code: BalancerWithoutAddress, title: "Address not in the group", flags: advice, find: strayBalancers,
		meaning: "A virtual server's address is not provided by any vip resource on the same node, so clients may be unable to reach the virtual server.",
		remedy:  "Put the virtual server into the group of the vip, or add with = [THAT_VIP].",
	},
	{
		code: AddressFirst, title: "Address first", flags: advice, find: addressFirst,
		meaning: "The address may start before its virtual server. Until the virtual server runs, the node resets the clients' connections.",
		remedy:  "Write the virtual server before the vip in the group, or add an order.",
	},
	{
		code: NoWayBack, title: "No return path", flags: advice, find: noWayBack,
		meaning: `With return = "route", clients hang unless the backend servers route their replies through the node that runs the virtual server.`,
		remedy:  `Add a vip as the servers' gateway, or write return = "masquerade".`,
	},
	{syntax.WithoutEffect, "Parameter without effect", advice, fenceActionParams, "", ""},
	{syntax.WithoutEffect, "Value without effect", advice, overriddenByTemplate, "", ""},
	{
		code: FencingDisabled, title: "Fencing disabled", flags: advice | grave, find: fencingDisabled,
		meaning: "Fencing is disabled. The resources of a lost node are started elsewhere although they may still be running on that node. In a two-node cluster without a witness, no failover takes place.",
		remedy:  "Except in a test cluster, add a fence device and remove fencing-enabled = false.",
	},
	{
		code: NoFencing, title: "No fencing", flags: advice, find: noFencing,
		meaning: "There is no fence device, so resources that require fencing do not start. By default, all resources require fencing.",
		remedy:  `Choose one: (1) Add a device that can power a node off, such as fence "ipmi". (2) With three nodes, or two and a witness, add fence "watchdog" with software = true. (3) If the service holds no data and can safely run twice, set requires = "nothing", as 'crm new address' does.`,
	},
	{
		code: FencePlan, title: "Fencing", flags: advice, find: fencePlans,
		meaning: "A node cannot be fenced with the configured fence devices and levels, or a fence device has an invalid setting.",
		remedy:  "Correct the device or the topology, and run 'crm fence test NODE'.",
	},
	{
		code: MajorityIgnored, title: "Majority ignored", flags: advice | grave, find: majorityIgnored,
		meaning: `With no-quorum-policy = "ignore", a node that is cut off keeps running its resources. Only fencing prevents them from running twice.`,
		remedy:  "Remove the option. A two-node cluster with a fence device does not need it.",
	},
	{
		code: TwoNodesUnfenced, title: "Two nodes", flags: advice, find: twoNodesUnfenced,
		meaning: "In a two-node cluster, the surviving node can take over only after it has fenced the failed node, but no fence device is configured.",
		remedy:  "Add a fence block or a third node.",
	},
	{
		code: OtherAddress, title: "Other address", flags: advice, find: otherAddresses,
		meaning: "A node block has a different address from the one that the node uses. The block does not change the node's address.",
		remedy:  "Correct the block, or change the node's addresses with 'crm cluster address'.",
	},
	{
		code: OtherCluster, title: "Another cluster", flags: advice, find: otherCluster,
		meaning: "The configuration specifies the name of a different cluster. If the files were written for that cluster, the fence devices that they define would power off that cluster's machines.",
		remedy:  "Check that the files are meant for this cluster.",
	},
	{Contradiction, "Contradiction", advice, opposedColocations, "", ""},
	{
		code: CheckWithoutPort, title: "Check without a port", flags: advice, find: checkPorts,
		meaning: "A check uses its protocol's default port, but the resource specifies a different one. The check may be testing another service.",
		remedy:  "Set the port explicitly in the check.",
	},
	{
		code: BareCheck, title: "Check without the protocol", flags: advice | stands, find: harmfulChecks,
		meaning: "A tcp check only opens a connection, so it passes even while a database or mail server refuses all clients. MySQL and MariaDB may also count the check's connections as errors and block the node, if the node is busy or connects through a proxy.",
		remedy:  `Use a "mysql", "postgres" or "smtp" check instead; these checks need no credentials. If MySQL has already blocked a node, run FLUSH HOSTS on the database server.`,
	},
	{BareCheck, "Check without the protocol", advice, shallowChecks, "", ""},
	{
		code: QuorumWithoutTimeout, title: "Quorum without failure-timeout", flags: advice, find: serverQuorums,
		meaning: "Outages of the backend servers count as failures of the virtual server. Repeated outages eventually ban the virtual server from every node.",
		remedy:  "Add a failure-timeout to the virtual server's meta block.",
	},
	{
		code: StickinessAddsUp, title: "Stickiness adds up", flags: advice, find: addedStickiness,
		meaning: "A resource's stickiness includes the stickiness of the resources that are colocated with it. The total may exceed the score of a location rule, which then no longer moves the resource.",
		remedy:  "Set resource-stickiness = 0 on the dependent resource.",
	},
	{
		code: ScriptOutweighed, title: "Script outweighed", flags: advice, find: outweighedScripts,
		meaning: "A preference or stickiness has a higher score than a tracked script, so the resource stays on a node where the script fails.",
		remedy:  "Raise the score of the location constraint that uses the script's result, or lower the resource's node preference or stickiness.",
	},
	{
		code: ClientNetwork, title: "Clients' network not tested", flags: advice, find: all(clientNetwork, ownReaches, virtualMACs),
		meaning: "A node can lose contact with the clients while its link stays up. A virtual server then does not fail over if heartbeats use another network, and an unfenced address with a virtual MAC still attracts the clients' traffic.",
		remedy:  `Add reaches = ["10.0.0.1"] to the group, using the address of the clients' router. If the backend servers are on a separate network, also list a host on that network.`,
	},
	{
		code: ServiceUnderScript, title: "Service under a tracked script", flags: advice, find: trackedServices,
		meaning: "A service may start only on nodes where a tracked script passes. If the script tests that same service, the script keeps failing once the service is down, so the service never restarts.",
		remedy:  "Replace the tracked script and its location, colocation and order blocks with a check block in the service. If the script does not test this service, apply the change with -F.",
	},
	{
		code: UnorderedAddress, title: "No order", flags: advice, find: unorderedAddresses,
		meaning: "An address is colocated with a clone but not ordered after it, so clients can reach a node where the service is not running.",
		remedy:  "Add after = [THE_CLONE] to the address.",
	},
	{
		code: UntiedAddress, title: "Without its service", flags: advice, find: untiedAddresses,
		meaning: "After this change, a virtual IP address may run on a different node from the services that use it.",
		remedy:  "Put the address and the service into one group, or add with = [THE_SERVICE] to the address. If the separation is intended, add a colocation between the two with a score of 0.",
	},
	{
		code: NoWriteAddress, title: "No address for the primary", flags: advice, find: writeAddresses,
		meaning: "No virtual IP address is colocated with the promoted instance, so clients may connect to a read-only replica.",
		remedy:  "Add with = [THE_CLONE.Promoted] to the address resource that clients use for writes.",
	},
	{
		code: LateMount, title: "Before its file system", flags: advice, find: lateMounts,
		meaning: "A service is colocated with a file system but may start before it is mounted. The service would then use the node's local disk.",
		remedy:  "Write the file system first in the group, or add after = [THE_FILE_SYSTEM].",
	},
	{
		code: NeedsQuorum, title: "Needs quorum", flags: advice, find: stillNeedsQuorum,
		meaning: `A resource starts without quorum only if it and every resource tied to it have requires = "nothing", hold no data and need no ticket. It must also be tied to a vip, or be a clone without clone-max.`,
		remedy:  "Give the setting to the related resources too, including tracked scripts, if all of them can safely run twice. Otherwise remove it.",
	},
	{
		code: MayRunTwice, title: "May run twice", flags: advice | objection | stands, find: mayRunTwice,
		meaning: `With requires = "quorum" or "nothing", a resource starts elsewhere before its lost node is confirmed to be powered off.`,
		remedy:  "Remove the 'requires' setting, unless the resource can safely run on two nodes.",
	},
	{
		code: NotOnePrimary, title: "Not exactly one primary", flags: advice | objection | stands, find: primaries,
		meaning: "A database managed by a built-in agent would have either no primary or more than one primary.",
		remedy:  "Add promotable {}, and leave promoted-max at 1.",
	},
	{
		OCFRedis, "Replication by the OCF agent", advice, promotableOCF("redis", "can promote a disconnected replica and lose writes", OCFRedis),
		ocfRedis.Meaning, ocfRedis.Remedy,
	},
	{
		code: OCFMySQL, title: "Replication by the OCF agent", flags: advice, find: promotableOCF("mysql", "cannot replicate MySQL 8.4 or later", OCFMySQL),
		meaning: "The agent ocf:heartbeat:mysql uses statements that MySQL 8.4 has removed. The replicas then run without receiving any data.",
		remedy:  "Use the built-in agent: 'crm new mysql-replica', or 'crm new mariadb-replica' for MariaDB.",
	},
	{
		code: NoStickiness, title: "No stickiness", flags: advice, find: groupStickiness,
		meaning: "A group without a positive resource-stickiness moves back when its previous node rejoins the cluster, and is unavailable during the move.",
		remedy:  `Write defaults "resource" { resource-stickiness = 100 }. If the group should move back, set its own stickiness to 0.`,
	},
	{
		code: NoMonitor, title: "No monitor", flags: advice, find: noMonitor,
		meaning: "A resource has no monitor, so its failures are not detected.",
		remedy:  `Add op "monitor" { interval = "10s" }, or a check.`,
	},
	{
		code: BusyMonitor, title: "Busy monitor", flags: advice, find: busyMonitor,
		meaning: "A monitor runs more than once a second, which keeps a CPU busy.",
		remedy:  "Use an interval of 10s. The built-in agents detect most failures immediately anyway.",
	},
	{
		code: HopelessTimeout, title: "Hopeless timeout", flags: advice | grave | stands, find: all(hopelessFencing, hopelessTimeouts),
		meaning: "A timeout is below one second, which no agent or fence device can reliably meet. If a stop times out, the node is fenced.",
		remedy:  "Check the timeout's unit: \"ms\" means milliseconds.",
	},
	{
		code: ShortTimeout, title: "Short timeout", flags: advice, find: shortTimeouts,
		meaning: "The timeout of a start or stop is shorter than the agent recommends. If a stop times out, the node is fenced.",
		remedy:  "Set the recommended timeout in the op block.",
	},
	{
		code: DataAtRisk, title: "Data at risk", flags: advice | standsIfCertain, find: dataAtRisk,
		meaning: "A non-cluster file system may be mounted elsewhere before its lost node is confirmed to be powered off. Mounting it twice destroys it.",
		remedy:  "Add a fence device, and remove the 'requires' setting from the resource.",
	},
}

// ocfRedis explains OCFRedis, with the steps to switch agents.
var ocfRedis = finding.Explanation{
	Meaning: "The agent ocf:heartbeat:redis does not compare the replicas' data, so a stale replica can be promoted and overwrite the others.",
	Remedy: "Switch to the built-in agent: note the primary, stop the resource, run 'crm secret set redis' with the existing password, " +
		"move the replicas' files out of their data directories, replace the document with the output of 'crm new redis', and apply it. " +
		`See "Switching from the OCF agent" in docs/redis.md.`,
}

// Codes explains the codes of this package.
var Codes = func() (out []finding.Explanation) {
	for _, l := range table {
		if l.meaning != "" {
			out = append(out, finding.Explanation{Code: l.code, Meaning: l.meaning, Remedy: l.remedy})
		}
	}
	return out
}()
