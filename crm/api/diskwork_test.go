package api

import (
	"fmt"
	"testing"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/internal/change/precheck"
)

func TestAMaintenanceDoesNotEndDuringWorkOnADisk(t *testing.T) {
	f := newFakeDaemon(t, "n1")
	c := serve(t, withFilesystem{f})
	if err := commitText(t, f, c, stacked); err != nil {
		t.Fatal(err)
	}
	if _, err := c.Maintenance(t.Context(), MaintenanceRequest{}, false); err != nil {
		t.Fatal(err)
	}
	f.says = func(_ string, q precheck.Question) (precheck.Answer, error) {
		return precheck.Answer{Status: agents.Done, Code: agents.ErrGeneric, Reason: "e2fsck has it", Aside: q.Resource == "fs"}, nil
	}
	before := f.State()
	for _, dry := range []bool{true, false} {
		_, err := c.Maintenance(t.Context(), MaintenanceRequest{Off: true}, dry)
		wantWords(t, "the end", fmt.Sprint(err), "fs stays unmanaged", "e2fsck has it")
	}
	if f.State() != before {
		t.Error("it was probed, which records a failure")
	}
	f.says = nil
	if _, err := c.Maintenance(t.Context(), MaintenanceRequest{Off: true}, false); err != nil {
		t.Error(err)
	}
}
