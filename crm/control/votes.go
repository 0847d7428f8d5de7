package control

import (
	"fmt"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
)

const suspendVoteTag = "rest "

// suspendVotes has the majority counted without a node that is confirmed off. A cluster of five can then lose
// one node after another, down to two, of which one may take over.
//
// A node that left in good order keeps its vote: after all were stopped one by one, any
// majority can start again, and it does not matter which stopped last. For the same reason, no vote is
// suspended during a stop of the cluster.
func (t *turn) suspendVotes() {
	c := t.c
	if c.state.Config.Cluster.KeepVotes || c.state.Shutdown != nil {
		return
	}
	for _, name := range mapkeys.Sorted(c.state.Nodes) {
		n, m := c.state.Nodes[name], c.members[name]
		if n.Phase != state.PhaseDown || !n.Fenced || !m.Votes || !m.Lost || m.Returning || m.Boot > n.Boot { // a returning daemon, or one of a later boot, would have no vote until its next start
			continue
		}
		last := max(n.Incarnation, m.Incarnation)
		tag := fmt.Sprintf("%s%s %d", suspendVoteTag, name, last)
		if t.begin(tag) {
			t.effects = append(t.effects, SuspendVote{Tag: tag, Node: name, Incarnation: last})
			t.note("node %s is off: quorum is calculated without it until it returns", name)
		}
	}
}
