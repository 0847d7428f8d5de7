package adopt

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/holdfast-ha/holdfast/crm/state"
)

// testdata/running.xml is the CIB of bench/adopt at rest: web runs on n2 and is banned from n1, cache is
// promoted on n1, and state on n2.

const corosync = "totem {\n cluster_name: shop\n}\n"

var today = time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC)

// running reads the CIB with replacements: old text, new text, and so on.
func running(t *testing.T, edits ...string) *snapshot {
	t.Helper()
	text, err := os.ReadFile("testdata/running.xml")
	if err != nil {
		t.Fatal(err)
	}
	edited := string(text)
	for pair := range slices.Chunk(edits, 2) {
		if !strings.Contains(edited, pair[0]) {
			t.Fatalf("the CIB has no %s", pair[0])
		}
		edited = strings.Replace(edited, pair[0], pair[1], 1)
	}
	s, err := readSnapshot([]byte(edited))
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func resource(xml string) []string { return []string{"</resources>", xml + "</resources>"} }

func option(name, value string) []string {
	return []string{"</cluster_property_set>", `<nvpair id="extra" name="` + name + `" value="` + value + `"/></cluster_property_set>`}
}

var inMaintenance = []string{`name="maintenance-mode" value="false"`, `name="maintenance-mode" value="true"`}

// machine is a node whose programs only note that they were called.
type machine struct {
	*Adoption
	cib   *snapshot
	calls []string
}

func newMachine(t *testing.T, cib *snapshot) *machine {
	m := &machine{cib: cib}
	p := &Pacemaker{Root: t.TempDir(), Run: m.run}
	for path, text := range map[string]string{corosyncFile: corosync, cibFile: string(cib.text)} {
		if err := errors.Join(os.MkdirAll(filepath.Dir(p.path(path)), 0o755), os.WriteFile(p.path(path), []byte(text), 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	m.Adoption = &Adoption{Pacemaker: p, Daemon: noDaemon{}, Dir: t.TempDir(), Command: "adopt", Progress: func(string) {}}
	m.Confirm = func(*Survey, string) error { return errDeclined }
	return m
}

var errDeclined = errors.New("declined")

func (m *machine) run(_ context.Context, program string, args ...string) ([]byte, error) {
	call := program + " " + strings.Join(args, " ")
	switch {
	case call == "cibadmin --query":
		return m.cib.text, nil
	case program == "crm_simulate":
		return nil, os.WriteFile(strings.TrimPrefix(args[3], "--save-graph="), []byte("<transition_graph/>"), 0o600)
	case program == "crm_node" || strings.HasPrefix(call, "systemctl show"):
		return []byte(map[string]string{"--name": "n1", "--property=KillMode": "process", "--property=ActiveState": "active"}[args[min(2, len(args)-1)]]), nil
	}
	m.calls = append(m.calls, call)
	return nil, nil
}

type noDaemon struct{ Daemon }

func (noDaemon) Member() (bool, error) { return false, nil }

func TestObstaclesStopItBeforeAnythingIsChanged(t *testing.T) {
	for want, edits := range map[string][]string{
		"dlm needs Corosync":                resource(`<primitive id="dlm" class="ocf" provider="pacemaker" type="controld"/>`),
		"files needs Corosync":              {`value="ext4"`, `value="gfs2"`},
		"cibsecret unstash files fstype":    {`value="ext4"`, `value="lrm://"`},
		"uses sbd":                          {`name="have-watchdog" value="false"`, `name="have-watchdog" value="true"`},
		"reset a node when Pacemaker stops": resource(`<primitive id="disks" class="stonith" type="fence_sbd"/>`),
		"bundle":                            resource(`<bundle id="box"><docker image="a"/></bundle>`),
		"remote":                            resource(`<primitive id="far" class="ocf" provider="pacemaker" type="remote"/>`),
		"Holdfast would stop":               {"</constraints>", `<rsc_ticket id="t" rsc="web" ticket="site"/></constraints>`},
		"managed by booth":                  {"</status>", `<tickets><ticket_state id="site" granted="true" expires="1"/></tickets></status>`},
		"no-quorum-policy=suicide":          option("no-quorum-policy", "suicide"),
		"deny is not supported":             append(option("enable-acl", "true"), "</constraints>", `</constraints><acls><acl_role id="r"><acl_permission id="p" kind="deny" xpath="//op"/></acl_role></acls>`),
		"Pacemaker does not run on n4":      {"</nodes>", `<node id="4" uname="n4"/></nodes>`},
		"Holdfast would start new on":       resource(`<primitive id="new" class="ocf" provider="heartbeat" type="Dummy"/>`),
		"stop nginx on n2 (-F accepts that": {`name="resource-stickiness" value="10"`, `name="resource-stickiness" value="0"`, `node="n2" score="50"`, `node="n3" score="50"`},
	} {
		t.Run(want, func(t *testing.T) {
			m := newMachine(t, running(t, edits...))
			_, err := m.Forward(t.Context())
			if !errors.As(err, new(Refusal)) || !strings.Contains(err.Error(), want) || m.calls != nil {
				t.Errorf("got %v, after the calls %q", err, m.calls)
			}
			m.Force = true
			if _, err := m.Forward(t.Context()); errors.Is(err, errDeclined) != (strings.Contains(want, "would") || strings.Contains(want, "-F")) {
				t.Errorf("with force: %v", err)
			}
		})
	}
}

func TestAGrantedTicketIsNoObstacle(t *testing.T) {
	m := newMachine(t, running(t, "</constraints>", `<rsc_ticket id="t" rsc="web" ticket="site"/></constraints>`,
		"</status>", `<tickets><ticket_state id="site" granted="true"/></tickets></status>`))
	if _, err := m.Forward(t.Context()); !errors.Is(err, errDeclined) {
		t.Errorf("the survey did not reach the confirmation: %v", err)
	}
}

func TestTheSurveyPlansForEachFailure(t *testing.T) {
	for _, edits := range [][]string{nil, inMaintenance} {
		m := newMachine(t, running(t, edits...))
		m.DryRun = true
		out, err := m.Forward(t.Context())
		if err != nil || m.calls != nil {
			t.Fatalf("got %v, after the calls %q", err, m.calls)
		}
		got := map[string]string{}
		for _, c := range out.Survey.Plans {
			got[c.Failed] = strings.Join(slices.DeleteFunc(c.Holdfast, func(s string) bool { return strings.Contains(s, "later") }), ", ")
		}
		want := map[string]string{"": "", "n1": "promote cache on n2", "n2": "promote state on n1, start address on n3, start files on n3, start nginx on n3", "n3": ""}
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("(-want +got):\n%s", diff)
		}
	}
}

func TestGraphSteps(t *testing.T) {
	got, err := graphSteps([]byte(`<transition_graph>
<synapse><action_set><rsc_op operation="promote" on_node="n1"><primitive id="db" long-id="db:1" class="ocf"/></rsc_op></action_set>
 <inputs><trigger><rsc_op operation="start" on_node="n3"/></trigger></inputs></synapse>
<synapse><action_set><rsc_op operation="monitor" on_node="n1"><primitive id="db" class="ocf"/></rsc_op></action_set></synapse>
<synapse><action_set><rsc_op operation="start" on_node="n1"><primitive id="power" class="stonith"/></rsc_op></action_set></synapse>
<synapse><action_set><crm_event operation="stonith" on_node="n2"><attributes CRM_meta_stonith_action="reboot"/></crm_event></action_set></synapse>
<synapse><action_set><crm_event operation="stonith" on_node="n3"><attributes CRM_meta_stonith_action="reboot"/></crm_event></action_set></synapse>
</transition_graph>`), "n2")
	if want := []string{"fence n3", "promote db on n1"}; err != nil || !slices.Equal(got, want) {
		t.Errorf("got %q, %v", got, err)
	}
	if _, err := graphSteps([]byte("<cib/>"), ""); err == nil {
		t.Error("another document was taken for an empty plan")
	}
}

func TestPacemakerStopsAndStartsOnlyInMaintenance(t *testing.T) {
	for name, cib := range map[string]*snapshot{
		"off":          running(t),
		"contradicted": running(t, slices.Concat(inMaintenance, option("maintenance-mode", "false"))...),
	} {
		t.Run(name, func(t *testing.T) {
			m := newMachine(t, cib)
			if err := m.replace(t.Context(), &record{Node: "n1"}, running(t, inMaintenance...)); !errors.As(err, new(Refusal)) || m.calls != nil {
				t.Errorf("stopping: got %v, after the calls %q", err, m.calls)
			}
			if err := m.Pacemaker.block(t.Context()); err != nil {
				t.Fatal(err)
			}
			err := m.restore(t.Context(), &record{Node: "n1", Back: true})
			if blocked, _ := m.Pacemaker.blocked(); !errors.As(err, new(Refusal)) || !blocked {
				t.Errorf("starting: got %v, after the calls %q", err, m.calls)
			}
		})
	}
}

func TestAttributesEndWithTheirBoot(t *testing.T) {
	m := newMachine(t, running(t))
	want := map[string]string{"master-cache": "2", "master-state": "10", "uplink": "1"}
	if err := m.save(&record{Node: "n2", Attributes: m.cib.attributes("n2")}); err != nil {
		t.Fatal(err)
	}
	if rec, err := m.load(); err != nil || !cmp.Equal(rec.Attributes, want) {
		t.Fatalf("got %+v, %v", rec, err)
	}
	if err := os.WriteFile(m.recordPath(), []byte(`{"node":"n2","attributes":{"master-state":"10"},"boot":"an earlier one"}`), 0o600); err != nil {
		t.Fatal(err)
	}
	if rec, err := m.load(); err != nil || rec.Node != "n2" || rec.Attributes != nil {
		t.Errorf("got %+v, %v", rec, err)
	}
}

// adopted is the state after an adoption, with more text.
func adopted(t *testing.T, old *snapshot, more string) (*state.State, *translation) {
	t.Helper()
	tr, err := translate(old, []byte(corosync), nil)
	if err != nil {
		t.Fatal(err)
	}
	st := state.New()
	st.Config = state.Config{Version: 3, Documents: []state.Document{{Name: documentName, Text: string(tr.Text) + more}}}
	st.Settings = tr.settings
	for _, node := range old.nodes() {
		st.Nodes[node] = &state.Node{Name: node, Lasting: tr.scores[node]}
	}
	return st, tr
}

func TestSettingsGoThereAndBack(t *testing.T) {
	old := running(t, `<node id="3" uname="n3"/>`, `<node id="3" uname="n3"><instance_attributes id="n3-a"><nvpair id="n3-1" name="standby" value="on"/>
<nvpair id="n3-2" name="master-db" value="990"/><nvpair id="n3-3" name="rack" value="7"/></instance_attributes></node>`)
	st, there := adopted(t, old, "")
	for word, want := range map[string]bool{"rack": true, "standby": false, "master-db": false, "cli-ban": false, "maintenance": false} {
		if strings.Contains(string(there.Text), word) != want {
			t.Errorf("%s in the text: want %v\n%s", word, want, there.Text)
		}
	}
	if !there.settings.Nodes["n3"].Standby || len(there.settings.Rules) != 1 || there.scores["n3"]["master-db"] != "990" {
		t.Errorf("got %+v and %v", there.settings, there.scores)
	}

	st.Attributes = map[string]string{"cache_REPL_INFO": "n3", markerName + "-n1": "1"}
	s := &Survey{}
	text, err := s.export(st, &marker{Back: true}, old, header{FeatureSet: "3.16.1", Validation: "pacemaker-3.9"}, today)
	if err != nil || s.Obstacles != nil {
		t.Fatal(err, s.Obstacles)
	}
	back, err := readSnapshot(text)
	if err != nil || !back.inMaintenance() || !back.marker.Back || back.version() <= old.version() || back.Config.Nodes[2].ID != "3" {
		t.Fatalf("got %v:\n%s", err, text)
	}
	if !strings.Contains(string(text), `id="redis_replication-cache_REPL_INFO" name="cache_REPL_INFO" value="n3"`) || strings.Count(string(text), `name="cache_REPL_INFO"`) != 1 {
		t.Errorf("the agent's property is not in its set alone:\n%s", text)
	}
	_, again := adopted(t, back, "")
	if diff := cmp.Diff([]any{there.settings, there.scores}, []any{again.settings, again.scores}); diff != "" {
		t.Errorf("(-there +back):\n%s", diff)
	}
}

func TestWhatPacemakerCannotTake(t *testing.T) {
	for want, more := range map[string]string{
		"built-in agent vip":         `resource "vip" "ip" { ip = "10.0.0.1" }`,
		"cannot read the secret":     `resource "ocf:heartbeat:Dummy" "d" { state = secret("s") }`,
		"built-in fence device ipmi": "fence \"ipmi\" \"board\" {\n targets = [n1]\n ip = \"10.0.9.1\"\n}",
	} {
		old := running(t)
		st, _ := adopted(t, old, more+"\n")
		s := &Survey{}
		if _, err := s.export(st, &marker{Back: true}, old, header{}, today); err != nil {
			t.Fatal(err)
		}
		if err := s.check(true); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("want %q, got %v", want, err)
		}
	}
}
