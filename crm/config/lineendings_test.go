package config

import (
	"strings"
	"testing"
)

func TestLineEndingsDoNotChangeACommand(t *testing.T) {
	const script = "cd /srv\ncat <<END \nEND\n"
	const text = "# see <<NOTE \njob \"report\" {\n  shell = \"/bin/sh\"\n  command = <<EOT\n" + script + "EOT\n}\n"
	for name, edit := range map[string]*strings.Replacer{
		"CRLF":           strings.NewReplacer("\n", "\r\n"),
		"padded markers": strings.NewReplacer("EOT\n", "EOT \t\n"),
		"both":           strings.NewReplacer("EOT\n", "EOT \r\n", "\n", "\r\n"),
	} {
		saved := []byte(edit.Replace(text))
		for _, text := range [][]byte{saved, Format(saved)} {
			d, found := Decode(Set{Documents: []Document{{Name: "a.hcl", Text: text}}}, Options{NoLints: true})
			if found.HasErrors() || d.Jobs[0].Command != script {
				t.Errorf("%s: jobs %+v, diagnostics %v", name, d.Jobs, found)
			}
		}
	}
}
