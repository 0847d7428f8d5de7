package inspect

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"os"
	"path"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/configure"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/internal/plain"
)

// reportSummary is what "crm report" prints.
type reportSummary struct {
	File    string   `json:"file"`
	Nodes   []string `json:"nodes"`             // those that answered
	Missing []string `json:"missing,omitempty"` // what the archive lacks, and why
}

// Report is "crm report".
func Report(app *console.App) *cobra.Command {
	var nodes, hidden []string
	cmd := &cobra.Command{
		Use:   "report [FILE]",
		Short: "Collect logs, history and configuration of all nodes in one archive",
		Long: `Collect the status, the history, the configurations of the period, and each node's log and
view of the cluster in one .tar.gz; "-" is standard output. ssh is not needed. Nodes that do
not respond are reported and skipped. Without a daemon, only local data is collected.

Passwords, tokens, keys, webhook addresses and the nodes' secrets are masked. Values that are
not recognizable as secrets are not: add their names with --hide, and review the archive
before you share it.`,
		Example: "  crm report\n  crm report --since 22:00 --until 22:30 outage\n  crm report --node n1 --hide 'user*'",
		Args:    console.Takes(0, 1, "a file"),
	}
	period := console.PeriodFlags(cmd, "12h")
	cmd.Flags().StringSliceVarP(&nodes, "node", "n", nil, "collect only from these nodes")
	cmd.Flags().StringArrayVarP(&hidden, "hide", "p", nil, "also mask the values of names that match this shell pattern")
	_ = cmd.RegisterFlagCompletionFunc("node", app.CompleteNodes) // fails only for a flag that is not there
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		p, err := period()
		if err != nil {
			return err
		}
		patterns, err := configure.NamePatterns(hidden)
		if err != nil {
			return err
		}
		file := append(args, "holdfast-report-"+time.Now().UTC().Format("20060102-150405"))[0]
		return writeReport(cmd.Context(), app, file, api.ReportQuery{Period: p, Nodes: strings.Fields(strings.Join(nodes, " "))}, patterns)
	}
	return cmd
}

func writeReport(ctx context.Context, a *console.App, file string, q api.ReportQuery, hidden []string) error {
	if info, err := os.Stat(file); file != "-" && !strings.HasSuffix(file, "gz") && (err != nil || info.Mode().IsRegular() || info.IsDir()) {
		file = strings.TrimRight(file, "/") + ".tar.gz"
	}
	if file == "-" && a.Terminal {
		return exit.Errorf(exit.Usage, "cannot write an archive to a terminal: specify a file, or use a pipe")
	}
	if a.Terminal {
		a.Note("Collecting data from the nodes…")
	}
	c := &collector{app: a, query: q, files: map[string][]byte{}}
	if err := c.collect(ctx, hidden); err != nil {
		return err
	}
	archive, err := tarball(strings.TrimSuffix(strings.Replace(path.Base(file), ".tgz", "", 1), ".tar.gz"), c.files)
	if err != nil {
		return err
	}
	if a.Output != console.JSON || file == "-" {
		for _, gap := range c.missing {
			a.Note("%s", gap)
		}
	}
	if file == "-" {
		return a.PrintAsIs("%s", archive)
	}
	if err := a.WriteFile(file, archive, 0o600); err != nil {
		return err
	}
	return a.Show(reportSummary{file, c.answered, c.missing}, func() string {
		return fmt.Sprintf("Wrote %s, with the logs of %s.\n", file, plain.Count(len(c.answered), "node"))
	})
}

// tarball packs files into one folder.
func tarball(folder string, files map[string][]byte) ([]byte, error) {
	if strings.Trim(folder, "-.") == "" {
		folder = "holdfast-report"
	}
	var out bytes.Buffer
	packer := gzip.NewWriter(&out)
	w, now := tar.NewWriter(packer), time.Now().Truncate(time.Second) // tar rounds, and would warn of the future
	for _, name := range mapkeys.Sorted(files) {
		// Parts of a name come from other nodes, and must not lead out of the folder.
		head := &tar.Header{Name: folder + path.Clean("/"+name), Mode: 0o600, Size: int64(len(files[name])), ModTime: now}
		if err := w.WriteHeader(head); err != nil {
			return nil, err
		}
		if _, err := w.Write(files[name]); err != nil {
			return nil, err
		}
	}
	err := errors.Join(w.Close(), packer.Close())
	return out.Bytes(), err
}
