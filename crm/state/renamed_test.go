package state

import (
	"testing"

	"github.com/holdfast-ha/holdfast/policy"
)

func TestWhatIsStoppedStaysStoppedUnderAnotherName(t *testing.T) {
	unit := func(id, name string) policy.Resource {
		return policy.Resource{ID: id, Kind: policy.Primitive, Class: "systemd", Type: name}
	}
	group := func(id string, members ...policy.Resource) policy.Resource {
		return policy.Resource{ID: id, Kind: policy.Group, Children: members}
	}
	for name, x := range map[string]struct {
		old, next policy.Resource
		stays     bool
	}{
		"a primitive":        {unit("old", "nginx"), unit("new", "nginx"), true},
		"a group":            {group("old", unit("a", "nginx")), group("new", unit("a", "nginx")), true},
		"a group and member": {group("old", unit("a", "nginx")), group("new", unit("b", "nginx")), true},
		"something else":     {unit("old", "nginx"), unit("new", "redis"), false},
	} {
		h := begin(t)
		remove(t, h, x.old)
		h.must(Command{SetResource: &SetResource{Resource: "old", TargetRole: new("Stopped")}})
		for _, r := range []policy.Resource{x.next, x.old} { // the rename, and its rollback
			remove(t, h, r)
			set := h.s.Settings.Resources
			if stays := set[r.ID].TargetRole == "Stopped"; stays != x.stays || len(set) > 1 {
				t.Errorf("%s, as %s: the settings are %v", name, r.ID, set)
			}
		}
	}
}

func TestAMaintenanceOutlastsTheRenameOfAGroup(t *testing.T) {
	group := func(id, member string) policy.Resource {
		return policy.Resource{ID: id, Kind: policy.Group, Children: []policy.Resource{{ID: member, Kind: policy.Primitive, Class: "systemd", Type: "nginx"}}}
	}
	for member, want := range map[string]string{"a": "true", "b": ""} {
		h := begin(t)
		remove(t, h, group("old", "a"))
		h.must(Command{SetResource: &SetResource{Resource: "old", Maintenance: new("true")}})
		remove(t, h, group("new", member))
		if set := h.s.Settings.Resources; set["new"].Maintenance != want || set["old"].Maintenance != "" {
			t.Errorf("with the member %s, the settings are %v", member, set)
		}
	}
}
