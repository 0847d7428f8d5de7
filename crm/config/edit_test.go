package config

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/txtar"

	"github.com/holdfast-ha/holdfast/internal/golden"
)

// stories runs every txtar file of a folder of testdata and compares its file
// "want" with what run makes of the others.
func stories(t *testing.T, folder string, run func(t *testing.T, ar *txtar.Archive) string) {
	golden.Archives(t, filepath.Join("testdata", folder, "*.txt"), func(t *testing.T, ar *txtar.Archive) {
		ar.Files = slices.DeleteFunc(ar.Files, func(f txtar.File) bool { return f.Name == "want" })
		got := run(t, ar)
		ar.Files = append(ar.Files, txtar.File{Name: "want", Data: []byte(got)})
	})
}

func file0(ar *txtar.Archive, name string) string {
	for _, f := range ar.Files {
		if f.Name == name {
			return string(f.Data)
		}
	}
	return ""
}

// setOf takes the documents under a prefix.
func setOf(ar *txtar.Archive, prefix string) Set {
	var docs []Document
	for _, f := range ar.Files {
		if name, ok := strings.CutPrefix(f.Name, prefix); ok && strings.HasSuffix(name, ".hcl") {
			docs = append(docs, Document{Name: name, Text: f.Data})
		}
	}
	return NewSet(docs...)
}

func printSet(s Set) string {
	var b strings.Builder
	for _, d := range s.Documents {
		fmt.Fprintf(&b, "== %s\n%s", d.Name, d.Text)
	}
	return b.String()
}

// TestEditStories: the file "do" has one edit per line; "want" shows its
// answers and then the documents.
func TestEditStories(t *testing.T) {
	stories(t, "edit", func(t *testing.T, ar *txtar.Archive) string {
		set := setOf(ar, "")
		var out strings.Builder
		for line := range strings.Lines(file0(ar, "do")) {
			line = strings.TrimSpace(line)
			next, told, err := edit(set, strings.Fields(line), ar)
			if err != nil {
				fmt.Fprintf(&out, "%s\n  error: %v\n", line, err)
				continue
			}
			for _, w := range told {
				fmt.Fprintf(&out, "%s\n  %s\n", line, w)
			}
			set = next
		}
		for _, doc := range set.Documents {
			if _, err := parseText(doc.Name, doc.Text); err != nil {
				t.Errorf("the result cannot be read: %v\n%s", err, doc.Text)
			}
		}
		return out.String() + printSet(set)
	})
}

func edit(set Set, w []string, ar *txtar.Archive) (Set, []string, error) {
	var told []string
	var err error
	rest := func(i int) string { return strings.Join(w[i:], " ") }
	switch w[0] {
	case "meta":
		set, err = SetMeta(set, w[1], w[2], rest(3))
	case "unmeta":
		set, err = DeleteMeta(set, w[1], w[2])
	case "option":
		set, err = SetOption(set, w[1], rest(2))
	case "unoption":
		set, err = DeleteOption(set, w[1])
	case "default":
		set, err = SetDefault(set, w[1], w[2], rest(3))
	case "undefault":
		set, err = DeleteDefault(set, w[1], w[2])
	case "set":
		set, err = SetArgument(set, w[1], w[2], rest(3))
	case "expression":
		set, err = SetExpression(set, w[1], w[2], rest(3))
	case "unset":
		set, err = DeleteArgument(set, w[1], w[2])
	case "add":
		set, err = AddBlock(set, "", file0(ar, w[1]))
	case "replace":
		set, err = ReplaceBlock(set, w[1], file0(ar, w[2]))
	case "group":
		set, err = Group(set, w[1], w[2:])
	case "member":
		if w = append(w, "", ""); w[2] == "out" {
			set, told, err = RemoveMember(set, w[1], w[3])
			break
		}
		set, err = AddMember(set, w[1], w[3], w[4], w[5])
	case "ungroup":
		set, told, err = Ungroup(set, w[1])
	case "delete":
		set, told, err = DeleteObjects(set, w[1:])
	case "show":
		var doc, text string
		doc, text, err = Source(set, w[1])
		told = []string{doc + ":\n" + text}
	default:
		return set, nil, fmt.Errorf("the story has an unknown edit %q", w[0])
	}
	return set, told, err
}

func TestRebaseStories(t *testing.T) {
	stories(t, "rebase", func(t *testing.T, ar *txtar.Archive) string {
		merged, conflicts := Rebase(setOf(ar, "base/"), setOf(ar, "mine/"), setOf(ar, "theirs/"))
		var out strings.Builder
		for _, c := range conflicts {
			out.WriteString(c.String())
		}
		return out.String() + printSet(merged)
	})
}

