package state

import (
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/roll"
	fleet "github.com/holdfast-ha/holdfast/crm/internal/fleet/settings"
	"github.com/holdfast-ha/holdfast/crm/internal/jobs/jobstate"
	"github.com/holdfast-ha/holdfast/crm/internal/sites/protocol"
	"github.com/holdfast-ha/holdfast/crm/internal/store/settings"
	"github.com/holdfast-ha/holdfast/policy"
)

// State is everything that the cluster's members agree on.
type State struct {
	Index uint64 `json:"index"` // of the last applied entry
	Term  uint64 `json:"term"`
	Clock int64  `json:"clock"` // the cluster's time at the last command, Unix milliseconds

	Config   Config           `json:"config"`
	Versions []Version        `json:"versions,omitempty"` // earlier configurations, newest last, bounded
	Nodes    map[string]*Node `json:"nodes"`
	Settings Settings         `json:"settings"`
	Removed  []Remains        `json:"removed,omitempty"` // from the configuration, and not stopped yet
	Untried  []Untried        `json:"untried,omitempty"` // they follow other resources, and have not run as they are configured

	// Interrupted are the primitives that may have stopped for a removal, with the nodes where they ran.
	Interrupted map[string]string `json:"interrupted,omitempty"`

	// Unwatched lists the primitives that the cluster stopped monitoring and has not probed since.
	Unwatched map[string]bool `json:"unwatched,omitempty"`

	// Pending are the operations that executors were ordered to carry out and
	// have not answered. A decision keeps, awaits or reverses them.
	Pending map[string]*Operation `json:"pending,omitempty"`

	Fencing  map[string]*Fencing `json:"fencing,omitempty"`   // running, by target
	Waking   map[string]*Waking  `json:"waking,omitempty"`    // fenced, to be switched on again, by target
	FenceLog []FenceRecord       `json:"fence-log,omitempty"` // ended, newest last, bounded
	Audit    []AuditRecord       `json:"audit,omitempty"`     // changes and their authors, newest last, bounded

	FenceTests []FenceTest `json:"fence-tests,omitempty"` // newest last, bounded
	FencedFor  []FencedFor `json:"fenced-for,omitempty"`  // each cause once, newest last, bounded

	FenceDoubts []FenceDoubt `json:"fence-doubts,omitempty"` // one for each device and target

	// Answered are the fence devices whose start, monitor or test has succeeded, and that have neither
	// failed nor been changed since. Unlike a node's history it outlasts a stop and a boot.
	Answered map[string]bool `json:"answered,omitempty"`

	// Attributes are what agents keep for the whole cluster. No decision looks at
	// them.
	Attributes map[string]string `json:"attributes,omitempty"`

	// Jobs are the jobs and their runs. No decision on resources looks at them.
	Jobs jobstate.Book `json:"jobs,omitzero"`

	// Deliveries are the files and secrets of the nodes.
	Deliveries Deliveries `json:"deliveries,omitzero"`

	// Roll is the latest rolling change, also when it is over.
	Roll *roll.Roll `json:"roll,omitempty"`

	// ServiceRoll is the latest rollout or rolling restart. It is separate from Roll, so that a scheduled or
	// stopped roll does not block the renewal of a certificate. The two never work at the same time.
	ServiceRoll *roll.Roll `json:"service-roll,omitempty"`

	// OldParameters are still used by the nodes that a rollout has not reached.
	OldParameters []OldParameters `json:"old-parameters,omitempty"`
	// TrialParameters are the parameters that the current turn of a rollout tests, even if a commit has replaced them.
	TrialParameters []OldParameters `json:"trial-parameters,omitempty"`

	// Shutdown is set while the whole cluster is being stopped.
	Shutdown *Shutdown `json:"shutdown,omitempty"`

	// Tickets are the tickets that were ever set, by name.
	Tickets map[string]Ticket `json:"tickets,omitempty"`
	// Site is the last step of the protocol between two sites; see [State.SiteRecord].
	Site protocol.Record `json:"site,omitzero"`

	// Drafts are configurations in preparation, by name.
	Drafts map[string]Draft `json:"drafts,omitempty"`

	// Certificates are the client certificates of people, by the hash of their key.
	Certificates map[string]Certificate `json:"certificates,omitempty"`
	// SignOuts are the sessions that were ended before their time, oldest first.
	SignOuts []SignOut `json:"sign-outs,omitempty"`
	// Revocations counts the commands that may have taken access away. The store refuses a write that was authorized before the last one.
	Revocations uint64 `json:"revocations,omitempty"`

	// Needs is the utilization of resources as agents have measured it, by resource.
	Needs map[string]map[string]string `json:"needs,omitempty"`

	// Verdicts are those on the servers of virtual servers, by resource and server. No decision
	// looks at them.
	Verdicts map[string]map[string]Verdict `json:"verdicts,omitempty"`

	// Directed are the virtual servers that have run, also deleted ones; newest last, bounded.
	Directed []Directed `json:"directed,omitempty"`

	Alerted uint64 `json:"alerted,omitempty"` // events up to this index were sent

	// AlertsBehind are the recipients that have not come as far as Alerted, and how far they have.
	AlertsBehind map[string]uint64 `json:"alerts-behind,omitempty"`

	Done []Once `json:"done,omitempty"` // changes with an idempotency key, newest last, bounded

	Repairs Repairs `json:"repairs,omitzero"`

	// Changed holds, per topic, the index of the last change that can make an
	// earlier decision wrong: "config", "nodes", "rsc:NAME", and "alone:NODE" for a stop without quorum.
	Changed map[string]uint64 `json:"changed,omitempty"`
}

