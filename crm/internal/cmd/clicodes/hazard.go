// Package clicodes has the codes of what the commands themselves refuse or ask.
//
// Changes to the cluster are judged by the daemon's rules, not here.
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
	DeletesKeys      finding.Code = "deletes-keys"
)

// Codes explains them.
var Codes = []finding.Explanation{
	{Code: Unconfirmed, Meaning: "The command asks before it changes something, and there is no terminal to ask.", Remedy: "Look at what it would do, then repeat it with -y."},
	{Code: FileExists, Meaning: "The command would overwrite a file or a disk.", Remedy: "Name another file, or overwrite it with -F."},
	{Code: EmptyDocument, Meaning: "A file is empty, as after a failed download. It would remove all that the document of that name holds.", Remedy: "Check the file. To remove objects, use 'crm configure delete', or -F."},
	{Code: MaskedSecret, Meaning: "A value is the mask that 'crm report' prints for a password. It would become the password.", Remedy: "Put the real value back."},
	{Code: NamelessInput, Meaning: "Standard input takes the place of cluster.hcl, and would remove most of its objects.", Remedy: "Name the document with --as, or change single objects with 'crm configure load update -'."},
	{Code: EditConflict, Meaning: "Somebody else has changed the same objects since your working copy was made.", Remedy: "Drop your changes and make them again, or commit with -F, which keeps the other version of these objects."},
	{Code: DropsChanges, Meaning: "The working copy has changes that are not committed.", Remedy: "Type 'commit' first to keep them."},
	{Code: RenameRunning, Meaning: "For the cluster a renamed resource is a new one, so a running one could run twice.", Remedy: "Stop it first. A group can also be renamed in its file, which stops nothing."},
	{Code: ResourcesRunning, Meaning: "Resources still run, and the command would end them or leave them unattended.", Remedy: "Stop them first, or move them away with 'crm node standby'."},
	{Code: AffectsOthers, Meaning: "The change also stops, moves or restarts resources that you did not name.", Remedy: "Check the list. 'crm resource constraints' shows what ties them together."},
	{Code: UnsafeByHand, Meaning: "The cluster acts on the resource, or it may run on another node. An agent that is run by hand could start it twice.", Remedy: "Use 'crm resource maintenance' first, and make sure that it runs nowhere else. -F overrides this, and can ruin data."},
	{Code: DrainUncertain, Meaning: "No connection to the drained server is counted, but the director cannot know all of them.", Remedy: "Run 'ss -tn state established' on the server, or accept the count with -y."},
	{Code: FencesNode, Meaning: "The node loses its power at once. What it runs is not stopped first.", Remedy: "To spare its services, use 'crm node standby' first."},
	{Code: UnprovenOff, Meaning: "The cluster takes your word that a node is off. If it is not, two nodes write the same data.", Remedy: "Look at the machine's power, then type the node's name or give it with --typed."},
	{Code: MinorityRecovery, Meaning: "This node goes on without a majority. What only the other nodes know is lost.", Remedy: "Switch all other nodes off, recover on the one with the longest log, and name the others with --off."},
	{Code: MemberLeaves, Meaning: "A node or a witness leaves the cluster for good, and can only return as a new member.", Remedy: "To take it out for a while, stop its daemon instead."},
	{Code: StopsCluster, Meaning: "The daemon of this node ends, or with --all every service and every daemon. No crm command can start them again.", Remedy: "Make sure that you can reach the machines: a boot or 'systemctl start holdfast' brings each one back."},
	{Code: LeaveUnagreed, Meaning: "No majority can let this node go, because it has no quorum or its daemon does not answer.", Remedy: "Bring the daemon and the quorum back. If the cluster is gone, use 'crm cluster leave -F', and 'crm cluster remove' on any member that is left."},
	{Code: AlreadyMember, Meaning: "This machine is a node of a cluster already.", Remedy: "Use 'crm cluster leave' first. A witness belongs on a machine that is no node of its cluster."},
	{Code: ClusterExists, Meaning: "This machine has left a cluster of that name, which still runs. A second one would mount the same disks.", Remedy: "Join it with a token from 'crm cluster token', or choose another name."},
	{Code: ForeignAddress, Meaning: "This machine does not have the address, so no other node could reach it there.", Remedy: "Correct the address. Use -F for a link that is down, or to prepare the files for another machine."},
	{Code: RestoresBackup, Meaning: "The backup replaces the configuration, all settings, and the keys of the store if it has them.", Remedy: "Check the plan. Let all nodes join first: what runs on a node that has not joined would run twice."},
	{Code: Adoption, Meaning: "An adoption puts the cluster into maintenance and replaces its daemons. It is refused while something is in the way.", Remedy: "'crm cluster adopt --dry-run' lists the obstacles and compares the plans of both managers."},
	{Code: OverwritesDisk, Meaning: "Message slots overwrite the beginning of a disk, and what was there is lost.", Remedy: "Check that it is the right disk. One that is in use needs -F."},
	{Code: OverwritesKeys, Meaning: "An import would change the value of a key that the store has, or replace its znodes. Applications may have written it since an earlier import.", Remedy: "Import only the other keys with --prefix, or overwrite with -F."},
	{Code: DeletesKeys, Meaning: "The command deletes all keys with a prefix, a subtree of znodes, or the znode of a running program. Only a backup brings data back.", Remedy: "List them with 'crm kv get PREFIX --prefix --keys-only' or 'crm zk ls -R PATH'."},
}
