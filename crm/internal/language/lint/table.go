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
		LoneConstraint, "One resource", objection, loneConstraints,
		"A colocation or an order names only one resource.",
		"Name the other resource, or remove the constraint.",
	},
	{
		WrongParameter, "Wrong parameter", objection, wrongParams,
		"The agent rejects a parameter, so the resource cannot start on any node.",
		"Correct the parameter.",
	},
	{
		QuotedSecret, "Not a secret", stands, quotedSecrets,
		"A parameter has secret(…) inside quotes, so the agent receives that literal text instead of the secret.",
		`Write NAME = secret("NAME") without quotes around the call.`,
	},
	{
		TwoOwners, "Two owners", objection | standsIfCertain, twoOwners,
		"An address, device, unit or server has two owners: two resources, two instances of a clone, or a resource and a node. Stopping either owner would also disrupt the other.",
		"Give each resource its own address, device, unit or server, or remove one resource.",
	},
	{
		Contradiction, "Contradiction", objection | standsIfCertain, tornApart,
		"A colocation separates resources that a group or another colocation keeps together. A group would be split.",
		"Remove one of the conflicting constraints.",
	},
	{
		RemovedDatabase, "Attribute of a removed database", objection, removedDatabases,
		"A rule tests an attribute of a database that the change removes or renames. The resources placed by that rule would stop.",
		"Update the rule to use the database's new name.",
	},
	{
		FloatingCheck, "One address for all instances", objection | stands, cloneChecks,
		"Every instance of a clone checks the same address, which is active on only one node. A failure on that node would restart all instances.",
		"Remove the 'address' argument from the check.",
	},
	{
		NestedMounts, "Nested mounts", objection | stands, nestedMounts,
		"A file system is mounted inside another without a constraint between them. The outer file system can hide the inner file system or fail to unmount. A failed unmount causes the node to be fenced.",
		"Put both file systems into one group, with the outer file system first. Alternatively, add an order and a colocation constraint.",
	},
	{
		PathOnMount, "Not tied to its file system", objection | stands, pathsOnMounts,
		"A resource uses a path on a cluster-managed file system, but can run on a node where that file system is not mounted. The resource would then use the node's local disk.",
		"Put the file system and the resource into one group, with the file system first. Alternatively, add an order and a colocation constraint.",
	},
	{
		MountRemoved, "Without its file system", objection | grave, removedMounts,
		"After this change, a service would run without its file system, or the file system would use a different device. The service would no longer see its current data.",
		"Keep the file system ordered before the service, or stop the service and move its data first. If the service no longer needs the file system, add a colocation between the two with a score of 0.",
	},
	{
		WrongTrackedScript, "Wrong tracked script", objection, wrongLoops,
		"A resource that runs a keepalived tracking script in a shell loop has an invalid environment variable. Earlier versions of 'crm import' created such resources. The script would count as always failing or always passing.",
		"Correct the variable, or replace the shell loop with a resource that uses the built-in agent \"track\".",
	},
	{
		WrongMachine, "Wrong machine", objection | stands, all(sharedBoards, mixedPlugs),
		"The fence device of one node points to the BMC or power plug of another node. Fencing would power off a healthy node, and the cluster would treat the lost node as powered off although it may still be running.",
		"Configure each node's fence device with the BMC address or power plug of that node.",
	},
	{
		BalancerWithoutAddress, "Address not in the group", advice, strayBalancers,
		"A virtual server's address is not provided by any vip resource on the same node, so clients may be unable to reach the virtual server.",
		"Put the virtual server into the group of the vip, or add with = [THAT_VIP].",
	},
	{
		AddressFirst, "Address first", advice, addressFirst,
		"The address may start before its virtual server. Until the virtual server runs, the node resets the clients' connections.",
		"Write the virtual server before the vip in the group, or add an order.",
	},
	{
		NoWayBack, "No return path", advice, noWayBack,
		`With return = "route", clients hang unless the backend servers route their replies through the node that runs the virtual server.`,
		`Add a vip as the servers' gateway, or write return = "masquerade".`,
	},
	{syntax.WithoutEffect, "Parameter without effect", advice, fenceActionParams, "", ""},
	{
		FencingDisabled, "Fencing disabled", advice | grave, fencingDisabled,
		"Fencing is disabled. The resources of a lost node are started elsewhere although they may still be running on that node. In a two-node cluster without a witness, no failover takes place.",
		"Except in a test cluster, add a fence device and remove fencing-enabled = false.",
	},
	{
		NoFencing, "No fencing", advice, noFencing,
		"There is no fence device. A lost node's resources start elsewhere only after 'crm node confirm-off'.",
		"Add a fence block.",
	},
	{
		FencePlan, "Fencing", advice, fencePlans,
		"A node cannot be fenced with the configured fence devices and levels, or a fence device has an invalid setting.",
		"Correct the device or the topology, and run 'crm fence test NODE'.",
	},
	{
		MajorityIgnored, "Majority ignored", advice | grave, majorityIgnored,
		`With no-quorum-policy = "ignore", a node that is cut off keeps running its resources. Only fencing prevents them from running twice.`,
		"Remove the option. A two-node cluster with a fence device does not need it.",
	},
	{
		TwoNodesUnfenced, "Two nodes", advice, twoNodesUnfenced,
		"In a two-node cluster, the surviving node can take over only after it has fenced the failed node, but no fence device is configured.",
		"Add a fence block or a third node.",
	},
	{
		OtherAddress, "Other address", advice, otherAddresses,
		"A node block has a different address from the one that the node joined with. The block does not change the node's address.",
		"Correct the block, or run 'crm cluster leave' on the node and join again with --address.",
	},
	{
		OtherCluster, "Another cluster", advice, otherCluster,
		"The configuration specifies the name of a different cluster. If the files were written for that cluster, the fence devices that they define would power off that cluster's machines.",
		"Check that the files are meant for this cluster.",
	},
	{Contradiction, "Contradiction", advice, opposedColocations, "", ""},
	{
		CheckWithoutPort, "Check without a port", advice, checkPorts,
		"A check uses its protocol's default port, but the resource specifies a different one. The check may be testing another service.",
		"Set the port explicitly in the check.",
	},
	{
		BareCheck, "Check without the protocol", advice | stands, harmfulChecks,
		"A tcp check only opens a connection, so it passes even while a database or mail server refuses all clients. MySQL and MariaDB may also count the check's connections as errors and block the node, if the node is busy or connects through a proxy.",
		`Use a "mysql", "postgres" or "smtp" check instead; these checks need no credentials. If MySQL has already blocked a node, run FLUSH HOSTS on the database server.`,
	},
	{BareCheck, "Check without the protocol", advice, shallowChecks, "", ""},
	{
		QuorumWithoutTimeout, "Quorum without failure-timeout", advice, serverQuorums,
		"Outages of the backend servers count as failures of the virtual server. Repeated outages eventually ban the virtual server from every node.",
		"Add a failure-timeout to the virtual server's meta block.",
	},
	{
		StickinessAddsUp, "Stickiness adds up", advice, addedStickiness,
		"A resource's stickiness includes the stickiness of the resources that are colocated with it. The total may exceed the score of a location rule, which then no longer moves the resource.",
		"Set resource-stickiness = 0 on the dependent resource.",
	},
	{
		ScriptOutweighed, "Script outweighed", advice, outweighedScripts,
		"A preference or stickiness has a higher score than a tracked script, so the resource stays on a node where the script fails.",
		"Raise the score of the location constraint that uses the script's result, or lower the resource's node preference or stickiness.",
	},
	{
		ClientNetwork, "Clients' network not tested", advice, all(clientNetwork, ownReaches),
		"Cluster heartbeats and client traffic use different networks. If the node that runs the virtual server loses connectivity to the clients while its link stays up, the virtual server does not fail over.",
		`Add reaches = ["10.0.0.1"] to the group, using the address of the clients' router. If the backend servers are on a separate network, also list a host on that network.`,
	},
	{
		ServiceUnderScript, "Service under a tracked script", advice, trackedServices,
		"A service may start only on nodes where a tracked script passes. If the script tests that same service, the script keeps failing once the service is down, so the service never restarts.",
		"Replace the tracked script and its location, colocation and order blocks with a check block in the service. If the script does not test this service, apply the change with -F.",
	},
	{
		UnorderedAddress, "No order", advice, unorderedAddresses,
		"An address is colocated with a clone but not ordered after it, so clients can reach a node where the service is not running.",
		"Add after = [THE_CLONE] to the address.",
	},
	{
		UntiedAddress, "Without its service", advice, untiedAddresses,
		"After this change, a virtual IP address may run on a different node from the services that use it.",
		"Put the address and the service into one group, or add with = [THE_SERVICE] to the address. If the separation is intended, add a colocation between the two with a score of 0.",
	},
	{
		NoWriteAddress, "No address for the primary", advice, writeAddresses,
		"No virtual IP address is colocated with the promoted instance, so clients may connect to a read-only replica.",
		"Add with = [THE_CLONE.Promoted] to the address resource that clients use for writes.",
	},
	{
		LateMount, "Before its file system", advice, lateMounts,
		"A service is colocated with a file system but may start before it is mounted. The service would then use the node's local disk.",
		"Write the file system first in the group, or add after = [THE_FILE_SYSTEM].",
	},
	{
		MayRunTwice, "May run twice", advice | objection | stands, mayRunTwice,
		`With requires = "quorum" or "nothing", a resource starts elsewhere before its lost node is confirmed to be powered off.`,
		"Remove the 'requires' setting, unless the resource can safely run on two nodes.",
	},
	{
		NotOnePrimary, "Not exactly one primary", advice | objection | stands, primaries,
		"A database managed by a built-in agent would have either no primary or more than one primary.",
		"Add promotable {}, and leave promoted-max at 1.",
	},
	{
		OCFRedis, "Replication by the OCF agent", advice, promotableOCF("redis", "can promote a disconnected replica and lose writes", OCFRedis),
		ocfRedis.Meaning, ocfRedis.Remedy,
	},
	{
		OCFMySQL, "Replication by the OCF agent", advice, promotableOCF("mysql", "cannot replicate MySQL 8.4 or later", OCFMySQL),
		"The agent ocf:heartbeat:mysql uses statements that MySQL 8.4 has removed. The replicas then run without receiving any data.",
		"Use the built-in agent: 'crm new mysql-replica', or 'crm new mariadb-replica' for MariaDB.",
	},
	{
		NoStickiness, "No stickiness", advice, groupStickiness,
		"A group without a positive resource-stickiness moves back when its previous node rejoins the cluster, and is unavailable during the move.",
		`Write defaults "resource" { resource-stickiness = 100 }. If the group should move back, set its own stickiness to 0.`,
	},
	{
		NoMonitor, "No monitor", advice, noMonitor,
		"A resource has no monitor, so its failures are not detected.",
		`Add op "monitor" { interval = "10s" }, or a check.`,
	},
	{
		BusyMonitor, "Busy monitor", advice, busyMonitor,
		"A monitor runs more than once a second, which keeps a CPU busy.",
		"Use an interval of 10s. The built-in agents detect most failures immediately anyway.",
	},
	{
		HopelessTimeout, "Hopeless timeout", advice | grave | stands, all(hopelessFencing, hopelessTimeouts),
		"A timeout is below one second, which no agent or fence device can reliably meet. If a stop times out, the node is fenced.",
		"Check the timeout's unit: \"ms\" means milliseconds.",
	},
	{
		ShortTimeout, "Short timeout", advice, shortTimeouts,
		"The timeout of a start or stop is shorter than the agent recommends. If a stop times out, the node is fenced.",
		"Set the recommended timeout in the op block.",
	},
	{
		DataAtRisk, "Data at risk", advice | standsIfCertain, dataAtRisk,
		"A non-cluster file system may be mounted elsewhere before its lost node is confirmed to be powered off. Mounting it twice destroys it.",
		"Add a fence device, and remove the 'requires' setting from the resource.",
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
