package api

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/control"
	"github.com/holdfast-ha/holdfast/crm/state"
)

// observant is a daemon that knows more than its log: what keeps crashing, and its links to n2.
type observant struct {
	*fakeDaemon
	loops []control.CrashLoop
	links []Link
}

func (o observant) Decision(now time.Time) (*control.Decision, error) {
	d, err := o.fakeDaemon.Decision(now)
	if err == nil {
		d.CrashLoops = o.loops
		for _, l := range o.loops {
			d.Pauses = append(d.Pauses, control.Pause{Resource: l.Resource, Node: l.Node, Failures: 29, Until: now.Add(time.Minute)})
		}
	}
	return d, err
}

func (o observant) Cluster() Cluster {
	c := o.fakeDaemon.Cluster()
	c.Members[1].Links = o.links
	return c
}

func statusFrom(t *testing.T, b Backend) *Status {
	t.Helper()
	st, err := serve(t, b).Status(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return st
}

// A service that dies after each start is "Started" whenever somebody looks.
func TestACrashLoopIsNotHealthy(t *testing.T) {
	for name, x := range map[string]struct {
		has, health, failed string
	}{
		"the only instance":    {"", "CRITICAL", "1"},
		"another one serves":   {"clone {}", "WARNING", "1"},
		"it has moved on well": {"prefers = { n2 = 100 }", "", "0"},
	} {
		t.Run(name, func(t *testing.T) {
			f, _ := withWeb(t, x.has, "")
			st := statusFrom(t, observant{fakeDaemon: f, loops: []control.CrashLoop{{Resource: "web", Node: "n1", Since: time.Now()}}})
			const told = "web has failed after every start on n1"
			if x.health != "" {
				wantWords(t, "the simple status", st.Simple(), "CLUSTER "+x.health, told)
				wantWords(t, "the warnings", strings.Join(st.Warnings, "\n"), told)
			} else if strings.Contains(st.Simple(), told) {
				t.Error(st.Simple())
			}
			if all := strings.Join(st.Warnings, "\n"); strings.Contains(all, "lower migration-threshold") != (x.has == "") {
				t.Error(all)
			}
			wantWords(t, "the metrics", string(st.Metrics()), `holdfast_resource_failed{resource="web"} `+x.failed)
		})
	}
}

// With one of two links gone everything works, and the next fault fences a node.
func TestABadLinkIsAWarning(t *testing.T) {
	for want, link := range map[string]Link{
		"link 1 to n2 (10.0.1.2:7413) is down":                      {},
		"link 1 to n2 (10.0.1.2:7413) is degraded: look at the MTU": {Up: true, Degraded: "look at the MTU"},
	} {
		f, _ := withLab(t, "n1", "n2")
		link.Index, link.Address = 1, "10.0.1.2:7413"
		b := observant{fakeDaemon: f, links: []Link{{Address: "10.0.0.2:7413", Up: true}, link}}
		st := statusFrom(t, b)
		wantWords(t, "the simple status", st.Simple(), "CLUSTER WARNING", want)
		wantWords(t, "the warnings", strings.Join(st.Warnings, "\n"), want)
		own, err := serve(t, b).Ailments(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		wantWords(t, "the answer to the doctor", strings.Join(own, "\n"), want)
	}
}

func TestTheStatusSaysWhatALeavingNodeWaitsFor(t *testing.T) {
	f, _ := withWeb(t, "", "")
	f.frozen = true
	for node, want := range map[string]string{
		"n1": "n1 is leaving (reboot) when these resources have stopped: web",
		"n2": "n2 is leaving (reboot)",
	} {
		f.must(t, state.Command{By: node, Leave: &state.Leave{Node: node, Reason: "reboot"}})
		if st := statusFrom(t, f); !slices.Contains(st.Warnings, want) {
			t.Errorf("%q is not among %q", want, st.Warnings)
		}
	}
}

func TestAnAutomaticStandbyNamesItsWayOut(t *testing.T) {
	f, _ := withWeb(t, "", "")
	f.state.Settings.Nodes = map[string]state.NodeSetting{"n3": {Standby: true, Quarantine: "fenced 3 times within an hour"}}
	st := statusFrom(t, f)
	wantWords(t, "the simple status", st.Simple(), "node n3 is in standby: it was fenced 3 times within an hour", "crm node online n3")
	if len(st.Manual) != 1 || st.Manual[0].Undo != "crm node online n3" {
		t.Errorf("the manual rules are %+v", st.Manual)
	}
}
