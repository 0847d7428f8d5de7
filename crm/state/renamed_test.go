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
