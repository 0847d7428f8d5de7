package executor

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-ha/holdfast/agents/fake"
	"github.com/holdfast-ha/holdfast/crm/internal/access/secretref"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// One change sets a secret and causes a probe. The secret arrives a second later, or only after the delivery has failed.
func TestAProbeWaitsForTheSecretOfItsChange(t *testing.T) {
	for _, deliveryFails := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			var arrived atomic.Bool
			n := newNode(t, 1, fake.New(), state.New())
			n.exec.cfg.Secret = func(string) (string, error) {
				if !arrived.Load() {
					return "", errors.New("this node has no secret")
				}
				return "value", nil
			}
			n.exec.cfg.Regained = func(_ context.Context, resource, operation string) {
				n.apply(state.Command{Cleanup: &state.Cleanup{Resource: resource, Node: "n1", Operation: operation, Regained: true}})
			}
			n.apply(state.Command{SetSecret: &state.SetSecret{Name: "pw", ID: "1"}})
			n.apply(state.Command{Begin: &state.Begin{Seen: n.index, Ops: []state.Operation{{
				Key: "probe", Node: "n1", Class: "holdfast", Type: "fake", Action: policy.Action{
					ID: "probe", Task: policy.TaskMonitor, Resource: "db", HistoryID: "db", Node: "n1", ExpectedRC: 7, TimeoutMS: 30000,
					Params: map[string]string{"password": secretref.Ref("pw")},
				},
			}}}})
			n.sync()
			time.Sleep(time.Second)
			n.want()
			want := "db rc 7"
			if deliveryFails {
				want = "db rc 5"
				n.apply(state.Command{Delivered: &state.Delivered{Node: "n1", Incarnation: 1, Receipt: state.Receipt{Index: n.index, Boot: 1}}})
				n.sync()
				time.Sleep(time.Second)
				n.want(want)
			}
			arrived.Store(true)
			time.Sleep(2 * time.Second)
			n.want(want)
			if h := n.s.Nodes["n1"].History["db"]; (h == nil) != deliveryFails { // without a history, the probe is repeated
				t.Errorf("the delivery failed: %t; history: %+v", deliveryFails, h)
			}
		})
	}
}
