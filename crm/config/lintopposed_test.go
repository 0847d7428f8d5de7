package config

import (
	"fmt"
	"testing"
)

func TestAColocationThatTearsAGroupApart(t *testing.T) {
	const base = `
group "web" {
  resource "process" "disk" { command = "/bin/a" }
  resource "process" "server" { command = "/bin/b" }
}
resource "process" "helper" {
  command = "/bin/c"
  with    = [server]
}
resource "process" "other" { command = "/bin/d" }
`
	apart := func(a, b, score string) string {
		return fmt.Sprintf("colocation \"apart\" {\n  resource = %s\n  with = %s\n  score = %q\n}\n", a, b, score)
	}
	for text, want := range map[string]Severity{
		apart("disk", "server", "-INFINITY"):                   Error,
		apart("web", "disk", "-INFINITY"):                      Error,
		"spread \"s\" { resources = [disk, other, server] }\n": Error,
		apart("disk", "helper", "-INFINITY"):                   Warning,
		apart("helper", "server", "-INFINITY"):                 Warning,
		apart("disk", "server", "-100"):                        Error,
		apart("disk", "helper", "-100"):                        "",
		apart("other", "server", "-INFINITY"):                  "",
	} {
		_, found := decodeText(base+text, Options{ToRun: true})
		var got Severity
		for _, d := range found {
			if d.Title == "Contradiction" {
				got += d.Severity
			}
		}
		if got != want {
			t.Errorf("%s: %v", text, found)
		}
		if _, found := decodeText(base+text, Options{ToRun: true, Force: true}); found.HasErrors() {
			t.Errorf("%s, with -F: %v", text, found)
		}
	}
}