func TestDiffStories(t *testing.T) {
	stories(t, "diff", func(t *testing.T, ar *txtar.Archive) string {
		opt := Options{NoLints: true, ACLsWork: true, Agents: catalogue{}}
		old, d1 := Decode(setOf(ar, "old/"), opt)
		new, d2 := Decode(setOf(ar, "new/"), opt)
		if d1.HasErrors() || d2.HasErrors() {
			t.Fatal(d1, d2)
		}
		if again := Diff(new, new); len(again) != 0 {
			t.Errorf("a configuration differs from itself:\n%s", DiffText(again))
		}
		return DiffText(Diff(old, new))
	})
}

// TestEditLeavesTheOldSetAlone: the set given to an edit is not changed.
func TestEditLeavesTheOldSetAlone(t *testing.T) {
	text := "resource \"vip\" \"ip\" {\n  ip = \"192.0.2.1\"\n}\n"
	set := NewSet(Document{Name: "a.hcl", Text: []byte(text)})
	if _, err := SetMeta(set, "ip", "priority", "5"); err != nil {
		t.Fatal(err)
	}
	if got := string(set.Documents[0].Text); got != text {
		t.Errorf("the old text became:\n%s", got)
	}
}

func TestRebaseKeepsMyLastComment(t *testing.T) {
	set := func(text string) Set { return NewSet(Document{Name: "a.hcl", Text: []byte(text)}) }
	merged, _ := Rebase(set("a = 1\n"), set("a = 1\n# mine\n"), set("a = 2\n"))
	if got := string(merged.Documents[0].Text); got != "a = 2\n# mine\n" {
		t.Errorf("%q", got)
	}
}

func TestRebaseKeepsMyCommentAboveAGroup(t *testing.T) {
	text := func(comment, value string) string {
		return "# " + comment + "\ngroup \"g\" {\n  a = " + value + "\n}\n"
	}
	set := func(comment, value string) Set {
		return NewSet(Document{Name: "a.hcl", Text: []byte(text(comment, value))})
	}
	merged, conflicts := Rebase(set("old", "1"), set("mine", "1"), set("old", "2"))
	if got := string(merged.Documents[0].Text); got != text("mine", "2") || conflicts != nil {
		t.Errorf("%q, %v", got, conflicts)
	}
	if _, conflicts := Rebase(set("old", "1"), set("mine", "1"), set("theirs", "2")); len(conflicts) != 1 {
		t.Errorf("both have changed the comment: %v", conflicts)
	}
}

// What goes by itself once its last member is deleted can be named as well, in any order.
func TestDeletedTogether(t *testing.T) {
	const text = `resource "process" "t1" {
  command = "/bin/true"
}
resource "process" "t2" {
  command = "/bin/true"
}
resource "process" "keep" {
  command = "/bin/true"
}
tag "both" { members = [t1, t2] }
spread "apart" { resources = [t1, t2] }
order "first" {
  first = t1
  then  = t2
}
`
	for _, names := range []string{"t1 t2 both", "both t2 t1", "t1 t2 apart", "first t1 both t2 apart"} {
		got, _, err := DeleteObjects(NewSet(Document{Name: "a.hcl", Text: []byte(text)}), strings.Fields(names))
		if err != nil {
			t.Errorf("%s: %v", names, err)
			continue
		}
		left, _ := got.Document("a.hcl")
		if s := string(left.Text); !strings.Contains(s, `"keep"`) || strings.Contains(s, "t1") || strings.Contains(s, "both") || strings.Contains(s, "apart") {
			t.Errorf("%s leaves\n%s", names, s)
		}
	}
	if _, _, err := DeleteObjects(NewSet(Document{Name: "a.hcl", Text: []byte(text)}), []string{"t1", "t3"}); err == nil {
		t.Error("what does not exist was deleted")
	}
}

func TestATrackedScriptTakesItsLocationAlong(t *testing.T) {
	location := func(name, when string) string {
		return "location \"" + name + "\" {\nresource = ip\nrule {\nscore = -INFINITY\nwhen = " + when + "\n}\n}\n"
	}
	set := NewSet(Document{Name: "a.hcl", Text: []byte(`resource "vip" "ip" { ip = "10.0.0.9" }
resource "track" "up" {
  command = "true"
  clone {}
}
` + location("own", `!defined(node.attr.up) || node.attr.up != "passes"`) + location("mixed", `node.attr.up == "fails" && node.attr.rack == "b"`))})
	next, told, err := DeleteObject(set, "up")
	d, _ := Decode(next, Options{NoLints: true})
	if err != nil || len(told) != 1 || !slices.Equal(d.Names.Constraints, []string{"mixed"}) {
		t.Errorf("%q are left: %q, %v", d.Names.Constraints, told, err)
	}
}
