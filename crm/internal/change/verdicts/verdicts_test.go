package verdicts

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"text/tabwriter"

	"github.com/rogpeppe/go-internal/txtar"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/golden"
)

// TestVerdicts logs all answers in full: -v shows why a cell is as it is.
func TestVerdicts(t *testing.T) {
	home := t.TempDir()
	t.Setenv("XDG_CONFIG_HOME", home)
	if err := os.Mkdir(filepath.Join(home, "holdfast"), 0o700); err != nil {
		t.Fatal(err)
	}
	// Nobody carries the commands out. Unlike --no-wait, this preference leaves the checks as they are.
	if err := os.WriteFile(filepath.Join(home, "holdfast", "options"), []byte("wait = no\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	golden.Archives(t, "testdata/*.txt", func(t *testing.T, a *txtar.Archive) {
		f := &fixture{archive: a, dir: t.TempDir()}
		prepared := f.prepare(t)
		tables := make([]string, len(a.Files))
		t.Run("hazard", func(t *testing.T) {
			for i, file := range a.Files {
				if name, ok := strings.CutPrefix(file.Name, "hazard "); ok {
					t.Run(name, func(t *testing.T) {
						t.Parallel()
						tables[i] = f.table(t, name, prepared)
					})
				}
			}
		})
		a.Files[len(a.Files)-1] = txtar.File{Name: "verdicts", Data: []byte(strings.Join(tables, ""))}
	})
}

// fixture is one file of testdata.
type fixture struct {
	archive *txtar.Archive
	dir     string
	sockets atomic.Int64
}

func (f *fixture) section(name string) (lines []string) {
	for _, file := range f.archive.Files {
		if file.Name == name {
			lines = strings.FieldsFunc(string(file.Data), func(r rune) bool { return r == '\n' })
		}
	}
	return lines
}

// variant is a text of the configuration. Without a name it is the plain one.
func (f *fixture) variant(name string) string {
	var text strings.Builder
	for _, line := range f.section("cluster.hcl") {
		if !slices.Contains(strings.Fields(line), "#-"+name) {
			text.WriteString(strings.TrimPrefix(strings.TrimSpace(line), "#"+name+" ") + "\n")
		}
	}
	return text.String()
}

// command is a row of the table, with the world in which it is given.
type command struct {
	line  string
	words []string
	world world
}

func (f *fixture) prepare(t *testing.T) (out []command) {
	c := newCluster(world{state: state.New(), versions: map[string]int64{}})
	for i, name := range []string{"n1", "n2", "n3"} {
		c.apply(state.Command{By: name, Join: &state.Join{Node: name, Boot: uint64(i + 1), Incarnation: 1}})
	}
	for _, line := range f.section("commands") {
		if _, name, ok := strings.Cut(line, "rollback "); ok {
			if status, body := f.post(t, c, []string{"apply", name}, true); status != http.StatusOK {
				t.Fatalf("%s: %s", name, body)
			}
			c.versions[name] = c.State().Config.Version
		}
	}
	healthy := f.after(t, c.world, f.section("given"))
	for _, line := range f.section("commands") {
		steps := strings.Split(line, ";")
		last := len(steps) - 1
		out = append(out, command{strings.TrimSpace(steps[last]), strings.Fields(steps[last]), f.after(t, healthy, steps[:last])})
	}
	return out
}

// table has the verdicts on all commands under one hazard.
func (f *fixture) table(t *testing.T, hazard string, commands []command) string {
	var text strings.Builder
	rows := tabwriter.NewWriter(&text, 0, 0, 2, ' ', 0)
	fmt.Fprintf(rows, "\n%s\tHTTP\tHTTP, force\tcrm\tcrm -y\tcrm -y -F\n", strings.ToUpper(hazard))
	worlds := map[*state.State]world{} // most commands need no preparation, and share one
	for _, c := range commands {
		w, known := worlds[c.world.state]
		if !known {
			w = f.after(t, c.world, f.section("hazard "+hazard))
			worlds[c.world.state] = w
		}
		plain := f.inShell(t, w, c.words)
		yes := plain
		if strings.HasPrefix(plain, asks) {
			yes = f.inShell(t, w, c.words, "-y")
		}
		fmt.Fprintf(rows, "%s\t%s\t%s\t%s\t%s\t%s\n", c.line, f.overHTTP(t, w, c.words, false), f.overHTTP(t, w, c.words, true), plain, yes, f.inShell(t, w, c.words, "-y", "-F"))
	}
	if err := rows.Flush(); err != nil {
		t.Fatal(err)
	}
	return text.String()
}
