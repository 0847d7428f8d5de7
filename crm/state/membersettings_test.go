package state

import (
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/state/internal/tree"
	"github.com/holdfast-ha/holdfast/policy"
)

func TestMembersFollowTheSettingsOfTheirCloneOrGroup(t *testing.T) {
	for _, c := range []struct {
		name, text    string
		outer, member ResourceSetting
		want          string // the member's first value
	}{
		{"target-role", "Started", ResourceSetting{TargetRole: "Stopped"}, ResourceSetting{}, "Stopped"},
		{"target-role", "Stopped", ResourceSetting{TargetRole: "Stopped"}, ResourceSetting{TargetRole: "Started"}, "Stopped"},
		{"target-role", "Stopped", ResourceSetting{TargetRole: "Started"}, ResourceSetting{}, "Stopped"},
		{"target-role", "Stopped", ResourceSetting{TargetRole: "Promoted"}, ResourceSetting{}, "Stopped"},
		{"target-role", "Stopped", ResourceSetting{TargetRole: "Unpromoted"}, ResourceSetting{}, "Stopped"},
		{"target-role", "Stopped", ResourceSetting{TargetRole: "Started"}, ResourceSetting{TargetRole: "Started"}, "Started"},
		{"maintenance", "true", ResourceSetting{Maintenance: "false"}, ResourceSetting{}, "true"},
		{"target-role", "Started", ResourceSetting{TargetRole: "Started"}, ResourceSetting{TargetRole: "Stopped"}, "Stopped"},
		{"target-role", "Promoted", ResourceSetting{TargetRole: "Unpromoted"}, ResourceSetting{}, "Unpromoted"},
		{"target-role", "Stopped", ResourceSetting{Managed: "false"}, ResourceSetting{}, "Stopped"},
		{"is-managed", "true", ResourceSetting{Managed: "false"}, ResourceSetting{}, "false"},
		{"is-managed", "false", ResourceSetting{Managed: "true"}, ResourceSetting{}, "false"},
		{"is-managed", "true", ResourceSetting{Managed: "true"}, ResourceSetting{Managed: "false"}, "false"},
		{"maintenance", "false", ResourceSetting{Maintenance: "true"}, ResourceSetting{}, "true"},
	} {
		member := policy.Resource{ID: "member", Kind: policy.Primitive, Meta: []policy.NVSet{{Pairs: []policy.Pair{{Name: c.name, Value: c.text}}}}}
		s := New()
		s.Config.Policy = &policy.Config{Resources: []policy.Resource{
			{ID: "clone", Kind: policy.Clone, Children: []policy.Resource{{ID: "group", Kind: policy.Group, Children: []policy.Resource{member}}}},
		}}
		s.Settings.Resources = map[string]ResourceSetting{"clone": c.outer}
		if c.member != (ResourceSetting{}) {
			s.Settings.Resources["member"] = c.member
		}
		if got := tree.FindResource(s.Effective(time.Unix(1, 0)), "member").Meta[0].Pairs[0].Value; got != c.want {
			t.Errorf("%+v: got %s", c, got)
		}
	}
}
