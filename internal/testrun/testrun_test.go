package main

import (
	"io"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

func TestReportShowsWhatFailsAndWhatRuns(t *testing.T) {
	from, events := io.Pipe()
	ticks, ended := make(chan time.Time), make(chan error)
	var out strings.Builder
	go func() { ended <- report(from, ticks, &out) }()
	send := func(text string) {
		// The report has taken an event once it asks for the one after the next.
		for line := range strings.Lines(text + "\n{}\n{}\n") {
			if _, err := io.WriteString(events, line); err != nil {
				t.Fatal(err)
			}
		}
	}
	send(`{"Action":"build-output","Output":"a.go:1: undefined\n"}
{"Action":"fail","Package":"broken"}
{"Action":"output","Package":"good","Test":"TestSlow","Output":"chatter\n"}
{"Action":"pass","Package":"good","Test":"TestSlow","Elapsed":31}
{"Action":"output","Package":"good","Test":"TestLeftOut","Output":"    a_test.go:2: chatter\n    a_test.go:3: needs root\n"}
{"Action":"skip","Package":"good","Test":"TestLeftOut"}
{"Action":"output","Package":"good","Output":"CPU time: 2s\n"}
{"Action":"pass","Package":"good","Elapsed":32}
{"Action":"output","Package":"bad","Test":"TestWrong","Output":"    a_test.go:7: got 1, want 2\n        a journal\n"}
{"Action":"fail","Package":"bad","Test":"TestWrong"}
{"Action":"output","Package":"bad","Test":"TestHangs","Output":"goroutine 1\n"}
{"Action":"pause","Package":"bad","Test":"TestWaits"}`)
	ticks <- time.Time{}
	send(`{"Action":"fail","Package":"bad"}`)
	events.Close()
	if err := <-ended; err != nil {
		t.Fatal(err)
	}
	before, rest, _ := strings.Cut(out.String(), "...  ")
	_, after, _ := strings.Cut(rest, ", ") // the time
	want := `a.go:1: undefined
slow good TestSlow: 31s
ok  	good	32.0s	(CPU time: 2s)
    a_test.go:7: got 1, want 2
        a journal
FAIL bad TestWrong
1 passed; bad TestHangs
goroutine 1
skipped   1: needs root (good TestLeftOut)
failed: broken
failed: bad TestWrong
    a_test.go:7: got 1, want 2
1 passed, 2 failed, 1 skipped
`
	if diff := cmp.Diff(want, before+after); diff != "" {
		t.Error(diff)
	}
}

func TestAStalledBinaryIsEnded(t *testing.T) {
	for name, script := range map[string]string{
		"silent":         "exec sleep 1000",
		"deaf to a quit": "trap '' QUIT; exec sleep 1000",
	} {
		var out strings.Builder
		cmd := exec.Command("sh", "-c", "ulimit -c 0; "+script)
		if err := watch(cmd, 100*time.Millisecond, &out); err == nil || !strings.Contains(out.String(), "stalled") {
			t.Errorf("%s: %v, %q", name, err, &out)
		}
	}
}

func TestTheExitCodeIsPassedOn(t *testing.T) {
	for program, fails := range map[string]bool{"true": false, "false": true} {
		if err := watch(exec.Command(program), time.Hour, io.Discard); (err != nil) != fails {
			t.Errorf("%s: %v", program, err)
		}
	}
}

func TestOnlyBeginningsAndEndsAreProgress(t *testing.T) {
	for text, want := range map[string]bool{
		"\x16=== RUN   TestA\n": true, "\x16--- PASS: TestA (1s)\n": true, "\x16=== NAME  TestA\n    a_test.go:1: again\n": false, "chatter\n": false,
	} {
		p := &progress{Writer: io.Discard}
		if _, err := p.Write([]byte(text)); err != nil || p.made.Load() != want {
			t.Errorf("%q: %t, %v", text, p.made.Load(), err)
		}
	}
}
