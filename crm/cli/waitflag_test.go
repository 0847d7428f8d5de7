package cli

import (
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
)

func TestTheTimeOfAWaitMayBeAWordOfItsOwn(t *testing.T) {
	for line, want := range map[string]string{
		"-w 1s resource restart web":          "-w=1s resource restart web",
		"resource restart web --wait 90":      "resource restart web --wait=90",
		"-w forever apply a.hcl -y":           "-w=forever apply a.hcl -y",
		"-w resource restart web":             "-w resource restart web",
		"-w 1d rollback":                      "-w=1d rollback",
		"node standby n2 -w PT5M":             "node standby n2 -w=PT5M",
		"-w=1s status":                        "-w=1s status",
		"-w 3s lb drain web a --wait":         "-w=3s lb drain web a",
		"status -w":                           "status -w",
		"-w 5 configure primitive x y -w 5":   "-w=5 configure primitive x y -w 5",
		"-w 5 lab exec n1 ping -w 5 10.0.0.1": "-w=5 lab exec n1 ping -w 5 10.0.0.1",
		"--socket /s lab exec n1 ping -w 5":   "--socket /s lab exec n1 ping -w 5",
		"explain web -- -w 5":                 "explain web -- -w 5",
		"":                                    "",
	} {
		args := strings.Fields(line)
		if got := strings.Join(console.JoinWait(newRoot(testApp()), args), " "); got != want {
			t.Errorf("%q became %q, want %q", line, got, want)
		}
	}
}
