package fleethealth

import (
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/health/report"
	"github.com/holdfast-ha/holdfast/internal/plain"
)

// RollStopped is the code of a roll that waits for an operator.
const RollStopped finding.Code = "roll-stopped"

// RolloutFailed is the code of changed files or parameters that some nodes do not have because their rollout failed.
const RolloutFailed finding.Code = "rollout-failed"

var Codes = []finding.Explanation{{
	Code:    RolloutFailed,
	Meaning: "New files or parameters failed on one node, or their rollout was aborted. That node was restored, and the nodes after it keep the previous version.",
	Remedy:  "Apply a corrected configuration, or run 'crm rollback VERSION'. If the cause was outside the configuration, fix it and run 'crm roll resume'.",
}, {
	Code:    RollStopped,
	Meaning: "A rolling change has stopped because of a failure on the current node or another node. A node whose change has failed stays in standby.",
	Remedy:  "See 'crm roll status' and 'crm roll log', and fix the cause. Then run 'crm roll resume', 'crm roll skip NODE' or 'crm roll abort'.",
}}

func StoppedRoll(b *report.Builder) {
	for _, why := range b.State.RolloutFailures() {
		b.Warn(RolloutFailed, "a rollout stopped: %s", plain.Line(why, 130)).WithFix("crm roll status")
	}
	if r := b.Out.Roll; r != nil && r.State == apitypes.RollStopped {
		b.Warn(RollStopped, "roll %d has stopped: %s", r.ID, plain.Line(r.Why, 130)).WithFix("crm roll status")
	}
}
