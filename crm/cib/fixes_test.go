package cib

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/advice"
	"github.com/holdfast-ha/holdfast/policy"
)

// explainedCases are a spread of the recorded cases for the usual run;
// HOLDFAST_EXPLAIN=all takes all of them.
var explainedCases = []string{
	"1360", "asymmetric", "bug-lf-2445", "bundle-order-fencing", "bundle-probe-remotes", "bundle-promoted-location-4",
	"bundle-replicas-change", "clone-recover-no-shuffle-7", "cloned-group", "complex_enforce_colo", "group-dependents",
	"guest-node-host-dies", "inc5", "interleave-2", "managed-0", "managed-2", "migrate-partial-3",
	"nested-remote-recovery", "notify-behind-stopping-remote", "novell-239087", "novell-252693-3", "on_fail_demote1",
	"ordered-set-natural", "promoted-1", "promoted-demote", "promoted-depend", "rec-node-12", "remote-orphaned2",
	"remote-recover", "remote-recover-connection", "remote-startup", "resource-discovery", "simple1", "stop-all-resources",
	"tags-coloc-order-2", "ticket-promoted-12", "ticket-promoted-4", "ticket-rsc-sets-4", "unmanaged-promoted",
	"utilization-order4", "whitebox-asymmetric", "whitebox-move", "whitebox-nested-group", "whitebox-start",
	"whitebox-stop",
}

// TestFixesWork carries out what an explanation proposes to let a resource run
// on a node, decides again, and holds that it may run there then. What is in the
// way still must have been said, without a way out.
func TestFixesWork(t *testing.T) {
	folder, entries := conformanceSet(t)
	for _, entry := range entries {
		if os.Getenv("HOLDFAST_EXPLAIN") != "all" && !slices.Contains(explainedCases, entry.Name) {
			continue
		}
		t.Run(entry.Name, func(t *testing.T) {
			t.Parallel()
			checked := 0
			c := fixedCase{t: t, folder: folder, name: entry.Name}
			in := c.input()
			for _, r := range in.Config.Resources {
				checked += c.check(in, r.ID)
			}
			t.Logf("%d fixes", checked)
		})
	}
}

type fixedCase struct {
	t            *testing.T
	folder, name string
}

// input reads the case anew: what is imagined changes it.
func (c fixedCase) input() policy.Input {
	doc := readCase(c.t, c.folder, c.name)
	_, now := readExpectation(c.t, c.folder, c.name)
	return policy.Input{Now: now, Config: doc.Config, Status: doc.Status}
}

// check carries out the advice for one resource on all nodes, and counts it.
func (c fixedCase) check(in policy.Input, resource string) int {
	before, err := policy.Explain(in, resource, "")
	if err != nil {
		c.t.Fatal(err)
	}
	changes := advice.Changes(in, before)
	checked := 0
	for _, n := range before.Nodes {
		done := slices.Concat(changes[""], changes[n.Node])
		if len(changes[n.Node]) == 0 || slices.ContainsFunc(done, func(ch advice.Change) bool { return !ch.Possible() }) {
			continue
		}
		then := advice.CarryOut(in, done...)
		after, err := policy.Explain(then, resource, n.Node)
		if err != nil {
			c.t.Errorf("%s on %s: after %q: %v", resource, n.Node, texts(done), err)
			continue
		}
		checked++
		if left := unsaid(n, after, advice.Fixes(then, after)); left != "" {
			c.t.Errorf("%s on %s: after %q: %s", resource, n.Node, texts(done), left)
		}
	}
	return checked
}

func texts(changes []advice.Change) []string {
	var list []string
	for _, c := range changes {
		list = append(list, c.Text)
	}
	return list
}

// unsaid is what still keeps a resource from a node and was not said before, or
// was said to be done with.
func unsaid(before policy.NodeVerdict, after *policy.Explanation, fixes map[string][]string) string {
	now := after.Nodes[0]
	if now.Word == policy.Chosen || now.Word == policy.Beaten && before.Word == policy.Impossible {
		return ""
	}
	for _, r := range now.Why {
		if r.Rule == "colocation-preference" {
			return "" // the colocations were decided anew
		}
		named := slices.ContainsFunc(before.Why, func(b policy.Reason) bool {
			return b.Object == r.Object && colocationIsOne(b.Rule) == colocationIsOne(r.Rule)
		})
		if !named {
			return fmt.Sprintf("%s: %s", now.Word, r.Text)
		}
	}
	if len(now.Why) == 0 || len(fixes[now.Node]) > 0 {
		return fmt.Sprintf("%s: %v %q", now.Word, after.Stopped, slices.Concat(fixes[""], fixes[now.Node]))
	}
	return ""
}

// colocationIsOne takes what a colocation says to its two sides for the same.
func colocationIsOne(rule string) string {
	if strings.HasPrefix(rule, "colocation") {
		return "colocation"
	}
	return rule
}
