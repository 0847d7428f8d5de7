package setup

import (
	"errors"
	"io/fs"
	"maps"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/daemon"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/submit"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/membership"
)

func newClusterAddress(app *console.App) *cobra.Command {
	var req api.AddressRequest
	var link int
	var dry, finish bool
	cmd := &cobra.Command{
		Use:   "address [NODE=ADDRESS[,ADDRESS]...]...",
		Short: "Change the addresses of members, or add or remove a link",
		Long: `Change the addresses of members, or add or remove a link, while services keep running.
Specify one address for each link, as IP or IP:PORT.

Add the new addresses to the machines first. All members test them, and nothing changes if
a test fails. Remove the old addresses after the command has succeeded. If they are already
gone and there is no quorum, use 'crm cluster renumber'.`,
		Example:           "  crm cluster address n1=10.0.5.11\n  crm cluster address --add-link n1=10.1.0.11 n2=10.1.0.12\n  crm cluster address --remove-link 1",
		Args:              cobra.ArbitraryArgs,
		ValidArgsFunction: completeAssignments(app),
		RunE: func(cmd *cobra.Command, args []string) (err error) {
			if req.Force = app.Force; cmd.Flags().Changed("remove-link") {
				req.RemoveLink = &link
			}
			if changes := len(args) > 0 || req.RemoveLink != nil; changes == finish {
				return exit.Errorf(exit.Usage, "specify one of NODE=ADDRESS, --remove-link and --finish; 'crm cluster status' shows the addresses")
			}
			if req.Nodes, err = addressArguments(args); err != nil {
				return err
			}
			c, err := app.API().SetAddresses(cmd.Context(), req, true)
			if err != nil {
				return err
			}
			if dry {
				app.Tell(c.Findings...)
				return app.Show(c, func() string { return c.Text + " (dry run)\n" })
			}
			if err := submit.ReviewFindings(app, c); err != nil {
				return err
			}
			if c.Changed && !finish && app.Output == console.Text {
				app.Note("Testing the links between all members")
			}
			if c, err = app.API().SetAddresses(cmd.Context(), req, false); err != nil {
				return err
			}
			submit.TellNotes(app, c)
			return app.ShowChange(c, nil)
		},
	}
	f := cmd.Flags()
	f.BoolVar(&req.AddLink, "add-link", false, "append the addresses to the present ones")
	f.IntVar(&link, "remove-link", 0, "remove this link, numbered from 0, from all members")
	f.BoolVar(&finish, "finish", false, "close the unused addresses that an interrupted change has left")
	f.BoolVarP(&dry, "dry-run", "n", false, "only check the request, without testing the links")
	return cmd
}

func newClusterRenumber(app *console.App) *cobra.Command {
	var stateDir string
	cmd := &cobra.Command{
		Use:   "renumber NODE=ADDRESS[,ADDRESS]...",
		Short: "Give the members of a stopped cluster new addresses",
		Long: `Give the members of a stopped cluster new addresses, for example after a move to another
network. Run the same command on every member while its daemon is stopped, then start the
daemons. No quorum is needed, and all data is kept. To correct a mistake, run it again.

Specify all addresses of each member that has moved, in the order of the links.`,
		Example:           "  crm cluster renumber n1=10.0.5.11 n2=10.0.5.12 n3=10.0.5.13",
		Args:              console.Takes(1, -1, "NODE=ADDRESS for each member that has moved"),
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE: func(_ *cobra.Command, args []string) error {
			nodes, err := addressArguments(args)
			if err != nil {
				return err
			}
			all, err := renumber(daemon.MembershipDir(stateDir), nodes, app.Force)
			switch {
			case errors.Is(err, membership.ErrRunning):
				return exit.Errorf(exit.Failure, "the daemon is running: stop it first, or use 'crm cluster address' if the cluster has quorum")
			case errors.Is(err, fs.ErrPermission):
				return exit.Errorf(exit.NoPermission, "%w: run this as root", err)
			case err != nil:
				return err
			}
			return app.Show(map[string]any{"addresses": all}, func() string {
				rows := [][]string{{"MEMBER", "ADDRESSES"}}
				for _, node := range mapkeys.Sorted(all) {
					rows = append(rows, []string{node, strings.Join(all[node], ", ")})
				}
				return console.Table(rows) + "Run the same command on the other stopped members, then start the daemons.\n"
			})
		},
	}
	cmd.Flags().StringVar(&stateDir, "state-dir", console.StateDir(), "state directory of the node (HOLDFAST_STATE), or a witness's directory for the cluster")
	return cmd
}

// renumber returns the addresses of all members after the change.
func renumber(dir string, nodes map[string][]string, force bool) (all map[string][]string, err error) {
	self, err := membership.Self(dir)
	if err != nil {
		return nil, err
	}
	err = membership.Renumber(dir, func(current map[string][]string) (map[string][]string, error) {
		all = maps.Clone(current)
		for node, next := range nodes { // the new place may have fewer networks
			if len(next) < len(current[node]) {
				current[node] = current[node][:len(next)]
			}
		}
		wanted, err := api.AddressRequest{Nodes: nodes}.Resolve(current)
		if err != nil {
			return nil, err
		}
		maps.Copy(all, wanted)
		for _, node := range mapkeys.Sorted(wanted) {
			if owner, address := apitypes.AddressOwner(node, all, wanted); owner != "" {
				return nil, exit.Errorf(exit.Usage, "%s and %s would both have the address %s", node, owner, address)
			}
		}
		if force {
			return wanted, nil
		}
		return wanted, haveAddresses(all[self.Name])
	})
	return all, err
}

func addressArguments(args []string) (map[string][]string, error) {
	nodes := map[string][]string{}
	for _, arg := range args {
		node, list, _ := strings.Cut(arg, "=")
		switch {
		case node == "" || list == "":
			return nil, exit.Errorf(exit.Usage, "%q is not NODE=ADDRESS, such as n1=10.0.0.11 or n1=10.0.0.11,10.1.0.11", arg)
		case nodes[node] != nil:
			return nil, exit.Errorf(exit.Usage, "node %q is named twice: separate its addresses with commas", node)
		}
		nodes[node] = strings.Split(list, ",")
	}
	return nodes, nil
}

// completeAssignments completes "NODE=".
func completeAssignments(app *console.App) cobra.CompletionFunc {
	return func(cmd *cobra.Command, _ []string, typed string) ([]string, cobra.ShellCompDirective) {
		nodes, directive := app.CompleteNodes(cmd, nil, typed)
		for i, node := range nodes {
			name, _, _ := strings.Cut(node, "\t")
			nodes[i] = name + "="
		}
		return nodes, directive | cobra.ShellCompDirectiveNoSpace
	}
}
