package main

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"testing"
	"time"
)

func TestVersionsSortAsTheCommits(t *testing.T) {
	at := time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	dpkg, missing := exec.LookPath("dpkg")
	previous := ""
	for _, c := range []struct{ describe, want string }{
		{"1234567-dirty", "0.1.0~git20260102030405.1234567.dirty"},
		{"v0.1.0-rc1", "0.1.0~rc1"},
		{"v0.1.0-rc1-2-gabc1234", "0.1.0~rc1+2.gabc1234"},
		{"v0.1.0", "0.1.0"},
		{"v0.1.0-9-gfff1234", "0.1.0+9.gfff1234"},
		{"v0.1.0-10-gabc1234-dirty", "0.1.0+10.gabc1234+dirty"},
		{"v0.2.0-dirty", "0.2.0+dirty"},
	} {
		got := packageVersion(c.describe, at)
		if got != c.want {
			t.Errorf("%s: got %s, want %s", c.describe, got, c.want)
		}
		if missing == nil && exec.Command(dpkg, "--compare-versions", previous, "lt", got).Run() != nil {
			t.Errorf("dpkg does not sort %s after %s", got, previous)
		}
		previous = got
	}
}

func TestThePackagesNameFilesThatExist(t *testing.T) {
	t.Chdir("../..")
	r := release{Version: "1.0.0", Arch: "amd64", Stage: t.TempDir(), Tools: []string{"crm_mon"}}
	if err := r.stage(); err != nil {
		t.Fatal(err)
	}
	source := regexp.MustCompile(`(?m)(?:\{src|^ +(?:post|pre)(?:install|remove)): ([^,\s]+)(, .*symlink)?`)
	for _, name := range []string{"holdfast.yaml", "holdfast-tools.yaml"} {
		text, err := os.ReadFile(filepath.Join(r.Stage, name))
		sources := source.FindAllSubmatch(text, -1)
		if err != nil || len(sources) < 3 {
			t.Fatalf("%s has %d files (%v)", name, len(sources), err)
		}
		if bytes.Contains(text, []byte("dst: /usr/bin/crm,")) && !bytes.Contains(text, []byte("\nconflicts: [crm114]")) {
			t.Errorf("%s has the program of the package crm114, and no conflict with it", name)
		}
		for _, m := range sources {
			if info, err := os.Stat(string(m[1])); m[2] == nil && string(m[1]) != "bin/crm" && (err != nil || info.Size() == 0) {
				t.Errorf("%s: %s is missing or empty", name, m[1])
			}
		}
	}
}
