package importer

import (
	"cmp"
	"encoding/xml"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/cib"
)

// crmshSetting is a setting with the ways to give it. In a form, R is a resource, and A and B are NAME=VALUE with two of the values.
type crmshSetting struct {
	name   string
	values []string
	shows  string // where a transition shows it, see transition
	forms  []string
}

const dummy = "primitive R ocf:pacemaker:Dummy "

var (
	metaForms = []string{
		dummy + "meta A B", dummy + "meta A meta B", dummy + "meta A op monitor interval=9 meta B", dummy + "meta 2: A meta 1: B",
		dummy + "params A", dummy + "A meta B", dummy + "meta A params B", dummy + "op monitor interval=9 A",
		dummy + "\ngroup R-group R A", dummy + "\ngroup R-group R meta A meta B", dummy + "meta A\ngroup R-group R meta B",
	}
	opForms = []string{
		dummy + "op monitor interval=9 A B", dummy + "op monitor interval=9 A op_meta B", dummy + "op monitor interval=9 op_meta A B",
		dummy + "op monitor interval=9 op_meta A op_meta B", dummy + "op monitor interval=9 op_params A",
		dummy + "params A op monitor interval=9", dummy + "op monitor interval=9 meta A", dummy + "op start A op start B op monitor interval=9",
	}
	ruled = "\n" + dummy + "\nlocation R-rule R rule -inf: R-mark eq 1"

	resourceSettings = []crmshSetting{
		{"fake", []string{"one", "two"}, "R start fake", []string{
			dummy + "A B", dummy + "A params B", dummy + "params A B", dummy + "params A params B", dummy + "params 1: A params 2: B",
			dummy + "params 2: A params B", dummy + "meta A", dummy + "A\ngroup R-group R params B", dummy + "\ngroup R-group R A",
		}},
		{"target-role", []string{"Started", "Stopped"}, "R starts", metaForms},
		{"is-managed", []string{"true", "false"}, "R starts", metaForms},
		{"target_role", []string{"Started", "Stopped"}, "R starts", metaForms[:2]},
		{"timeout", []string{"31", "32"}, "R monitor CRM_meta_timeout", opForms},
		{"timeout", []string{"31", "32"}, "R start CRM_meta_timeout", opForms[len(opForms)-1:]},
		{"on-fail", []string{"block", "standby"}, "R monitor CRM_meta_on_fail", opForms},
		{"on_fail", []string{"block", "standby"}, "R monitor CRM_meta_on_fail", opForms[:1]},
		{"start-delay", []string{"3", "4"}, "R monitor CRM_meta_start_delay", opForms},
		{"interval", []string{"7", "8"}, "R monitor CRM_meta_interval", []string{dummy + "op monitor A B"}},
		{"OCF_CHECK_LEVEL", []string{"10", "20"}, "R monitor OCF_CHECK_LEVEL", opForms[:1]},
		{"clone-max", []string{"0", "1"}, "R starts", []string{
			dummy + "\nclone R-clone R meta A B", dummy + "\nclone R-clone R meta A meta B", dummy + "\nclone R-clone R A",
			dummy + "\nclone R-clone R params A", dummy + "meta A\nclone R-clone R",
		}},
	}

	sectionForms = []string{"S A B", "S A\nS B", "S A\nS other: B", "S other: A\nS B", "S one: A\nS two: B"}

	// clusterSettings are in every text once. S is the keyword before the setting's name.
	clusterSettings = []crmshSetting{
		{"property batch-limit", []string{"11", "12"}, "batch-limit", sectionForms},
		{"op_defaults timeout", []string{"41", "42"}, "plain start CRM_meta_timeout", sectionForms},
		{"rsc_defaults clone-max", []string{"1", "2"}, "plain starts", sectionForms},
		{"node R-mark", []string{"1", "2"}, "R starts", []string{
			"S alpha attributes A B\nS beta attributes A B" + ruled, "S alpha attributes A attributes B\nS beta attributes A attributes B" + ruled,
		}},
	}
)

