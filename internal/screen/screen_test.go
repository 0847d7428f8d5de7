package screen

import (
	"bytes"
	"os"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/internal/testenv"
)

// expect reads what a terminal is told until a text appears in it.
func expect(t *testing.T, terminal *os.File, want string) {
	t.Helper()
	var all []byte
	part := make([]byte, 4096)
	for !bytes.Contains(all, []byte(want)) {
		n, err := terminal.Read(part)
		if err != nil {
			t.Fatalf("%v, and before it there was only %q", err, all)
		}
		all = append(all, part[:n]...)
	}
}

// A person scrolls, makes the window smaller, and ends with Ctrl-C: the terminal is as it
// was before.
func TestScreen(t *testing.T) {
	ours, theirs, err := NewTerminal()
	if err != nil {
		testenv.Missing(t, "there are no pseudo terminals here: %v", err)
	}
	defer ours.Close()
	defer theirs.Close()
	settings := func() unix.Termios {
		now, err := unix.IoctlGetTermios(int(theirs.Fd()), unix.TCGETS)
		if err != nil {
			t.Fatal(err)
		}
		return *now
	}
	size := func(rows uint16) {
		if err := unix.IoctlSetWinsize(int(ours.Fd()), unix.TIOCSWINSZ, &unix.Winsize{Row: rows, Col: 40}); err != nil {
			t.Fatal(err)
		}
	}
	size(4)
	before := settings()
	s, err := Open(theirs, theirs)
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	s.Show("one\ntwo\nthree\nfour\nfive")
	expect(t, ours, "one"+lineEnd+"\r\ntwo"+lineEnd+"\r\nthree"+lineEnd+"\r\n2 more lines below")
	if _, err := ours.WriteString("j"); err != nil {
		t.Fatal(err)
	}
	expect(t, ours, "1 more line below, 1 above")
	size(3)
	if err := unix.Kill(os.Getpid(), unix.SIGWINCH); err != nil { // it is not our controlling terminal
		t.Fatal(err)
	}
	expect(t, ours, "2 more lines below, 1 above")
	if _, err := ours.WriteString("\x03"); err != nil {
		t.Fatal(err)
	}
	<-s.Done()
	s.Close()
	expect(t, ours, leave)
	if settings() != before {
		t.Error("the terminal's settings have changed")
	}
}
