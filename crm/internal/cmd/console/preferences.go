package console

import (
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
)

// Editor is the command line of the person's editor.
func (a *App) Editor() []string {
	for _, command := range []string{a.preferred["editor"], os.Getenv("VISUAL"), os.Getenv("EDITOR")} {
		if words := strings.Fields(command); len(words) > 0 {
			return words
		}
	}
	return []string{"vi"}
}

// preference is one choice that a user can keep.
type preference struct {
	name, values, about string
	valid               func(string) bool
}

func preferences() []preference {
	oneOf := func(words ...string) func(string) bool {
		return func(s string) bool { return slices.Contains(words, s) }
	}
	command := func(s string) bool { return strings.TrimSpace(s) != "" && !strings.ContainsAny(s, "\r\n") }
	return []preference{
		{"editor", "COMMAND", "the editor for 'crm configure edit'; overrides VISUAL and EDITOR", command},
		{"output", "color|plain|color-always", "whether output is colored; color applies only to terminals", oneOf("color", "plain", "color-always")},
		{"pager", "COMMAND", "the program that shows configurations and logs on a terminal", command},
		{"wait", "yes|no|DURATION", "whether, or for how long, a command waits for its change to take effect", func(s string) bool {
			return s == "yes" || s == "no" || new(WaitTime).Set(s) == nil
		}},
	}
}

// checkPreference returns the name without the section that crmsh puts before it.
func checkPreference(name string, value ...string) (string, error) {
	name = strings.TrimPrefix(name, "core.")
	for _, p := range preferences() {
		if p.name == name && len(value) > 0 && !p.valid(value[0]) {
			return "", exit.Errorf(exit.Usage, "%s must be %s, not %q", name, p.values, value[0])
		} else if p.name == name {
			return name, nil
		}
	}
	return "", exit.Errorf(exit.Usage, "there is no preference %q: use editor, output, pager or wait (for cluster options: crm configure property)", name)
}

// preferencesFile is "" for a user without a home.
func preferencesFile() string {
	dir, err := os.UserConfigDir()
	if err != nil {
		return ""
	}
	return filepath.Join(dir, "holdfast", "options")
}

// UsePreferences reads the user's file once, and sets the defaults of the global flags. A wrong
// line is named and skipped: it must not keep anybody from the cluster.
func (a *App) UsePreferences() {
	if a.preferred == nil {
		a.preferred = map[string]string{}
		text, _ := ReadFile(preferencesFile()) // most users have none
		for i, line := range strings.Split(string(AsWritten(text)), "\n") {
			name, value, _ := strings.Cut(line, "=")
			if name, value = strings.ToLower(strings.TrimSpace(name)), preferenceValue(value); name == "" || name[0] == '#' {
				continue
			}
			if name, err := checkPreference(name, value); err != nil {
				a.Note("%s:%d is ignored: %v", preferencesFile(), i+1, err)
			} else {
				a.preferred[name] = value
			}
		}
	}
	if output := a.preferred["output"]; output == "plain" || output == "color-always" {
		a.Color, a.ErrColor = output != "plain", output != "plain"
	}
}

// preferenceValue is a value of the file without its quotes, or without a comment behind it.
func preferenceValue(text string) string {
	text = strings.TrimSpace(text)
	if quoted, err := strconv.QuotedPrefix(text); err == nil {
		text, _ = strconv.Unquote(quoted) // QuotedPrefix has checked it
		return text
	}
	text, _, _ = strings.Cut(text, " #")
	return strings.TrimSpace(text)
}

// useWaitPreference applies to a command that has neither -w nor --no-wait.
func (a *App) useWaitPreference(root *cobra.Command) {
	if f := root.PersistentFlags(); a.InShell && a.waitGiven || f.Changed("wait") || f.Changed("no-wait") {
		if !a.waitGiven && f.Changed("wait") && !f.Changed("no-wait") {
			a.NoWait = false // a command that reads its own flags comes here twice
		}
		a.waitGiven = true
	} else if wait := a.preferred["wait"]; wait != "" {
		a.NoWait, a.Wait = wait == "no", 0
		_ = a.Wait.Set(wait) // "yes" and "no" leave it without limit
	}
}

