package plain

import "testing"

func TestLastLines(t *testing.T) {
	for text, want := range map[string]string{
		"":      "",
		"\n\n":  "",
		"one\n": "one",
		"a\nbind failed\nbind failed\n\x1b[31mstill not\x1b[0m\r\n": "a | bind failed | still not",
		"1\n2\n3\n4": "2 | 3 | 4",
	} {
		if got := LastLines(text, 3); got != want {
			t.Errorf("%q: %q, want %q", text, got, want)
		}
	}
}
