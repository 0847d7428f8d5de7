package try

import (
	"context"
	"fmt"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/configure"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/internal/lab"
	"github.com/holdfast-ha/holdfast/crm/internal/lab/vm"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/packaging"
)

// labUp is what "crm lab up" was told.
type labUp struct {
	nodes   string
	sites   []string
	disks   []string
	bare    bool
	files   labFiles
	vm      vmFlags
	options lab.Options
}

func newLabUp(app *console.App, name *string) *cobra.Command {
	up := labUp{options: lab.DefaultOptions()}
	cmd := &cobra.Command{
		Use:   "up [FILE…]",
		Short: "Boot hosts with a network, a shared disk, a fence device and a cluster",
		Long: `Boot hosts with a network, a shared disk, a fence device and a cluster on them. They
keep running in the background until 'crm lab down'.

If you pass configuration files, the hosts are created to match: with the names and
addresses of the nodes, and with networks, disks and directories for the resources. The
files are then applied, as by 'crm lab apply'.

With --sites each site gets its own cluster, with two nodes unless --nodes gives another
number. The other commands then accept the name of a site in place of a host.

With --vm the hosts are QEMU virtual machines with Debian's kernel, a watchdog and a
blank disk /dev/local. Their image is built on first use; see 'crm lab image'.`,
		Example: `  crm lab up
  crm lab up cluster.hcl web.hcl
  crm lab up --sites a,b
  crm lab up --vm --package nginx-light
  crm lab up --name upgrade --nodes 5 --links 2
  crm lab up --nodes db1,db2 --witness --disk /dev/vg/data:256`,
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := up.complete(cmd, *name); err != nil {
				return err
			}
			if err := up.divideIntoSites(cmd, args); err != nil {
				return err
			}
			return upLab(cmd.Context(), app, &up, args)
		},
	}
	f := cmd.Flags()
	f.StringVar(&up.nodes, "nodes", "3", "the number of hosts, or a list of host names such as db1,db2")
	f.StringSliceVar(&up.sites, "sites", nil, "create one cluster for each of these sites, such as a,b")
	_ = cmd.RegisterFlagCompletionFunc("sites", cobra.NoFileCompletions) // the flag exists
	f.IntVar(&up.options.Links, "links", up.options.Links, "number of networks between the hosts")
	f.StringArrayVar(&up.disks, "disk", nil, "a disk that all nodes share, PATH[:MIB[:TYPE]], or none (default /dev/shared:64:ext4)")
	f.BoolVar(&up.options.Witness, "witness", false, "add a witness host, which only votes")
	f.BoolVar(&up.bare, "no-cluster", false, "boot the hosts without creating a cluster")
	up.files.flags(cmd)
	up.vm.register(cmd)
	return cmd
}

// upLab boots a lab and applies the files.
func upLab(ctx context.Context, a *console.App, up *labUp, paths []string) error {
	docs, err := configure.ReadDocuments(a, paths)
	if err != nil {
		return err
	}
	if len(docs) > 0 {
		if up.bare {
			return exit.Errorf(exit.Usage, "the files cannot be applied without a cluster: omit either --no-cluster or the files")
		}
		wanted, found := config.Decode(config.NewSet(docs...), config.Options{NoLints: true, Variables: up.files.vars, ToRun: true, Force: true})
		if found.HasErrors() {
			return &exit.Invalid{Found: found.Errors()}
		}
		for _, note := range up.options.Imitate(wanted) {
			a.Note("%s", note)
		}
	}
	s, err := lab.Up(ctx, up.options, labProgress(a))
	if err != nil {
		return err
	}
	if len(docs) > 0 {
		return applyInNewLab(ctx, *a, up, docs)
	}
	return a.Show(s, func() string { return labText(s) })
}

// applyInNewLab is the last step of 'crm lab up'. If it is interrupted, a lab of virtual machines is
// removed, as in the earlier steps.
func applyInNewLab(ctx context.Context, a console.App, up *labUp, docs []config.Document) error {
	name := up.options.Name
	a.Yes = true // the lab is new, so there is nothing to disturb
	if !up.vm.enabled {
		return applyInLab(ctx, &a, name, docs, &up.files)
	}
	a.Interactive = false // Ctrl-C must reach this process, not a terminal in the host
	labProgress(&a)("applying the configuration")
	if err := applyInLab(ctx, &a, name, docs, &up.files); ctx.Err() == nil {
		return err
	}
	return lab.Abandon(ctx, name)
}

// labProgress returns a function that prints the steps of a long command, unless the output is JSON.
func labProgress(a *console.App) func(string) {
	return func(step string) {
		if a.Output == console.Text {
			_ = a.Print("%s\n", step) // the lab matters more than a lost line
		}
	}
}

