package rights

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/policy"
)

var cluster = &policy.Config{
	Resources: []policy.Resource{
		{ID: "web", Kind: policy.Primitive},
		{ID: "db", Kind: policy.Primitive},
		{ID: "shop", Kind: policy.Group, Children: []policy.Resource{{ID: "cart", Kind: policy.Primitive}}},
	},
	Tags: []policy.Tag{{ID: "front", Members: []string{"web", "shop", "some-order"}}},
}

func TestOperatingATag(t *testing.T) {
	if g := Operating([]string{"front"}, cluster); g.Role != Look || !slices.Equal(g.Resources, []string{"cart", "shop", "web"}) {
		t.Errorf("%+v", g)
	}
}

// Whether somebody may operate web is decided a second time, role by role.
func TestRolesAddUpAndALimitHolds(t *testing.T) {
	table := Table{Roles: map[string]Grant{"w": Operating([]string{"web"}, cluster), "d": Operating([]string{"db"}, cluster)}}
	names := append([]string{"w", "d", "unknown"}, BuiltIn...)
	random := rand.New(rand.NewPCG(1, 2))
	some := func() (out []string) {
		for range random.IntN(3) {
			out = append(out, names[random.IntN(len(names))])
		}
		return out
	}
	for range 2000 {
		table.Users, table.Groups = map[string][]string{"u": some(), "g": {All}}, map[string][]string{"g": some(), "u": {All}}
		h := Holder{User: "u", Groups: []string{"g"}, Roles: some(), AtMost: append([]string{"", "", "typo"}, BuiltIn...)[random.IntN(7)]}
		held := slices.Concat(h.Roles, table.Users["u"], table.Groups["g"])
		want := h.AtMost != Look && h.AtMost != "typo" && slices.ContainsFunc(held, func(r string) bool { return r == "w" || r == Operate || r == Configure || r == All })
		g := table.Of(h)
		if got := Includes(g.Role, Operate) || slices.Contains(g.Resources, "web"); got != want {
			t.Fatalf("%v at most %q: %+v", held, h.AtMost, g)
		}
		if (g.Role == All) != (slices.Contains(held, All) && (h.AtMost == "" || h.AtMost == All)) {
			t.Fatalf("%v at most %q: %+v", held, h.AtMost, g)
		}
	}
}

func TestWritePermissions(t *testing.T) {
	for path, want := range map[string]string{
		`//primitive[@id="web"]/meta_attributes/nvpair[@name="is-managed"]`: "map[resource manage:[web] resource unmanage:[web]]",
		"//resources//nvpair[@name='is-managed']":                           "map[resource manage:[*] resource unmanage:[*]]",
		"//resources//meta_attributes/nvpair[@name='maintenance']":          "map[resource maintenance:[*]]",
		"//nvpair[@name='maintenance']":                                     "map[node maintenance:[*] node ready:[*] resource maintenance:[*]]",
		"//nodes/node[@uname='n1']//nvpair[@name='standby']":                "map[node online:[n1] node standby:[n1]]",
		"//nodes/node/instance_attributes/nvpair[@name='standby']":          "map[node online:[*] node standby:[*]]",
		"//crm_config//nvpair[@name='maintenance-mode']":                    "map[cluster maintenance:[*]]",
		"//rsc_location[@rsc='db']":                                         "map[resource ban:[db] resource clear:[db] resource move:[db] resource prefer:[db]]",

		// These select nothing, or what no command changes.
		"//group[@id='web']/meta_attributes/nvpair[@name='target-role']":         "map[]",
		"//primitive[@id='web']/instance_attributes/nvpair[@name='target-role']": "map[]",
		"//primitive[@id='web']/nvpair[@name='target-role']":                     "map[]",
		"//primitive[@id='*']//nvpair[@name='target-role']":                      "map[]",
		"//nodes/node[@uname='*']//nvpair[@name='standby']":                      "map[]",
		"//resources/meta_attributes/nvpair[@name='target-role']":                "map[]",
		"//status//nvpair[@name='standby']":                                      "map[]",
		"/nvpair[@name='target-role']":                                           "map[]",
		"//rsc_location[@id='db']":                                               "map[]",
		"/cib/status":                                                            "map[]",
	} {
		g, problems := Translate([]Permission{{Kind: "write", XPath: path}}, cluster)
		if got := fmt.Sprint(g.Verbs); got != want || g.Role != "" || (problems[0] != "") != (want == "map[]") {
			t.Errorf("%s: %s, %q", path, got, problems)
		}
	}
}

func TestWhatCannotBeCarriedOutGrantsNothing(t *testing.T) {
	for _, x := range []struct {
		list          []Permission
		role, instead string
	}{
		{[]Permission{{Kind: "read", XPath: "/cib"}, {Kind: "read", Reference: "web"}}, Look, ""},
		{[]Permission{{Kind: "write", ObjectType: "cib"}}, Configure, ""},
		{[]Permission{{Kind: "write", ObjectType: "cib", Attribute: "x"}}, "", "roles = [configure]"},
		{[]Permission{{Kind: "read", Reference: "web"}}, "", `xpath = "/cib"`},
		{[]Permission{{Kind: "write", Reference: "web"}}, "", "operate = [web]"},
		{[]Permission{{Kind: "write", XPath: "/cib"}, {Kind: "deny", Reference: "db"}}, "", "deny is not supported"},
	} {
		g, problems := Translate(x.list, cluster)
		if text := strings.Join(problems, ""); g.Role != x.role || g.Verbs != nil || !strings.Contains(text, x.instead) || (text == "") != (x.instead == "") {
			t.Errorf("%+v: %+v, %q", x.list, g, problems)
		}
	}
}

func TestExportedPermissionsAreUnderstood(t *testing.T) {
	for _, g := range []Grant{{Role: Look}, {Role: Operate}, Operating([]string{"shop"}, cluster)} {
		back, problems := Translate(Permissions(g, cluster), cluster)
		if strings.Join(problems, "") != "" || back.Role != Look || g.Role == Look && !slices.Equal(back.Verbs["resource stop"], g.Resources) {
			t.Errorf("%+v came back as %+v, %q", g, back, problems)
		}
	}
}
