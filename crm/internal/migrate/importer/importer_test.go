package importer

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/txtar"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/importer/model"
	"github.com/holdfast-ha/holdfast/internal/golden"
	"github.com/holdfast-ha/holdfast/internal/testenv"
)

// catalog describes the agent ocf:heartbeat:Store, and knows nothing of the others.
type catalog struct{}

func (catalog) Lookup(spec agents.Spec) (*agents.Metadata, error) {
	if spec.Type != "Store" {
		return nil, nil
	}
	return &agents.Metadata{
		Parameters: []agents.Parameter{{Name: "path"}},
		Actions: []agents.ActionDef{
			{Name: "start", Timeout: 4 * time.Minute},
			{Name: "monitor", Interval: 10 * time.Second, Role: "Master"},
			{Name: "monitor", Interval: 10 * time.Second, Role: "Slave"},
			{Name: "meta-data", Timeout: time.Second},
		},
	}, nil
}
func (catalog) FenceMetadata(string) (*agents.Metadata, error) { return nil, nil }
func (catalog) Agents() []string                               { return nil }

// TestTranslations imports the files of each archive together. The last section
// holds the remarks and the HCL.
func TestTranslations(t *testing.T) {
	golden.Archives(t, "testdata/*.txtar", func(t *testing.T, archive *txtar.Archive) {
		last := len(archive.Files) - 1
		var files []File
		for _, f := range archive.Files[:last] {
			files = append(files, File{f.Name, f.Data})
		}
		r, err := Import(files, Options{Native: bytes.Contains(archive.Comment, []byte("--native")), Agents: catalog{}, Variables: map[string]string{"1": "/srv"}})
		if err != nil {
			t.Fatal(err)
		}
		if r.Invalid || r.Altered || Recognize(r.Text) != HCL {
			t.Errorf("invalid: %v, altered: %v, recognised as %q", r.Invalid, r.Altered, Recognize(r.Text))
		}
		var got []byte
		for _, remark := range slices.Concat(r.Remarks, r.Findings) {
			got = fmt.Appendln(got, remark)
		}
		archive.Files[last].Data = append(append(got, '\n'), r.Text...)
	})
}

const create = "pcs resource create a Dummy\n"

func TestLaterPcsCommands(t *testing.T) {
	const group = "pcs resource create a Dummy --group g\n"
	for _, c := range []struct {
		script, text string
		count        int
	}{
		{group + "pcs resource disable g\npcs resource enable a", "Stopped", 1},
		{group + "pcs resource disable a\npcs resource enable g", "Stopped", 1},
		{group + "pcs resource disable a g\npcs resource enable a g", "Stopped", 0},
		{create + "pcs resource clone a\npcs resource disable a-clone\npcs resource enable a", "Stopped", 0},
		{create + "pcs constraint location a avoids n1 n2\npcs constraint location a prefers n1", "= n1", 1},
		{create + "pcs constraint location a avoids n1 n2\npcs constraint location a prefers n1", "= n2", 1},
		{create + "pcs constraint location a avoids n1=7\npcs constraint location a prefers n1", "-7", 0},
	} {
		r, err := Import([]File{{"f", []byte(c.script + "\n")}}, Options{})
		if err != nil {
			t.Fatal(err)
		}
		if n := bytes.Count(r.Text, []byte(c.text)); n != c.count {
			t.Errorf("%s\ngives %s %d times, not %d:\n%s", c.script, c.text, n, c.count, r.Text)
		}
	}
}

