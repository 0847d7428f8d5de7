package configure

import (
	"bytes"
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
)

func newConfigureEdit(app *console.App) *cobra.Command {
	return &cobra.Command{
		Use:   "edit [NAME…]",
		Short: "Edit the configuration or selected objects in a text editor",
		Long: `Edit the configuration, or the blocks of some objects, in the editor set by
VISUAL or EDITOR (default: vi). If there are errors, they are shown and the editor
reopens with your text. A line "# ---- NAME.hcl" begins a document.`,
		Example:           "  crm configure edit\n  crm configure edit web",
		ValidArgsFunction: app.CompleteObjects,
		RunE: func(cmd *cobra.Command, args []string) error {
			if words := app.Editor(); !(app.Interactive && app.Terminal) && slices.Contains(onTerminals, filepath.Base(words[0])) {
				return exit.Errorf(exit.Usage, "%s needs a terminal: use 'crm configure save FILE', change the file, then 'crm apply FILE'", words[0])
			}
			mine := ""
			err := EditConfig(cmd.Context(), app, "edit "+strings.Join(args, " "), func(set config.Set) (out config.Set, notes []string, err error) {
				out, mine, err = editLoop(cmd.Context(), app, set, args)
				return out, nil, err
			})
			if refused := (*api.Error)(nil); mine != "" && errors.As(err, &refused) { // as when somebody else was quicker
				keepText(app, mine)
			}
			return err
		},
	}
}

// keepText saves an edited text that the cluster has refused, so that the work is not lost.
func keepText(a *console.App, text string) {
	f, err := os.CreateTemp("", "crm-edit-*.hcl")
	if err != nil {
		return
	}
	_, err = f.WriteString(text)
	if errors.Join(err, f.Close()) == nil {
		a.Note("your edits are saved in %s", f.Name())
	}
}

// onTerminals are editors that hang without a terminal. Any other may be a script.
var onTerminals = []string{"vi", "vim", "nvim", "vim.tiny", "vim.basic", "nano", "pico", "emacs", "mcedit", "joe", "jed", "micro", "hx", "kak", "editor", "sensible-editor"}

// editLoop opens the editor until what comes back is valid, or is given up. It also returns the text
// that was changed.
func editLoop(ctx context.Context, a *console.App, set config.Set, names []string) (config.Set, string, error) {
	original, err := editable(set, names)
	if err != nil {
		return set, "", err
	}
	text := original
	for {
		changed, err := inEditor(ctx, a, text)
		if err != nil || changed == original {
			return set, "", err
		}
		out, err := edited(set, names, changed)
		if err == nil {
			var v *api.Verdict
			if v, err = a.API().Validate(ctx, api.Candidate{Documents: api.Documents(out), CheckOptions: api.CheckOptions{Force: a.Force, Unasked: true}}); err != nil {
				return set, changed, err
			}
			if v.OK {
				return out, changed, nil
			}
			a.PrintDiagnostics(v.Diagnostics.Errors())
		} else {
			a.PrintError(err.Error())
		}
		if !a.Interactive { // an editor that is a script would write the same again, for ever
			return set, "", exit.Errorf(exit.Config, "the configuration was not changed")
		}
		if err := a.Confirm("", "Edit again?"); err != nil {
			return set, "", exit.Errorf(exit.Config, "the configuration was not changed")
		}
		text = changed
	}
}

// editable is what the editor shows: blocks, or all documents.
func editable(set config.Set, names []string) (string, error) {
	if len(names) == 0 {
		return JoinDocuments(set.Documents), nil
	}
	var texts []string
	for _, name := range names {
		_, text, err := config.Source(set, name)
		if err != nil {
			return "", exit.Errorf(exit.NoSuchObject, "%w", err)
		}
		texts = append(texts, titleOf(name)+"\n"+text)
	}
	return strings.Join(texts, "\n"), nil
}

// titleOf is the heading of an object in an editor's file.
func titleOf(name string) string { return "# ---- " + name }

// edited puts what came back where it was.
func edited(set config.Set, names []string, text string) (config.Set, error) {
	if len(names) > 0 {
		return editedBlocks(set, names, text)
	}
	if docs, ok := splitDocuments(text); ok {
		return config.NewSet(docs...), nil
	}
	switch {
	case strings.TrimSpace(text) == "":
		return config.NewSet(), nil
	case slices.ContainsFunc(strings.Split(text, "\n"), headingLine().MatchString):
		return set, errors.New("there is text before the first heading (# ---- NAME.hcl)")
	}
	return set.With(config.Document{Name: "cluster.hcl", Text: []byte(text)}), nil
}

