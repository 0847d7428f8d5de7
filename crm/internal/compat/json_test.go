package compat

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/cli"
	"github.com/holdfast-ha/holdfast/crm/hosts"
	"github.com/holdfast-ha/holdfast/crm/internal/jobs/runner"
	"github.com/holdfast-ha/holdfast/internal/testenv"
)

var (
	record  = flag.String("record", "", "write json.txt of this release")
	program = flag.String("program", "", "with -record: the release's program, called crm")
)

func TestMain(m *testing.M) {
	crm := func() { os.Exit(cli.Main(os.Args, os.Stdin, os.Stdout, os.Stderr)) }
	testscript.Main(m, map[string]func(){"crm": crm, runner.SupervisorName: crm})
}

// TestReleasedJSON runs a session on a cluster of one node. What its commands print and its routes
// answer must have each member that it had in a release, with the same type.
func TestReleasedJSON(t *testing.T) {
	if testing.Short() {
		t.Skip("left out: runs a daemon (-short)")
	}
	got := members{}
	t.Run("session", func(t *testing.T) {
		testscript.Run(t, testscript.Params{
			Files: []string{"testdata/session.txtar"},
			Setup: setUp,
			Cmds:  map[string]func(*testscript.TestScript, bool, []string){"ready": ready, "json": got.ofCommand, "get": got.ofRoute},
		})
	})
	if *record != "" {
		must(t, os.WriteFile("testdata/"+*record+"/json.txt", []byte(strings.Join(slices.Sorted(maps.Keys(got)), "")), 0o644))
		return
	}
	for _, release := range releases {
		released, err := os.ReadFile("testdata/" + release + "/json.txt")
		if len(released) == 0 {
			t.Fatalf("%s has no list of members: %v", release, err)
		}
		for line := range strings.Lines(string(released)) {
			if !got.has(line) {
				t.Errorf("%s had %s", release, strings.TrimSpace(line))
			}
		}
	}
}

func setUp(env *testscript.Env) error {
	address, err := hosts.LoopbackAddress()
	if err != nil {
		return err
	}
	dir, err := os.MkdirTemp("", "crm") // short enough for a socket
	if err != nil {
		return err
	}
	env.Defer(func() { _ = os.RemoveAll(dir) })
	env.Setenv("ADDRESS", address)
	env.Setenv("HOLDFAST_STATE", filepath.Join(dir, "state"))
	env.Setenv("HOLDFAST_RUN", filepath.Join(dir, "run"))
	env.Setenv("HOLDFAST_SOCKET", filepath.Join(dir, "run", "crm.sock"))
	if *program != "" {
		env.Setenv("PATH", filepath.Dir(*program)+string(filepath.ListSeparator)+env.Getenv("PATH"))
	}
	return nil
}

// ready waits until the node is online and nothing is under way.
func ready(ts *testscript.TestScript, _ bool, _ []string) {
	ctx, cancel := context.WithTimeout(context.Background(), testenv.Hang)
	defer cancel()
	client := api.NewClient(ts.Getenv("HOLDFAST_SOCKET"))
	defer client.Close()
	if !testenv.Poll(func() bool {
		s, err := client.Status(ctx)
		return err == nil && len(s.Nodes) > 0 && s.Nodes[0].Online && s.Cluster.Quorum && len(s.Pending)+len(s.Next) == 0
	}) {
		ts.Fatalf("the node is not ready after %v", testenv.Hang)
	}
}

// members is a set of lines such as "crm status: .nodes[].name string".
type members map[string]bool

// has finds a member. An operation that ends before its command looks has no "began" event, so the
// members of that event count in whichever command has shown them.
func (m members) has(line string) bool {
	_, member, _ := strings.Cut(line, ": ")
	return m[line] || strings.HasPrefix(member, ".events[].began.") &&
		slices.ContainsFunc(slices.Collect(maps.Keys(m)), func(other string) bool { return strings.HasSuffix(other, ": "+member) })
}

// ofCommand runs crm with -o json. With "!" it reads the error. A command that a release lacks has no members.
func (m members) ofCommand(ts *testscript.TestScript, fails bool, args []string) {
	_ = ts.Exec("crm", append([]string{"-o", "json"}, args...)...) // a failure shows in what is missing
	output := "stdout"
	if fails {
		output = "stderr"
	}
	m.read("crm "+strings.Join(args, " "), strings.NewReader(ts.ReadFile(output)))
}

// ofRoute asks the daemon. A route that a release lacks has no members.
func (m members) ofRoute(ts *testscript.TestScript, _ bool, args []string) {
	client := http.Client{Transport: &http.Transport{DisableKeepAlives: true, DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, "unix", ts.Getenv("HOLDFAST_SOCKET"))
	}}}
	answer, err := client.Get("http://localhost" + args[0])
	ts.Check(err)
	defer answer.Body.Close()
	if answer.StatusCode == http.StatusOK {
		m.read("GET "+args[0], answer.Body)
	}
}

func (m members) read(source string, r io.Reader) {
	var value any
	if json.NewDecoder(r).Decode(&value) == nil {
		m.add(source+": ", value)
	}
}

// timed are the members that are left out when their value happens to be 0.
var timed = []string{"took-ms", "exec-ms", "queue-ms", "disk-age-ms"}

func (m members) add(path string, value any) {
	switch value := value.(type) {
	case map[string]any:
		for name, member := range value {
			if !slices.Contains(timed, name) {
				m.add(path+"."+name, member)
			}
		}
	case []any:
		m[path+" list\n"] = true
		for _, element := range value {
			m.add(path+"[]", element)
		}
	case nil:
	default:
		m[fmt.Sprintf("%s %T\n", path, value)] = true
	}
}
