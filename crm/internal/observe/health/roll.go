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
	Meaning: "A rolling change has met a failure, on its node or another one, and takes no further node out. A node whose change has failed stays in standby.",
	Remedy:  "See 'crm roll status' and 'crm roll log', and mend the cause. Then 'crm roll resume', 'crm roll skip NODE' or 'crm roll abort'.",
}}

func (b *builder) stoppedRoll() {
	if r := b.out.Roll; r != nil && r.State == apitypes.RollStopped {
		b.warn(RollStopped, "roll %d has stopped: %s", r.ID, plain.Line(r.Why, 130)).fix("crm roll status")
	}
}
