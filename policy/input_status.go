package policy

// Status is what is known of the cluster's present: which nodes are up, what ran where with
// which result. Decide reads it and never changes it.
type Status struct {
	Quorum        bool          `json:"quorum"`
	DC            string        `json:"dc,omitempty"`              // node id of the designated controller
	NoQuorumPanic int           `json:"no-quorum-panic,omitempty"` // see option no-quorum-policy=fence
	FeatureSet    string        `json:"feature-set,omitempty"`     // of an imported CIB
	Nodes         []NodeState   `json:"nodes,omitempty"`
	Tickets       []TicketState `json:"tickets,omitempty"`

	// Careful keeps running what a group or clone depends on, while one of its members cannot stop,
	// restarts all that is ordered after a promotion when the promoted instance restarts, and forgives
	// failed promotions and demotions when the parameters change. An unmanaged resource keeps its monitors then.
	// A CIB is decided without it, as Pacemaker does.
	Careful bool `json:"careful,omitempty"`
}

// NodeState is the state of one node. The text fields keep the words of a CIB's
// node_state; nil means that the attribute is absent.
type NodeState struct {
	ID          string            `json:"id"`
	Name        string            `json:"name,omitempty"`
	Remote      bool              `json:"remote,omitempty"`
	InCCM       *string           `json:"in-ccm,omitempty"`     // member since: boolean or epoch seconds
	Online      *string           `json:"online,omitempty"`     // the CIB's "crmd": offline, online or epoch seconds
	Join        *string           `json:"join,omitempty"`       // member, pending, down, banned
	Expected    *string           `json:"expected,omitempty"`   // member, down
	Fenced      string            `json:"fenced,omitempty"`     // the CIB's "node_fenced", of remote nodes
	Attributes  []NVSet           `json:"attributes,omitempty"` // until-reboot attributes
	Utilization []NVSet           `json:"utilization,omitempty"`
	History     []ResourceHistory `json:"history,omitempty"`

	// Without are primitives that do not run on a lost node, for certain: their starts need
	// not wait for its fencing. A CIB does not tell that.
	Without []string `json:"without,omitempty"`

	// Interrupted are primitives that keep their stickiness for this node while they
	// are stopped. A CIB does not tell that either.
	Interrupted []string `json:"interrupted,omitempty"`
}

// ResourceHistory is what one node remembers of one resource.
type ResourceHistory struct {
	ID           string     `json:"id"` // may carry an instance number, "db:0"
	Class        string     `json:"class,omitempty"`
	Provider     string     `json:"provider,omitempty"`
	Type         string     `json:"type,omitempty"`
	Container    string     `json:"container,omitempty"`
	ShutdownLock string     `json:"shutdown-lock,omitempty"` // epoch seconds; "" or "0" is none
	Ops          []OpRecord `json:"ops,omitempty"`
	Reload       bool       `json:"reload,omitempty"` // the service must read its configuration files again
}

// Degraded says that a monitor found the resource running as it should, and that its agent
// fears for it: the codes 190, and 191 of a promoted one.
func (o *OpRecord) Degraded() bool {
	return o.Status == OpDone && (o.RC == rcDegraded && o.ExpectedRC != rcPromoted || o.RC == rcDegradedPromote && o.ExpectedRC != rcOK)
}

// WrongRole says in words that a monitor has found an instance in the other role than it should have,
// and is empty for any other result. The result code alone reads like good news.
func (o *OpRecord) WrongRole() string {
	switch {
	case o.Status != OpDone && o.Status != OpError || o.Operation != TaskMonitor:
	case o.ExpectedRC == rcPromoted && (o.RC == rcOK || o.RC == rcDegraded):
		return "it should be promoted, but is not"
	case o.ExpectedRC == rcOK && (o.RC == rcPromoted || o.RC == rcDegradedPromote):
		return "it is promoted, but should not be"
	}
	return ""
}

