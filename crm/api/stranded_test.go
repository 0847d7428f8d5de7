package api

import (
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/internal/change/preview"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/state"
)

// A node is lost and can not be fenced. The status names what is away for that, and what stays
// away after the fencing, too; it says how to confirm only what is certain, and does not call
// tried fencing untested.
func TestWhatALostNodeKeepsDown(t *testing.T) {
	for name, want := range map[string]string{"managed": " UTC and is not fenced yet", "maintenance": "will stay stopped even after fencing"} {
		f := newFakeDaemon(t, "n1", "n2", "n3")
		c := serve(t, f)
		if _, err := c.Commit(t.Context(), document(alone)); err != nil {
			t.Fatal(err)
		}
		var ran []string
		for id, h := range f.State().Nodes["n2"].History {
			if h.Last == nil || h.Class == "stonith" {
				continue
			}
			ran = append(ran, id)
			if name == "maintenance" {
				if _, err := c.Resource(t.Context(), id, "maintenance", ResourceRequest{}, false); err != nil {
					t.Fatal(err)
				}
			}
		}
		if len(ran) == 0 {
			t.Fatal("nothing runs on n2")
		}
		f.must(t, state.Command{Lost: &state.Lost{Node: "n2", Boot: 2}})
		st, err := c.Status(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		var named []string
		for _, b := range st.Stranded {
			named = append(named, b.Resource)
			if !strings.Contains(b.Reasons[0].Text, want) {
				t.Errorf("%s: %s", name, b.Reasons[0].Text)
			}
		}
		slices.Sort(ran)
		slices.Sort(named)
		if !slices.Equal(ran, named) {
			t.Errorf("%s: %v ran on n2, and the status names %v", name, ran, named)
		}
		if all := strings.Join(st.Warnings, "\n"); !strings.Contains(all, "if you are sure the machine is OFF") {
			t.Errorf("%s: %s", name, all)
		}
	}
}

func TestWhatIfKnowsOfAFailedFenceTest(t *testing.T) {
	f, _ := guardedLab(t, "n1", "n2", "n3")
	st := *f.State()
	st.FenceTests = []state.FenceTest{{Target: "n1", At: st.Clock, Asked: []string{"n2"}, Answers: map[string]state.TestAnswer{"n2": {Problems: []string{"refused"}}}}}
	for node, told := range map[string]bool{"n1": true, "n2": false} {
		p, err := preview.Suppose(&st, f.Cluster(), []string{"node-fail=" + node}, lookup.Time(st.Clock))
		if err != nil || strings.Contains(strings.Join(p.Notes, "\n"), "failed its last test (n2: refused)") != told {
			t.Errorf("%s: %q, %v", node, p.Notes, err)
		}
	}
}
