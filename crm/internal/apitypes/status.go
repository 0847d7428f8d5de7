package apitypes

import (
	"fmt"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/fencing"
	"github.com/holdfast-ha/holdfast/policy"
)

// Removing is what was removed from the configuration and still runs.
type Removing struct {
	Resource string   `json:"resource"`
	Nodes    []string `json:"nodes"`           // on which it may run
	Waits    []string `json:"waits,omitempty"` // what is configured and starts, or changes, afterwards
}

// String is a line of the status.
func (r Removing) String() string {
	text := fmt.Sprintf("%s, until it has stopped on %s", r.Resource, strings.Join(r.Nodes, ", "))
	if len(r.Waits) > 0 {
		text += "; the configuration of " + strings.Join(r.Waits, ", ") + " takes effect afterwards"
	}
	return text
}

// Health is the one word for a whole cluster.
type Health string

// The healths. Their order is the exit code of a simple status: 0, 1, 2.
const (
	OK      Health = "OK"
	Warning Health = "WARNING"
	Failed  Health = "CRITICAL"
)

// Status is everything that is to be known about a cluster at one moment.
type Status struct {
	Index   uint64    `json:"index"` // of the state; a watch resumes from here
	Time    time.Time `json:"time"`
	Node    string    `json:"node"`    // the answering node
	Version string    `json:"version"` // of its program

	Health  Health   `json:"health"`
	Reasons []string `json:"reasons,omitempty"` // why it is not OK, most urgent first

	Findings []Finding `json:"findings,omitempty"` // those behind the reasons, with what they are about; one incident may have several

	Cluster   Cluster          `json:"cluster"`
	Config    ConfigInfo       `json:"config"`
	Options   Switches         `json:"options"`
	Nodes     []Node           `json:"nodes"`
	Resources []Resource       `json:"resources"`
	Failures  []Failure        `json:"failures,omitempty"`
	Fencing   []Fencing        `json:"fencing,omitempty"`         // fence operations in progress
	FenceLog  []FenceRecord    `json:"fencing-history,omitempty"` // newest first
	Manual    []ManualRule     `json:"manual-rules,omitempty"`
	Removing  []Removing       `json:"removing,omitempty"`
	Pending   []Operation      `json:"pending,omitempty"` // in flight
	Next      []policy.Action  `json:"next,omitempty"`    // decided and not begun
	Blocked   []policy.Blocked `json:"blocked,omitempty"`
	Spared    []decide.Spared  `json:"spared,omitempty"` // failures for which a node would be fenced, and is not
	Problems  []policy.Problem `json:"problems,omitempty"`
	Warnings  []string         `json:"warnings,omitempty"`

	WarningCodes []finding.Code `json:"warning-codes,omitempty"` // one for each of Warnings; none from a daemon of an older version

	Stranded []policy.Blocked `json:"stranded,omitempty"` // what ran on a node that is not fenced, and runs nowhere for that

	FenceDoubts []FenceDoubt `json:"fence-doubts,omitempty"`

	VirtualServers []VirtualServer `json:"virtual-servers,omitempty"` // without connections

	Databases []Database `json:"databases,omitempty"` // each instance's role, state and lag
	Sites     *Sites     `json:"sites,omitempty"`     // if the configuration has a site block

	Replication []Replication `json:"replication,omitempty"` // of the built-in database agents
	NoTakeover  []string      `json:"no-takeover,omitempty"` // for which of them no replica may take over, and why

	Unprotected []string `json:"unprotected,omitempty"` // which members nobody could fence, and why

	Store *Store `json:"store,omitempty"` // of applications, once it is configured or used

	Tickets []Ticket `json:"tickets,omitempty"`

	Jobs []Job       `json:"jobs,omitempty"`
	Roll *RollStatus `json:"roll,omitempty"` // while one is not over

	// For displays: the configuration's shape without parameters, and where every
	// instance is.
	Shape     *policy.Config     `json:"shape"`
	Placement []policy.Placement `json:"placement"`
}

// ConfigInfo identifies the active configuration.
type ConfigInfo struct {
	Version int64     `json:"version"` // 0: none was ever set
	Author  string    `json:"author,omitempty"`
	Comment string    `json:"comment,omitempty"`
	At      time.Time `json:"at,omitzero"`
}

// Switches are the cluster options that a display must not hide.
type Switches struct {
	Fencing         bool `json:"fencing"`
	FencingUnneeded bool `json:"fencing-unneeded,omitempty"` // there is no fence device, and no resource needs one
	Maintenance     bool `json:"maintenance,omitempty"`
	StopAll         bool `json:"stop-all,omitempty"`
	NoMajority      bool `json:"majority-ignored,omitempty"` // no-quorum-policy=ignore
}

