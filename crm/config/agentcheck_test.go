package config

import (
	"testing"

	"github.com/hashicorp/hcl/v2"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/policy"
)

func TestTypesOfInstalledAgentsAreHints(t *testing.T) {
	for _, c := range []struct {
		class, kind, usual, value string
		errors, warnings          int
	}{
		{"ocf", "integer", "3s", "7s", 0, 0},
		{"ocf", "boolean", "8080", "8081", 0, 0},
		{"ocf", "integer", "3", "7s", 0, 1},
		{"ocf", "boolean", "", "maybe", 0, 1},
		{"holdfast", "integer", "3", "7s", 1, 0},
	} {
		d := &decoder{report: report{files: map[string]*file{}}}
		d.checkParamType(hcl.Range{}, policy.Resource{Class: c.class}, policy.Pair{Name: "p", Value: c.value}, &agents.Parameter{Type: c.kind, Default: c.usual})
		if len(d.found.Errors()) != c.errors || len(d.found.Warnings()) != c.warnings {
			t.Errorf("%+v: %s", c, d.found)
		}
	}
}
