package preview

import (
	"testing"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

func TestAPlanBlamesNoFileForASetting(t *testing.T) {
	st := *state.New()
	st.Config.Policy = &policy.Config{Resources: []policy.Resource{{ID: "web"}, {ID: "db"}}}
	st.Settings.Resources = map[string]state.ResourceSetting{"web": {TargetRole: "Stopped"}}
	at := policy.Pos{File: "a.hcl", Line: 5}
	why := []policy.Reason{{Rule: "target-role", Object: "web", Pos: at}, {Rule: "target-role", Object: "db", Pos: at}}
	if notFromFiles(&st, []policy.Action{{Reasons: why}}); why[0].Pos == at || why[1].Pos != at {
		t.Errorf("the reasons are %+v", why)
	}
}
