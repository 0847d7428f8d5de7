package runner

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/holdfast-ha/holdfast/crm/internal/access/secretref"
	"github.com/holdfast-ha/holdfast/crm/internal/jobs/jobstate"
	"github.com/holdfast-ha/holdfast/internal/proc"
	"github.com/holdfast-ha/holdfast/internal/testenv"
)

func TestMain(m *testing.M) {
	if os.Args[0] == SupervisorName {
		os.Exit(Supervise(os.Stdin))
	}
	os.Exit(m.Run())
}

// node has one attempt, with the token 1.
type node struct {
	*Runner
	t    *testing.T
	dir  string
	book jobstate.Book
	ends chan jobstate.End
}

func newNode(t *testing.T, spec jobstate.Spec, arguments ...string) *node {
	n := &node{t: t, dir: t.TempDir(), ends: make(chan jobstate.End, 1)}
	if err := syscall.Mkfifo(n.dir+"/pipe", 0o666); err != nil {
		t.Fatal(err)
	}
	if spec.Name = "job"; spec.User == "" && spec.Directory == "" {
		spec.Directory = n.dir
	}
	edit := n.book.Edit(1, 0)
	edit.Configure([]jobstate.Spec{spec})
	if _, _, err := edit.Ask(jobstate.Request{Job: "job", Arguments: arguments}, ""); err != nil {
		t.Fatal(err)
	}
	edit.Take(jobstate.Step{Do: jobstate.Start, Job: "job", Run: 1, Attempt: 1, Node: "n1", Boot: 1})
	n.restart()
	t.Cleanup(func() { n.Close() })
	return n
}

// restart puts a new daemon in the place of the old one.
func (n *node) restart() {
	if n.Runner != nil {
		n.Close()
	}
	n.Runner = New(Config{
		Node: "n1", RunDir: n.dir + "/run", OutputDir: n.dir + "/output", Log: hclog.NewNullLogger(),
		Report: func(_ context.Context, _ uint64, end jobstate.End) { n.ends <- end },
		Secret: func(name string) (string, error) {
			if name != "known" {
				return "", errors.New("no such secret")
			}
			return "sesame", nil
		},
	})
	n.Sync(n.book, 1, "revoked")
}

func TestAnOrderedAttemptDoesNotStartWithoutItsTicket(t *testing.T) {
	for ticket, want := range map[string]jobstate.Result{"granted": jobstate.OK, "revoked": jobstate.Interrupted} {
		n := newNode(t, jobstate.Spec{Command: "touch ran", Ticket: ticket})
		end := <-n.ends
		if _, err := os.Stat(n.dir + "/ran"); end.Result != want || (err == nil) != (want == jobstate.OK) {
			t.Errorf("%s: %+v, %v", ticket, end, err)
		}
	}
}

// meet returns when the command has written to its pipe.
func (n *node) meet() {
	if _, err := os.ReadFile(n.dir + "/pipe"); err != nil {
		n.t.Fatal(err)
	}
}

func (n *node) expect(want string) jobstate.End {
	n.t.Helper()
	end := <-n.ends
	if got := fmt.Sprintf("%s %d %s: %s", end.Result, end.Code, end.Why, end.Tail); got != want {
		n.t.Errorf("got %q, not %q", got, want)
	}
	if left, _ := n.family(1).Members(); len(left) > 0 && !isOnly(left, SupervisorName) {
		n.t.Errorf("%s are left", proc.Describe(left))
	}
	return end
}

func isOnly(some []proc.Stat, name string) bool {
	words := proc.Arguments(some[0].PID)
	return len(some) == 1 && (len(words) == 0 || words[0] == name)
}

func shell(command string) jobstate.Spec { return jobstate.Spec{Shell: "/bin/sh", Command: command} }

func TestHowCommandsEnd(t *testing.T) {
	secret := func(name string) jobstate.Spec {
		return jobstate.Spec{Command: "printenv PASS", Environment: map[string]string{"PASS": secretref.Ref(name)}}
	}
	for name, c := range map[string]struct {
		spec      jobstate.Spec
		arguments []string
		want      string
	}{
		"well":                 {jobstate.Spec{Command: "echo $HOLDFAST_JOB/${HOLDFAST_RUN} '$HOME' $SHARD $SHARDS"}, nil, "ok 0 : job/1 $HOME 0 1\n"},
		"arguments stay":       {jobstate.Spec{Command: "printf [%s]"}, []string{"a b", "$SHARD", "$(id);", ""}, "ok 0 : [a b][$SHARD][$(id);][]"},
		"also with a shell":    {shell(`printf '[%s]' "$@"`), []string{"a b", "$(id);"}, "ok 0 : [a b][$(id);]"},
		"with input":           {jobstate.Spec{Command: "cat", Input: "one\n"}, nil, "ok 0 : one\n"},
		"a code":               {shell("echo no >&2; exit 3"), nil, "failed 3 exit code 3: no\n"},
		"its own group killed": {shell("kill -KILL 0"), nil, "failed 137 it was killed by SIGKILL: "},
		"too slow":             {jobstate.Spec{Command: "sleep 600", Timeout: time.Millisecond}, nil, "failed 143 it timed out after 1ms: "},
		"forks away":           {shell("env -i setsid sleep 600 &"), nil, `failed 1 its background processes were killed (1 program); set background = "wait" or "stop": `},
		"leaves a helper":      {jobstate.Spec{Command: "sh -c 'sleep 600 &'", Background: "stop"}, nil, "ok 0 its background processes were killed (1 program): "},
		"awaits its work":      {jobstate.Spec{Command: "sh -c '(sleep 1.5; echo done) &'", Background: "wait"}, nil, "ok 0 : done\n"},
		"a secret":             {secret("known"), nil, "ok 0 : (hidden)\n"},
		"no secret":            {secret("other"), nil, "unstartable 127 no such secret: "},
		"no program":           {jobstate.Spec{Command: "/no/such"}, nil, "unstartable 127 there is no program /no/such on this node, or its interpreter is missing: "},
		"no directory":         {jobstate.Spec{Command: "true", Directory: "/no/such"}, nil, "unstartable 127 there is no directory /no/such on this node: "},
		"no user":              {jobstate.Spec{Command: "true", User: "no-such"}, nil, `unstartable 127 user "no-such" does not exist on this node: `},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			newNode(t, c.spec, c.arguments...).expect(c.want)
		})
	}
}

