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
		"An address, device, unit or server has two owners: two resources, two instances of a clone, or a resource and a node. Stopping one owner would also take it away from the other.",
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
		"Write the database's new name into the rule.",
	},
	{
		FloatingCheck, "One address for all instances", objection | stands, cloneChecks,
		"All instances of a clone check an address that only one node has, so all are restarted for one fault.",
		"Leave address out of the check.",
	},
	{
		NestedMounts, "Nested mounts", objection | stands, nestedMounts,
		"A file system is mounted inside another without a constraint between them. One can hide the other or block its unmount, which gets the node fenced.",
		"Put both into one group, the outer one first, or write an order and a colocation.",
	},
	{
		PathOnMount, "Not tied to its file system", objection | stands, pathsOnMounts,
		"A resource has a path on a file system that may be mounted on another node. It would use the node's own disk.",
		"Put both into one group, the file system first, or write an order and a colocation.",
	},
	{
		MountRemoved, "Without its file system", objection | grave, removedMounts,
		"The change removes a file system from a service that remains, or changes its device. The service would run on different data.",
		"Keep the file system before the service, or stop the service and move its data first. To separate them on purpose, write a colocation with the score 0.",
	},
	{
		WrongTrackedScript, "Wrong tracked script", objection, wrongLoops,
		"An earlier version imported a keepalived script as a shell loop, and an environment variable of that resource is invalid. The script would count as always failing or always passing.",
		"Correct the variable, or replace the shell loop with a resource that uses the built-in agent \"track\".",
	},
	{
		WrongMachine, "Wrong machine", objection | stands, all(sharedBoards, mixedPlugs),
		"Two nodes are configured with the same BMC or power plug, or a node is configured with another node's. A healthy node would be fenced, and the lost node considered off while it still runs.",
		"Give each node the address or the plug of its own machine.",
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
		`With return = "route", clients hang unless the servers answer through the director.`,
		`Add a vip as the servers' gateway, or write return = "masquerade".`,
	},
	{syntax.WithoutEffect, "Parameter without effect", advice, fenceActionParams, "", ""},
	{
		FencingDisabled, "Fencing disabled", advice | grave, fencingDisabled,
		"Fencing is disabled. A lost node's resources start elsewhere while they may still run there. With two nodes and no witness, neither takes over.",
		"Except in a test cluster, add a fence device and remove fencing-enabled = false.",
	},
	{
		NoFencing, "No fencing", advice, noFencing,
		"There is no fence device. A lost node's resources start elsewhere only after 'crm node confirm-off'.",
		"Add a fence block.",
	},
	{
		FencePlan, "Fencing", advice, fencePlans,
		"The devices and levels leave a node without fencing, or a setting of a device is wrong.",
		"Correct the device or the topology, and run 'crm fence test NODE'.",
	},
	{
		MajorityIgnored, "Majority ignored", advice | grave, majorityIgnored,
		`With no-quorum-policy = "ignore", a node that is cut off keeps running its resources. Only fencing prevents them from running twice.`,
		"Remove the option. Two nodes with a fence device do not need it.",
	},
	{
		TwoNodesUnfenced, "Two nodes", advice, twoNodesUnfenced,
		"The surviving node of two continues only after it has fenced the other, and there is no fence device.",
		"Add a fence block or a third node.",
	},
	{
		OtherAddress, "Other address", advice, otherAddresses,
		"A node block has a different address from the one that the node joined with. The block does not change the node's address.",
		"Correct the block, or run 'crm cluster leave' on the node and join again with --address.",
	},
	{
		OtherCluster, "Another cluster", advice, otherCluster,
		"The documents name another cluster. If they belong to that cluster, their fence devices would power off its machines.",
		"Check that the files are meant for this cluster.",
	},
	{Contradiction, "Contradiction", advice, opposedColocations, "", ""},
	{
		CheckWithoutPort, "Check without a port", advice, checkPorts,
		"A check uses its protocol's default port, but the resource specifies a different one. The check may be testing another service.",
		"Write the port into the check.",
	},
	{
		BareCheck, "Check without the protocol", advice | stands, harmfulChecks,
		"A tcp check only opens a connection, so it passes even while a database or mail server refuses all clients. MySQL and MariaDB may also count the check's connections as errors and block the node, if the node is busy or connects through a proxy.",
		`Write check "mysql", "postgres" or "smtp". None of them needs a login. FLUSH HOSTS on the server unblocks a node.`,
	},
	{BareCheck, "Check without the protocol", advice, shallowChecks, "", ""},
	{
		QuorumWithoutTimeout, "Quorum without failure-timeout", advice, serverQuorums,
		"Outages of the servers count as failures of the virtual server, and ban it from one node after the other.",
		"Add a failure-timeout to its meta block.",
	},
	{
		StickinessAddsUp, "Stickiness adds up", advice, addedStickiness,
		"The stickiness of a colocated resource is added to a resource's own. The total may exceed the score of a location rule, which then no longer moves the resource.",
		"Set resource-stickiness = 0 on the dependent resource.",
	},
	{
		ScriptOutweighed, "Script outweighed", advice, outweighedScripts,
		"A preference or stickiness has a higher score than a tracked script, so the resource stays on a node where the script fails.",
		"Raise the score of the script's location, or lower the preference or the stickiness.",
	},
	{
		ClientNetwork, "Clients' network not tested", advice, all(clientNetwork, ownReaches),
		"The cluster uses a different network from the clients. A director that loses only the client network, but still has a carrier, keeps the address.",
		`Write reaches = ["10.0.0.1"] into the group, with the clients' router and, if the servers are on a separate network, a machine on that network.`,
	},
	{
		ServiceUnderScript, "Service under a tracked script", advice, trackedServices,
		"A service may start only on nodes where a tracked script passes. If the script tests that same service, the script keeps failing once the service is down, so the service never restarts.",
		"Remove the script with its location, colocation and order blocks, and give the service a check. If the script tests something else, use -F.",
	},
	{
		UnorderedAddress, "No order", advice, unorderedAddresses,
		"An address is colocated with a clone but not ordered after it, so clients can reach a node where the service is not running.",
		"Add after = [THE_CLONE] to the address.",
	},
	{
		UntiedAddress, "Without its service", advice, untiedAddresses,
		"The change separates an address from the services that it ran with.",
		"Put both into one group, or add with = [THE_SERVICE] to the address. To separate them on purpose, write a colocation with the score 0.",
	},
	{
		NoWriteAddress, "No address for the primary", advice, writeAddresses,
		"No address follows the promoted instance, so clients may reach a replica and cannot write.",
		"Write with = [THE_CLONE.Promoted] in the address for writers.",
	},
	{
		LateMount, "Before its file system", advice, lateMounts,
		"A service is colocated with a file system but may start before it is mounted. The service would then use the node's local disk.",
		"Write the file system first in the group, or add after = [THE_FILE_SYSTEM].",
	},
	{
		MayRunTwice, "May run twice", advice | objection | stands, mayRunTwice,
		`With requires = "quorum" or "nothing", a resource starts elsewhere before its lost node is off.`,
		"Remove the 'requires' setting, unless the resource can safely run on two nodes.",
	},
	{
		NotOnePrimary, "Not exactly one primary", advice | objection | stands, primaries,
		"A built-in database would have no primary, or several.",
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
		"A group without a positive stickiness moves when a node returns, and is down meanwhile.",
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
		"Use 10s. The built-in agents detect most failures immediately anyway.",
	},
	{
		HopelessTimeout, "Hopeless timeout", advice | grave | stands, all(hopelessFencing, hopelessTimeouts),
		"A timeout is below one second, which no agent or fence device can reliably meet. A failed stop fences the node.",
		"Check the timeout's unit: \"ms\" means milliseconds.",
	},
	{
		ShortTimeout, "Short timeout", advice, shortTimeouts,
		"The timeout of a start or stop is shorter than the agent advises. A failed stop fences the node.",
		"Write the advised timeout into the op block.",
	},
	{
		DataAtRisk, "Data at risk", advice | standsIfCertain, dataAtRisk,
		"A non-cluster file system may be mounted elsewhere before its lost node is off. Mounting it twice destroys it.",
		"Add a fence device, and remove the 'requires' setting from the resource.",
	},
}

// ocfRedis explains OCFRedis, with the steps to switch agents.
var ocfRedis = finding.Explanation{
	Meaning: "The agent ocf:heartbeat:redis does not compare the replicas' data, so a stale replica can be promoted and overwrite the others.",
	Remedy: "Switch to the built-in agent: note the primary, stop the resource, run 'crm secret set redis' with the existing password, " +
		"move the replicas' files out of their data directories, replace the document with that of 'crm new redis', and apply it. " +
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
