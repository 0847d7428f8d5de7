package state

import (
	"bytes"
	"encoding/json"
	"fmt"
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
	SetFaults    *SetFaults    `json:"set-faults,omitempty"`

	SetDraft *SetDraft `json:"set-draft,omitempty"`

	AddCertificate     *Certificate        `json:"add-certificate,omitempty"`
	RevokeCertificates *RevokeCertificates `json:"revoke-certificates,omitempty"`
	EndSessions        *EndSessions        `json:"end-sessions,omitempty"`

	ForgetFencings *ForgetFencings `json:"forget-fencings,omitempty"`

	Recovered     *Recovered     `json:"recovered,omitempty"`
	RestoreBackup *RestoreBackup `json:"restore-backup,omitempty"`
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
