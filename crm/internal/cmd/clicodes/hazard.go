// Package clicodes defines the diagnostic codes of the errors and confirmation prompts that originate in the
// command-line client.
//
// Changes to the cluster are validated by the daemon, whose rules have their own codes.
package clicodes

import "github.com/holdfast-ha/holdfast/crm/internal/finding"

// The codes.
const (
	Unconfirmed      finding.Code = "unconfirmed"
	FileExists       finding.Code = "file-exists"
	EmptyDocument    finding.Code = "empty-document"
	MaskedSecret     finding.Code = "masked-secret"
	NamelessInput    finding.Code = "nameless-input"
	EditConflict     finding.Code = "edit-conflict"
	DropsChanges     finding.Code = "drops-changes"
	RenameRunning    finding.Code = "rename-running"
	ResourcesRunning finding.Code = "resources-running"
	AffectsOthers    finding.Code = "affects-others"
	UnsafeByHand     finding.Code = "unsafe-by-hand"
	DrainUncertain   finding.Code = "drain-uncertain"
	FencesNode       finding.Code = "fences-node"
	UnprovenOff      finding.Code = "unproven-off"
	MinorityRecovery finding.Code = "minority-recovery"
	MemberLeaves     finding.Code = "member-leaves"
	StopsCluster     finding.Code = "stops-cluster"
	LeaveUnagreed    finding.Code = "leave-unagreed"
	AlreadyMember    finding.Code = "already-member"
	ClusterExists    finding.Code = "cluster-exists"
	ForeignAddress   finding.Code = "foreign-address"
	RestoresBackup   finding.Code = "restores-backup"
	Adoption         finding.Code = "adoption"
	OverwritesDisk   finding.Code = "overwrites-disk"
	OverwritesKeys   finding.Code = "overwrites-keys"
	RevivesAccess    finding.Code = "revives-access"
	DeletesKeys      finding.Code = "deletes-keys"
)

