package crmsh

import (
	"bytes"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/cib"
	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/importer/model"
)

// A bare name means the OCF agent, as in the releases. Both kinds of agent survive an export to a CIB.
func TestDatabaseAgentNames(t *testing.T) {
	for word, want := range map[string]string{
		"redis": "ocf:heartbeat:redis", "holdfast:redis": "holdfast:redis",
		"mysql": "ocf:heartbeat:mysql", "holdfast:mysql": "holdfast:mysql",
	} {
		set, _, err := Apply(config.NewSet(), []string{"primitive", "db", word})
		if err != nil {
			t.Fatal(err)
		}
		d, found := config.Decode(set, config.Options{NoLints: true})
		var xml bytes.Buffer
		if err := cib.Export(d.Policy, &xml); err != nil || found.HasErrors() {
			t.Fatal(err, found)
		}
		back, _, _, err := cib.Import(&xml, "cib.xml")
		if err != nil {
			t.Fatal(err)
		}
		if got := model.Spec(back.Resources[0]).String(); got != want {
			t.Errorf("%s: got %s, want %s", word, got, want)
		}
	}
}