// Node is one node.
type Node struct {
	policy.NodeView
	Phase       string            `json:"phase,omitempty"` // down, member, lost; "" for a node that never joined
	DC          bool              `json:"dc,omitempty"`
	Voter       bool              `json:"voter,omitempty"`
	Membership  string            `json:"membership,omitempty"` // up, suspect, lost, unknown
	Addresses   []string          `json:"addresses,omitempty"`
	Boot        uint64            `json:"boot,omitempty"`
	Incarnation uint64            `json:"incarnation,omitempty"`
	Version     string            `json:"version,omitempty"`
	Since       time.Time         `json:"since,omitzero"`
	Leaving     string            `json:"leaving,omitempty"`     // why it drains
	Unprotected string            `json:"unprotected,omitempty"` // why nobody could fence it
	Proven      *FenceProof       `json:"proven,omitempty"`      // that it can be fenced; nil: never
	Resources   []string          `json:"resources,omitempty"`   // instances that are active there
	FailCounts  []FailCount       `json:"fail-counts,omitempty"`
	Attributes  map[string]string `json:"attributes,omitempty"`
}

// FailCount is how often an operation failed on a node.
type FailCount struct {
	Resource  string    `json:"resource"`
	Operation string    `json:"operation"` // "monitor_10000"
	Count     int64     `json:"count"`     // 1000000: the node is banned
	Last      time.Time `json:"last"`
	Reason    string    `json:"reason,omitempty"`
}

// Resource is one configured resource with what it consists of.
type Resource struct {
	ID          string             `json:"id"`
	Kind        policy.Kind        `json:"kind"`
	Agent       string             `json:"agent,omitempty"`
	Address     string             `json:"address,omitempty"` // of an address or a virtual server: the one parameter that every role sees
	Description string             `json:"description,omitempty"`
	Role        policy.Role        `json:"role"` // the highest of all instances
	Instances   []policy.Placement `json:"instances,omitempty"`
	Failed      bool               `json:"failed,omitempty"`
	Blocked     []string           `json:"blocked,omitempty"` // why it is not as it should be
	Unmanaged   bool               `json:"unmanaged,omitempty"`
	Disabled    bool               `json:"disabled,omitempty"`
	Orphaned    bool               `json:"orphaned,omitempty"`
	StandsBy    bool               `json:"stands-by,omitempty"` // a fence device that works, although a location leaves it no node

	AwaitsTicket bool `json:"awaits-ticket,omitempty"` // its start or promotion needs a ticket that the cluster does not hold

	Pending  string     `json:"pending,omitempty"` // "start on n1"
	Children []Resource `json:"children,omitempty"`
}

// Failure is an operation that went wrong and was not cleaned up.
type Failure struct {
	Resource  string    `json:"resource"`
	Operation string    `json:"operation"`
	Interval  int64     `json:"interval-ms,omitempty"`
	Node      string    `json:"node"`
	RC        int64     `json:"rc"`
	Result    string    `json:"result"`
	Status    int64     `json:"status"`
	CallID    int64     `json:"call-id"`
	Reason    string    `json:"reason,omitempty"`
	At        time.Time `json:"at,omitzero"`
	ExecMS    int64     `json:"exec-ms,omitempty"`
	QueueMS   int64     `json:"queue-ms,omitempty"`
	Barred    bool      `json:"barred,omitempty"` // its failures forbid the node to the resource
}

// ManualRule is what an operator asked for beside the configuration, until it
// is taken back or expires.
type ManualRule struct {
	Kind    string    `json:"kind"` // "ban", "prefer", "move", "node", "resource", "cluster", "server"
	ID      string    `json:"id"`
	Object  string    `json:"object"`
	Node    string    `json:"node,omitempty"`
	Text    string    `json:"text"` // "web may not run on n2"
	Undo    string    `json:"undo"` // the command that takes it back
	Author  string    `json:"author,omitempty"`
	At      time.Time `json:"at,omitzero"`
	Expires time.Time `json:"expires,omitzero"`
}

// Operation is an operation in flight.
type Operation struct {
	ID       string    `json:"id"`
	Task     string    `json:"task"`
	Resource string    `json:"resource"`
	Node     string    `json:"node"`
	Text     string    `json:"text"`
	Interval int64     `json:"interval-ms,omitempty"`
	Since    time.Time `json:"since"`
	Deadline time.Time `json:"deadline"`
	Index    uint64    `json:"index"`
}

// ByBoot says whether a fencing ended because its target showed a new boot, and not by a device's word.
func (f FenceRecord) ByBoot() bool { return f.Receipt != nil && f.Receipt.Class == fencing.Rebooted }
