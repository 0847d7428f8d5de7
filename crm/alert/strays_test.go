package alert

import (
	"testing"

	"github.com/holdfast-ha/holdfast/crm/internal/fault"
	"github.com/holdfast-ha/holdfast/crm/state"
)

func TestACopyThatTheClusterDidNotStartIsToldOnce(t *testing.T) {
	reporting := func(lines string) *state.Node {
		return &state.Node{Name: "n1", Phase: state.PhaseMember, Attributes: map[string]string{fault.StraysAttribute: lines}}
	}
	one, two := reporting("ip remove it"), reporting("ip remove it\nweb stop it")
	if got := strays(one, two); len(got) != 1 || got[0].Resource != "web" || !got[0].Stray() {
		t.Errorf("%v", got)
	}
	if got := strays(two, one); len(got) > 0 {
		t.Errorf("%v", got)
	}
}
