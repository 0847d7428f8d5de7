package daemon

import (
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/internal/fault"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// Each step has the nodes with the address, m for a maintenance, s for a copy that n2 reports,
// and ! if n1 announces.
func TestAnAddressIsAnnouncedWhenItIsKnownToBeOnlyHere(t *testing.T) {
	for name, story := range map[string]string{
		"moved here by hand":   "2 2m 1m 1! 1",
		"moved away by hand":   "1 1m 2m 2",
		"moved by the cluster": "2 - 1",
		"a copy ends":          "1 1s 1!",
		"found on two nodes":   "1 12 1!",
	} {
		doubted := doubtedAddresses{}
		for i, step := range strings.Fields(story) {
			st := state.New()
			st.Unwatched = map[string]bool{"ip": strings.Contains(step, "m")}
			for _, number := range []string{"1", "2"} {
				probe := policy.OpRecord{Operation: policy.TaskMonitor, RC: 7, ExpectedRC: 7}
				if strings.Contains(step, number) {
					probe.RC = 0
				}
				h := &state.ResourceHistory{Class: "holdfast", Type: "vip", Records: map[string]policy.OpRecord{"ip_last_0": probe}}
				st.Nodes["n"+number] = &state.Node{Phase: state.PhaseMember, History: map[string]*state.ResourceHistory{"ip": h}}
			}
			if strings.Contains(step, "s") {
				st.Nodes["n2"].Attributes = map[string]string{fault.StraysAttribute: "ip remove it"}
			}
			if got := doubted.settle(st, "n1"); got != strings.Contains(step, "!") {
				t.Errorf("%s, step %d: %v", name, i+1, got)
			}
		}
	}
}
