package mariadb

import "testing"

func TestPosition(t *testing.T) {
	for _, c := range []struct {
		a, b   string
		covers bool
	}{
		{"0-1-5", "0-2-5", true},
		{"0-1-5", "0-1-6", false},
		{"0-1-5", "", true},
		{"", "0-1-1", false},
		{"0-1-5,1-1-3", "0-1-5\n", true},
		{"0-1-5", "0-1-5,1-1-3", false},
		{"0-1-5,0-1-7", "0-1-6", true}, // applied, and received
	} {
		a, err1 := parsePosition(c.a)
		b, err2 := parsePosition(c.b)
		if err1 != nil || err2 != nil || a.Covers(b) != c.covers {
			t.Errorf("%q covers %q: %t (%v, %v)", c.a, c.b, a.Covers(b), err1, err2)
		}
	}
	for _, bad := range []string{"0-1", "a-1-2", "0-1--2", "0-1-99999999999999999999"} {
		if p, err := parsePosition(bad); err == nil {
			t.Errorf("%q is read as %v", bad, p)
		}
	}
}
