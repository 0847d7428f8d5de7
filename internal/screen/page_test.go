package screen

import (
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

func TestWrap(t *testing.T) {
	for _, c := range []struct {
		line string
		at   int
		want []string
	}{
		{"short", 10, []string{"short"}},
		{"", 10, []string{""}},
		{"  * stop web on n1: it is a mount", 16, []string{"  * stop web on", "    n1: it is a", "    mount"}},
		{"a failover on this machine", 20, []string{"a failover on this", "machine"}},
		{"  * /dev/disk/by-id/scsi-36000c29 is busy", 16, []string{"  * /dev/disk/by", "    -id/scsi-360", "    00c29 is", "    busy"}},
		{"\x1b[31mFAILED\x1b[0m n1", 9, []string{"\x1b[31mFAILED\x1b[0m n1"}},
		{"\x1b[31mFAILED\x1b[0m n1 n2", 9, []string{"\x1b[31mFAILED\x1b[0m n1", "n2"}},
		{"köln köln", 4, []string{"köln", "köln"}},
		{"東京 大阪 n1", 5, []string{"東京", "大阪", "n1"}},
		{"東京都", 4, []string{"東京", "都"}},
		{"ko\u0308ln ko\u0308ln", 4, []string{"ko\u0308ln", "ko\u0308ln"}},
		{"apply/  Make files the configuration", 24, []string{"apply/  Make files the", "        configuration"}},
		{"  -w, --wait    at most this long", 26, []string{"  -w, --wait    at most", "  this long"}},
	} {
		if got := Wrap(c.line, c.at); !slices.Equal(got, c.want) {
			t.Errorf("Wrap(%q, %d) = %q, want %q", c.line, c.at, got, c.want)
		}
	}
}

// Text for people, written in pieces: words and commands to copy stay whole.
func TestProse(t *testing.T) {
	for _, c := range []struct {
		columns int
		want    string
	}{
		{20, "a failover on this\nmachine\n  crm cluster join --token abcdefghijkl\nabcdefghijklmnopqrstuvwxyz\nis it? "},
		{0, "a failover on this machine\n  crm cluster join --token abcdefghijkl\nabcdefghijklmnopqrstuvwxyz\nis it? "},
	} {
		var b strings.Builder
		p := &Prose{Out: &b, Columns: func() int { return c.columns }}
		for _, part := range []string{"a failover on th", "is machine\n  crm cluster", " join --token abcdefghijkl\nabcdefghijklmnopqrstuvwxyz\nis it? "} {
			if n, err := p.Write([]byte(part)); n != len(part) || err != nil {
				t.Fatal(n, err)
			}
		}
		if err := p.Flush(); err != nil || b.String() != c.want {
			t.Errorf("%d columns: %q, want %q (%v)", c.columns, b.String(), c.want, err)
		}
	}
}

// Whatever is wrapped: no line is too wide, and nothing is lost but blanks.
func TestWrapKeepsTheText(t *testing.T) {
	bare := func(text string) string { return strings.ReplaceAll(text, " ", "") }
	rapid.Check(t, func(t *rapid.T) {
		line, limit := rapid.StringMatching(`( {0,6}(\* )?)([a-zä東]{0,12} {1,3}|\x1b\[31mx+\x1b\[0m){0,9}`).Draw(t, "line"), rapid.IntRange(1, 30).Draw(t, "limit")
		got, indent := Wrap(line, limit), len(line)-len(strings.TrimLeft(line, " *"))
		for _, part := range got {
			if Width(part) > max(limit, indent+2) { // indentation, bullet and one wide letter have their room
				t.Fatalf("%q is wider than %d", part, limit)
			}
		}
		if bare(strings.Join(got, "")) != bare(line) {
			t.Fatalf("%q became %q", line, got)
		}
	})
}

// The text is longer than the terminal, is scrolled, and becomes shorter: the page never
// leaves it, and says what is hidden.
func TestPage(t *testing.T) {
	p := &page{}
	p.resize(80, 5)
	p.show("1\n2\n3\n4\n5\n6\n7\n8\n9\n10\n")
	for _, step := range []struct{ keys, first, last string }{
		{"", "1", "6 more lines below: space or arrows; q quits"},
		{"k", "1", "6 more lines below: space or arrows; q quits"},
		{"\x1b[B\x1bOBj", "4", "3 more lines below, 3 above: space, b or arrows scroll; q quits"},
		{" ", "7", "6 more lines above: b or arrows; q quits"},
		{"g", "1", "6 more lines below: space or arrows; q quits"},
		{"\x1b[F", "7", "6 more lines above: b or arrows; q quits"},
		{"b\x1b[A", "2", "5 more lines below, 1 above: space, b or arrows scroll; q quits"},
		{"\x1b[99;9x\x1b", "2", "5 more lines below, 1 above: space, b or arrows scroll; q quits"},
	} {
		for _, key := range keys(step.keys) {
			if p.press(key) {
				t.Errorf("%q ends", key)
			}
		}
		if got := p.visible(); len(got) != 5 || got[0] != step.first || got[4] != step.last {
			t.Errorf("after %q: %q", step.keys, got)
		}
	}
	p.show("1\n2")
	if got := p.visible(); !slices.Equal(got, []string{"1", "2", "", "", "q quits"}) {
		t.Errorf("a short text: %q", got)
	}
	p.resize(3, 1)
	if got := p.visible(); !slices.Equal(got, []string{"1"}) {
		t.Errorf("one line: %q", got)
	}
	for _, key := range []string{"q", "\x03"} {
		if !p.press(key) {
			t.Errorf("%q does not end", key)
		}
	}
}
