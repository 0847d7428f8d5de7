package replicated

import (
	"strings"
	"testing"
)

func TestVersionsThatAreRefused(t *testing.T) {
	postgres, maria := Versions{"PostgreSQL", "13", "18"}, Versions{"MariaDB", "10.6", "11.8"}
	for _, c := range []struct {
		known   Versions
		version string
		allow   bool
		says    string
	}{
		{postgres, "13.0", false, ""},
		{postgres, "18.6", false, ""},
		{postgres, "9.6.24", false, "too old"},
		{postgres, "12.22", true, "too old"},
		{postgres, "19beta1", false, "newer than 18"},
		{postgres, "19.1", true, ""},
		{postgres, "", false, "does not report its version"},
		{postgres, "unknown", true, ""},
		{maria, "10.5.29-MariaDB-0+deb11u1", false, "too old"},
		{maria, "10.11.6-MariaDB", false, ""},
		{maria, "11.8.9", false, ""},
		{maria, "11.10.1", false, "newer than 11.8"},
		{maria, "12.0.2-MariaDB", false, "set allow-untested-version = true"},
	} {
		if got := c.known.Refuses(c.version, c.allow); (got == "") != (c.says == "") || !strings.Contains(got, c.says) {
			t.Errorf("%s %s, allowed %t: %q, want %q", c.known.Product, c.version, c.allow, got, c.says)
		}
	}
}
