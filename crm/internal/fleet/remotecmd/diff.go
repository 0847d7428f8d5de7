package remotecmd

import (
	"context"
	"crypto/sha256"
	"fmt"
	"hash"
	"path/filepath"
	"slices"
	"strings"

	"github.com/rogpeppe/go-internal/diff"
	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/remoteexec"
)

// comparing is "crm diff" with its flags.
type comparing struct {
	where
	checksum bool
}

// Diff is "crm diff".
func Diff(app *console.App) *cobra.Command {
	c := &comparing{}
	cmd := &cobra.Command{
		Use: "diff PATH", Short: "Compare a file between nodes",
		Long: `Compare a file between nodes, using the most common content as the reference.
For binary files and files larger than 1MiB, only checksums are compared. The exit
code is 1 if the file differs or is missing on any node.`,
		Example: "  crm diff /etc/sysctl.conf\n  crm diff /usr/local/bin/crm --on @voters",
		Args:    console.Takes(1, 1, "the path of a file"),
		RunE:    func(cmd *cobra.Command, args []string) error { return c.compare(cmd.Context(), app, args[0]) },
	}
	c.addFlags(app, cmd, " (default @all)")
	c.addChecksum(cmd)
	return cmd
}

func (c *comparing) addChecksum(cmd *cobra.Command) {
	cmd.Flags().BoolVar(&c.checksum, "checksum", false, "show checksums instead of differing lines")
}

func (c *comparing) compare(ctx context.Context, app *console.App, path string) error {
	path, err := filepath.Abs(path)
	if err != nil {
		return console.FileError(err)
	}
	s, sums := newSession(app), map[string]hash.Hash{}
	keep := s.take
	s.take = func(p remoteexec.Progress) {
		for _, node := range p.Nodes {
			sums[node] = sha256.New()
		}
		if sum := sums[p.Node]; sum != nil {
			sum.Write(p.Stdout)
		}
		if len(s.stdout[p.Node]) <= remoteexec.MaxOutput {
			keep(p)
		}
	}
	all, err := s.follow(ctx, func() (remoteexec.Outcomes, error) {
		return app.API().FetchFile(ctx, remoteexec.Get{Order: c.order(), Path: path}, s.tell)
	})
	if err != nil {
		return err
	}
	noText := func(a answer) bool { return len(a.Stdout) > remoteexec.MaxOutput || strings.Contains(a.Stdout, "\x00") }
	bySum := c.checksum || slices.ContainsFunc(all, noText)
	for i, a := range all {
		if a.Result == remoteexec.OK {
			all[i].Sum = fmt.Sprintf("%x", sums[a.Node].Sum(nil))
		}
		if bySum || a.Result != remoteexec.OK {
			all[i].Stdout = ""
		}
	}
	rows := differences(all, false)
	if bySum {
		rows = all.folded("")
	}
	if err := all.show(app, rows); err != nil || len(rows) == 1 {
		return err
	}
	return &exit.Error{Code: exit.Failure}
}

// differences has a row for the most common answer, in full or in a word, and rows for how the others differ from it.
func differences(all answers, full bool) []row {
	rows, groups := all.folded("ok"), all.groups()
	output := func(g group) []byte { return []byte(g.Stdout + g.Stderr) }
	for i, g := range groups {
		switch {
		case i == 0 && !full && g.Result == remoteexec.OK:
			rows[0].lines = []string{"equal"}
			if len(g.nodes) == 1 && len(groups) > 1 {
				rows[0].lines = []string{"reference copy"}
			}
		case i > 0 && (g.Result == remoteexec.OK || len(output(g)) > 0):
			changes := visibleLines(string(diff.Diff("", output(groups[0]), "", output(g))))
			const heading = 3 // lines that name the two texts
			if len(changes) > heading {
				g.Stdout, g.Stderr, g.Sum = "", "", ""
				rows[i].lines = append(g.lines(), changes[heading:]...)
			}
		}
	}
	return rows
}
