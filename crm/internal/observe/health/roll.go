package health

import (
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/internal/plain"
)

// RollStopped is the code of a roll that waits for an operator.
const RollStopped finding.Code = "roll-stopped"

var rollCodes = []finding.Explanation{{
	Code:    RollStopped,
	Meaning: "A rolling change has stopped because of a failure on the current node or another node. A node whose change has failed stays in standby.",
	Remedy:  "See 'crm roll status' and 'crm roll log', and fix the cause. Then run 'crm roll resume', 'crm roll skip NODE' or 'crm roll abort'.",
}}

func (b *builder) stoppedRoll() {
	if r := b.out.Roll; r != nil && r.State == apitypes.RollStopped {
		b.warn(RollStopped, "roll %d has stopped: %s", r.ID, plain.Line(r.Why, 130)).fix("crm roll status")
	}
}
