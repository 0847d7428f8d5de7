package configure

import (
	"cmp"
	"fmt"
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/examples"
	"github.com/holdfast-ha/holdfast/internal/lists"
)

// template is a configuration to start from.
type template struct {
	Name      string     `json:"name"`
	About     string     `json:"about"`
	Variables []variable `json:"variables,omitempty"`

	text    []byte
	options []option
}

// option is a part of a template that is left out unless its variable is set.
type option struct {
	variable string
	text     []byte
}

// variable is a value that a template leaves open.
type variable struct {
	Name    string `json:"name"`
	Default string `json:"default"`
	About   string `json:"about,omitempty"`
}

// New is "crm new".
func New(app *console.App) *cobra.Command {
	vars, name := map[string]string{}, ""
	cmd := &cobra.Command{
		Use:   "new [TEMPLATE [FILE]]",
		Short: "Create a configuration from a template",
		Long: `Write a configuration from a template to a file or to standard output. A comment at the top
lists what to prepare on the nodes; 'crm validate' then checks that the nodes are ready.
Without a name, list the templates and their variables.

All documents of a cluster share one namespace. The variables are therefore prefixed
with the file name (db_address in db.hcl), and a second database needs --name.`,
		Example: "  crm new\n  crm new postgres-replica db.hcl --var address=192.0.2.7/24",
		Args:    console.Takes(0, 2, "a template and a file"),
		ValidArgsFunction: func(_ *cobra.Command, args []string, _ string) ([]string, cobra.ShellCompDirective) {
			names := lists.Map(templates(), func(t template) string { return t.Name + "\t" + t.About })
			if len(args) > 0 {
				return nil, cobra.ShellCompDirectiveDefault
			}
			return names, cobra.ShellCompDirectiveNoFileComp
		},
		RunE: func(_ *cobra.Command, args []string) error {
			all := templates()
			if len(args) == 0 {
				return app.Show(all, func() string { return listTemplates(all) })
			}
			i := slices.IndexFunc(all, func(t template) bool { return t.Name == args[0] })
			if i < 0 {
				return exit.Errorf(exit.NoSuchObject, "there is no template %q: 'crm new' lists them", args[0])
			}
			return writeTemplate(app, all[i], strings.Join(args[1:], ""), name, vars)
		},
	}
	cmd.Flags().StringToStringVar(&vars, "var", nil, "set a template variable: NAME=VALUE")
	cmd.Flags().StringVar(&name, "name", "", "for a database template: the resource name to use instead of db, pg or redis")
	_ = cmd.RegisterFlagCompletionFunc("name", cobra.NoFileCompletions) // the flag exists
	return cmd
}

// writeTemplate writes a template to a file, or without one to standard output.
func writeTemplate(a *console.App, t template, file, name string, vars map[string]string) error {
	stem := strings.TrimSuffix(path.Base(cmp.Or(file, name, t.Name)), ".hcl")
	for _, v := range t.Variables { // it may be called as in the file
		if value, given := vars[variablePrefix(stem)+v.Name]; given && !slices.ContainsFunc(t.Variables, func(o variable) bool { return o.Name == variablePrefix(stem)+v.Name }) {
			delete(vars, variablePrefix(stem)+v.Name)
			vars[v.Name] = value
		}
	}
	text, err := t.with(vars)
	if err == nil && name != "" {
		text, err = t.renamed(text, name)
	}
	if err != nil {
		return exit.Errorf(exit.Usage, "%w", err)
	}
	text = string(config.Format([]byte(t.prefixed(text, stem))))
	if file == "" {
		return a.PrintAsIs("%s", text)
	}
	if err := a.WriteFile(file, []byte(text), 0o644); err != nil {
		return err
	}
	a.Note("wrote %s: read the comment at the top before you apply it", file)
	return nil
}

var (
	resourceName = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^[A-Za-z][A-Za-z0-9_]*$`) })
	notInAName   = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^[^A-Za-z]|[^A-Za-z0-9_-]`) })
	databaseName = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`\bdb(\b|_)`) }) // db, db_ip, db-serves
)

