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
		"The agent rejects a parameter, so the resource could start nowhere.",
		"Correct the parameter.",
	},
	{
		QuotedSecret, "Not a secret", stands, quotedSecrets,
		"A parameter has secret(…) inside quotes, so the agent gets these letters and not the secret.",
		`Write NAME = secret("NAME") without quotes around the call.`,
	},
	{
		TwoOwners, "Two owners", objection | standsIfCertain, twoOwners,
		"Two resources, the instances of a clone, or a resource and a node have one address, device, unit or server. The stop of one takes it from the other.",
		"Give each its own, or remove one.",
	},
	{
		Contradiction, "Contradiction", objection | standsIfCertain, tornApart,
		"A colocation keeps apart what a group or another colocation ties together. A group would be torn apart.",
		"Remove one of the two.",
	},
	{
		RemovedDatabase, "Attribute of a removed database", objection, removedDatabases,
		"A rule tests an attribute of a database that the change removes or renames. What the rule places would stop.",
		"Write the database's new name into the rule.",
	},
	{
		FloatingCheck, "One address for all instances", objection | stands, cloneChecks,
		"All instances of a clone check an address that only one node has, so all are restarted for one fault.",
		"Leave address out of the check.",
	},
	{
		NestedMounts, "Nested mounts", objection | stands, nestedMounts,
		"A file system lies in another and is not tied to it. One can hide the other, or keep it from being unmounted, for which the node is fenced.",
		"Put both into one group, the outer one first, or write an order and a colocation.",
	},
	{
		PathOnMount, "Not tied to its file system", objection | stands, pathsOnMounts,
		"A resource has a path on a file system that may be mounted on another node. It would use the node's own disk.",
		"Put both into one group, the file system first, or write an order and a colocation.",
	},
	{
		MountRemoved, "Without its file system", objection | grave, removedMounts,
		"The change takes a file system from a service that stays, or gives it another device. The service would run on other data.",
		"Keep the file system before the service, or stop the service and move its data first. If they are meant to part, write a colocation with the score 0.",
	},
	{
		WrongTrackedScript, "Wrong tracked script", objection, wrongLoops,
		"The shell loop of an older import cannot work with its environment. Its script would fail on all nodes, or never.",
		"Correct the variable, or replace the loop with a resource of the agent track.",
	},
	{
		WrongMachine, "Wrong machine", objection | stands, all(sharedBoards, mixedPlugs),
		"Two nodes have one board or plug, or a node has another's. A healthy node would be fenced, and the lost one count as off while it runs.",
		"Give each node the address or the plug of its own machine.",
	},
	{
		BalancerWithoutAddress, "Address not in the group", advice, strayBalancers,
		"No vip that runs with a virtual server has its address, so no client may reach it.",
		"Put it into the group of the vip, or add with = [THAT_VIP].",
	},
	{
		AddressFirst, "Address first", advice, addressFirst,
		"The address may start before its virtual server. Until that balances, the node resets the clients' connections.",
		"Write the virtual server before the vip in the group, or add an order.",
	},
	{
		NoWayBack, "No way back", advice, noWayBack,
		`With return = "route", clients hang unless the servers answer through the director.`,
		`Add a vip as the servers' gateway, or write return = "masquerade".`,
	},
	{syntax.WithoutEffect, "Parameter without effect", advice, fenceActionParams, "", ""},
	{
		FencingDisabled, "Fencing disabled", advice | grave, fencingDisabled,
		"Fencing is switched off. What a lost node ran starts elsewhere while it may still run there. Of two nodes without a witness, neither takes over.",
		"Outside of a laboratory, add a fence device and remove fencing-enabled = false.",
	},
	{
		NoFencing, "No fencing", advice, noFencing,
		"There is no fence device. What a lost node ran starts elsewhere only after 'crm node confirm-off'.",
		"Add a fence block.",
	},
	{
		FencePlan, "Fencing", advice, fencePlans,
		"The devices and levels leave a node without fencing, or a setting of a device is wrong.",
		"Correct the device or the topology, and run 'crm fence test NODE'.",
	},
	{
		MajorityIgnored, "Majority ignored", advice | grave, majorityIgnored,
		`With no-quorum-policy = "ignore", a node that is cut off goes on with what it runs. Only fencing keeps that from running twice.`,
		"Remove the option. Two nodes with a fence device do not need it.",
	},
	{
		TwoNodesUnfenced, "Two nodes", advice, twoNodesUnfenced,
		"The last of two nodes goes on only after it has fenced the other, and there is no fence device.",
		"Add a fence block or a third node.",
	},
	{
		OtherAddress, "Other address", advice, otherAddresses,
		"A node block names another address than the node joined with. The block does not move the node.",
		"Correct the block, or run 'crm cluster leave' on the node and join again with --address.",
	},
	{
		OtherCluster, "Another cluster", advice, otherCluster,
		"The documents name another cluster. If they are that one's, their fence devices would switch off its machines.",
		"Check that the files are meant for this cluster.",
	},
	{Contradiction, "Contradiction", advice, opposedColocations, "", ""},
	{
		CheckWithoutPort, "Check without a port", advice, checkPorts,
		"A check asks its protocol's usual port, and the resource names another. It may judge the resource by another service.",
		"Write the port into the check.",
	},
	{
		BareCheck, "Check without the protocol", advice | stands, harmfulChecks,
		"A tcp check passes while a database or mail server refuses all clients. If a busy node or a proxy completes its connections, MySQL and MariaDB block the node.",
		`Write check "mysql", "postgres" or "smtp". None of them needs a login. FLUSH HOSTS on the server ends a block.`,
	},
	{BareCheck, "Check without the protocol", advice, shallowChecks, "", ""},
	{
		QuorumWithoutTimeout, "Quorum without failure-timeout", advice, serverQuorums,
		"Outages of the servers count as failures of the virtual server, and ban it from one node after the other.",
		"Add a failure-timeout to its meta block.",
	},
	{
		StickinessAddsUp, "Stickiness adds up", advice, addedStickiness,
		"A resource inherits the stickiness of one that runs with it, so a weighted rule may no longer move it.",
		"Give the follower resource-stickiness = 0.",
	},
	{
		ScriptOutweighed, "Script outweighed", advice, outweighedScripts,
		"A preference or stickiness has more points than a tracked script, so the resource stays on a node where the script fails.",
		"Raise the score of the script's location, or lower the preference or the stickiness.",
	},
	{
		ClientNetwork, "Clients' network not tested", advice, all(clientNetwork, ownReaches),
		"The cluster has another network than the clients'. A director that is cut off from the clients only, and has a carrier, keeps the address.",
		`Write reaches = ["10.0.0.1"] into the group, with the clients' router, and a machine of the servers' network if that is another.`,
	},
	{
		ServiceUnderScript, "Service under a tracked script", advice, trackedServices,
		"A service may start only where a tracked script passes. If the script tests that service, it is never started again after a failure.",
		"Remove the script with its location, colocation and order blocks, and give the service a check. If the script tests something else, use -F.",
	},
	{
		UnorderedAddress, "No order", advice, unorderedAddresses,
		"An address runs with a clone and does not wait for it, so clients can reach a node without the service.",
		"Add after = [THE_CLONE] to the address.",
	},
	{
		UntiedAddress, "Without its service", advice, untiedAddresses,
		"The change parts an address from the services that it ran with.",
		"Put both into one group, or add with = [THE_SERVICE] to the address. If they are meant to part, write a colocation with the score 0.",
	},
	{
		NoWriteAddress, "No address for the primary", advice, writeAddresses,
		"No address follows the promoted instance, so clients may reach a replica and cannot write.",
		"Write with = [THE_CLONE.Promoted] in the address for writers.",
	},
	{
		LateMount, "Before its file system", advice, lateMounts,
		"A server runs with a file system and does not wait for it. It may use the node's own disk.",
		"Write the file system first in the group, or add after = [THE_FILE_SYSTEM].",
	},
	{
		MayRunTwice, "May run twice", advice | objection | stands, mayRunTwice,
		`With requires = "quorum" or "nothing", a resource starts elsewhere before its lost node is off.`,
		"Remove requires, unless two copies do no harm.",
	},
	{
		NotOnePrimary, "Not one primary", advice | objection | stands, primaries,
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
		`Write defaults "resource" { resource-stickiness = 100 }. If the group is to go back, give it 0 itself.`,
	},
	{
		NoMonitor, "No monitor", advice, noMonitor,
		"A resource has no monitor, so nobody notices when it fails.",
		`Add op "monitor" { interval = "10s" }, or a check.`,
	},
	{
		BusyMonitor, "Busy monitor", advice, busyMonitor,
		"A monitor runs more than once a second, which keeps a processor busy.",
		"Use 10s. The built-in agents notice most failures at once anyway.",
	},
	{
		HopelessTimeout, "Hopeless timeout", advice | grave | stands, all(hopelessFencing, hopelessTimeouts),
		"A timeout is below one second, which no agent or fence device can be sure to keep. A failed stop fences the node.",
		"Check the unit: ms are milliseconds.",
	},
	{
		ShortTimeout, "Short timeout", advice, shortTimeouts,
		"The timeout of a start or stop is shorter than the agent advises. A failed stop fences the node.",
		"Write the advised timeout into the op block.",
	},
	{
		DataAtRisk, "Data at risk", advice | standsIfCertain, dataAtRisk,
		"A file system for one machine may be mounted elsewhere before its lost node is off. That destroys it.",
		"Add a fence device, and remove requires from the resource.",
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
