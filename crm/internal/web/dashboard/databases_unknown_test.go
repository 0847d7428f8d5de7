package dashboard

import (
	"testing"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
)

func TestNoTakeoverIsPromisedOnUnknownData(t *testing.T) {
	d := databasesOf(&api.Status{Databases: []apitypes.Database{{Instances: []apitypes.Instance{
		{Node: "n1", Role: apitypes.Primary},
		{Node: "n2", Role: apitypes.Replica, CanTakeOver: true, DataUnknown: true},
	}}}}, nil)[0]
	want := badge{warning, "It is unknown whether n2 (lag: not known) has recent enough data to take over from n1."}
	if d.Outlook != want || !d.Instances[1].DataUnknown {
		t.Errorf("%+v", d)
	}
}