// complete reads the flags.
func (u *labUp) complete(cmd *cobra.Command, name string) (err error) {
	if u.options.VM, err = u.vm.result(cmd); err != nil {
		return err
	}
	u.options.Name = name
	if !u.bare {
		u.options.Cluster = name
	}
	if !u.bare && u.vm.enabled {
		u.options.VM.Units = map[string]string{packaging.Node: packaging.UnitHere(packaging.Node, vm.Program)}
	}
	if u.options.Nodes, err = lab.ParseNodes(u.nodes); err != nil {
		return exit.Errorf(exit.Usage, "--nodes %s: %w", u.nodes, err)
	}
	if len(u.disks) == 0 {
		return nil
	}
	u.options.Disks = nil
	for _, text := range u.disks {
		if text == "none" {
			continue
		}
		d, err := lab.ParseDisk(text)
		if err != nil {
			return exit.Errorf(exit.Usage, "--disk %s: %w", text, err)
		}
		u.options.Disks = append(u.options.Disks, d)
	}
	return nil
}

// divideIntoSites replaces the nodes with those of the sites, if --sites was given.
func (u *labUp) divideIntoSites(cmd *cobra.Command, files []string) (err error) {
	count := 2
	switch {
	case !cmd.Flags().Changed("sites"):
		return nil
	case len(files) > 0:
		return exit.Errorf(exit.Usage, "each site has its own configuration: omit the files, and then run 'crm lab apply --site SITE FILE'")
	case u.options.Witness:
		return exit.Errorf(exit.Usage, "a lab with sites cannot have a witness: for a third vote at each site, use --nodes 3")
	case cmd.Flags().Changed("nodes"):
		if count, err = strconv.Atoi(u.nodes); err != nil {
			return exit.Errorf(exit.Usage, "with --sites, --nodes must be the number of nodes at each site, not %q", u.nodes)
		}
	}
	if u.options.Nodes, err = lab.SiteNodes(u.sites, count); err != nil {
		return exit.Errorf(exit.Usage, "--sites: %w", err)
	}
	return nil
}

// labFiles are configuration files for a lab.
type labFiles struct {
	vars map[string]string
	site string // whose cluster gets them
	asIs bool   // with their own fence devices
}

func (f *labFiles) flags(cmd *cobra.Command) {
	cmd.Flags().StringToStringVar(&f.vars, "var", nil, "set a configuration variable: NAME=VALUE")
	cmd.Flags().BoolVar(&f.asIs, "own-fencing", false, "use the fence devices in the configuration files instead of the lab's simulated power switch")
}

func newLabApply(app *console.App, name *string) *cobra.Command {
	files := &labFiles{}
	cmd := &cobra.Command{
		Use:   "apply FILE…",
		Short: "Apply configuration files to a lab's cluster",
		Long: `Apply configuration files to a lab's cluster. The files are copied to /root on a host,
where 'crm apply' reads them. Their fence devices are replaced with the lab's
power switch, because the hosts have no BMCs.`,
		Example: "  crm lab apply web.hcl\n  crm lab apply -y cluster/ web.hcl",
		Args:    console.Takes(1, -1, "files"),
		RunE: func(cmd *cobra.Command, args []string) error {
			docs, err := configure.ReadDocuments(app, args)
			if err != nil {
				return err
			}
			return applyInLab(cmd.Context(), app, *name, docs, files)
		},
	}
	files.flags(cmd)
	cmd.Flags().StringVar(&files.site, "site", "", "in a lab with sites: the site to configure")
	_ = cmd.RegisterFlagCompletionFunc("site", completeFromLab(app, name, func(s *lab.Status) []string { return s.Sites })) // the flag exists
	return cmd
}

// applyInLab runs 'crm apply' on a node that can change something.
func applyInLab(ctx context.Context, a *console.App, name string, docs []config.Document, files *labFiles) error {
	c, err := lab.NewClient(name)
	if err != nil {
		return err
	}
	defer c.Close()
	h, err := c.Node(ctx, files.site)
	if err != nil {
		return err
	}
	if empty, err := c.YieldClusterBlock(ctx, docs); err != nil {
		return err
	} else if empty != nil {
		a.Note("your cluster block replaces the lab's settings; with a failure-timeout below %s, slow virtual machines may be fenced unnecessarily", lab.EmulatedTimeout)
		docs = append(docs, *empty)
	}
	command := append([]string{"crm"}, globalArguments(a)...)
	command = append(command, "apply")
	for _, name := range mapkeys.Sorted(files.vars) {
		command = append(command, "--var", name+"="+files.vars[name])
	}
	for _, d := range docs {
		if !files.asIs {
			var swapped []string
			if d, swapped = lab.SwapFencing(d); len(swapped) > 0 {
				a.Note("%s: the lab's power switch replaces %s", d.Name, strings.Join(swapped, ", "))
			}
		}
		if err := lab.Write(ctx, h, lab.Home+"/"+d.Name, d.Text); err != nil {
			return exit.Errorf(exit.CannotCreate, "%s on %s: %w", d.Name, h.Name, err)
		}
		command = append(command, d.Name)
	}
	return onLabHost(ctx, a, name, h.Name, command...)
}

// globalArguments are the flags of the whole tree, as they were said.
func globalArguments(a *console.App) []string {
	args := []string{fmt.Sprintf("--output=%s", a.Output)}
	for _, f := range []struct {
		name string
		said bool
	}{{"--yes", a.Yes}, {"--force", a.Force}, {"--no-wait", a.NoWait}} {
		if f.said {
			args = append(args, f.name)
		}
	}
	if a.Wait > 0 {
		args = append(args, "--wait="+a.Wait.String())
	}
	return args
}
