package cib

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/holdfast-ha/holdfast/policy"
)

// TestTheStatusComesBack: what recorded CIBs say of their clusters' present is the
// same after an export and another import.
func TestTheStatusComesBack(t *testing.T) {
	if testing.Short() {
		t.Skip("left out: goes through all recorded clusters (-short)")
	}
	folder, entries := conformanceSet(t)
	for _, entry := range entries {
		raw, err := os.ReadFile(filepath.Join(folder, "cases", entry.Name+".xml"))
		if err != nil {
			t.Fatal(err)
		}
		doc, err := Read(bytes.NewReader(raw), entry.Name)
		if err != nil {
			t.Fatal(err)
		}
		again := exported(t, doc)
		ignore := cmp.FilterPath(func(p cmp.Path) bool {
			switch p.Last().String() {
			case ".Pos", ".NoQuorumPanic":
				return true
			case ".FeatureSet": // the document's own is that of the export
				return len(p) == 3
			case ".ID": // those of sets and pairs are made unique
				return strings.Contains(p.String(), "Attributes") || strings.Contains(p.String(), "Utilization")
			}
			return false
		}, cmp.Ignore())
		if diff := cmp.Diff(doc.Status, again.Status, ignore); diff != "" {
			t.Errorf("%s (-want +got):\n%s", entry.Name, diff)
		}
	}
}

func exported(t *testing.T, doc *Document) *Document {
	t.Helper()
	var out bytes.Buffer
	if err := doc.ExportWithStatus(&out); err != nil {
		t.Fatal(err)
	}
	again, err := Read(&out, "exported")
	if err != nil {
		t.Fatal(err)
	}
	return again
}

// TestServicesCannotSpoilAnExport: reasons and attributes may hold what XML has no
// form for.
func TestServicesCannotSpoilAnExport(t *testing.T) {
	doc := &Document{Config: &policy.Config{}, ExecutionDate: time.Unix(1_800_000_000, 0).UTC(), Status: &policy.Status{Quorum: true, DC: "n1", Nodes: []policy.NodeState{{
		ID: "n1", Name: "n1",
		Attributes: []policy.NVSet{{Pairs: []policy.Pair{{Name: "site", Value: "a\x1b[2Jb\x00\n\"c\""}}}},
		History:    []policy.ResourceHistory{{ID: "web", Ops: []policy.OpRecord{{ID: "web_last_0", Operation: "start", ExitReason: "\x07<gone>"}}}},
	}}}}
	again := exported(t, doc)
	n := again.Status.Nodes[0]
	if got := n.Attributes[0].Pairs[0].Value; got != `ab  "c"` {
		t.Errorf("the attribute became %q", got)
	}
	if got := n.History[0].Ops[0].ExitReason; got != " <gone>" {
		t.Errorf("the reason became %q", got)
	}
	if !again.Status.Quorum || again.Status.DC != "n1" || !again.ExecutionDate.Equal(doc.ExecutionDate) {
		t.Errorf("got %+v at %v", again.Status, again.ExecutionDate)
	}
}

func TestNoTextOfAConfigurationSpoilsAnExport(t *testing.T) {
	const text = "a\x1b[1m\x00\xff\u202eb"
	set := []policy.NVSet{{Pairs: []policy.Pair{{Name: text, Value: text}}}}
	again := exported(t, &Document{Config: &policy.Config{
		Options: set, Nodes: []policy.Node{{ID: "n1", Name: "n1", Attributes: set}},
		Resources: []policy.Resource{{ID: "web", Kind: policy.Primitive, Class: "systemd", Type: "web", Description: text, Params: set, Meta: set}},
	}}).Config
	for _, got := range []string{again.Resources[0].Description, again.Resources[0].Params[0].Pairs[0].Value, again.Nodes[0].Attributes[0].Pairs[0].Name} {
		if got != "a\ufffd[1m\ufffd\ufffd\u202eb" {
			t.Errorf("it became %q", got)
		}
	}
}