func editedBlocks(set config.Set, names []string, text string) (config.Set, error) {
	parts := map[string]string{}
	name := ""
	for line := range strings.Lines(text) {
		if i := slices.IndexFunc(names, func(n string) bool { return titleOf(n) == strings.TrimSpace(line) }); i >= 0 {
			name = names[i]
			continue
		}
		parts[name] += line
	}
	if strings.TrimSpace(parts[""]) != "" {
		return set, errors.New("there is text before the first heading (" + titleOf(names[0]) + ")")
	}
	for _, n := range names {
		var err error
		if strings.TrimSpace(parts[n]) == "" {
			return set, errors.New("the block of " + n + " is missing from the edited text: to delete it, use 'delete'")
		}
		if set, err = config.ReplaceBlock(set, n, parts[n]); err != nil {
			return set, err
		}
	}
	return set, nil
}

// inEditor lets a person change a text.
func inEditor(ctx context.Context, a *console.App, text string) (string, error) {
	dir, err := os.MkdirTemp("", "crm-edit-")
	if err != nil {
		return "", exit.Errorf(exit.CannotCreate, "%w", err)
	}
	defer os.RemoveAll(dir)
	file := filepath.Join(dir, "edit.hcl")
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		return "", exit.Errorf(exit.CannotCreate, "%w", err)
	}
	words := a.Editor()
	run := exec.CommandContext(ctx, words[0], append(words[1:], file)...)
	run.Stdin, run.Stdout, run.Stderr = a.In, a.Out, a.Err
	if err := run.Run(); err != nil {
		return "", exit.Errorf(exit.Unavailable, "the editor %s failed: %w (set EDITOR to use a different editor)", words[0], err)
	}
	out, err := console.ReadFile(file)
	return string(out), err
}

func newConfigureFilter(app *console.App) *cobra.Command {
	return &cobra.Command{
		Use:   "filter COMMAND [NAME…]",
		Short: "Edit the configuration or selected objects with a filter command",
		Long: `Pipe the configuration, or the blocks of some objects, through a shell command, and use
its output. The text is the HCL that 'crm configure edit' shows. Nothing changes if
the command fails or prints nothing.`,
		Example: "  crm configure filter \"sed s/192.0.2./198.51.100./\"\n  crm configure filter \"sed s/10s/30s/\" web db",
		Args:    console.Takes(1, -1, "a command"),
		ValidArgsFunction: func(cmd *cobra.Command, args []string, prefix string) ([]string, cobra.ShellCompDirective) {
			if len(args) == 0 {
				return nil, console.WordsOnly
			}
			return app.CompleteObjects(cmd, args, prefix)
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			// The command stays out of the history: it may hold a password, in any form.
			return EditConfig(cmd.Context(), app, strings.Join(append([]string{"filter"}, args[1:]...), " "), func(set config.Set) (config.Set, []string, error) {
				out, err := filtered(cmd.Context(), app, set, args[0], args[1:])
				return out, nil, err
			})
		},
	}
}

func filtered(ctx context.Context, a *console.App, set config.Set, command string, names []string) (config.Set, error) {
	text, err := editable(set, names)
	if err != nil {
		return set, err
	}
	run := exec.CommandContext(ctx, "/bin/sh", "-c", command)
	run.Stdin, run.Stderr = strings.NewReader(text), a.Err
	pipe, err := run.StdoutPipe()
	if err == nil {
		err = run.Start()
	}
	if err != nil {
		return set, exit.Errorf(exit.Unavailable, "the filter: %w", err)
	}
	out, tooMuch := console.Bounded(pipe, "the output of the filter")
	_ = pipe.Close() // ends a filter that prints without end
	switch err := run.Wait(); {
	case tooMuch != nil:
		return set, tooMuch
	case err != nil:
		return set, exit.Errorf(exit.Failure, "the filter failed (%w), and nothing was changed", err)
	case string(out) == text:
		return set, nil
	case len(bytes.TrimSpace(out)) == 0:
		return set, exit.Errorf(exit.Data, "the filter printed nothing, and nothing was changed")
	case len(names) == 0 && len(set.Documents) > 0 && !slices.ContainsFunc(strings.Split(string(out), "\n"), headingLine().MatchString):
		return set, exit.Errorf(exit.Data, "the filter must keep the lines \"# ---- NAME.hcl\", which name the documents; nothing was changed")
	}
	return edited(set, names, string(out))
}
