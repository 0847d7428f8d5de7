package api

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// someCluster draws services with and without stickiness, and what keeps them on or off nodes.
func someCluster(r *rand.Rand) (text string, names []string) {
	node := func() string { return fmt.Sprint("n", 1+r.IntN(3)) }
	text = "options { fencing-enabled = false }\nnode \"n1\" {}\nnode \"n2\" {}\nnode \"n3\" {}\n"
	if r.IntN(3) == 0 {
		text += "defaults \"resource\" { resource-stickiness = 100 }\n"
	}
	for i := range 2 + r.IntN(4) {
		name, lines := fmt.Sprint("r", i), []string{"", "", "", "prefers = { " + node() + " = 50 }", "prefers = { " + node() + " = 5000 }", "prefers = [" + node() + "]", "avoids = [" + node() + "]"}
		if i > 0 {
			lines = append(lines, "with = ["+names[r.IntN(i)]+"]", "with = { "+names[r.IntN(i)]+" = -200 }")
		}
		line := lines[r.IntN(len(lines))]
		if names = append(names, name); r.IntN(4) == 0 {
			text += fmt.Sprintf("group %q {\n%s\nresource \"process\" \"%[1]sa\" { command = \"/bin/%[1]sa\" }\nresource \"process\" \"%[1]sb\" { command = \"/bin/%[1]sb\" }\n}\n", name, line)
		} else {
			text += fmt.Sprintf("resource \"process\" %q {\ncommand = \"/bin/%[1]s\"\n%s\n}\n", name, line)
		}
	}
	return text, names
}

// obey carries out advice as it is printed. It reports whether that was a command.
func obey(t *testing.T, c *Client, advice string) (command bool, err error) {
	line, _, _ := strings.Cut(advice, " (")
	words := append(strings.Fields(line), "", "", "", "")
	switch {
	case words[0] != "crm":
		return false, nil
	case words[1] == "node":
		_, err = c.Node(t.Context(), words[3], words[2], NodeRequest{}, false)
	default:
		_, err = c.Resource(t.Context(), words[3], words[2], ResourceRequest{Node: words[4], Score: words[6]}, false)
	}
	return true, err
}

func TestAdviceIsAcceptedByTheRules(t *testing.T) {
	obeyed := map[string]int{}
	for seed := range uint64(60) {
		r := rand.New(rand.NewPCG(seed, 0))
		text, names := someCluster(r)
		f := newFakeDaemon(t, "n1", "n2", "n3")
		c := serve(t, f)
		if _, err := c.Commit(t.Context(), document(text)); err != nil {
			t.Fatalf("%v\n%s", err, text)
		}
		for range r.IntN(3) {
			name, node := names[r.IntN(len(names))], fmt.Sprint("n", 1+r.IntN(3))
			f.must(t, []state.Command{
				{SetNode: &state.SetNode{Node: node, Standby: new(true)}},
				{AddRule: &state.ManualRule{ID: "ban-" + name + "-" + node, Resource: name, Node: node, Score: "-INFINITY"}},
				{AddRule: &state.ManualRule{ID: "prefer-" + name + "-" + node, Resource: name, Node: node, Score: "100"}},
				{SetResource: &state.SetResource{Resource: name, TargetRole: new("Stopped")}},
			}[r.IntN(4)])
		}
		start := f.State()
		for _, name := range names {
			f.rewind(start)
			x, err := c.Explain(t.Context(), name, "")
			if err != nil {
				t.Fatal(err)
			}
			for _, n := range x.Nodes {
				if n.Word == policy.Beaten && len(x.Stopped) == 0 && len(x.Fixes[n.Node]) == 0 {
					t.Errorf("seed %d: %s could run on %s, and there is no advice: %+v\n%s", seed, name, n.Node, n.Why, text)
				}
				f.rewind(start)
				for _, advice := range slices.Concat(x.Fixes[""], x.Fixes[n.Node]) {
					command, err := obey(t, c, advice)
					if err != nil {
						t.Errorf("seed %d: %q of %q: %v\n%s", seed, advice, x.Fixes, err, text)
					}
					if !command || err != nil {
						break
					}
					obeyed[strings.Fields(advice)[2]]++
				}
			}
		}
	}
	for _, verb := range []string{"move", "prefer", "ban", "clear", "online", "start"} {
		if obeyed[verb] == 0 {
			t.Errorf("no cluster has led to the advice %q: %v", verb, obeyed)
		}
	}
	t.Log(obeyed)
}

func (f *fakeDaemon) rewind(to *state.State) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.state = to
}

// n1 runs the fewest resources, and that is all that speaks for it.
func TestAMoveAgainstTheCountIsAdvisedAndAccepted(t *testing.T) {
	text := "options { fencing-enabled = false }\nnode \"n2\" {}\nnode \"n3\" {}\n"
	for _, node := range []string{"n2", "n3"} {
		text += fmt.Sprintf("resource \"process\" \"on_%s\" {\ncommand = \"/bin/%[1]s\"\nprefers = [%[1]s]\n}\n", node)
	}
	f := newFakeDaemon(t, "n1", "n2", "n3")
	c := serve(t, f)
	if _, err := c.Commit(t.Context(), document(text+bystander)); err != nil {
		t.Fatal(err)
	}
	x, err := c.Explain(t.Context(), "shop", "")
	if err != nil || f.mustPlace(t, "shop") != "n1" || !slices.Equal(x.Fixes["n2"], []string{"crm resource move shop n2"}) {
		t.Fatalf("%+v, %v", x, err)
	}
	if _, err := obey(t, c, x.Fixes["n2"][0]); err != nil {
		t.Error(err)
	}
}

func TestAMoveThatReturnsIsNotAdvisedAndNamesItsCause(t *testing.T) {
	r := withReplicas(t, "")
	_, err := r.c.Resource(t.Context(), "db_read_ip", "move", ResourceRequest{Node: "n1"}, false)
	if kindOf(err) != Unsafe || len(err.Error()) > 160 {
		t.Fatal(err)
	}
	wantWords(t, "the refusal", err.Error(), "db_read_ip would go back to n", "db_reads_on_a_replica")
	x, err := r.c.Explain(t.Context(), "db_read_ip", "")
	if err != nil || !slices.Equal(x.Fixes["n1"], []string{"crm resource prefer db_read_ip n1 --score INFINITY"}) {
		t.Fatalf("%q, %v", x.Fixes, err)
	}
	if _, err := obey(t, r.c, x.Fixes["n1"][0]); err != nil || r.mustPlace(t, "db_read_ip") != "n1" {
		t.Errorf("%v, and it is on %s", err, r.mustPlace(t, "db_read_ip"))
	}
}
