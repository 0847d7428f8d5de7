package cli

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
)

// TestGlobalFlagsStandAnywhere: before a command and behind it, however it parses its
// arguments.
func TestGlobalFlagsStandAnywhere(t *testing.T) {
	var paths []string
	everyCommand(newRoot(testApp()), func(c *cobra.Command) {
		if !c.Hidden && c.Name() != "help" && c.HasParent() {
			paths = append(paths, strings.TrimPrefix(c.CommandPath(), "crm "))
		}
	})
	for _, flag := range []string{"-w 8s", "-o json", "-yF", "--socket=/nowhere"} {
		for _, path := range paths {
			for _, line := range []string{flag + " " + path + " --help", path + " " + flag + " --help"} {
				if strings.HasPrefix(line, "lab exec -w") {
					continue // a time behind the host is the host's
				}
				if code, out, errs := run(strings.Fields(line)...); code != ExitOK || !strings.Contains(out, "Usage:") {
					t.Errorf("crm %s: code %d, %s", line, code, errs)
				}
			}
		}
	}
}

func TestGlobalFlagsOfConfigurationLines(t *testing.T) {
	for line, want := range map[string]string{
		"-w 8s configure primitive a vip ip=192.0.2.1":       "a vip ip=192.0.2.1",
		"-yF -o json configure location l -inf: n1 -w 8s":    "l -inf: n1",
		"-w=8s configure location l -100: n1 -yojson -F":     "l -100: n1",
		"--wait 8 configure -y -F location l -o=json -oj n1": "",
	} {
		app := testApp()
		args := strings.Fields(line)
		root := newRoot(app)
		var got []string
		cmd, _, err := root.Find(console.JoinWait(root, args))
		if err != nil {
			t.Fatal(err)
		}
		cmd.RunE = func(cmd *cobra.Command, args []string) (err error) {
			got, _, err = console.TakeGlobalFlags(cmd, args)
			return err
		}
		root.SetArgs(console.JoinWait(root, args))
		err = root.Execute()
		if want == "" {
			if code, _ := exit.Outcome(err); code != ExitUsage {
				t.Errorf("%s: got %q, %v", line, got, err)
			}
			continue
		}
		if err != nil || !slices.Equal(got, strings.Fields(want)) || time.Duration(app.Wait) != 8*time.Second {
			t.Errorf("%s: got %q and %v, %v", line, got, app.Wait, err)
		}
		if strings.Contains(line, "json") && (!app.Yes || !app.Force || app.Output != JSON) {
			t.Errorf("%s: a flag was not heard: %+v", line, app)
		}
	}
}
