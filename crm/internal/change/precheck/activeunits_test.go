package precheck

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

func TestANewResourceWhoseUnitRunsOnSeveralNodes(t *testing.T) {
	active, idle := t.TempDir(), t.TempDir()
	if err := os.Symlink("id", filepath.Join(active, "invocation:nginx.service")); err != nil {
		t.Fatal(err)
	}
	web := policy.Resource{ID: "web", Kind: policy.Primitive, Class: "systemd", Type: "nginx"}
	device := policy.Resource{ID: "power", Kind: policy.Primitive, Class: "stonith", Type: "ipmi"}
	for _, c := range []struct {
		resource policy.Resource
		on       []string
		warned   bool
	}{
		{web, []string{"n1", "n2"}, true},
		{web, []string{"n1"}, false},
		{policy.Resource{ID: "all", Kind: policy.Clone, Children: []policy.Resource{web}}, []string{"n1", "n2"}, false},
	} {
		st := state.New()
		for _, node := range []string{"n1", "n2"} {
			st.Nodes[node] = &state.Node{Name: node, Phase: state.PhaseMember}
		}
		r := Changes(st, time.Now(), &policy.Config{}, &policy.Config{Resources: []policy.Resource{c.resource, device}})
		for node, questions := range r.Questions {
			answers := make([]Answer, len(questions))
			for i, q := range questions {
				if q.Kind() == AskActiveUnit {
					answers[i] = activeIn(map[bool]string{true: active, false: idle}[slices.Contains(c.on, node)], q)
				}
			}
			r.Take(node, answers)
		}
		if got := fmt.Sprint(r.Findings(nil).Texts()); strings.Contains(got, "nginx.service is active") != c.warned {
			t.Errorf("%s on %v: %s", c.resource.ID, c.on, got)
		}
	}
}
