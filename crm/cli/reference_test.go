package cli

import (
	"maps"
	"slices"
	"strings"
	"testing"
	texttemplate "text/template"

	"github.com/spf13/pflag"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/registry"
	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/daemon"
	"github.com/holdfast-ha/holdfast/fencing"
	"github.com/holdfast-ha/holdfast/fencing/agent"
	"github.com/holdfast-ha/holdfast/fencing/builtin"
	"github.com/holdfast-ha/holdfast/internal/golden"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// These tests keep three pages of docs/reference current. "make docs" rewrites the pages.

func TestReferenceOfAgents(t *testing.T) {
	var all []*agents.Metadata
	for _, name := range append(registry.BuiltInNames(), "systemd") {
		m := daemonMetadata(t, name)
		if m.Offers(agents.Promote) != policy.Promotable(agents.BuiltIn, name) {
			t.Errorf("policy.Promotable disagrees with the metadata of %s", name)
		}
		all = append(all, m)
	}
	referencePage(t, "agents", all)
}

func TestReferenceOfFenceDevices(t *testing.T) {
	var all []*agents.Metadata
	for _, name := range slices.Sorted(maps.Keys(builtin.New(agent.Runner{}).Devices)) {
		all = append(all, daemonMetadata(t, "stonith:"+name))
	}
	defaults, _ := fencing.Device{}.Settings()
	var actions []string
	for _, a := range mapkeys.Sorted(defaults.Calls) {
		actions = append(actions, string(a))
	}
	referencePage(t, "fence-devices", map[string]any{
		"Devices": all, "Defaults": defaults, "Actions": actions, "Retries": defaults.Calls[fencing.Off].Tries - 1,
	})
}

func TestReferenceOfCommands(t *testing.T) {
	for _, name := range []string{"SOCKET", "STATE", "RUN", "LOG", "LAB"} {
		t.Setenv("HOLDFAST_"+name, "") // these change the defaults of flags
	}
	var codes [][]string
	for code := range strings.SplitSeq(strings.TrimSuffix(exitCodes, "."), "; ") {
		codes = append(codes, strings.SplitN(code, " ", 2))
	}
	referencePage(t, "commands", map[string]any{"Root": newRoot(testApp()), "Output": outputText, "ExitCodes": codes})
}

// daemonMetadata asks the daemon's own set of agents, and so fails for one that the daemon does not construct.
func daemonMetadata(t *testing.T, name string) *agents.Metadata {
	t.Helper()
	cfg := daemon.DefaultConfig()
	cfg.RunDir = t.TempDir()
	local, err := daemon.Agents(cfg)
	if err != nil {
		t.Fatal(err)
	}
	defer local.Close()
	m, err := api.NewCatalog(local).Describe(name)
	if err != nil {
		t.Fatalf("%s: %v (see newAgentSet in crm/daemon)", name, err)
	}
	m.Name = strings.TrimPrefix(name, "stonith:")
	return m
}

func referencePage(t *testing.T, name string, data any) {
	t.Helper()
	templates := texttemplate.New("").Option("missingkey=error").Funcs(texttemplate.FuncMap{
		"code":    func(names []string) string { return "`" + strings.Join(names, "`, `") + "`" },
		"cell":    func(s string) string { return markdownEscaper.Replace(strings.Join(strings.Fields(s), " ")) },
		"outdent": func(s string) string { return strings.ReplaceAll("\n"+s, "\n  ", "\n")[1:] },
		"prose":   markdownProse,
		"flags":   flagRows,
	})
	var b strings.Builder
	if err := texttemplate.Must(templates.ParseGlob("testdata/reference/*.tmpl")).ExecuteTemplate(&b, name+".tmpl", data); err != nil {
		t.Fatal(err)
	}
	golden.File(t, "../../docs/reference/"+name+".md", b.String())
}

var markdownEscaper = strings.NewReplacer(`\`, `\\`, "|", `\|`, "<", `\<`, "*", `\*`)

// markdownProse converts help text. A paragraph with indented lines keeps its layout.
func markdownProse(text string) string {
	paragraphs := strings.Split(strings.Trim(text, "\n"), "\n\n")
	for i, p := range paragraphs {
		if strings.Contains("\n"+p, "\n ") {
			paragraphs[i] = "```text\n" + p + "\n```"
		} else {
			paragraphs[i] = markdownEscaper.Replace(p)
		}
	}
	return strings.Join(paragraphs, "\n\n")
}

type flagRow struct{ Name, Usage string }

// flagRows lists the visible flags, with their defaults unless these are empty.
func flagRows(flags *pflag.FlagSet) (rows []flagRow) {
	flags.VisitAll(func(f *pflag.Flag) {
		if f.Hidden || f.Name == "help" {
			return
		}
		row := flagRow{"--" + f.Name, f.Usage}
		if f.Shorthand != "" {
			row.Name = "-" + f.Shorthand + ", " + row.Name
		}
		if f.NoOptDefVal == "" {
			row.Name += " VALUE"
		}
		if !slices.Contains([]string{"", "0", "0s", "false", "[]"}, f.DefValue) {
			row.Usage += " (default `" + f.DefValue + "`)"
		}
		rows = append(rows, row)
	})
	return rows
}
