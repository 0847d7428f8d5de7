package config

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"
	"text/template"

	"github.com/holdfast-ha/holdfast/crm/control"
	"github.com/holdfast-ha/holdfast/crm/internal/language/lint"
	"github.com/holdfast-ha/holdfast/crm/internal/language/when"
	"github.com/holdfast-ha/holdfast/fencing"
	"github.com/holdfast-ha/holdfast/internal/check"
	"github.com/holdfast-ha/holdfast/internal/golden"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
)

// The readers are the schema, so these tests learn what a block takes by giving the decoder a
// wrong name or value and reading its diagnostic. reference.tmpl has the descriptions.

// refTable is one table of the reference.
type refTable struct {
	places []string // where the block can stand: `cluster "c" > quorum`
	rows   []refRow
}

type refRow struct {
	names                 []string // an inner block ends in " {}"
	typ, standard, effect string
}

func asCode(names []string) string { return "`" + strings.Join(names, "`, `") + "`" }

// referenceParagraphs fills the template from the decoder's tables.
func referenceParagraphs(t *testing.T) []string {
	quorum := map[string]string{}
	for _, q := range absentQuorum {
		quorum[q.name] = q.instead
	}
	source := template.New("reference.tmpl").Option("missingkey=error").Funcs(template.FuncMap{"code": asCode})
	var b strings.Builder
	err := template.Must(source.ParseFiles(source.Name())).Execute(&b, map[string]any{
		"IdleOptions": lint.IdleOptions(), "AbsentQuorum": quorum, "AbsentBlocks": absentBlocks, "AbsentAgents": absentAgents,
		"Agents": builtin, "Reserved": reservedInResource, "Operations": opNames, "Events": eventKinds, "Checks": check.Kinds(),
		"Functions": mapkeys.Sorted(functions()), "Subjects": mapkeys.Sorted(when.Subjects), "Comparisons": mapkeys.Sorted(typed),
		"Dates": dateForms, "Lengths": lengthNames, "DateFields": specNames, "InsteadOfBundles": InsteadOfBundles,
		"MaxNetworks": maxNetworks, "FenceTimeout": fencing.DefaultTimeout.Seconds(), "Control": control.DefaultConfig(""),
	})
	if err != nil {
		t.Fatal(err)
	}
	return strings.Split(b.String(), "\n\n")
}

// parseTable reads a paragraph of the template. Prose gives a table without places.
func parseTable(t *testing.T, paragraph string) (table refTable) {
	if !strings.HasPrefix(paragraph, "@ ") {
		return table
	}
	for line := range strings.SplitSeq(paragraph, "\n") {
		if place, ok := strings.CutPrefix(line, "@ "); ok {
			table.places = append(table.places, place)
			continue
		}
		cells := regexp.MustCompile(` *\| *`).Split(line, -1)
		if len(cells) != 4 || cells[3] == "" {
			t.Fatalf("reference.tmpl: want names | type | default | effect: %s", line)
		}
		table.rows = append(table.rows, refRow{strings.Split(cells[0], ", "), cells[1], cells[2], cells[3]})
	}
	return table
}

// decodeAt decodes one line inside the blocks of a place, and returns the diagnostics about it.
func decodeAt(place, line string) (*Decoded, string) {
	var before, after string
	for part := range strings.SplitSeq(place, " > ") {
		if !strings.Contains(part, " = ") {
			part, after = part+" {", after+"}\n"
		}
		before += part + "\n"
	}
	decoded, found := decodeText(before+line+"\n"+after, Options{NoLints: true})
	said := ""
	for _, d := range found {
		if d.Start.Line == strings.Count(before, "\n")+1 {
			said += d.Title + ": " + d.Text + "\n"
		}
	}
	return decoded, said
}

// namesAt lists what the decoder offers in place of an unknown argument or block.
func namesAt(place string) []string {
	var names []string
	for line, suffix := range map[string]string{"zzzzzzzz = 1": "", "zzzzzzzz {}": " {}"} {
		_, said := decodeAt(place, line)
		if m := regexp.MustCompile(`Known: (.*?)( and \d+ more)?\n`).FindStringSubmatch(said); m != nil {
			for name := range strings.SplitSeq(m[1], ", ") {
				names = append(names, name+suffix)
			}
		}
	}
	return names
}

// typeOf asks the decoder for the type of a name. It is "" if none of the places has the name.
func (table refTable) typeOf(name string) string {
	for _, place := range table.places {
		if strings.HasSuffix(name, " {}") {
			if slices.Contains(namesAt(place), name) {
				return "block"
			}
			continue
		}
		_, said := decodeAt(place, name+` = "????????"`)
		if strings.HasPrefix(said, "Unknown") && strings.Contains(said, `"`+name+`"`) {
			continue
		}
		if m := regexp.MustCompile(`must be one of (.*?)\.`).FindStringSubmatch(said); m != nil {
			return asCode(strings.Split(m[1], ", "))
		}
		for phrase, typ := range map[string]string{
			"not a duration": "duration", "not a score": "score", "true or false": "boolean", "not a whole number": "integer", "no role": "role",
		} {
			if strings.Contains(said, phrase) {
				return typ
			}
		}
		return "text"
	}
	return ""
}