// How much of the past the state keeps.
const (
	keepVersions = 20
	keepFencings = 100
	keepAudit    = 200
	keepTests    = 10
)

// New is the state of a cluster in which nothing has happened.
func New() *State {
	return &State{
		Nodes:   map[string]*Node{},
		Pending: map[string]*Operation{},
		Fencing: map[string]*Fencing{},
		Changed: map[string]uint64{},
		Config:  Config{Policy: &policy.Config{}},
	}
}

// Document is one piece of configuration text.
type Document struct {
	Name string `json:"name"`
	Text string `json:"text"`
}

// Config is the active configuration, both as written and in decoded form.
type Config struct {
	Version   int64          `json:"version"` // 0: none was ever set
	Documents []Document     `json:"documents,omitempty"`
	Policy    *policy.Config `json:"policy"`
	Cluster   Cluster        `json:"cluster,omitzero"`
	Author    string         `json:"author,omitempty"`
	Comment   string         `json:"comment,omitempty"`
	At        int64          `json:"at,omitempty"` // Unix milliseconds
	Parted    []Separation   `json:"parted,omitempty"`
}

// Separation says that a change has untied a service from its file system, or an address from its service, and that no
// later change has restored the dependency.
type Separation struct {
	Resource string `json:"resource"`
	From     string `json:"from"`
}

// Cluster is what the configuration says of the cluster as a whole.
type Cluster struct {
	// FailureTimeoutMS is the silence after which a member counts as lost; 0 is
	// the default.
	FailureTimeoutMS int64 `json:"failure-timeout-ms,omitempty"`
	// FenceTestMS is how often it is tested whether each node can be fenced; 0 is
	// never.
	FenceTestMS int64 `json:"fence-test-ms,omitempty"`
	// Watchdog is the device that resets a node whose daemon hangs for WatchdogMS; 0
	// is none.
	Watchdog   string `json:"watchdog,omitempty"`
	WatchdogMS int64  `json:"watchdog-ms,omitempty"`
	// KeepVotes says that a fenced node counts for the majority all the same.
	KeepVotes bool `json:"keep-votes,omitempty"`
	// HealthPort is where each node answers load balancers; 0 is nowhere.
	HealthPort int `json:"health-port,omitempty"`
	// MetricsPort is where each node answers Prometheus; 0 is nowhere.
	MetricsPort int `json:"metrics-port,omitempty"`
	// DiskWarning and PressureWarning are the percentages above which a node warns; 0 is the default.
	DiskWarning     int `json:"disk-warning,omitempty"`
	PressureWarning int `json:"pressure-warning,omitempty"`
	// ACLs is true if the acl blocks are enforced. Version 0.1 stored enable-acl without acting on
	// it, so the option alone does not say that anybody meant to let other users in.
	ACLs bool `json:"acls,omitempty"`
	// NoRemoteAccess says that nodes serve no HTTPS for people.
	NoRemoteAccess bool `json:"no-remote-access,omitempty"`
	// RemoteNames are host names and addresses under which people reach the nodes, beside
	// those of the links.
	RemoteNames []string `json:"remote-names,omitempty"`
	// Priorities are those of the networks, in their order; nil for one network without a priority.
	// Older releases also stored nil for several networks without priorities.
	Priorities []int `json:"network-priorities,omitempty"`
	// Coordination is the block of that name, or nil.
	Coordination *settings.Coordination `json:"coordination,omitempty"`
	// Fleet is the block of that name.
	Fleet fleet.Fleet `json:"fleet,omitzero"`
	// Site is the block of that name, or nil.
	Site *protocol.Peer `json:"site,omitempty"`
}