// Values of OpRecord.Status (the CIB's op-status).
const (
	OpPending       = -1
	OpDone          = 0
	OpCancelled     = 1
	OpTimeout       = 2
	OpNotSupported  = 3
	OpError         = 4
	OpHardError     = 5
	OpFatalError    = 6
	OpNotInstalled  = 7
	OpNotConnected  = 8
	OpInvalid       = 9
	OpNoFenceDevice = 10
	OpNoSecrets     = 11
)

// Unset stands for an absent or unreadable number in an OpRecord.
const Unset = -1 << 62

// OpRecord is the last known result of one operation of one resource on one
// node; or, with Status OpPending, that it was begun.
type OpRecord struct {
	ID           string `json:"id,omitempty"`  // "A_last_0", "A_monitor_10000", "A_last_failure_0"
	Key          string `json:"key,omitempty"` // "A_start_0"; when empty, ID is the key
	Operation    string `json:"operation"`     // start, stop, monitor …
	IntervalMS   int64  `json:"interval-ms,omitempty"`
	CallID       int64  `json:"call-id"`                 // orders the operations of a node; -1 or Unset: pending
	RC           int64  `json:"rc"`                      // OCF result code, or Unset
	Status       int64  `json:"status"`                  // OpDone …, or Unset
	ExpectedRC   int64  `json:"expected-rc"`             // what the decision expected; Unset when unknown
	TransitionID int64  `json:"transition-id,omitempty"` // of the decision that asked for it; Unset when unknown
	Decider      string `json:"decider,omitempty"`       // identity of the controller: a new one makes transition ids incomparable
	MagicOK      bool   `json:"magic-ok,omitempty"`      // TransitionID and Decider are well-formed
	OnNode       string `json:"on-node,omitempty"`
	ExitReason   string `json:"exit-reason,omitempty"`
	LastChange   int64  `json:"last-change,omitempty"` // epoch seconds of the last change of result; 0 or Unset: unknown
	LastRun      int64  `json:"last-run,omitempty"`
	ExecMS       int64  `json:"exec-ms,omitempty"`
	NeverRan     bool   `json:"never-ran,omitempty"` // a failed stop of what was never started in this boot; no decision of the engine looks at it
	QueueMS      int64  `json:"queue-ms,omitempty"`

	// Ended is set for a recurring operation that is not repeated any more. Its result still counts.
	Ended bool `json:"ended,omitempty"`

	// CannotRestart is set if the agent says that the degraded resource would not start again. The engine does not read it.
	CannotRestart bool `json:"cannot-restart,omitempty"`

	MigrateSource string `json:"migrate-source,omitempty"`
	MigrateTarget string `json:"migrate-target,omitempty"`

	// Digests of the parameters with which the operation ran.
	Digest        string `json:"digest,omitempty"`
	RestartDigest string `json:"restart-digest,omitempty"`
	RestartParams string `json:"restart-params,omitempty"` // the CIB's op-force-restart
	SecureDigest  string `json:"secure-digest,omitempty"`
	SecureParams  string `json:"secure-params,omitempty"`
	FeatureSet    string `json:"feature-set,omitempty"`

	// DigestsOf is set where the digests are those of an earlier operation, and names it. A demoted
	// resource still runs with the parameters of its start or promotion.
	DigestsOf string `json:"digests-of,omitempty"`
}

// TicketState is a geo-cluster ticket.
type TicketState struct {
	ID          string `json:"id"`
	Granted     bool   `json:"granted,omitempty"`
	Standby     bool   `json:"standby,omitempty"`
	LastGranted int64  `json:"last-granted,omitempty"` // epoch seconds; -1: never
	Attributes  []Pair `json:"attributes,omitempty"`

	// Unconfirmed means that another site may hold the granted ticket. Its resources stay where they are. The
	// caller must hold back the starts and promotions that a plan still has for them, such as restarts.
	Unconfirmed bool `json:"unconfirmed,omitempty"`
}
