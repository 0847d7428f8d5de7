package try

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/configure"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/internal/lab"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
)

// labFiles are configuration files for a lab.
type labFiles struct {
	vars map[string]string
	asIs bool // with their own fence devices
}

func (f *labFiles) flags(cmd *cobra.Command) {
	cmd.Flags().StringToStringVar(&f.vars, "var", nil, "values of variable blocks: NAME=VALUE")
	cmd.Flags().BoolVar(&f.asIs, "own-fencing", false, "use the files' fence devices instead of the lab's power switch")
}

func newLabApply(app *console.App, name *string) *cobra.Command {
	files := &labFiles{}
	cmd := &cobra.Command{
		Use:   "apply FILE…",
		Short: "Put configuration files into force in a lab's cluster",
		Long: `Put configuration files into force in a lab's cluster: they are copied to a host, into
/root, and 'crm apply' reads them there. Where they have fence devices, the lab's
power switch takes their place: the hosts have no management boards.`,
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
	return cmd
}

// applyInLab runs 'crm apply' on a node that can change something.
func applyInLab(ctx context.Context, a *console.App, name string, docs []config.Document, files *labFiles) error {
	c, err := lab.NewClient(name)
	if err != nil {
		return err
	}
	defer c.Close()
	h, err := c.Node(ctx)
	if err != nil {
		return err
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
				a.Note("%s: the lab's power switch is in the place of %s", d.Name, strings.Join(swapped, ", "))
			}
		}
		if err := lab.Write(h.Init, lab.Home+"/"+d.Name, d.Text); err != nil {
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
