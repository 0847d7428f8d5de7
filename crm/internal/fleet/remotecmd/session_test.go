package remotecmd

import (
	"bufio"
	"io"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/remoteexec"
	"github.com/holdfast-ha/holdfast/internal/screen"
	"github.com/holdfast-ha/holdfast/internal/testenv"
)

func TestATerminalShowsWhoIsAwaited(t *testing.T) {
	ours, theirs, err := screen.NewTerminal()
	if err != nil {
		testenv.Missing(t, "needs a terminal: %v", err)
	}
	defer ours.Close()
	defer theirs.Close()
	if err := unix.IoctlSetWinsize(int(theirs.Fd()), unix.TIOCSWINSZ, &unix.Winsize{Row: 24, Col: 80}); err != nil {
		t.Fatal(err)
	}
	s := newSession(console.NewApp(strings.NewReader(""), io.Discard, theirs))
	s.tell(remoteexec.Progress{Nodes: []string{"n1", "n2", "n3"}})
	s.tell(remoteexec.Progress{Node: "n1", Outcome: &remoteexec.Outcome{}})
	defer s.showProgress(t.Context())()
	if line, err := bufio.NewReader(ours).ReadString(']'); !strings.HasSuffix(line, "1 of 3 done, waiting for n[2-3]") {
		t.Errorf("%q, %v", line, err)
	}
}

func TestLiveLinesOfNodesDoNotMix(t *testing.T) {
	var out strings.Builder
	l := &liveOutput{app: console.NewApp(strings.NewReader(""), &out, io.Discard)}
	for _, p := range []remoteexec.Progress{
		{Nodes: []string{"n1", "n10"}},
		{Node: "n1", Stdout: []byte("gr\xc3")},
		{Node: "n10", Stdout: []byte("\x1b]0;title\a\u009b\u202e\nrest")},
		{Node: "n1", Stdout: []byte("\xbcn\n")},
		{Node: "n10", Outcome: &remoteexec.Outcome{}},
	} {
		l.take(p)
	}
	if want := "n10  \\x1b]0;title\\x07\\u009b\\u202e\nn1   grün\nn10  rest\n"; out.String() != want {
		t.Errorf("got %q", out.String())
	}
}
