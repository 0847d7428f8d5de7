package reach

import (
	"slices"
	"strings"
	"testing"
)

func TestParse(t *testing.T) {
	got, err := Parse(" 10.0.0.1 2001:DB8:0::1 ::ffff:10.0.0.1 fe80::1%eth0")
	if want := []string{"10.0.0.1", "2001:db8::1", "fe80::1%eth0"}; err != nil || !slices.Equal(got, want) {
		t.Errorf("%q, %v", got, err)
	}
	for _, text := range []string{"router", "10.0.0.1/24", "10.0.0.1:80", "10.0.0.1,10.0.0.2", "0.0.0.0", "224.0.0.1", "255.255.255.255", "fe80::1"} {
		if _, err := Parse(text); err == nil {
			t.Errorf("%s is accepted", text)
		}
	}
}

// The letters are the first of each result, and - is none.
func TestANodeIsSureAfterFiveRounds(t *testing.T) {
	for _, c := range []struct {
		told         Result
		rounds, want string
	}{
		{"", "yyyyynnnnnyyyyy", "----yuuuunuuuuy"},
		{Yes, "yynyyyyy", "yyuuuuuy"}, // a new daemon goes on from what the last one has told
		{No, "nynynnnnn", "nuuuuuuun"},
	} {
		var tally Tally
		var got strings.Builder
		for _, round := range c.rounds {
			c.told = tally.Take(map[rune]Result{'y': Yes, 'n': No}[round], c.told)
			got.WriteByte((c.told + "-")[0])
		}
		if got.String() != c.want {
			t.Errorf("%s: got %s, want %s", c.rounds, &got, c.want)
		}
	}
}
