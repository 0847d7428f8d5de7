package api

import (
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/state"
)

// An idle node is lost, and its fencing fails. What is certain not to run there stays in the cluster's care,
// also after a refresh. The rest is named, and not stopped without force.
func TestWhileAnIdleNodeCannotBeFenced(t *testing.T) {
	f := newFakeDaemon(t, "n1", "n2", "n3")
	c := serve(t, f)
	text := strings.Replace(guarded, "n2]", "n2, n3]", 1) + `
location "idle" {
  resource = web
  node     = n3
  score    = -100
}
`
	if _, err := c.Commit(t.Context(), document(text)); err != nil {
		t.Fatal(err)
	}
	boot := f.State().Nodes["n3"].Boot
	f.must(t, state.Command{Lost: &state.Lost{Node: "n3", Boot: boot}})
	f.must(t, state.Command{FenceBegin: &state.FenceBegin{Target: "n3", Boot: boot, Action: "reboot", Executor: "n1", Attempt: 1}})
	f.must(t, state.Command{FenceEnd: &state.FenceEnd{ID: f.State().Fencing["n3"].ID, Attempt: 1, Target: "n3", Boot: boot, Executor: "n1", Error: "refused"}})
	do := func(verb string, req ResourceRequest) error {
		_, err := c.Resource(t.Context(), "web", verb, req, false)
		return err
	}
	status := func() *Status {
		st, err := c.Status(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		return st
	}
	for _, err := range []error{do("cleanup", ResourceRequest{Forget: true}), do("restart", ResourceRequest{})} {
		if err != nil {
			t.Fatal(err)
		}
	}
	where := f.on(t, "web")

	f.must(t, state.Command{SetUnwatched: &state.SetUnwatched{Add: []string{"web"}}}) // as after a maintenance
	wantWords(t, "the status", strings.Join(status().Warnings, "\n"), "n3 may still be running web")
	other := map[string]string{"n1": "n2", "n2": "n1"}[where]
	for verb, req := range map[string]ResourceRequest{"restart": {}, "move": {Node: other}, "ban": {Node: where}} {
		if err := do(verb, req); err == nil || !strings.Contains(err.Error(), "web would be interrupted, and could not start again: it waits for the fencing of n3") {
			t.Errorf("%s: %v", verb, err)
		}
	}
	if err := do("restart", ResourceRequest{Force: true}); err != nil {
		t.Fatal(err)
	}
	var down []string
	for _, b := range status().Stranded {
		down = append(down, b.Task+" "+b.Resource)
	}
	wantWords(t, "what cannot happen", strings.Join(down, "\n"), "start web")
}
