package policy

import (
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"
)

// TestReferenceDefaults: writing out a default from the configuration reference changes nothing
// in what the engine reads.
func TestReferenceDefaults(t *testing.T) {
	page, err := os.ReadFile("../docs/reference/configuration.md")
	if err != nil {
		t.Fatal(err)
	}
	row := regexp.MustCompile("(?m)^\\| `([a-z-]+)`[^|]*\\|[^|]*\\| `([^`]+)`")
	for _, c := range []struct{ heading, fixture, except string }{
		{"## options", "option %s\nprimitive p", ""},
		{"## options", "option node-health-strategy=progressive %s\nprimitive p", "node-health-strategy"},
		{"### meta", "primitive p %s", ""},
		{"### meta", "primitive p\ngroup g p %s", ""},
		{"### meta", "primitive p\nclone c p %s", "resource-stickiness"},
		{"### meta", "primitive p\nclone c p promotable=true resource-stickiness=0 %s", "promotable"},
		{`### op "NAME"`, "primitive p start.%s", ""},
	} {
		_, section, _ := strings.Cut(string(page), "\n"+c.heading+"\n")
		section, _, _ = strings.Cut(section, "\n#")
		rows := row.FindAllStringSubmatch(section, -1)
		if len(rows) == 0 {
			t.Fatalf("no defaults under %s", c.heading)
		}
		want := settingsRead(t, fmt.Sprintf(c.fixture, "unknown=1"))
		for _, r := range rows {
			text := fmt.Sprintf(c.fixture, r[1]+"="+r[2])
			if got := settingsRead(t, text); got != want && r[1] != c.except {
				t.Errorf("%q is not the default:\n got %s\nwant %s", text, got, want)
			}
		}
	}
}

// settingsRead prints the options, and the settings of the first resource and its start operation.
func settingsRead(t *testing.T, fixture string) string {
	m := newModel(mustFixture(t, "nodes n1 n2\n"+fixture))
	m.readOptions()
	m.readNodes()
	m.readResources()
	r := m.resources[0]
	start := m.opInfo(r, opKey{task: TaskStart})
	text := fmt.Sprintln(m.opt, m.colours, r.next, r.priority, r.stickiness, r.threshold, r.failTimeout, r.multiple, r.critical,
		r.notify, r.managed, r.maintenance, r.needsFencing, r.needsQuorum, r.unique, r.promotable, r.migratable, r.colocated,
		r.interleave, start.timeout, start.startDelay, m.failureResponse(r, TaskStart, 0))
	if r.kind == Clone {
		text += fmt.Sprintln(r.nodeMax, r.promotedMax, r.promotedNode)
	}
	return text
}
