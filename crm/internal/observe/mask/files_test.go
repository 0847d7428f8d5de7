package mask

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/config"
)

func TestReportsAndDiffsOmitConfidentialFiles(t *testing.T) {
	for _, x := range []struct{ mode, content string }{
		{`"0600"`, "password = tiger1\nrequirepass tiger2\ndb:5432:*:app:tiger3\n"},
		{`"06${"40"}"`, "tiger"},
		{`"0644"`, "port = 1\npassword = tiger\n"},
		{`"0644"`, "requirepass tiger\n"},
		{`"0644"`, `{"token": "tiger"}`},
		{`"0644"`, "-----BEGIN PRIVATE KEY-----\ntiger\n"},
	} {
		set := config.NewSet(config.Document{Name: "a.hcl", Text: fmt.Appendf(nil, `
file "/etc/motd" { content = "Welcome" }
file "/etc/inline" {
  mode    = %s
  content = %q
}
file "/etc/attached" {
  mode   = %[1]s
  source = "a"
}
attachment "a" { text = %[2]q }
file "/etc/directory" { source = "d" }
attachment "d" {
  entry "e" {
    mode = %[1]s
    text = %[2]q
  }
}
`, x.mode, x.content)})
		dec, diags := config.Decode(set, config.Options{NoLints: true})
		diff, err := json.Marshal(config.Diff(nil, dec))
		if err := cmp.Or(diags.Err(), err); err != nil {
			t.Fatal(err)
		}
		for _, text := range [][]byte{diff, New().Configuration(set).Documents[0].Text} {
			if bytes.Contains(text, []byte("tiger")) || !bytes.Contains(text, []byte("Welcome")) {
				t.Errorf("wrongly masked: %s", text)
			}
		}
	}
}