func TestReferencePage(t *testing.T) {
	paragraphs := referenceParagraphs(t)
	for i, p := range paragraphs {
		table := parseTable(t, p)
		if table.places == nil {
			continue
		}
		paragraphs[i] = "| Name | Type | Default | Effect |\n|---|---|---|---|"
		for _, r := range table.rows {
			paragraphs[i] += fmt.Sprintf("\n| %s | %s | %s | %s |", asCode(r.names), cmp.Or(r.typ, table.typeOf(r.names[0])), r.standard, r.effect)
		}
	}
	golden.File(t, "../../docs/reference/configuration.md", strings.Join(paragraphs, "\n\n"))
}

// TestReferenceAgreesWithEachBlock: a table has the names that the decoder takes there, and no others.
func TestReferenceAgreesWithEachBlock(t *testing.T) {
	sets := map[string]map[string]valueKind{"options": optionKinds, `defaults "resource"`: metaKinds, `alert "script" "a" > meta`: setAlertMeta.known}
	// A later table for a kind of check or resource has only what that kind adds.
	adds := map[string]string{`resource "virtual_server" "r"`: `resource "systemd" "r" > unit = "u"`}
	for _, kind := range check.Kinds() {
		adds[`resource "vip" "r" > check "`+kind+`"`] = `resource "vip" "r" > check "tcp"`
	}
	describedAt := map[string][]string{}
	for _, p := range referenceParagraphs(t) {
		table := parseTable(t, p)
		var described, known []string
		for _, r := range table.rows {
			described = append(described, r.names...)
		}
		for _, name := range described {
			if table.typeOf(name) == "" {
				t.Errorf("reference.tmpl has %s in %s, and the decoder does not", name, table.places[0])
			}
		}
		for _, place := range table.places {
			described = append(described, describedAt[adds[place]]...)
			describedAt[place] = described
			known = slices.Concat(known, namesAt(place), mapkeys.Sorted(sets[place]))
			if sets[place] != nil {
				described = append(described, "rule {}", "nvpair {}") // described once, under "Sets of values"
			}
			delete(sets, place)
		}
		for _, name := range known {
			if !slices.Contains(described, name) {
				t.Errorf("reference.tmpl lacks %s in %s", name, table.places[0])
			}
		}
	}
	if len(sets) > 0 {
		t.Errorf("reference.tmpl has no table for %q", mapkeys.Sorted(sets))
	}
}

// TestReferenceNamesAllThatIsRead covers what diagnostics do not list: whole blocks, and the
// arguments of blocks that take any name. It looks for table rows and the readers' calls in the source.
func TestReferenceNamesAllThatIsRead(t *testing.T) {
	paragraphs := referenceParagraphs(t)
	for _, name := range BlockTypes() {
		if !regexp.MustCompile("`" + name + " [^`]*{ }`").MatchString(strings.Join(paragraphs, "\n")) {
			t.Errorf("reference.tmpl lacks the block %s", name)
		}
	}
	described := map[string]bool{}
	for _, p := range paragraphs {
		for _, r := range parseTable(t, p).rows {
			for _, name := range r.names {
				described[strings.TrimSuffix(name, " {}")] = true
			}
		}
	}
	read := slices.Concat(reservedInResource, mapkeys.Sorted(opKinds))
	call := regexp.MustCompile(`(?:[\s{(]arg|\.(?:attr|texts?|scalarOf|required|optional|duration|score|boolean|isTrue|integer|word|role|nodes|members|one|blocks))\("([\w-]+)"`)
	files, _ := filepath.Glob("*.go")
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for _, m := range call.FindAllSubmatch(text, -1) {
			read = append(read, string(m[1]))
		}
	}
	if len(read) < 100 {
		t.Fatalf("only %d calls of readers found: were they renamed?", len(read))
	}
	for _, name := range read {
		if !described[name] {
			t.Errorf("reference.tmpl lacks %s", name)
		}
	}
}

// TestReferenceDefaults: the decoder accepts every documented default, and in the cluster block
// writing it changes nothing. A test of the same name in package policy checks the engine's defaults.
func TestReferenceDefaults(t *testing.T) {
	for _, p := range referenceParagraphs(t) {
		table := parseTable(t, p)
		for _, r := range table.rows {
			if !strings.HasPrefix(r.standard, "`") {
				continue
			}
			place, line := table.places[0], fmt.Sprintf("%s = %q", r.names[0], strings.Split(r.standard, "`")[1])
			without, _ := decodeAt(place, "")
			with, said := decodeAt(place, line)
			if said != "" || !reflect.DeepEqual(with.Cluster, without.Cluster) {
				t.Errorf("%s is not the default in %s. %s", line, place, said)
			}
		}
	}
}
