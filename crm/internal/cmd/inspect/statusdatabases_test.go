package inspect

import (
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/policy"
)

func TestTheStatusShowsInstancesAndAddresses(t *testing.T) {
	st := &api.Status{
		Shape:       &policy.Config{Resources: []policy.Resource{{ID: "ip", Kind: policy.Primitive, Class: "holdfast", Type: "vip"}}},
		Placement:   []policy.Placement{{Resource: "ip", Node: "n1", Role: policy.RoleStarted}},
		Resources:   []api.Resource{{ID: "ip", Address: "192.0.2.1"}},
		Replication: []api.Replication{{Resource: "db", Primary: "n1", Synchronous: true, Replicas: []string{"n2"}}},
		Databases: []apitypes.Database{
			{Resource: "db", Instances: []apitypes.Instance{
				{Node: "n1", Role: apitypes.Primary, State: apitypes.InstanceRunning},
				{Node: "n2", Role: apitypes.SynchronousReplica, State: apitypes.InstanceStreaming, CanTakeOver: true, Lag: &apitypes.Lag{Bytes: 1536, Seconds: 0.2}},
				{Node: "n3", Role: apitypes.Replica, State: apitypes.InstanceDetached, Why: "n3 is not the synchronous replica"},
				{Node: "n4", State: apitypes.InstanceStopped},
			}},
			{Resource: "off", Instances: []apitypes.Instance{{Node: "n1", State: apitypes.InstanceStopped}}},
			{Resource: "cache", Instances: []apitypes.Instance{{Node: "n1", Role: apitypes.Replica, State: apitypes.InstanceRunning, CanTakeOver: true, DataUnknown: true}}},
		},
	}
	const want = `  * ip (holdfast:vip): Started n1 [192.0.2.1]

Replication:
  * db: primary on n1, synchronous replica on n2
    NODE  ROLE                 STATE      LAG             CAN TAKE OVER
    n1    primary              running
    n2    synchronous replica  streaming  1.5 KiB, 0.2 s  yes
    n3    replica              detached   ?               no: n3 is not the synchronous replica
    stopped on n4
  * cache: no primary
    NODE  ROLE     STATE    LAG  CAN TAKE OVER
    n1    replica  running  ?    unknown
`
	if got, err := statusText(st, &statusView{}, false); err != nil || !strings.HasSuffix(got, want) {
		t.Errorf("%s\n%v", got, err)
	}
}
