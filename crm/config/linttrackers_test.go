package config

import (
	"fmt"
	"strings"
	"testing"
)

func TestAnEditedTrackerIsJudged(t *testing.T) {
	for edit, want := range map[string]string{
		"TIMEOUT=2s":              "",
		`SCRIPT="sh -c 'a || b'"`: "",
		"TIMEOUT=500ms":           "write seconds",
		"INTERVAL=":               "write seconds",
		"FALL=two":                "write a number",
		"FIRST=yes":               "write fails",
		"ATTRIBUTE=other":         "write ATTRIBUTE=chk",
		"RESULT=/run/b":           "write RESULT=/run/a",
		"SCRIPT='a && b'":         "one program",
		"SCRIPT='! a'":            "one program",
	} {
		_, found := decodeText(fmt.Sprintf(`resource "process" "chk" {
			command     = "/bin/loop /run/holdfast-track-$ATTRIBUTE.out"
			environment = %q
			ready       = "/run/a"
		}`, "SCRIPT=true ATTRIBUTE=chk INTERVAL=2 TIMEOUT=2 FALL=1 RISE=1 RESULT=/run/a "+edit), Options{ToRun: true})
		if found.HasErrors() != (want != "") || !strings.Contains(fmt.Sprint(found), want) {
			t.Errorf("%s: %v", edit, found)
		}
	}
}
