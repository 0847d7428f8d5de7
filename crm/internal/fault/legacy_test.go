package fault

import (
	"maps"
	"slices"
	"testing"
)

// The values are those that a daemon of log format 8 writes and reads.
func TestFaultsSurviveTheOldAttributes(t *testing.T) {
	faults := List{
		{Code: CannotStart, Resource: "a", Text: "no: really"},
		{Code: CannotStart, Resource: "b", Text: "no: really"},
		{Code: Other, Text: "the disk is full"},
		{Code: Balancing, Resource: "lb1", Text: "it drops"},
		{Code: DropsClients, Resource: "lb2", Text: "it drops"},
		{Code: ServesNobody, Resource: "lb3", Text: "it drops"},
		{Code: Balancing, Text: "no module"},
		{Code: SilentServer, Resource: "lb1", Object: "10.0.0.1:80"},
		{Code: SilentServer, Resource: "lb1", Object: "10.0.0.2:80"},
		{Code: SilentServer, Resource: "lb2", Object: "10.0.0.3:80"},
		{Code: Stray, Resource: "web", Text: "systemctl stop web"},
		{Code: MountedAside, Resource: "fs", Object: "/mnt/a b"},
		{Code: Unheard, Object: "n2"},
		{Code: LinkDown, Object: "0:n3"},
		{Code: LinkDown, Object: "1:n4"},
	}
	values := map[string]string{
		"holdfast-ailments":       "it could not run a, b: no: really\nthe disk is full",
		"holdfast-balancing":      `[{"text":"it drops","resources":["lb1","lb2","lb3"],"stops":["lb2","lb3"],"ends":["lb3"]},{"text":"no module"}]`,
		"holdfast-silent-servers": "lb1 10.0.0.1:80 10.0.0.2:80\nlb2 10.0.0.3:80",
		"holdfast-strays":         "web systemctl stop web",
		"holdfast-mounted-aside":  "fs /mnt/a b",
		"holdfast-unheard":        "n2",
		"holdfast-links-down":     "0:n3 1:n4",
	}
	if got := faults.AsAttributes(); !maps.Equal(got, values) {
		t.Errorf("written: %q", got)
	}
	if got := FromAttributes(values); !slices.Equal(got, faults) {
		t.Errorf("read: %q", got)
	}
}

func TestOlderMembersHearOfEveryKindOfFault(t *testing.T) {
	for _, x := range Codes {
		if x.Code == LinkDegraded || x.Code == Stalled { // only a node's own status has these; they never enter the log
			continue
		}
		if got := FromAttributes(List{{x.Code, "r", "o", "t"}}.AsAttributes()); len(got) != 1 {
			t.Errorf("%s comes back as %q", x.Code, got)
		}
	}
}