// Version is an earlier configuration, kept for comparison and rollback.
type Version struct {
	Version   int64      `json:"version"`
	Documents []Document `json:"documents,omitempty"`
	Author    string     `json:"author,omitempty"`
	Comment   string     `json:"comment,omitempty"`
	At        int64      `json:"at,omitempty"`
}

// Phase is what the cluster knows of a node.
type Phase string

// The phases of a node.
const (
	// PhaseDown: it runs nothing, for certain. It has never joined, left cleanly, or
	// its fencing was confirmed.
	PhaseDown Phase = "down"
	// PhaseMember: it joined and follows orders.
	PhaseMember Phase = "member"
	// PhaseLost: it was a member and fell silent. What it ran may still run: nothing
	// of that starts elsewhere before a fencing is confirmed.
	PhaseLost Phase = "lost"
)

// Node is what the cluster knows of one node.
type Node struct {
	Name        string `json:"name"`
	Phase       Phase  `json:"phase"`
	Boot        uint64 `json:"boot,omitempty"`        // which start of the machine
	Incarnation uint64 `json:"incarnation,omitempty"` // which start of the daemon
	Joined      uint64 `json:"joined,omitempty"`      // index of the join; older orders are void
	Since       int64  `json:"since,omitempty"`       // of the phase, Unix milliseconds
	Leaving     bool   `json:"leaving,omitempty"`     // it asked to drain and leave
	LeaveReason string `json:"leave-reason,omitempty"`
	Version     string `json:"version,omitempty"` // of its binary
	Fenced      bool   `json:"fenced,omitempty"`  // Boot was confirmed off: it may not join in that boot again
	Kept        []Kept `json:"kept,omitempty"`    // what it left running when it went; only while it is down

	// ColdStart is when the cluster started cold without it, in Unix milliseconds, until it joins or is off.
	ColdStart int64 `json:"cold-start,omitempty"`

	// Unseen are the primitives that it had left running when its daemon came back, until they
	// have been probed.
	Unseen []string `json:"unseen,omitempty"`

	// Awaited are the primitives that were stopped here in order to start again, sorted.
	Awaited []string `json:"awaited,omitempty"`

	Watchdog  Watchdog  `json:"watchdog,omitzero"`
	Unfencing Unfencing `json:"unfencing,omitzero"`

	Proven FenceProof `json:"proven,omitzero"` // when it was last seen that this node can be fenced

	Provides   map[string]string           `json:"provides,omitempty"`   // its utilization as agents have measured it
	Lasting    map[string]string           `json:"lasting,omitempty"`    // attributes that outlive a boot
	Attributes map[string]string           `json:"attributes,omitempty"` // until the next boot
	History    map[string]*ResourceHistory `json:"history,omitempty"`    // by history name
	Failures   map[string]Failure          `json:"failures,omitempty"`   // by "RSC#OP_INTERVALMS"
	Flaps      map[string]Flap             `json:"flaps,omitempty"`      // by primitive; until the next boot
	Report     FaultReport                 `json:"report,omitzero"`      // until the next boot; read it with [Node.Faults]
	Receipt    Receipt                     `json:"receipt,omitzero"`     // for files and secrets

	FilesOrdered  uint64 `json:"files-ordered,omitempty"`  // index at which a rollout last changed its file order
	FilesAccepted uint64 `json:"files-accepted,omitempty"` // token of its last successful turn in a rollout

	// Outdated maps primitives to the start or reload that a roll still requires. Unlike History, it survives an
	// interrupted operation.
	Outdated map[string]string `json:"outdated,omitempty"`

	// Incoming maps each resource that a live migration may have brought here to its source node,
	// until this node's history accounts for it.
	Incoming map[string]string `json:"incoming,omitempty"`
}

// Watchdog is a node's current watchdog promise; see [Watched].
type Watchdog struct {
	TimeoutMS int64  `json:"timeout-ms,omitempty"` // 0: nothing that anyone may rely on
	Count     uint64 `json:"count"`                // of the last [Watched] of this daemon

	Lease   bool `json:"lease,omitempty"`   // see [Watched]
	Expired bool `json:"expired,omitempty"` // the node was fenced by its lease, so its next daemon may join in the same boot
}

// Kept is a resource that still ran, unmanaged, when its node left. Until the node
// is back, has booted again, or is confirmed off, it runs there as far as anyone
// knows.
type Kept struct {
	Resource string `json:"resource"`
	Promoted bool   `json:"promoted,omitempty"`
}

