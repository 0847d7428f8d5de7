package compat

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/daemon"
	"github.com/holdfast-ha/holdfast/policy"
)

// Callers of release 0.2 read Weight, Parameter and Nodes. Callers of release 0.3 can compare findings.
func TestCheckHereServesCallersOfBothReleases(t *testing.T) {
	host, err := os.Hostname()
	must(t, err)
	cfg := daemon.DefaultConfig()
	cfg.StateDir, cfg.RunDir = t.TempDir(), t.TempDir()
	invalid := &policy.Config{Resources: []policy.Resource{{
		ID: "address", Kind: policy.Primitive, Class: agents.BuiltIn, Type: "vip",
		Params: []policy.NVSet{{Pairs: []policy.Pair{{Name: "ip", Value: "invalid"}}}},
	}}}
	found, err := daemon.CheckHere(t.Context(), cfg, invalid)
	if err != nil || len(found) != 1 {
		t.Fatalf("got %v, %v; want one finding", found, err)
	}
	f := found[0]
	if f.Weight.String() != "Wrong parameter" || f.Parameter != "ip" || !slices.Equal(f.Nodes, []string{host}) || !strings.HasPrefix(f.String(), host+": ") {
		t.Errorf("%q has the fields %+v", f, f.Precheck)
	}
	if again, err := daemon.CheckHere(t.Context(), cfg, invalid); err != nil || !slices.Equal(found, again) {
		t.Errorf("a second call returns %#v, %v; want %#v", again, err, found)
	}
}
