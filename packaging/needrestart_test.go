package packaging

import (
	"errors"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/agents/systemd"
	"github.com/holdfast-ha/holdfast/internal/testenv"
)

func TestNeedrestartSkipsManagedUnits(t *testing.T) {
	if _, err := exec.LookPath("perl"); err != nil {
		testenv.Missing(t, "needs perl")
	}
	dir := t.TempDir()
	rule, readErr := os.ReadFile("needrestart/holdfast.conf")
	_, dropErr := systemd.Drops(dir, Node, []string{"web@1.service"})
	if err := errors.Join(readErr, dropErr, os.WriteFile(dir+"/systemctl", []byte("#!/bin/sh\necho a.service b.service\n"), 0o755)); err != nil {
		t.Fatal(err)
	}
	script := "use strict; my %nrconf;\n" + strings.ReplaceAll(string(rule), "/run/systemd/system", dir) +
		`for my $unit (@ARGV) { print "$unit " unless grep { $unit =~ $_ && !$nrconf{override_rc}{$_} } keys %{$nrconf{override_rc}} }`
	cmd := exec.Command("perl", "-we", script, Node, "web@1.service", "b.service", "web@10.service", "web.service")
	cmd.Env = []string{"PATH=" + dir}
	if out, err := cmd.CombinedOutput(); err != nil || string(out) != "web@10.service web.service " {
		t.Errorf("needrestart would restart %q (%v)", out, err)
	}
}
