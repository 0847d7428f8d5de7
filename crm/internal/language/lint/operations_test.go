package lint_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/language/lint"
)

func TestACloneIsNotCheckedAtAFloatingAddress(t *testing.T) {
	const text = `resource "vip" "front" { ip = "10.0.0.9/24" }
resource "systemd" "web" {
  unit = "nginx"
  check "http" { address = %q }
  %s
}
`
	for _, x := range []struct {
		address, clone string
		refused        bool
	}{{"10.0.0.9", "clone {}", true}, {"127.0.0.1", "clone {}", false}, {"10.0.0.9", "", false}} {
		_, found := decodeText(fmt.Sprintf(text, x.address, x.clone), config.Options{ToRun: true})
		if found.HasErrors() != x.refused || strings.Contains(fmt.Sprint(found), "each instance of") != x.refused {
			t.Errorf("%+v: %v", x, found)
		}
	}
}

// TestATimeoutThatWorksIsNotReplacedByAHopelessOne: 100ms in place of 100s would end all that runs.
func TestATimeoutThatWorksIsNotReplacedByAHopelessOne(t *testing.T) {
	const disk = "resource \"vip\" \"a\" {\n  ip = \"10.0.0.1\"\n  op \"monitor\" {\n    interval = \"10s\"\n%s  }\n}\n"
	good := fmt.Sprintf(disk, "    timeout = \"20s\"\n")
	old, _ := decodeText(good, config.Options{})
	opt := config.Options{ToRun: true, InForce: old.Policy}
	for _, text := range []string{
		"defaults \"op\" { timeout = \"100ms\" }\n" + good,
		fmt.Sprintf(disk, "    timeout = \"20ms\"\n"),
		good + "resource \"process\" \"new\" {\n  op \"stop\" { timeout = \"20ms\" }\n}\n", // deleting it would cost the node
		"options { stonith-timeout = \"90ms\" }\n" + good,
		"defaults \"op\" { timeout = \"900ms\" }\n" + fmt.Sprintf(disk, ""),
	} {
		if _, found := decodeText(text, opt); len(found.Errors()) != 1 || found.Errors()[0].Code != lint.HopelessTimeout {
			t.Errorf("%s\nis not refused once: %s", text, found)
		}
		forced := opt
		forced.Force = true
		if dec, found := decodeText(text, forced); found.HasErrors() {
			t.Errorf("%s\nis refused with -F: %s", text, found)
		} else if _, again := decodeText(text, config.Options{ToRun: true, InForce: dec.Policy}); again.HasErrors() {
			t.Errorf("%s\nis refused when it is in force: %s", text, again)
		}
	}
}
