package secretref

import (
	"testing"

	"pgregory.net/rapid"
)

// TestReleasedValues: what configurations of released versions hold keeps its
// meaning, except text that no version could use.
func TestReleasedValues(t *testing.T) {
	for value, want := range map[string]string{
		"secret:db": "db", "secret:ipmi-2.pw": "ipmi-2.pw", "secret:_x": "_x",
		"10.0.0.1": "", "": "", "secret": "", "secret:": "", "Secret:db": "", "my secret:db": "",
		"secret:ask the boss": "", "secret:/etc/pw": "", "secret:1st": "", "secret:db\n": "",
	} {
		text, name, isRef := Parse(value)
		if isRef != (want != "") || name != want {
			t.Errorf("Parse(%q) = %q, %q, %v; want the name %q", value, text, name, isRef, want)
		}
		if !isRef && text != value {
			t.Errorf("Parse(%q) gives the text %q", value, text)
		}
	}
}

func TestMarkedText(t *testing.T) {
	for text, want := range map[string]string{
		"secret:db":             "secret:text=secret:db",
		"secret:text=secret:db": "secret:text=secret:text=secret:db",
		"secret:text=":          "secret:text=secret:text=",
		"secret: none":          "secret: none",
		"a secret:db":           "a secret:db",
	} {
		if got := Text(text); got != want {
			t.Errorf("Text(%q) = %q, want %q", text, got, want)
		}
	}
}

// TestTextStaysText: no text becomes a reference, or another text.
func TestTextStaysText(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := rapid.StringMatching(`(secret:|text=|[a-z.]|\PC){0,6}`).Draw(t, "text")
		if text, name, isRef := Parse(Text(s)); isRef || text != s {
			t.Fatalf("Parse(Text(%q)) = %q, %q, %v", s, text, name, isRef)
		}
		name := rapid.StringMatching(`[a-zA-Z_][a-zA-Z0-9_.-]{0,9}`).Draw(t, "name")
		if text, got, isRef := Parse(Ref(name)); !isRef || got != name || text != "" {
			t.Fatalf("Parse(Ref(%q)) = %q, %q, %v", name, text, got, isRef)
		}
	})
}