// ResourceHistory is what a node's operations on one resource came to.
type ResourceHistory struct {
	Class    string                     `json:"class"`
	Provider string                     `json:"provider,omitempty"`
	Type     string                     `json:"type"`
	Records  map[string]policy.OpRecord `json:"records,omitempty"` // by record id

	// Last is the latest operation that made it run, with the parameters it was
	// given: a restarted daemon looks after the resource by them.
	Last *policy.Action `json:"last,omitempty"`

	// Look says that a person has cleaned up its failures: it is believed to run, and is
	// probed once more. The next result ends that.
	Look bool `json:"look,omitempty"`

	// Reload is set while a rollout waits for the resource to read its files again.
	Reload bool `json:"reload,omitempty"`

	// FoundBy are the successors of a removed resource whose probes have found it running. The next
	// result ends that. See [Refresh].
	FoundBy []string `json:"found-by,omitempty"`

	// Dead says that the last operation has demoted an instance that was found not running before.
	Dead bool `json:"dead,omitempty"`

	// Notifications holds the last failed notification of each kind, such as "post-promote". Ended marks a resolved one.
	Notifications map[string]policy.OpRecord `json:"notifications,omitempty"`
}

// Failure counts the failures of one operation of one resource on a node.
type Failure struct {
	Count  int64  `json:"count"` // policy's INFINITY (1000000) bans the node
	Last   int64  `json:"last"`  // Unix seconds
	Reason string `json:"reason,omitempty"`
}

// Settings are what operators ask for beside the configuration text. Each is
// shown by the status until it is taken back.
type Settings struct {
	Cluster   ClusterSetting             `json:"cluster,omitzero"`
	Nodes     map[string]NodeSetting     `json:"nodes,omitempty"`
	Resources map[string]ResourceSetting `json:"resources,omitempty"`
	Rules     []ManualRule               `json:"rules,omitempty"`
	Moves     map[string]Move            `json:"moves,omitempty"` // by resource

	Servers map[string]map[string]ServerSetting `json:"servers,omitempty"` // by virtual server and server

	Jobs map[string]JobPause `json:"jobs,omitempty"`
}

// ClusterSetting is what an operator asked of the whole cluster.
type ClusterSetting struct {
	Maintenance bool   `json:"maintenance,omitempty"` // nothing is started, stopped, watched, recovered or fenced
	By          string `json:"by,omitempty"`
	At          int64  `json:"at,omitempty"`
}

// NodeSetting is what an operator asked of a node, or the cluster for its own
// good.
type NodeSetting struct {
	Standby       bool   `json:"standby,omitempty"`
	StandbyReboot bool   `json:"standby-until-reboot,omitempty"`
	Maintenance   bool   `json:"maintenance,omitempty"`
	Quarantine    string `json:"quarantine,omitempty"` // why the cluster itself set Standby
	By            string `json:"by,omitempty"`
	At            int64  `json:"at,omitempty"`
}

// ResourceSetting is what an operator asked of a resource. Empty fields leave the
// configured value.
type ResourceSetting struct {
	TargetRole  string `json:"target-role,omitempty"` // Started, Stopped, Promoted, Unpromoted
	Maintenance string `json:"maintenance,omitempty"` // "true" or "false"
	Managed     string `json:"is-managed,omitempty"`
	By          string `json:"by,omitempty"`
	At          int64  `json:"at,omitempty"`
}

// ManualRule is an operator's ban or preference.
type ManualRule struct {
	ID       string `json:"id"`
	Resource string `json:"resource"`
	Node     string `json:"node"`
	Score    string `json:"score"`             // "-INFINITY" is a ban
	Expires  int64  `json:"expires,omitempty"` // Unix seconds; 0 never
	By       string `json:"by,omitempty"`
	At       int64  `json:"at,omitempty"`
}

// Move asks that a resource go to a node, once. It is over when the resource is
// there, or when Until has passed.
type Move struct {
	Resource string `json:"resource"`
	Node     string `json:"node"`
	Until    int64  `json:"until"` // Unix seconds
	By       string `json:"by,omitempty"`
	At       int64  `json:"at,omitempty"`

	// Returns says that the resource restarts, and shall be promoted there again.
	Returns bool `json:"returns,omitempty"`

	// Holds says that a promoted role has arrived, and that the scores would take it away again. The move
	// then has no deadline, and lasts until that is no longer so or the role has left the node.
	// A resource that would leave only to even out the nodes is held too, for as long as it runs there.
	Holds bool `json:"holds,omitempty"`

	// Replaces has the move end the resource's earlier moves with a lifetime. It is not stored.
	Replaces bool `json:"replaces,omitempty"`
}
