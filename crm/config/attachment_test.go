package config

import (
	"bytes"
	"io/fs"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	nodefile "github.com/holdfast-ha/holdfast/crm/internal/fleet/file"
	"github.com/holdfast-ha/holdfast/internal/lists"
)

// fileFrom is the file that a source gives on the node n1.
func fileFrom(t rapid.TB, source []byte, arguments string) (Document, []byte) {
	t.Helper()
	doc := Document{Name: "a.hcl", Text: []byte("variable \"port\" { default = 80 }\nfile \"/etc/a\" {\n  source = \"a\"\n" + arguments + "\n}")}
	doc, err := Attach(doc, func(string) ([]byte, error) { return source, nil })
	if err != nil {
		t.Fatal(err)
	}
	return doc, rendered(t, doc)
}

func rendered(t rapid.TB, doc Document) []byte {
	t.Helper()
	dec, diags := Decode(NewSet(doc), Options{NoLints: true})
	if diags.HasErrors() {
		t.Fatalf("%v in\n%.2000s", diags.Err(), doc.Text)
	}
	content, err := RenderFile(dec.Files[0].Spec, nodefile.Facts{Node: nodefile.Node{Name: "n1"}}, nil)
	if err != nil {
		t.Fatal(err)
	}
	return content
}

// Whatever a source holds, it arrives byte for byte: also after the document was formatted, exported, or saved and applied alone.
func TestASourceArrivesAsItIs(t *testing.T) {
	pieces := []string{"a", "\n", "\r\n", "\t", " ", "$", "{", "}", "${", "%{", "~", "EOT", "\"", "\\", "\x00", "\xff", "\ufeff", "e\u0301", "# ---- b.hcl\n"}
	rapid.Check(t, func(t *rapid.T) {
		source := []byte(strings.Join(rapid.SliceOf(rapid.SampledFrom(pieces)).Draw(t, "source"), ""))
		doc, content := fileFrom(t, source, "")
		again, _ := Attach(doc, func(string) ([]byte, error) { return source, nil })
		alone, _ := Attach(Document{doc.Name, Format(doc.Text)}, func(string) ([]byte, error) { return nil, fs.ErrNotExist })
		dec, _ := Decode(NewSet(doc), Options{})
		if !bytes.Equal(content, source) || !bytes.Equal(again.Text, doc.Text) || !bytes.Equal(rendered(t, alone), source) || !bytes.Equal(rendered(t, Encode(dec, "b.hcl")), source) {
			t.Fatalf("%q became %q in\n%s", source, content, doc.Text)
		}
	})
}

func TestADocumentFromWindowsGivesTheSameFile(t *testing.T) {
	attached, _ := fileFrom(t, []byte("a\nb\n"), "")
	for _, text := range []string{string(attached.Text), "file \"/etc/a\" {\n  content = <<-EOT\n    a\n    ${\"b\"}\n  EOT\n}\n"} {
		if got := rendered(t, Document{"a.hcl", []byte(strings.ReplaceAll(text, "\n", "\r\n"))}); string(got) != "a\nb\n" {
			t.Errorf("%q gives %q", text, got)
		}
	}
}

func TestTemplatesKeepTheirLines(t *testing.T) {
	long := strings.Repeat("a line of thirty-two characters\n", 2000)
	for source, want := range map[string]string{
		"":                                    "",
		"${node.name}":                        "n1",
		"${node.name}:${var.port}\r\n\r\n":    "n1:80\r\n\r\n",
		"EOT\n  $${a} %%{b} \\n \"${1+1}\"\n": "EOT\n  ${a} %{b} \\n \"2\"\n",
		long + "${node.name}":                 long + "n1",
	} {
		if _, got := fileFrom(t, []byte(source), "template = true"); string(got) != want {
			t.Errorf("%.80q gives %.80q", source, got)
		}
	}
}

func decodeDirectory(names ...string) (*Decoded, Diagnostics) {
	entries := lists.Map(names, func(name string) nodefile.Entry {
		return nodefile.Entry{Name: name, Content: []byte(name + "\n"), Mode: 0o755}
	})
	text := "file \"/srv/site\" { source = \"site\" }\n" + attachmentText("site", Attachment{Directory: true, Entries: entries})
	return Decode(NewSet(Document{"a.hcl", []byte(text)}), Options{NoLints: true})
}

func TestNamesInADirectory(t *testing.T) {
	for _, names := range [][]string{{"../a"}, {"/a"}, {"a/../../b"}, {""}, {"."}, {"a", "a"}, {"a/b", "a"}} {
		if _, diags := decodeDirectory(names...); !diags.HasErrors() {
			t.Errorf("%q was accepted", names)
		}
	}
	for _, names := range [][]string{nil, {"\"a\" b", "${a}", ".hidden", "a/b", "e\u0301"}} {
		dec, diags := decodeDirectory(names...)
		again, more := Decode(NewSet(Encode(dec, "b.hcl")), Options{NoLints: true})
		if err := append(diags, more...).Err(); err != nil {
			t.Fatal(err)
		}
		if f := again.Files[0]; !f.SameContent(dec.Files[0].Spec) || !slices.Equal(names, lists.Map(f.Entries, func(e nodefile.Entry) string { return e.Name })) {
			t.Errorf("%q became %+v", names, f)
		}
	}
}
