package control

import (
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// Types of a decision.
type (
	// Decision is a plan seen from the state it was made on: what may begin now, and what is held back.
	Decision = decide.Decision
	// Exposure is a set of nodes that nobody could fence, for one reason.
	Exposure = decide.Exposure
	// Flapping says that a resource keeps losing what it needs on a node, such as its link.
	Flapping = decide.Flapping
	// Spared is a failed resource for which its node is not fenced.
	Spared = decide.Spared
	// Pause says that a resource is not started again yet, because it has failed too often in a row.
	Pause = decide.Pause
	// CrashLoop says that a resource has failed soon after each of its last starts on a node.
	CrashLoop = decide.CrashLoop
)

// Rules of the reasons that a decision adds to those of the engine.
const (
	RuleSpared    = decide.RuleSpared    // a node is not fenced for a failure
	RuleRemoved   = decide.RuleRemoved   // a resource stops because it was removed
	RuleNoRestart = decide.RuleNoRestart // a resource runs on because it could not start again
	RuleRetried   = decide.RuleRetried   // a blocked start is tried again
	RuleUntried   = decide.RuleUntried   // a new resource that fails moves nothing
)

// Decide is [DecideNeeding] for a cluster that keeps its majority without any one node.
func Decide(s *state.State, now time.Time, dc string, quorum bool) (*Decision, error) {
	return decide.Decide(s, now, dc, quorum)
}

// DecideNeeding makes a decision. dc is the leader, and needed are the nodes that the majority needs.
func DecideNeeding(s *state.State, now time.Time, dc string, quorum bool, needed ...string) (*Decision, error) {
	return decide.DecideNeeding(s, now, dc, quorum, needed...)
}

// Foresee returns the successive decisions for a state if all actions succeed, at least one.
func Foresee(s *state.State, now time.Time, dc string, quorum bool, needed ...string) ([]*Decision, error) {
	return decide.Foresee(s, now, dc, quorum, needed...)
}

// FencingEnabled reports whether the configuration asks for fencing.
func FencingEnabled(c *policy.Config) bool { return decide.FencingEnabled(c) }

// FencingSuspended says why the cluster fences nobody by itself now, or "".
func FencingSuspended(s *state.State) string { return decide.FencingSuspended(s) }

// HasUsableDevice reports whether the configuration has a device that a fencing of a node would use.
func HasUsableDevice(s *state.State, node string) bool { return decide.HasUsableDevice(s, node) }

// TakingTurns returns the nodes where the promotion of a primitive has failed too often, if node is one of them.
func TakingTurns(s *state.State, primitive, node string) []string {
	return decide.TakingTurns(s, primitive, node)
}

// TellPassedOver adds to promotions where they have failed too often.
func TellPassedOver(s *state.State, actions []policy.Action) { decide.TellPassedOver(s, actions) }

// PassedOver says why the parts of a resource are not promoted on a node while another node can be.
func PassedOver(s *state.State, resource, node string) []policy.Reason {
	return decide.PassedOver(s, resource, node)
}

// Related returns a resource and all that a group, clone or constraint ties to it, directly or not.
func Related(s *state.State, resource string) map[string]bool { return decide.Related(s, resource) }

// TellRemoved rewrites reasons about removed resources to say that they were removed.
func TellRemoved(reasons []policy.Reason, removed []state.Remains) {
	decide.TellRemoved(reasons, removed)
}

// RetriedOn returns, by resource, the nodes where a failed start is tried again after a plan.
func RetriedOn(plan *policy.Plan, s *state.State) map[string][]string {
	return decide.RetriedOn(plan, s)
}

// AsideText tells of a resource's disk that is mounted elsewhere on a node, or used by a program if dir is no path.
func AsideText(resource, node, dir string) string { return decide.AsideText(resource, node, dir) }
