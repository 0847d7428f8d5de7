package state

import (
	"bytes"
	"encoding/json"
	"fmt"

	"github.com/holdfast-ha/holdfast/fencing"
	"github.com/holdfast-ha/holdfast/policy"
)

// Command is one change, as it travels through the log. Exactly one of the
// pointers is set.
type Command struct {
	At   int64  `json:"at"`             // proposed, Unix milliseconds: the only time that Apply knows
	By   string `json:"by,omitempty"`   // the author: "root@n1", or a node's name
	Term uint64 `json:"term,omitempty"` // set on a controller's commands: refused in any other term

	Once *Once `json:"once,omitempty"` // set beside another pointer, for a request with an idempotency key

	Weighed uint64 `json:"weighed,omitempty"` // the index at which it was found harmless; see [State.Overtakes]

	SetConfig    *SetConfig    `json:"set-config,omitempty"`
	Join         *Join         `json:"join,omitempty"`
	Lost         *Lost         `json:"lost,omitempty"`
	Leave        *Leave        `json:"leave,omitempty"`
	Left         *Left         `json:"left,omitempty"`
	Watched      *Watched      `json:"watched,omitempty"`
	Forget       *Forget       `json:"forget,omitempty"`
	Begin        *Begin        `json:"begin,omitempty"`
	Result       *Result       `json:"result,omitempty"`
	Results      *Results      `json:"results,omitempty"`
	Expire       *Expire       `json:"expire,omitempty"`
	FenceBegin   *FenceBegin   `json:"fence-begin,omitempty"`
	FenceEnd     *FenceEnd     `json:"fence-end,omitempty"`
	FenceConfirm *FenceConfirm `json:"fence-confirm,omitempty"`
	Wake         *Wake         `json:"wake,omitempty"`
	Woken        *Woken        `json:"woken,omitempty"`
	Unfence      *Unfence      `json:"unfence,omitempty"`
	Unfenced     *Unfenced     `json:"unfenced,omitempty"`
	TakeOver     *TakeOver     `json:"take-over,omitempty"`
	TestFencing  *TestFencing  `json:"test-fencing,omitempty"`
	FenceTested  *FenceTested  `json:"fence-tested,omitempty"`
	SetNode      *SetNode      `json:"set-node,omitempty"`
	SetCluster   *SetCluster   `json:"set-cluster,omitempty"`
	SetAttribute *SetAttribute `json:"set-attribute,omitempty"`
	SetResource  *SetResource  `json:"set-resource,omitempty"`
	AddRule      *ManualRule   `json:"add-rule,omitempty"`
	ClearRules   *ClearRules   `json:"clear-rules,omitempty"`
	StartMove    *Move         `json:"start-move,omitempty"`
	EndMove      *EndMove      `json:"end-move,omitempty"`
	Restart      *Restart      `json:"restart,omitempty"`
	Cleanup      *Cleanup      `json:"cleanup,omitempty"`
	Alerted      *Alerted      `json:"alerted,omitempty"`
	Regained     *Regained     `json:"regained,omitempty"`
	SetVerdicts  *SetVerdicts  `json:"set-verdicts,omitempty"`
	SetServer    *SetServer    `json:"set-server,omitempty"`
	Survived     *Survived     `json:"survived,omitempty"`
	SetUnwatched *SetUnwatched `json:"set-unwatched,omitempty"`

	SetDraft *SetDraft `json:"set-draft,omitempty"`

	AddCertificate     *Certificate        `json:"add-certificate,omitempty"`
	RevokeCertificates *RevokeCertificates `json:"revoke-certificates,omitempty"`
	EndSessions        *EndSessions        `json:"end-sessions,omitempty"`

	ForgetFencings *ForgetFencings `json:"forget-fencings,omitempty"`

	Recovered     *Recovered     `json:"recovered,omitempty"`
	RestoreBackup *RestoreBackup `json:"restore-backup,omitempty"`
}