func TestAgainstCrmsh(t *testing.T) {
	var y tally
	for n := range generatedTexts {
		g, folder := generate(t, n), t.TempDir()
		g.add("property stonith-enabled=false\nprimitive plain ocf:pacemaker:Dummy\nclone plain-clone plain")
		var shown []string
		var lines [][]int
		for i, s := range shuffled(g, slices.Concat(resourceSettings, resourceSettings, clusterSettings)) {
			keyword, name, ok := strings.Cut(s.name, " ")
			if !ok {
				name = keyword
			}
			values, id := shuffled(g, s.values), fmt.Sprint("r", i)
			name = strings.Replace(name, "R-", id+"-", 1)
			form := strings.NewReplacer("R", id, "S", keyword, "A", name+"="+values[0], "B", name+"="+values[1], "other:", name+"-other:", "one:", name+"-one:", "two:", name+"-two:")
			lines = append(lines, g.add(form.Replace(s.forms[g.IntN(len(s.forms))])))
			shown = append(shown, strings.Replace(s.shows, "R ", id+" ", 1))
		}
		r, err := Import([]File{{"text", []byte(g.text())}}, Options{})
		if err != nil || r.Invalid || r.Altered {
			t.Fatalf("%v, %+v:\n%s", err, r, g.text())
		}
		var exported strings.Builder
		if err := cib.Export(r.Decoded.Policy, &exported); err != nil {
			t.Fatal(err)
		}
		writeIn(t, folder, "ours.xml", exported.String())
		writeIn(t, folder, "text", "configure\n"+g.text()+"commit\n")
		out, err := withOriginals(t, folder, `cibadmin --empty > theirs.xml
			CIB_file=theirs.xml crm -F -f text
			for node in alpha beta; do
				up="$up<node_state id='$node' uname='$node' in_ccm='true' crmd='online' join='member' expected='member'/>"
			done
			for side in theirs ours; do
				sed -i "s|<status */>|<status>$up</status>|; s|<cib |<cib have-quorum='1' |" $side.xml
				CIB_shadow_dir=. crm_simulate -Q -x $side.xml -G $side.graph
			done`).CombinedOutput()
		if err != nil {
			t.Fatalf("%v\n%s\n%s", err, out, g.text())
		}
		theirs, ours := transition(t, filepath.Join(folder, "theirs.graph")), transition(t, filepath.Join(folder, "ours.graph"))
		if theirs["plain starts"] == "" {
			t.Fatalf("crmsh has not taken the text:\n%s\n%s", out, g.text())
		}
		for i, where := range shown {
			y.judge(t, g, r, lines[i], theirs[where], ours[where])
		}
	}
	y.report(t)
}

// transition reads a graph of crm_simulate. The keys are its own attributes, "RESOURCE OPERATION ATTRIBUTE",
// and "RESOURCE starts" with a mark for each start. Probes are left out.
func transition(t *testing.T, file string) map[string]string {
	type attributes struct {
		All []xml.Attr `xml:",any,attr"`
	}
	var graph struct {
		attributes
		Actions []struct {
			Operation string `xml:"operation,attr"`
			Key       string `xml:"operation_key,attr"`
			Primitive struct {
				ID string `xml:"id,attr"`
			} `xml:"primitive"`
			Attributes attributes `xml:"attributes"`
		} `xml:"synapse>action_set>rsc_op"`
	}
	text, err := os.ReadFile(file)
	if err = cmp.Or(err, xml.Unmarshal(text, &graph)); err != nil {
		t.Fatal(err)
	}
	values := map[string]string{}
	for _, a := range graph.All {
		values[a.Name.Local] = a.Value
	}
	for _, action := range graph.Actions {
		if strings.HasSuffix(action.Key, "_monitor_0") {
			continue
		}
		if action.Operation == "start" {
			values[action.Primitive.ID+" starts"] += "+"
		}
		for _, a := range action.Attributes.All {
			values[action.Primitive.ID+" "+action.Operation+" "+a.Name.Local] = a.Value
		}
	}
	return values
}
