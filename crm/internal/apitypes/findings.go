package apitypes

import (
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/finding"
)

// Finding is one reason why a cluster is not OK.
type Finding struct {
	Code     finding.Code `json:"code,omitempty"` // see 'crm explain CODE'; empty from a daemon of an older version
	Kind     FindingKind  `json:"kind"`
	Critical bool         `json:"critical,omitempty"`
	Text     string       `json:"text"`
	Detail   string       `json:"detail,omitempty"` // what an agent or a server said, or the cause
	Fix      string       `json:"fix,omitempty"`    // a command that clears the condition after its cause is fixed
	Node     string       `json:"node,omitempty"`
	Resource string       `json:"resource,omitempty"`
	Since    time.Time    `json:"since,omitzero"`
}

// FindingKind is a coarse class of codes. Later versions may add kinds.
type FindingKind string

// The kinds of findings.
const (
	FindingQuorum      FindingKind = "quorum"
	FindingUnclean     FindingKind = "unclean"
	FindingOffline     FindingKind = "offline"
	FindingStandby     FindingKind = "standby"
	FindingMaintenance FindingKind = "maintenance" // of a node, or without one of the cluster
	FindingFencing     FindingKind = "fencing"
	FindingBlocked     FindingKind = "blocked"
	FindingFailure     FindingKind = "failure" // it ends with a cleanup
	FindingCrashLoop   FindingKind = "crash-loop"
	FindingDown        FindingKind = "down"     // a resource has failed, and its recovery is not over
	FindingFailing     FindingKind = "failing"  // it counts as started, and its monitor or check fails now
	FindingUnproven    FindingKind = "unproven" // its check has not passed yet, within the grace
	FindingDegraded    FindingKind = "degraded"
	FindingOther       FindingKind = "other"
)