// mistakes are inputs and the beginnings of their errors.
var mistakes = [][2]string{
	{"", "f: empty"},
	{"Dear all,\n", "f:1: this is not a CIB"},
	{"Cluster Name: c\n", "f:1: this is a listing"},
	{"resource \"process\" \"a\" {\n command = \"pcs resource cleanup\"\n}\n", "f is HCL already"},
	{"<cib>\n<configuration>\n<resources><primi", "f:3: malformed XML"},
	{"primitive a Dummy\n\ngroup a b\n", `f:3: "a" is already defined at f:1`},
	{"primitive a Dummy\nprimitve b Dummy\n", `f:2: "primitve" is not a crmsh statement that can be imported: did you mean primitive?`},
	{"group g web\nprimitive webb Dummy\n", `f:1: group: the input defines no resource "web": did you mean "webb"?`},
	{"primitive a Dummy\ngroup g a\ngroup h a\n", `f:3: group: "a" is already in "g"`},
	{"clone c c\n", `f:1: clone: the clone "c" cannot be in`},
	{"primitive a Dummy state=“x\n", "f:1: the value of state begins with a typographic quote"},
	{create + create, `f:2: pcs resource create: "a" is already defined at f:1`},
	{create + "pcs constraint order a than a\n" + create, "f:2: pcs constraint order: expected"},
	{create + "pcs constraint location a prefers n1=much\n", `f:2: pcs constraint location: "much" is not a score`},
	{create + "pcs resource update a --grup g\n", "f:2: pcs: the flag --grup"},
	{create + "  op monitor interval=5s\n", `f:2: "op" is not a command`},
	{create + "pcs resource update a x='1\n", "f:2: shell syntax"},
	{create + "pcs resource update a x=<address> y=1\n", "f:2: <address> is a placeholder"},
	{create + "pcs resource update a x=$(hostname)\n", "f:2: this uses the output of a command"},
	{create + "pcs resource update a meta x=$HOME\n", "f:2: cannot determine the value of $HOME"},
	{create + "X=1; test -f x && X=2\npcs resource update a meta x=$X\n", "f:3: cannot determine the value of $X"},
	{create + "pcs resource update a x=$X y=$Y\npcs resource create $X Dummy\n", "f:3: cannot determine the value of $X"},
	{create + "pcs resource update a x=$X $MORE\n", "f:2: cannot determine the value of $MORE"},
	{create + "pcs resource update a x=$X\nY=$X; pcs resource update a y=${Y%/*}\n", "f:3: cannot determine the value of $X"},
	{create + "pcs resource update a x=$X y=$((X+1))\n", "f:2: cannot determine the value of $X"},
	{create + "pcs resource update a x=\\$$X\n", "f:2: cannot determine the value of $X"},
	{create + "read X; pcs resource update a x=$X\nread X; pcs resource update a y=$X\n", "f:3: cannot determine the value of $X"},
	{create + "pcs resource update a x=$X\ncase $X in 1) pcs resource update a y=1;; *) pcs resource update a y=2;; esac\n", "f:3: several branches"},
	{"pcs stonith create f fence_ipmilan pcmk_host_list=$NODES\n", "f:1: cannot determine the value of $NODES"},
	{"if test -f x; then\n" + create + "else\n" + create + "fi\n", "f:1: several branches"},
	{"for n in a b; do\n[ $n = a ] && continue\npcs node attribute $n x=1\ndone\n", "f:1: line 2 may skip"},
	{create + "f() { f; }; f\n", "f:2: the script has too many loop iterations or nesting levels"},
	{create + "X=ab; for i in {1..60}; do X=$X$X; done\npcs resource update a x=$X\n", "f:3: the variables of the script expand to too much"},
	{"pcs resource create website Dummy\npcs constraint location webiste prefers n1\n", `f:2: there is no resource "webiste": did you mean "website"?`},
	{"crm configure <<END\nprimitive a Dummy \\\n x=1\nprimitive a Dummy\nEND\n", `f:4: "a" is already defined at f:2`},
	{"totem {\n token: soon\n}\n", "f:2: token must be a number"},
	{"totem {\n}\nnodelist {\n node {\n", `f:4: the section "node" is not closed`},
}

func TestMistakesGiveOneErrorWithTheirLine(t *testing.T) {
	large := [2]string{strings.Repeat("node n1\n", MaxText/8+1), "f:1048577: the file exceeds 8 MiB here"}
	var many strings.Builder
	for i := range model.MaxObjects + 1 {
		fmt.Fprintf(&many, "<primitive id='r%d'/>\n", i)
	}
	for _, m := range append(mistakes, large, [2]string{many.String(), "f:20001: more than 20000 objects"}) {
		if _, err := Import([]File{{"f", []byte(m[0])}}, Options{}); err == nil || !strings.HasPrefix(err.Error(), m[1]) {
			t.Errorf("%.200q: got %v, want %s", m[0], err, m[1])
		}
	}
}

// TestCollectedCases imports the small cases that are kept beside the repository.
func TestCollectedCases(t *testing.T) {
	names, _ := filepath.Glob(filepath.Join(testenv.Cases(t, "cases/pacemaker"), "*"))
	if len(names) == 0 {
		t.Fatal("the directory of cases is empty")
	}
	for _, name := range names {
		text, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		r, err := Import([]File{{name, bytes.TrimPrefix(text, []byte("\ufeff"))}}, Options{})
		if err != nil {
			t.Error(err)
		} else if r.Altered || len(r.Findings) > 0 {
			t.Errorf("%s: altered: %v, findings: %v", name, r.Altered, r.Findings)
		}
	}
}

// FuzzImport checks that no input panics, and that every error names its file.
func FuzzImport(f *testing.F) {
	names, _ := filepath.Glob("testdata/*.txtar")
	for _, name := range names {
		archive, err := txtar.ParseFile(name)
		if err != nil {
			f.Fatal(err)
		}
		f.Add(archive.Files[0].Data)
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		if _, err := Import([]File{{"input", text}}, Options{Native: true}); err != nil && !strings.HasPrefix(err.Error(), "input") {
			t.Errorf("the error names no file: %v", err)
		}
	})
}
