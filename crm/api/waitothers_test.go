package api

import (
	"slices"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// allBut carries out what is due for the other resources.
func (f *fakeDaemon) allBut(t *testing.T, rsc string) {
	t.Helper()
	for {
		d, err := f.Decision(time.Now())
		if err != nil {
			t.Fatal(err)
		}
		i := slices.IndexFunc(d.Ready, func(a policy.Action) bool { return a.Kind == policy.ResourceAction && a.Resource != rsc })
		if i < 0 {
			break
		}
		f.step(d.Ready[i])
	}
	for name, m := range f.State().Settings.Moves {
		f.must(t, state.Command{EndMove: &state.EndMove{Resource: name, At: m.At}})
	}
}

// The start of another resource hangs from before a change. Whether it goes on or fails, and
// also if that resource has been deleted meanwhile, the change ends well and at once.
func TestAnotherStartIsNotWaitedFor(t *testing.T) {
	const (
		web  = "options { fencing-enabled = false }\nresource \"process\" \"web\" { command = \"/bin/web\" }\n"
		slow = "resource \"process\" \"slow\" {\ncommand = \"/bin/slow\"\nprefers = { n2 = 100 }\n}\n" // or it makes room for web
		more = "resource \"process\" \"more\" { command = \"/bin/more\" }\n"
	)
	for name, x := range map[string]struct {
		verb, beside string // no verb: apply
		fails        bool
	}{
		"stop":                           {"stop", slow, false},
		"move":                           {"move", slow, false},
		"apply":                          {"", slow, false},
		"move, and it fails":             {"move", slow, true},
		"apply, and it was deleted":      {"", "", false},
		"apply, and a deleted one fails": {"", "", true},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFakeDaemon(t, "n1", "n2")
			c := serve(t, f)
			done := func(change *Change, err error) *Change {
				t.Helper()
				if err != nil {
					t.Fatal(err)
				}
				return change
			}
			apply := func(text string) *Change {
				t.Helper()
				return done(c.Commit(t.Context(), Candidate{Base: f.State().Config.Version, Documents: document(text).Documents}))
			}
			apply(web + slow)
			done(c.Resource(t.Context(), "slow", "stop", ResourceRequest{}, false))
			f.frozen = true
			done(c.Resource(t.Context(), "slow", "start", ResourceRequest{}, false))
			f.order(t, "slow", policy.TaskStart)
			if x.beside == "" {
				apply(web)
			}

			var change *Change
			if x.verb == "" {
				change = apply(web + x.beside + more)
			} else {
				change = done(c.Resource(t.Context(), "web", x.verb, ResourceRequest{}, false))
			}
			f.allBut(t, "slow")
			pending := f.State().Pending
			if len(pending) != 1 {
				t.Fatalf("under way: %v", pending)
			}
			for id, op := range pending {
				if x.fails {
					f.must(t, state.Command{Result: &state.Result{Op: id, Node: op.Node, Incarnation: 1, Resource: "slow", Record: policy.OpRecord{RC: 1}}})
				}
			}
			if final, err := c.Wait(t.Context(), change, 20*time.Second, func(*Event) {}); err != nil || final.Result != Done {
				t.Errorf("%+v, %v", final, err)
			}
		})
	}
}