// Codes explains them.
var Codes = []finding.Explanation{
	{Code: Unconfirmed, Meaning: "The command needs confirmation, but it is not running on a terminal.", Remedy: "Review what the command would do, then repeat it with -y."},
	{Code: FileExists, Meaning: "The command would overwrite a file or a disk.", Remedy: "Specify another file, or overwrite this one with -F."},
	{Code: EmptyDocument, Meaning: "A file is empty, for example after a failed download. Applying it would remove all objects in the document of that name.", Remedy: "Check that the file is complete. If you intend to remove the objects, use 'crm configure delete', or repeat the command with -F."},
	{Code: MaskedSecret, Meaning: "A value in the configuration is the placeholder that 'crm report' prints to hide a password. Applying it would set the password to that placeholder.", Remedy: "Replace the placeholder with the real password."},
	{Code: NamelessInput, Meaning: "The configuration on standard input would replace the document cluster.hcl and remove most of its objects.", Remedy: "Name the document with --as, or change single objects with 'crm configure load update -'."},
	{Code: EditConflict, Meaning: "Somebody else has changed the same objects since your working copy was made.", Remedy: "Discard your changes and make them again. Alternatively, commit with -F to keep the other user's version of the conflicting objects and apply the rest of your changes."},
	{Code: DropsChanges, Meaning: "The working copy has changes that are not committed.", Remedy: "Type 'commit' first to keep the changes."},
	{Code: RenameRunning, Meaning: "The cluster treats a renamed resource as a new one, so renaming a running resource could start it twice.", Remedy: "Stop the resource before you rename it. To rename a group without stopping its members, change its name in the configuration file and apply the file."},
	{Code: ResourcesRunning, Meaning: "Resources are still running, and the command would stop them or leave them unmanaged.", Remedy: "Stop the resources first, or move them away with 'crm node standby'."},
	{Code: AffectsOthers, Meaning: "The change also stops, moves or restarts resources that you did not name.", Remedy: "Check the list of affected resources. 'crm resource constraints' shows their dependencies."},
	{Code: UnsafeByHand, Meaning: "The cluster manages the resource, or it may be running on another node. Running its agent manually could start it twice.", Remedy: "Use 'crm resource maintenance' first, and make sure that the resource is not running elsewhere. -F overrides this check and can corrupt data."},
	{Code: DrainUncertain, Meaning: "The load balancer sees no open connections to the drained server, but its count may be incomplete. Stopping the server could disconnect clients.", Remedy: "Run 'ss -tn state established' on the server to check for open connections, or use -y to treat the server as idle."},
	{Code: FencesNode, Meaning: "The node is powered off immediately. Its resources are not stopped first.", Remedy: "To move the node's services away cleanly, use 'crm node standby' first."},
	{Code: UnprovenOff, Meaning: "The cluster trusts your confirmation that a node is off. If the node is still running, two nodes write the same data.", Remedy: "Verify that the machine is powered off, then type the node's name or pass it with --typed."},
	{Code: MinorityRecovery, Meaning: "Recovery forces this node to run the cluster alone, without quorum. Changes that are stored only on the other nodes will be lost.", Remedy: "Run the recovery on the node with the longest Raft log. Power off all other nodes first, and list them with --off."},
	{Code: MemberLeaves, Meaning: "The command removes a node or a witness from the cluster permanently. The machine can return only by joining as a new member.", Remedy: "To take a member out temporarily, stop its daemon instead."},
	{Code: StopsCluster, Meaning: "The command stops the daemon of this node. With --all, it stops every service and the daemons of all nodes. A stopped daemon cannot be started again with a crm command.", Remedy: "Make sure that you can log in to the machines. To start a daemon again, reboot its machine or run 'systemctl start holdfast' there."},
	{Code: LeaveUnagreed, Meaning: "The cluster cannot approve the removal of this node, because the node has no quorum or its daemon does not respond.", Remedy: "Start the daemon and restore quorum. If that is not possible, run 'crm cluster leave -F' on this node. If other members remain, then run 'crm cluster remove' on one of them."},
	{Code: AlreadyMember, Meaning: "This machine is already a node of a cluster.", Remedy: "To use this machine in another cluster, run 'crm cluster leave' first. To add a witness, choose a machine that is not a node of the same cluster."},
	{Code: ClusterExists, Meaning: "This machine used to belong to a cluster with the same name, and that cluster is still running. A second cluster could mount the same disks and corrupt them.", Remedy: "Join the existing cluster with a token from 'crm cluster token', or choose another name."},
	{Code: ForeignAddress, Meaning: "The specified address is not configured on this machine, so other nodes could not use it to reach this node.", Remedy: "Correct the address. If the address belongs to an interface that is down, or you are preparing the files for another machine, repeat the command with -F."},
	{Code: RestoresBackup, Meaning: "Restoring replaces the configuration, all settings, and the keys of the store if the backup contains them.", Remedy: "Check the plan. Join all nodes first: resources that are running on a node that has not joined would run twice."},
	{Code: Adoption, Meaning: "Adopting a Pacemaker cluster puts it into maintenance and replaces Pacemaker and Corosync with Holdfast. The command is refused until all reported obstacles are resolved.", Remedy: "Run 'crm cluster adopt --dry-run' to list the obstacles, and to compare the actions that Pacemaker and Holdfast would take."},
	{Code: OverwritesDisk, Meaning: "Creating SBD message slots overwrites the beginning of a disk and destroys the data there.", Remedy: "Check that you specified the correct disk. A disk that is in use requires -F."},
	{Code: OverwritesKeys, Meaning: "An import would overwrite an existing key in the store, or replace its znodes. Applications may have changed them since an earlier import.", Remedy: "To keep the existing data, use --prefix to import only keys that do not conflict. To overwrite the existing data, use -F."},
	{Code: RevivesAccess, Meaning: "The imported snapshot has etcd users, passwords or permissions that the store does not have. They may have been revoked since the snapshot was taken.", Remedy: "Use --no-users to import only the keys. To import the listed access too, confirm with -y."},
	{Code: DeletesKeys, Meaning: "The command deletes all keys with a prefix, a subtree of znodes, or the znode of a running program. The data can only be restored from a backup.", Remedy: "List the affected data with 'crm kv get PREFIX --prefix --keys-only' or 'crm zk ls -R PATH'."},
}
