package cli

import (
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/callback"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/configure"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
)

// besideDrafts are the commands that may run while a draft is in use. In crmsh the others would
// change only the shadow configuration, so a script must not reach the live cluster with them.
var besideDrafts = []string{"", "configure", "cib", "help", "history", "options", "ra", "status", "version", cobra.ShellCompRequestCmd, cobra.ShellCompNoDescRequestCmd}

// enterDraft gives a single configure command a working copy of the draft in use.
func enterDraft(a *console.App, cmd *cobra.Command) (err error) {
	path, name := append(strings.Fields(cmd.CommandPath()), ""), a.DraftInUse()
	switch {
	case cmd.Flags().Changed("draft") && !cmd.HasParent():
		return exit.Errorf(exit.Usage, "specify -c NAME only once, and separately from other flags")
	case name == "":
	case !slices.Contains(besideDrafts, path[1]):
		return exit.Errorf(exit.Usage, "%s acts on the live cluster, but the draft %s is in use: edit the draft with 'crm configure', or leave it with 'cib use live'", cmd.CommandPath(), name)
	case path[1] == "configure" && !cmd.HasSubCommands() && a.Draft == nil:
		a.Draft, err = configure.OpenWorkingCopy(cmd.Context(), a, name)
	}
	return err
}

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
			return exit.Errorf(exit.Usage, "%s is set, but %s works only on the cluster of this machine: 'crm simulate --cib FILE' reads a CIB, and 'crm cib new NAME' creates a draft",
				name, cmd.CommandPath())
		}
	}
	return nil
}

// localCommands act on the machine that they run on, or on its node. Remotely that would be the
// laptop, or whichever node answers.
var localCommands = []string{
	"agent", "cluster add", "cluster adopt", "cluster init", "cluster join", "cluster leave", "cluster recover", "cluster rekey",
	"demo", "lab", "resource debug", "sbd", "witness",
}

func refuseLocalCommand(a *console.App, cmd *cobra.Command) error {
	path := strings.TrimPrefix(cmd.CommandPath(), cmd.Root().Name()+" ") + " "
	if a.IsRemote() && slices.ContainsFunc(localCommands, func(c string) bool { return strings.HasPrefix(path, c+" ") }) {
		return exit.Errorf(exit.Usage, "%s acts only on the local machine: run it on the node, without --server, --certificate, HOLDFAST_SERVER and HOLDFAST_CERTIFICATE", cmd.CommandPath())
	}
	return nil
}