func TestAnotherUser(t *testing.T) {
	if os.Geteuid() != 0 {
		testenv.Missing(t, "needs root")
	}
	newNode(t, jobstate.Spec{Shell: "/bin/sh", Command: "id -un >/dev/stdout", User: "nobody"}).expect("ok 0 : nobody\n")
}

func TestADaemonsRestartEndsNothingAndStartsNothing(t *testing.T) {
	n := newNode(t, shell("echo begun; echo >pipe; read -r _ <pipe; exit 7"))
	n.meet()
	for range 5 {
		n.restart()
	}
	if err := os.WriteFile(n.dir+"/pipe", []byte("\n"), 0); err != nil {
		t.Fatal(err)
	}
	n.expect("failed 7 exit code 7: begun\n")
	n.restart() // the log has not had the report
	n.expect("failed 7 exit code 7: begun\n")
}

func TestEndsFromOutside(t *testing.T) {
	for name, c := range map[string]struct {
		do   func(n *node)
		want string
	}{
		"stopped": {func(n *node) {
			_, _ = n.book.Edit(2, 0).Stop("job", 0, "enough")
			n.restart()
		}, "interrupted 0 enough: "},
		"given up": {func(n *node) { n.Sync(jobstate.Book{}, 1) }, "interrupted 0 the cluster abandoned the attempt: "},
		"alone":    {func(n *node) { n.EndAll(n.t.Context(), "alone") }, "interrupted 0 alone: "},
		"its supervisor killed": {func(n *node) {
			file, _ := openNotes(n.path(1))
			defer file.Close()
			_ = syscall.Kill(readNotes(file).PID, syscall.SIGKILL)
		}, "failed 137 its supervisor was killed: "},
		"a lost runtime directory": {func(n *node) { _ = n.EndEarlier(n.t.Context(), n.book, 2) }, "failed 137 its supervisor was killed: "},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			n := newNode(t, shell("trap 'exit 0' TERM; sleep 600 & echo >pipe; wait"))
			n.meet()
			c.do(n)
			n.expect(c.want)
		})
	}
}

// A full run prints 10 GB.
func TestMuchOutputKeepsItsBeginningAndEnd(t *testing.T) {
	size := int64(30 << 20)
	if testenv.Soak() {
		size = 10e9
	}
	n := newNode(t, shell(fmt.Sprintf("echo first; head -c %d /dev/zero; printf '\\nlast\\n'", size)))
	end := n.expect("ok 0 : last\n")
	var all []byte
	for data, from := Read(n.OutputDir, 1, 0); len(data) > 0; data, from = Read(n.OutputDir, 1, from+int64(len(data))) {
		all = append(all, data...)
	}
	if end.Output != size+12 || len(all) > 10*segment || !bytes.HasPrefix(all, []byte("first\n")) || !bytes.HasSuffix(all, []byte("last\n")) {
		t.Errorf("of %d bytes %d are kept", end.Output, len(all))
	}
	t.Logf("%d bytes in %d ms", end.Output, end.TookMS)
	sweep(n.OutputDir, unrecorded(n.book))
	kept, _ := filepath.Glob(n.OutputDir + "/*")
	sweep(n.OutputDir, unrecorded(jobstate.Book{Token: 1}))
	if left, _ := filepath.Glob(n.OutputDir + "/*"); len(kept) != 10 || len(left) > 0 {
		t.Errorf("with a record there are %d files, and without: %s", len(kept), strings.Join(left, " "))
	}
}

func TestScriptWithoutInterpreterLine(t *testing.T) {
	script := filepath.Join(t.TempDir(), "script")
	if err := os.WriteFile(script, []byte("echo $1; cat\n"), 0o700); err != nil {
		t.Fatal(err)
	}
	newNode(t, jobstate.Spec{Command: script + " one", Input: "two"}).expect("ok 0 : one\ntwo")
}
