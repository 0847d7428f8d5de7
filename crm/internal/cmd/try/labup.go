package try

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/configure"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/internal/lab"
)

// labUp is what "crm lab up" was told.
type labUp struct {
	nodes   string
	disks   []string
	bare    bool
	files   labFiles
	options lab.Options
}

func newLabUp(app *console.App, name *string) *cobra.Command {
	up := labUp{options: lab.DefaultOptions()}
	cmd := &cobra.Command{
		Use:   "up [FILE…]",
		Short: "Boot hosts with a network, a shared disk, a fence device and a cluster",
		Long: `Boot hosts with a network, a shared disk, a fence device and a cluster on them. They
go on in the background until 'crm lab down'.

With configuration files the hosts are made for them: with the names and addresses
of their nodes, and with networks, disks and folders for their resources. Then the
files are applied, as 'crm lab apply' does.`,
		Example: `  crm lab up
  crm lab up cluster.hcl web.hcl
  crm lab up --name upgrade --nodes 5 --links 2
  crm lab up --nodes db1,db2 --witness --disk /dev/vg/data:256`,
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := up.complete(*name); err != nil {
				return err
			}
			return upLab(cmd.Context(), app, &up, args)
		},
	}
	f := cmd.Flags()
	f.StringVar(&up.nodes, "nodes", "3", "how many hosts, or their names: db1,db2")
	f.IntVar(&up.options.Links, "links", up.options.Links, "how many networks between them")
	f.StringArrayVar(&up.disks, "disk", nil, "a disk that all nodes share, PATH[:MIB[:TYPE]], or none (default /dev/shared:64:ext4)")
	f.BoolVar(&up.options.Witness, "witness", false, "one more host, which only votes")
	f.BoolVar(&up.bare, "no-cluster", false, "leave it to you to make the cluster")
	up.files.flags(cmd)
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
			return exit.Errorf(exit.Usage, "without a cluster there is nobody to apply the files: leave out --no-cluster, or the files")
		}
		wanted, found := config.Decode(config.NewSet(docs...), config.Options{NoLints: true, Variables: up.files.vars, ToRun: true, Force: true})
		if found.HasErrors() {
			return &exit.Invalid{Found: found.Errors()}
		}
		for _, note := range up.options.Imitate(wanted) {
			a.Note("%s", note)
		}
	}
	s, err := lab.Up(ctx, up.options, func(step string) {
		if a.Output == console.Text {
			_ = a.Print("%s\n", step) // the lab matters more than a lost line
		}
	})
	if err != nil {
		return err
	}
	if len(docs) > 0 {
		own := *a
		own.Yes = true // the lab is new, so there is nothing to disturb
		return applyInLab(ctx, &own, s.Name, docs, &up.files)
	}
	return a.Show(s, func() string { return labText(s) })
}

// complete reads the flags.
func (u *labUp) complete(name string) (err error) {
	u.options.Name = name
	if !u.bare {
		u.options.Cluster = name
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
