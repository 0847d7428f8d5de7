package configure

import (
	"cmp"
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/file"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/filetree"
	"github.com/holdfast-ha/holdfast/internal/bytesize"
)

// attach adds the sources of a document's file blocks, which lie beside its origin. They are taken byte for byte.
func attach(doc config.Document, origin string) (config.Document, error) {
	return config.AttachSources(doc, func(source string) (config.Attachment, error) {
		if !filepath.IsAbs(source) {
			source = filepath.Join(filepath.Dir(origin), source)
		}
		if info, err := os.Stat(source); err == nil && info.IsDir() {
			entries, err := filetree.Entries(source)
			if err != nil { // not wrapped: a file that has vanished must not look like a missing source
				return config.Attachment{}, exit.Errorf(exit.Data, "%s: %v", source, err)
			}
			return config.Attachment{Directory: true, Entries: entries}, nil
		}
		content, err := console.ReadFile(source)
		if len(content) > file.MaxSize {
			return config.Attachment{}, exit.Errorf(exit.Data, "%s is larger than %s; use 'crm cp' for such files", source, bytesize.Text(file.MaxSize))
		}
		return config.Attachment{Content: content}, err
	})
}

// filesLimit ends the wait for a node whose disk hangs. It is twice the limit of a "then" command.
const filesLimit = 10 * time.Minute

// tellFiles waits until the nodes have the files that a commit has changed, and fails if one has not.
func tellFiles(ctx context.Context, a *console.App, plan *api.Plan, version int64) (failed error) {
	if a.NoWait || !slices.ContainsFunc(plan.Changes, func(c config.Change) bool { return c.Kind == "file" && c.Sign != config.Removed }) {
		return nil
	}
	unfinished := func(f apitypes.File) bool {
		return f.Version == version && slices.ContainsFunc(f.Nodes, func(c apitypes.Copy) bool { return c.Unfinished })
	}
	deadline := time.Now().Add(cmp.Or(time.Duration(a.Wait), filesLimit))
	all, err := a.API().Files(ctx)
	for slices.ContainsFunc(all, unfinished) && time.Now().Before(deadline) {
		a.Note("  waiting for the nodes to finish updating their files")
		all, err = a.API().Files(ctx) // a busy node answers when it has finished, or after 15 s
	}
	for _, f := range all {
		if f.Version != version {
			continue
		}
		if a.Note("  file %s  %s", f.Path, strings.Join(apitypes.FoldCopies(f.Nodes), "; ")); slices.ContainsFunc(f.Nodes, apitypes.Copy.Faulty) {
			failed = exit.Errorf(exit.Failure, "the configuration was applied, but some of its files have problems: see 'crm file status'")
		}
	}
	return cmp.Or(err, failed)
}

// takesSecrets adds the flag --secret to a command.
func takesSecrets(a *console.App, cmd *cobra.Command) {
	pairs, run := cmd.Flags().StringArray("secret", nil, "set a secret from a file, in the same commit: `NAME=FILE`"), cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) (err error) {
		a.Secrets = map[string][]byte{}
		defer func() { a.Secrets = nil }()
		for _, pair := range *pairs {
			name, path, ok := strings.Cut(pair, "=")
			if !ok || a.Draft != nil {
				return exit.Errorf(exit.Usage, "--secret takes NAME=FILE, and cannot be used in a draft")
			}
			if a.Secrets[name], err = console.ReadFile(path); err != nil {
				return err
			}
		}
		return run(cmd, args)
	}
}
