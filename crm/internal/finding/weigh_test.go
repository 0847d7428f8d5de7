package finding

import "testing"

func TestWeigh(t *testing.T) {
	on := func(level Level, node, text string) Finding {
		return Finding{Code: "a", Level: level, Node: node, Text: text}
	}
	for _, c := range []struct {
		name          string
		before, after Finding
		force         bool
		want          Level
	}{
		{name: "new", after: on(NeedsForce, "n1", ""), want: NeedsForce},
		{name: "forced", after: on(NeedsForce, "n1", ""), force: true, want: Warn},
		{name: "force does not lift a refusal", after: on(Refuse, "n1", ""), force: true, want: Refuse},
		{name: "force answers no question", after: on(Ask, "n1", ""), force: true, want: Ask},
		{name: "old, in other words", before: on(Refuse, "n1", "x"), after: on(Refuse, "n1", "y"), want: Warn},
		{name: "old on another node", before: on(Refuse, "n2", ""), after: on(Refuse, "n1", ""), want: Refuse},
	} {
		got := Weigh([]Finding{c.before}, []Finding{c.after}, c.force)
		if got[0].Level != c.want || (len(got.Refusals()) > 0) != c.want.Refuses() {
			t.Errorf("%s: got %v, want the level %s", c.name, got, c.want)
		}
	}
}