// SetConfig replaces the configuration, if Base is still the version in force.
type SetConfig struct {
	Base      int64          `json:"base"`
	Documents []Document     `json:"documents"`
	Policy    *policy.Config `json:"policy"`
	Cluster   Cluster        `json:"cluster,omitzero"`
	Comment   string         `json:"comment,omitempty"`

	// Ends are the resources that are gone with this change, or something else now: what
	// operators asked of them ends, too. Remains is what stays in force until what is
	// removed has stopped. Part fills in both.
	Ends    []string  `json:"ends,omitempty"`
	Remains []Remains `json:"remains,omitempty"`

	// Again are the resources that ran out of time and have another timeout with this change:
	// their failures are forgotten. Part fills it in.
	Again []string `json:"again,omitempty"`

	// Unproven are the nodes whose fence devices change, which voids their earlier fence
	// tests. Part fills it in.
	Unproven []string `json:"unproven,omitempty"`

	// Untried are the new and changed resources that follow existing ones. Part fills it in.
	Untried []Untried `json:"untried,omitempty"`

	// Renamed are the old names, by the new ones, of resources that an operator has stopped. Part fills it in.
	Renamed map[string]string `json:"renamed,omitempty"`

	// RenamedAttributes are the same for attributes of the cluster that follow a resource's name. Part fills it in.
	RenamedAttributes map[string]string `json:"renamed-attributes,omitempty"`
}

// Join makes a node a member that follows orders. The node proposes it itself,
// after it has caught up with the log.
type Join struct {
	Node        string `json:"node"`
	Boot        uint64 `json:"boot"`
	Incarnation uint64 `json:"incarnation"`
	Version     string `json:"version,omitempty"`

	// Remember says that the last failures stay known: a daemon that restarts on the machine
	// on which a service has failed changes nothing of that.
	Remember bool `json:"remember,omitempty"`

	// Crashed says, for the history, that the daemon before this one was killed or has crashed.
	Crashed bool `json:"crashed,omitempty"`
}

// Lost says that a member fell silent on all links for the failure timeout. Seen is the
// state's index on which that was found: a node that joined after it is not meant. 0 skips
// that check.
type Lost struct {
	Node string `json:"node"`
	Boot uint64 `json:"boot"`
	Seen uint64 `json:"seen,omitempty"`

	Why   string `json:"why,omitempty"`   // for the history
	Heard int64  `json:"heard,omitempty"` // its last heartbeat, Unix milliseconds; for the history
}

// Leave asks that a node be drained so that it can go; Cancel takes it back.
type Leave struct {
	Node   string `json:"node"`
	Cancel bool   `json:"cancel,omitempty"`
	Reason string `json:"reason,omitempty"`
}

// Watched is a watchdog promise: the member's watchdog resets it unless a majority keeps
// confirming its membership. A timeout of 0 withdraws the promise. The node proposes it
// itself.
type Watched struct {
	Node        string `json:"node"`
	Boot        uint64 `json:"boot"`
	Incarnation uint64 `json:"incarnation"`
	Count       uint64 `json:"count"` // grows with each promise of this daemon, since they may arrive out of order
	TimeoutMS   int64  `json:"timeout-ms"`
}

// LetGo is set to "true" in the Meta of a start when another node stopped the resource
// cleanly a moment ago.
const LetGo = "let-go"

// Released is set to "true" in the Meta of a start when the resource has just stopped
// cleanly and runs nowhere, so the agent need not check for another holder.
const Released = "released"

// Left says that a leaving node runs nothing any more and may go, or nothing but
// what the cluster may not stop there (Kept). Seen is the state's index on which
// that was found; 0 means whatever is true now.
type Left struct {
	Node string `json:"node"`
	Boot uint64 `json:"boot"`
	Kept []Kept `json:"kept,omitempty"`
	Seen uint64 `json:"seen,omitempty"`

	// Recalls says that what the agents of Kept have said of the node, such as promotion
	// scores, counts again when the node is back in the same boot.
	Recalls bool `json:"recalls,omitempty"`
}

// Forget removes a node that is down from the state.
type Forget struct {
	Node string `json:"node"`
	// Idle refuses that while resources may still run there (see [Kept]), or while it fences another node.
	Idle bool `json:"idle,omitempty"`
}

