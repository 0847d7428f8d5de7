package apitypes

import (
	"fmt"
	"strings"
)

// Database is a replicated database with all its instances, also while it has no primary.
type Database struct {
	Resource  string     `json:"resource"` // the primitive
	Kind      string     `json:"kind"`     // the agent's type, such as "postgres" or "redis"
	Instances []Instance `json:"instances"`

	Kept   []KeptData `json:"kept,omitempty"`
	Chosen string     `json:"chosen,omitempty"` // the node that an operator has chosen as the primary, until it is promoted
	// OtherSite describes the data at the second site. Only GET /v1/databases sets it.
	OtherSite string `json:"other-site,omitempty"`
}

// KeptData is a directory with writes that were discarded on a node.
type KeptData struct {
	Node string `json:"node"`
	Path string `json:"path"`
	Text string `json:"text"` // which writes these are, when they expire, and how to read them
}

// DatabaseRequest is the body of a rebuild, promotion or restore.
type DatabaseRequest struct {
	Node       string `json:"node"`
	AcceptLoss bool   `json:"accept-loss,omitempty"` // required for promote
	From       string `json:"from,omitempty"`        // for restore: the directory on the node that holds the backup
	Force      bool   `json:"force,omitempty"`
}

// ReadingRequest asks a node about its data of a database.
type ReadingRequest struct {
	Backup string `json:"backup,omitempty"` // a directory to examine instead of the server
}

// Instance is the server of a database on one node.
type Instance struct {
	Node  string        `json:"node"`
	Role  InstanceRole  `json:"role,omitempty"` // none while it is stopped
	State InstanceState `json:"state"`

	// CanTakeOver says that this replica could be promoted if the primary were lost now.
	CanTakeOver bool `json:"can-take-over"`
	// DataUnknown qualifies CanTakeOver: the replica could be promoted, but its agent does not report whether it has the data.
	DataUnknown bool `json:"data-unknown,omitempty"`
	// Why says what keeps a replica from taking over: "n2 is not the synchronous replica".
	Why string `json:"why,omitempty"`

	// Lag is nil for a primary, and wherever it is not known at the moment. It is not in the log,
	// so it changes without a new index.
	Lag *Lag `json:"lag,omitempty"`

	// Differs says which writes the instance has and its source lacks, while its data is waiting for a decision.
	Differs string `json:"differs,omitempty"`
	// Position is in the database's own notation, and PositionError says why it is unknown. Only GET /v1/databases sets them.
	Position      string `json:"position,omitempty"`
	PositionError string `json:"position-error,omitempty"`
}

// InstanceRole is what an instance is to its database.
type InstanceRole string

// The roles of instances.
const (
	Primary            InstanceRole = "primary"
	SynchronousReplica InstanceRole = "synchronous replica" // commits wait for it, or for one of several
	Replica            InstanceRole = "replica"
)

// InstanceState is how an instance is doing.
type InstanceState string

// The states of instances.
const (
	InstanceRunning   InstanceState = "running"   // a primary, or a replica of which no more is known
	InstanceStreaming InstanceState = "streaming" // it receives from the primary
	InstanceDetached  InstanceState = "detached"  // it runs, and receives from no primary
	InstanceNotReady  InstanceState = "not ready" // it serves no clients: it is being copied, recovers, or is far behind
	InstanceStalled   InstanceState = "stalled"   // it does not answer, or confirms no commit
	InstanceChanging  InstanceState = "changing"  // it is being started, stopped, promoted or demoted
	InstanceFailed    InstanceState = "failed"
	InstanceStopped   InstanceState = "stopped"
	InstanceUnknown   InstanceState = "unknown" // its node is lost, or this node has no quorum
)

// Lag is how much of the primary's log a replica has yet to apply.
type Lag struct {
	Bytes   uint64  `json:"bytes"`
	Seconds float64 `json:"seconds"`
}

// Lags are those of a database's replicas, by node.
type Lags map[string]Lag

// String is "0", or "12.3 MiB, 4.2 s". It is "" for a lag that is not known.
func (l *Lag) String() string {
	switch {
	case l == nil:
		return ""
	case l.Bytes == 0:
		return "0"
	}
	size, unit := float64(l.Bytes), 0
	units := []string{"B", "KiB", "MiB", "GiB", "TiB"}
	for ; size >= 1024 && unit < len(units)-1; unit++ {
		size /= 1024
	}
	return fmt.Sprintf("%s %s, %.1f s", strings.TrimSuffix(fmt.Sprintf("%.1f", size), ".0"), units[unit], l.Seconds)
}
