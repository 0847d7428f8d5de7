package lookup

import (
	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/policy"
)

// NotificationResult describes how a notification failed.
func NotificationResult(rec policy.OpRecord) string {
	if rec.Status == policy.OpTimeout {
		return "timed out"
	}
	return agents.Code(rec.RC).String()
}
