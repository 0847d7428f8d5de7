package main

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/internal/version"
)

func TestVersionsSortAsTheCommits(t *testing.T) {
	at := time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	dpkg, missing := exec.LookPath("dpkg")
	previous := ""
	for _, c := range []struct{ version, want string }{
		{"0.4.0", "0.4.0"},
		{"0.5.0-devel", "0.5.0~git20260102030405"},
		{"0.5.0-devel+1234567-dirty", "0.5.0~git20260102030405.1234567.dirty"},
		{"0.5.0-rc1", "0.5.0~rc1"},
		{"0.5.0", "0.5.0"},
	} {
		got := packageVersion(c.version, at)
		if got != c.want {
			t.Errorf("%s: got %s, want %s", c.version, got, c.want)
		}
		if missing == nil && exec.Command(dpkg, "--compare-versions", previous, "lt", got).Run() != nil {
			t.Errorf("dpkg does not sort %s after %s", got, previous)
		}
		previous = got
	}
}

func TestVersionFollowsTheLastRelease(t *testing.T) {
	changelog, err := os.ReadFile("../../CHANGELOG.md")
	if err != nil {
		t.Fatal(err)
	}
	var released, next [2]int
	_, headings, _ := strings.Cut(strings.Replace(string(changelog), "\n## Unreleased", "", 1), "\n## ")
	_, err = fmt.Sscanf(headings, "%d.%d", &released[0], &released[1])
	_, unreadable := fmt.Sscanf(version.Source(), "%d.%d", &next[0], &next[1])
	order := slices.Compare(next[:], released[:])
	if err != nil || unreadable != nil || order < 0 || order == 0 && strings.Contains(version.Source(), "-devel") {
		t.Errorf("internal/version/VERSION has %s, but CHANGELOG.md lists release %v", version.Source(), released)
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
			if info, err := os.Stat(string(m[1])); m[2] == nil && string(m[1]) != r.Stage+"/crm" && (err != nil || info.Size() == 0) {
				t.Errorf("%s: %s is missing or empty", name, m[1])
			}
		}
	}
}
