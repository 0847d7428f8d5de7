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
