package api

import (
	"context"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/change/precheck"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
)

// In maintenance people unmount a disk, and check it or mount it on another directory. The probe at the end of the
// maintenance would take that for a failure. The stop then ends their programs, or fails and has the node fenced.

// refuseDiskWork refuses to take charge of such a disk. wanted are the resources that a command releases. No answer
// counts as no objection.
func (s *Server) refuseDiskWork(ctx context.Context, wanted func(resource, node string) bool) error {
	st := s.backend.State()
	ctx, cancel := context.WithTimeout(ctx, askLimit)
	defer cancel()
	for _, node := range mapkeys.Sorted(st.Nodes) {
		n := st.Nodes[node]
		var questions []precheck.Question
		for _, name := range mapkeys.Sorted(n.History) {
			if h := n.History[name]; h.Class == agents.BuiltIn && h.Type == "filesystem" && h.Last != nil && wanted(name, node) {
				questions = append(questions, precheck.Question{Resource: name, Agent: agents.Spec{Class: h.Class, Type: h.Type}, Params: h.Last.Params, Timeout: askLimit})
			}
		}
		if len(questions) == 0 || n.Phase != state.PhaseMember {
			continue
		}
		answers, _ := s.backend.Check(ctx, node, questions, askLimit-time.Second)
		for i, a := range answers {
			if a.Aside {
				return apitypes.Errorf(apitypes.Unsafe, "%s stays left alone, since its recovery would end the work on its disk, or have %s fenced: %s ('crm --no-wait' does not ask)",
					questions[i].Resource, node, discreet(st, []string{a.Reason}))
			}
		}
	}
	return nil
}
