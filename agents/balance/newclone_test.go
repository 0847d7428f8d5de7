package balance

import (
	"maps"
	"testing"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/internal/notify"
)

// telling is a cluster that tells when it is asked for a clone's instances.
type telling struct {
	*memoryCluster
	asked chan struct{}
}

func (c telling) Instances(clone string) []Server {
	notify.Send(c.asked)
	return c.memoryCluster.Instances(clone)
}

func TestFormerServersStayUntilANewCloneListens(t *testing.T) {
	n, cluster := newNetwork(t, false), telling{newCluster(), make(chan struct{}, 1)}
	servers, params := n.three("checks", quickCheck)
	params["server"] = list(servers[0])
	next := servers[2]
	next.sick()
	cluster.change(func() { cluster.instances = []Server{next.Server} })

	lb := newNode(t, cluster, params).start()
	lb.await(Good)

	req := request("lb", maps.Clone(params))
	req.Action, req.Timeout = reloadAgent, patience
	req.Params["server"], req.Params["servers"], req.Params["port"] = "", "web", "8080"
	done := make(chan agents.Result, 1)
	go func() { done <- lb.agent.Run(t.Context(), req) }()
	for range 3 {
		<-cluster.asked
	}
	n.reaches("tcp", 80, "a")
	next.recover()
	if r := <-done; r.Status != agents.Done || r.Code != agents.OK {
		t.Fatal(r)
	}
	n.reaches("tcp", 80, "c")
}