// renamed gives the resource db, and what is named after it, another name. The values of variables stay.
func (t template) renamed(text, name string) (string, error) {
	if !resourceName().MatchString(name) {
		return "", fmt.Errorf("--name %q: use letters, digits and _, and begin with a letter", name)
	}
	if t.Name == "redis" { // the word is also the agent, the package and the user
		var pairs []string
		for _, use := range []string{`"redis" "%s"`, `secret "%s"`, `secret("%s")`, "secrets/%s", "secret set %s", "[%s.", `"%s_ip"`} {
			pairs = append(pairs, fmt.Sprintf(use, "redis"), fmt.Sprintf(use, name))
		}
		return strings.NewReplacer(pairs...).Replace(text), nil
	}
	if t.Name == "postgres" {
		return strings.NewReplacer(`group "postgres"`, `group "`+name+`_group"`, `"pg"`, `"`+name+`"`, `"pg_disk"`, `"`+name+`_disk"`, `"pg_ip"`, `"`+name+`_ip"`).Replace(text), nil
	}
	if !strings.Contains(string(t.text), `" "db" {`) {
		return "", fmt.Errorf("--name renames the resource db, but the template %s has no such resource: edit the names in the generated file instead", t.Name)
	}
	if name != "db" { // each database has a password of its own
		text = strings.NewReplacer(`secret("replicator")`, `secret("db_replicator")`, `secret "replicator"`, `secret "db_replicator"`, "secrets/replicator", "secrets/db_replicator").Replace(text)
	}
	var b strings.Builder
	for line := range strings.Lines(text) {
		if !strings.HasPrefix(line, "variable ") {
			line = databaseName().ReplaceAllString(line, name+"${1}")
		}
		b.WriteString(line)
	}
	return b.String(), nil
}

func variablePrefix(document string) string {
	return notInAName().ReplaceAllString(document, "_") + "_"
}

// prefixed puts a document's name before each variable, so that two templates fit into one cluster.
func (t template) prefixed(text, document string) string {
	prefix := variablePrefix(document)
	names := lists.Map(t.Variables, func(v variable) string { return regexp.QuoteMeta(v.Name) })
	if names == nil {
		return text
	}
	uses := regexp.MustCompile(`(?m)(^variable "|\bvar\.)(` + strings.Join(names, "|") + `)\b`)
	return uses.ReplaceAllString(text, "${1}"+prefix+"${2}")
}

// leftOpen finds a template's variables, which stand in one line each.
var leftOpen = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`(?m)^variable "([^"]+)" +\{ default = (.+?) \}(?: +# (.*))?$`)
})

// templates are the examples: one file is called by its folder, each of several by its own name.
func templates() []template {
	paths, err := examples.Files.ReadDir(".")
	if err != nil {
		return nil // it is part of this program
	}
	var all []template
	for _, dir := range paths {
		files, _ := fs.Glob(examples.Files, dir.Name()+"/*.hcl")
		options, _ := fs.Glob(examples.Files, dir.Name()+"/*.option")
		for _, file := range files {
			text, _ := examples.Files.ReadFile(file)
			t := template{Name: dir.Name(), text: text}
			if own := strings.TrimSuffix(path.Base(file), ".hcl"); len(files) > 1 && own != dir.Name() {
				t.Name = own
			}
			t.About = firstSentence(string(text))
			for _, file := range options {
				part, _ := examples.Files.ReadFile(file)
				t.options, text = append(t.options, option{strings.TrimSuffix(path.Base(file), ".option"), part}), slices.Concat(text, part)
			}
			for _, m := range leftOpen().FindAllStringSubmatch(string(text), -1) {
				t.Variables = append(t.Variables, variable{Name: m[1], Default: strings.Trim(m[2], `"`), About: m[3]})
			}
			all = append(all, t)
		}
	}
	slices.SortFunc(all, func(a, b template) int { return strings.Compare(a.Name, b.Name) })
	return all
}

// firstSentence is that of the comment at the top.
func firstSentence(text string) string {
	var words []string
	for line := range strings.Lines(text) {
		comment, ok := strings.CutPrefix(line, "# ")
		if !ok {
			break
		}
		words = append(words, strings.Fields(comment)...)
	}
	for i, w := range words {
		if strings.HasSuffix(w, ".") || strings.HasSuffix(w, ":") {
			return strings.TrimRight(strings.Join(words[:i+1], " "), ".:")
		}
	}
	return strings.Join(words, " ")
}

// with is the template's text with some values in place of its own.
func (t template) with(vars map[string]string) (string, error) {
	for _, o := range t.options {
		if vars[o.variable] != "" {
			t.text = slices.Concat(t.text, []byte("\n"), o.text)
		}
	}
	set, err := config.FixVariables(config.Set{Documents: []config.Document{{Name: t.Name + ".hcl", Text: t.text}}}, vars)
	if err != nil {
		return "", err
	}
	return string(set.Documents[0].Text), nil
}

func listTemplates(all []template) string {
	var b strings.Builder
	for _, t := range all {
		b.WriteString(t.Name + "\n    " + t.About + "\n")
		for _, v := range t.Variables {
			b.WriteString("    --var " + v.Name + "=" + v.Default)
			if v.About != "" {
				b.WriteString("  " + v.About)
			}
			b.WriteString("\n")
		}
	}
	return b.String()
}