// Begin orders operations. Seen is the state's index on which the decision was
// made: an operation is refused if something that it rests on changed since. The
// others of the batch begin all the same.
type Begin struct {
	Seen uint64      `json:"seen"`
	Ops  []Operation `json:"ops"`
}

// Result is what came of an operation, or what a watch noticed (Op is empty
// then).
type Result struct {
	Op          string          `json:"op,omitempty"`
	Node        string          `json:"node"`
	Incarnation uint64          `json:"incarnation"`
	Resource    string          `json:"resource"` // history name
	Record      policy.OpRecord `json:"record"`

	// Void says that the operation was not carried out, because what it was decided on is
	// not so any more. It leaves no record, and is decided again.
	Void bool `json:"void,omitempty"`

	// Alone says that the node has stopped or demoted the resource by itself, without quorum.
	Alone bool `json:"alone,omitempty"`
}

// Results is a batch of results in one entry.
type Results []Result

// Expire ends an operation that its executor never answered.
type Expire struct {
	Op string `json:"op"`
}

// FenceBegin starts a fencing, or hands it to another executor: the attempt
// number must be one higher than that of the running one.
type FenceBegin struct {
	Target   string `json:"target"`
	Boot     uint64 `json:"boot"`
	Action   string `json:"action"`
	Reason   string `json:"reason"`
	Executor string `json:"executor"`
	Attempt  int    `json:"attempt"`
	DelayMS  int64  `json:"delay-ms,omitempty"`
	// Seen is the state's index on which it was decided: a target that joined after it is not
	// meant. 0 skips that check.
	Seen uint64 `json:"seen,omitempty"`

	// Requested names the operator who asked for it. Only such a request may
	// fence a node that is not lost.
	Requested string `json:"requested,omitempty"`
	Manual    bool   `json:"manual,omitempty"` // with Requested: it leads to no automatic standby

	// Causes are set where a living member is fenced only because resources failed there:
	// those resources, see [CauseOf].
	Causes []string `json:"causes,omitempty"`

	// Left says that the node left in good order, and is fenced for what it was not allowed
	// to stop (see [Kept]).
	Left bool `json:"left,omitempty"`

	// Fell says that the executor of the attempt before was lost during that attempt.
	Fell bool `json:"fell,omitempty"`
}

// FenceEnd is the outcome of one attempt, from its executor.
type FenceEnd struct {
	ID       string           `json:"id"`
	Attempt  int              `json:"attempt"`
	Target   string           `json:"target"`
	Boot     uint64           `json:"boot"`
	Executor string           `json:"executor"`
	Receipt  *fencing.Receipt `json:"receipt,omitempty"` // set: confirmed
	Error    string           `json:"error,omitempty"`
	Retry    int64            `json:"retry,omitempty"` // not before, Unix milliseconds
	// Wakes says that the executor goes on to switch the target on.
	Wakes bool `json:"wakes,omitempty"`
	// Doubts are devices that said that the target is off, and were wrong.
	Doubts []fencing.Doubt `json:"doubts,omitempty"`
}

// TakeOver says that a node was fenced by the other one of two voters, which goes
// on alone.
type TakeOver struct {
	Reason  string          `json:"reason"`
	Begun   int64           `json:"begun,omitempty"` // Unix milliseconds
	Heard   int64           `json:"heard,omitempty"` // the node's last heartbeat, Unix milliseconds; for the history
	Receipt fencing.Receipt `json:"receipt"`
	Wakes   bool            `json:"wakes,omitempty"` // the one that takes over goes on to switch the node on
}

// FenceConfirm is an operator's confirmation that a node is off.
type FenceConfirm struct {
	Target  string          `json:"target"`
	Boot    uint64          `json:"boot"`
	Receipt fencing.Receipt `json:"receipt"`
	Manual  bool            `json:"manual,omitempty"` // it leads to no automatic standby
}

// TestFencing asks every other member whether it could fence a node.
type TestFencing struct {
	Target string `json:"target"`
}

// FenceTested is one member's answer to a test.
type FenceTested struct {
	ID     string     `json:"id"`
	Node   string     `json:"node"` // the answering member
	Answer TestAnswer `json:"answer"`

	// Remember has the devices noted in [State.Answered], which older programs cannot read.
	Remember bool `json:"remember,omitempty"`
}

