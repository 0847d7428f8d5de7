package cli

import (
	"slices"
	"strings"
	"testing"
)

func TestImportReadsEveryEncoding(t *testing.T) {
	wide := func(text string, width int, big bool) string {
		var out []byte
		for _, c := range text {
			unit := []byte{byte(c), byte(c >> 8), 0, 0}[:width]
			if big {
				slices.Reverse(unit)
			}
			out = append(out, unit...)
		}
		return string(out)
	}
	translated := func(text string) string {
		var out, errs strings.Builder
		if code := Main([]string{"crm", "import", "-"}, strings.NewReader(text), &out, &errs); code != 0 {
			t.Errorf("%q: exit code %d: %s", text, code, &errs)
		}
		return out.String()
	}
	for _, text := range []string{
		"# Köln\nnode n1 \\\n  attributes a=b\n",
		"# Köln\npcs node attribute n1 \\\n  a=b\n",
		"# Köln\ntotem {\n  cluster_name: c\n}\n",
		"<?xml version='1.0' encoding='UTF-16'?>\n<!-- Köln -->\n<nodes><node id='1' uname='n1'/></nodes>\n",
	} {
		want, windows := translated(text), "\ufeff"+strings.ReplaceAll(text, "\n", "\r\n")
		if !strings.HasPrefix(want, "# Köln\n") {
			t.Errorf("%q gives %q", text, want)
		}
		for _, saved := range []string{
			windows, wide(windows, 2, false), wide(text, 2, true), wide(windows, 4, false), wide(windows, 4, true),
			strings.ReplaceAll(text, "\n", "\r"), strings.ReplaceAll(text, "ö", "\xf6"),
		} {
			if got := translated(saved); got != want {
				t.Errorf("%q gives %q, want %q", saved, got, want)
			}
		}
	}
}
