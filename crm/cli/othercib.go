package cli

import (
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/callback"
)

// besideOtherCIB are the commands that run although the environment names another CIB: they
// change no cluster, or are its daemons. The lines of a shell are checked one by one.
var besideOtherCIB = []string{
	"", "agent", "completion", "fence-agent", "fmt", "help", "import", "man", "new", "options", "ra", "sim", "simulate", "unit", "validate", "version", "witness",
	cobra.ShellCompRequestCmd, cobra.ShellCompNoDescRequestCmd,
}

// refuseOtherCIB stops a script that means to work on a file or another cluster, as crmsh would.
// Going on would change the cluster of this machine instead.
func refuseOtherCIB(cmd *cobra.Command) error {
	path := append(strings.Fields(cmd.CommandPath()), "")
	if slices.Contains(besideOtherCIB, path[1]) || callback.ByAgent(os.Getenv) {
		return nil
	}
	for _, name := range []string{"CIB_file", "CIB_server"} {
		if os.Getenv(name) != "" {
			return exitf(ExitUsage, "%s is set, but %s works only on the cluster of this machine: 'crm simulate --cib FILE' and 'crm import FILE' read a CIB, and 'crm cib new NAME' makes a draft to edit",
				name, cmd.CommandPath())
		}
	}
	return nil
}