// SetNode changes what an operator asked of a node. Nil fields stay.
type SetNode struct {
	Node          string `json:"node"`
	Standby       *bool  `json:"standby,omitempty"`
	StandbyReboot *bool  `json:"standby-until-reboot,omitempty"`
	Maintenance   *bool  `json:"maintenance,omitempty"`

	// Also are further nodes, separated by commas, that change in the same entry. Not a slice, so
	// that SetNode stays comparable.
	Also string `json:"also,omitempty"`
}

// SetCluster changes what an operator asked of the whole cluster. Nil fields stay.
type SetCluster struct {
	Maintenance *bool `json:"maintenance,omitempty"`
}

// SetAttribute sets an attribute of a node, or, without a node, one of the
// cluster; with Delete it is removed. A node's attribute ends with its boot unless
// it is Lasting; the cluster's always last.
type SetAttribute struct {
	Node    string `json:"node"`
	Name    string `json:"name"`
	Value   string `json:"value"`
	Delete  bool   `json:"delete,omitempty"`
	Lasting bool   `json:"lasting,omitempty"`

	// Utilization: it is not an attribute but how much the node has of something, or, with
	// Resource instead of Node, how much that resource needs of it.
	Utilization bool   `json:"utilization,omitempty"`
	Resource    string `json:"resource,omitempty"`
}

// SetResource changes what an operator asked of a resource. Nil fields stay; an empty text
// returns to the configured value.
type SetResource struct {
	Resource    string  `json:"resource"`
	TargetRole  *string `json:"target-role,omitempty"`
	Maintenance *string `json:"maintenance,omitempty"`
	Managed     *string `json:"is-managed,omitempty"`
}

// ClearRules removes an operator's manual rules and moves of a resource.
type ClearRules struct {
	Resource string `json:"resource,omitempty"`
	ID       string `json:"id,omitempty"`
}

// EndMove ends a move that has arrived or run out.
type EndMove struct {
	Resource string `json:"resource"`
	At       int64  `json:"at"` // of the move that is meant

	// Holds has the move go on as a hold; see [Move.Holds].
	Holds bool `json:"holds,omitempty"`
}

// Restart has a resource stopped and started where it is, with all that it consists of.
type Restart struct {
	Resource string `json:"resource"`
}

// Cleanup resets failure counts and failed results; the rest of the history
// stays. Empty fields mean all.
type Cleanup struct {
	Resource  string `json:"resource,omitempty"`
	Node      string `json:"node,omitempty"`
	Operation string `json:"operation,omitempty"` // "monitor_10000"
	Forget    bool   `json:"forget,omitempty"`    // drop the whole history, so that it is probed again
	Look      bool   `json:"look,omitempty"`      // look again at what had failed; with Forget, at everything: what runs stays known until then
	Regained  bool   `json:"regained,omitempty"`  // the node has again what the operation failed for; see [Flap]
}

// ForgetFencings drops failed fencings from the history: a person has seen them.
// Those that succeeded stay, for they are proofs.
type ForgetFencings struct {
	Target string `json:"target,omitempty"` // empty: of all nodes
}

// Alerted says that the events of all entries up to Index were sent to the alert
// recipients.
type Alerted struct {
	Index  uint64     `json:"index"`
	Behind *Positions `json:"behind,omitempty"` // the recipients that have not come so far; a pointer, so that Alerted stays comparable
}

// Encode renders a command for the log.
func (c *Command) Encode() ([]byte, error) {
	b, err := json.Marshal(c)
	if err != nil {
		return nil, fmt.Errorf("encode command: %w", err)
	}
	return b, nil
}

// DecodeCommand reads a command from the log. Unknown fields are refused: a
// command of a newer version must not be half understood.
func DecodeCommand(b []byte) (*Command, error) {
	d := json.NewDecoder(bytes.NewReader(b))
	d.DisallowUnknownFields()
	c := &Command{}
	if err := d.Decode(c); err != nil {
		return nil, fmt.Errorf("decode command: %w", err)
	}
	return c, nil
}
