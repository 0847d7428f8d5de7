package db

import (
	"github.com/holdfast-ha/holdfast/internal/trait"
	"github.com/holdfast-ha/holdfast/policy"
)

// primaryScore is the promotion score of a primary. The templates know it by this value.
const primaryScore = "2000"

// ReportedAfter are the node attributes that the agent of a database has changed once a task is done; "" is none.
// A replica's promotion score comes later, and is left out. A demoted server that has to restart serves again once it follows its successor.
func ReportedAfter(task string, r *policy.Resource) map[string]string {
	resource := r.ID
	score, serves, detached := "master-"+resource, resource+"-serves", resource+"-detached"
	switch task {
	case policy.TaskStart:
		return map[string]string{serves: "yes"}
	case policy.TaskPromote:
		return map[string]string{score: primaryScore, serves: "yes", detached: ""}
	case policy.TaskDemote:
		if trait.ServesDemoted.Of(r) {
			return map[string]string{score: ""}
		}
		return map[string]string{score: "", serves: ""}
	case policy.TaskStop:
		return map[string]string{score: "", serves: "", detached: ""}
	}
	return nil
}