func (a *App) savePreferences() error {
	file, text := preferencesFile(), ""
	for _, name := range mapkeys.Sorted(a.preferred) {
		text += name + " = " + strconv.Quote(a.preferred[name]) + "\n"
	}
	var err error
	switch {
	case file == "":
		err = errors.New("neither HOME nor XDG_CONFIG_HOME is set")
	case text == "":
		if err = os.Remove(file); errors.Is(err, fs.ErrNotExist) {
			err = nil
		}
	default:
		if err = os.MkdirAll(filepath.Dir(file), 0o700); err == nil {
			err = replaceFile(file, whole([]byte(text)), 0o600)
		}
	}
	if err != nil {
		return exit.Errorf(exit.CannotCreate, "saving the preferences: %w", err)
	}
	return nil
}

func (a *App) prefer(name, value string) error {
	name, err := checkPreference(name, value)
	if err != nil {
		return err
	}
	if a.preferred[name] = value; a.InShell {
		return nil
	}
	return a.savePreferences()
}

// Options is "crm options".
func Options(app *App) *cobra.Command {
	cmd := Noun("options", "Set your own preferences for this program", newOptionsShow(app), &cobra.Command{
		Use: "set NAME VALUE", Short: "Set a preference", Example: "  crm options set editor nano", Args: Takes(2, 2, "a name and a value"),
		RunE: func(_ *cobra.Command, args []string) error { return app.prefer(args[0], args[1]) },
	}, &cobra.Command{
		Use: "save", Short: "Save the preferences of this shell", Example: "  options save", Args: NoArguments,
		RunE: func(*cobra.Command, []string) error { return app.savePreferences() },
	}, &cobra.Command{
		Use: "reset", Short: "Reset all preferences, including saved ones", Example: "  crm options reset", Args: NoArguments,
		RunE: func(*cobra.Command, []string) error { clear(app.preferred); return app.savePreferences() },
	})
	cmd.Long = `Set your own preferences for this program. On the command line they are saved in
~/.config/holdfast/options; in the shell and in batch files they last until exit, unless
you type 'save'. Flags take precedence. Cluster options are set by 'crm configure property'.`
	for _, p := range preferences() {
		sub := &cobra.Command{
			Use: p.name + " " + p.values, Short: "Set " + p.about, Args: Takes(1, 1, p.values),
			Example: "  crm options " + p.name + " " + map[string]string{"editor": "nano", "output": "plain", "pager": "'less -RF'", "wait": "2m"}[p.name],
			RunE:    func(_ *cobra.Command, args []string) error { return app.prefer(p.name, args[0]) },
		}
		sub.ValidArgs = slices.DeleteFunc(strings.Split(p.values, "|"), func(s string) bool { return s == strings.ToUpper(s) })
		cmd.AddCommand(sub)
	}
	return cmd
}

func newOptionsShow(app *App) *cobra.Command {
	return &cobra.Command{
		Use:     "show [NAME|all]",
		Short:   "Show the preferences",
		Example: "  crm options show\n  crm options show editor",
		Args:    Takes(0, 1, "a name"),
		RunE: func(_ *cobra.Command, args []string) error {
			values := map[string]string{"editor": strings.Join(app.Editor(), " "), "output": "color", "pager": "", "wait": "yes"}
			maps.Copy(values, app.preferred)
			if len(args) > 0 && args[0] != "all" {
				name, err := checkPreference(args[0])
				if err != nil {
					return err
				}
				values = map[string]string{name: values[name]}
			}
			var rows [][]string
			for _, name := range mapkeys.Sorted(values) {
				rows = append(rows, []string{name, values[name]})
			}
			return app.Show(values, func() string { return Table(rows) })
		},
	}
}
