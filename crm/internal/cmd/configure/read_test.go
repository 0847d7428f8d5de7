package configure

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/holdfast-ha/holdfast/crm/config"
)

// TestWhatIsSavedIsReadAgain: into a file of any name, with names and lines that could be
// taken for something else.
func TestWhatIsSavedIsReadAgain(t *testing.T) {
	doc := func(name, text string) config.Document { return config.Document{Name: name, Text: []byte(text)} }
	for what, docs := range map[string][]config.Document{
		"one":                        {doc("web.hcl", "options {}\n")},
		"one with a heading":         {doc("web.hcl", "# ---- db.hcl\noptions {}\n")},
		"several":                    {doc("db.hcl", "# a\n\n\n"), doc("web.hcl", "options {}\n")},
		"an empty one":               {doc("db.hcl", ""), doc("web.hcl", "options {}\n")},
		"names without an extension": {doc("Databases", "# ---- Databases\n"), doc(`my "web".hcl`, "\n")},
		"headings inside":            {doc("a.hcl", "# ---- b.hcl\n# ------ \"c\"\n"), doc("b.hcl", "# ---- b.hcl\n")},
		"lines that end as on DOS":   {doc("a.hcl", "options {}\r\n"), doc("b.hcl", "# b\r\n\r\n")},
	} {
		set := config.NewSet(docs...) // normalizes the line endings
		text := savedText(set, "backup.hcl")
		if diff := cmp.Diff(set.Documents, documentsOf("backup.hcl", []byte(text))); diff != "" {
			t.Errorf("%s (-want +got):\n%s\nthe file:\n%s", what, diff, text)
		}
	}
	for _, own := range []string{"# ---- Databases\noptions {}\n", "# ---- nginx.conf\n", "# ---- web.hcl\noptions {}\n", "options {}\n# ---- db.hcl\n", "", "\n"} {
		if diff := cmp.Diff([]config.Document{doc("web.hcl", own)}, documentsOf("web.hcl", []byte(own))); diff != "" {
			t.Errorf("%q is somebody's own file (-want +got):\n%s", own, diff)
		}
	}
}
