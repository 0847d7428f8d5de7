package plain

import "testing"

func TestExactTellsAllBytesApart(t *testing.T) {
	for in, want := range map[string]string{
		"/a/größe": "/a/größe", "a b": "a b", "": `""`, " a": `" a"`, "a ": `"a "`, `"a"`: `"\"a\""`, `{"a":1}`: `{"a":1}`,
		"a\nb": `"a\nb"`, "a\rb": `"a\rb"`, "\x1b[2J": `"\x1b[2J"`, "\x9b": `"\x9b"`, "\u009b": `"\u009b"`, "a\u202eb": `"a\u202eb"`,
	} {
		if got := Exact([]byte(in), " "); got != want {
			t.Errorf("%q: %s, want %s", in, got, want)
		}
	}
	if got := Word([]byte("a = b")); got != `"a = b"` {
		t.Errorf("a word with blanks: %s", got)
	}
}
