package daemon

import (
	"context"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/change/precheck"
	"github.com/holdfast-ha/holdfast/internal/check"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/membership/core"
)

// peerCheckMargin is how much longer than the check's timeout a busy or distant peer may take to answer.
// A blocked port uses the whole timeout.
const peerCheckMargin = 10 * time.Second

// checkFromPeer has another node run a check. turn selects that node. ran is false if no other node has answered.
func (d *Daemon) checkFromPeer(ctx context.Context, resource string, c check.Check, turn int) (a check.Answer, ran bool) {
	view := d.member.View()
	peers := lists.Filter(d.machine.State().OthersAtWork(d.name), func(node string) bool { return view.Named(node).State == core.Up })
	if len(peers) == 0 {
		return a, false
	}
	node, limit := peers[turn%len(peers)], c.Timeout+peerCheckMargin
	a = check.Answer{Unable: true, Asked: string(c.Kind) + " check from " + node, Text: "that node did not answer"}
	client, err := d.peer(node)
	if err != nil {
		return a, false
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	answers, _ := client.Check(ctx, []precheck.Question{precheck.Trial(resource, c.String(), check.Target{})}, limit)
	if len(answers) != 1 || len(answers[0].Checks) != 1 {
		return a, false
	}
	a = answers[0].Checks[0]
	a.Asked += " from " + node
	return a, true
}
