package browser

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/internal/program"
	"github.com/holdfast-ha/holdfast/internal/testenv"
)

// limit is how long anything may take before a test fails.
const limit = 60 * time.Second

// Browser is one running Chromium.
type Browser struct {
	t  testing.TB
	in *os.File

	mu      sync.Mutex
	calls   int
	waiting map[int]chan message
	thrown  []string
	ended   chan struct{}
	why     error // set before ended is closed
}

type message struct {
	ID      int             `json:"id,omitempty"`
	Session string          `json:"sessionId,omitempty"`
	Method  string          `json:"method,omitempty"`
	Params  any             `json:"params,omitempty"`
	Result  json.RawMessage `json:"result,omitempty"`
	Error   *struct {
		Message string `json:"message"`
	} `json:"error,omitempty"`
}

// Start runs Chromium until the test ends, or skips the test where there is none. within is a
// command that runs it, such as nsenter. An exception of any page fails the test.
func Start(t testing.TB, within ...string) *Browser {
	t.Helper()
	if testing.Short() {
		t.Skip("starts a browser (-short)")
	}
	chromium, err := exec.LookPath("chromium")
	if err != nil {
		testenv.Missing(t, "needs chromium")
	}
	home := t.TempDir()
	argv := append(within, chromium, "--headless", "--disable-gpu", "--disable-quic", "--no-first-run", "--no-proxy-server", "--disable-background-networking",
		"--disable-component-update", "--disable-sync", "--disable-crash-reporter", "--ignore-certificate-errors", "--remote-debugging-pipe", "--user-data-dir="+home)
	if os.Geteuid() == 0 {
		argv = append(argv, "--no-sandbox") // it refuses to start as root otherwise
	}
	theirIn, in, err1 := os.Pipe()
	out, theirOut, err2 := os.Pipe()
	ctx, kill := context.WithCancel(context.Background())
	cmd := program.Command(ctx, argv[0], argv[1:]...)
	cmd.Env = []string{"HOME=" + home, "PATH=" + os.Getenv("PATH"), "TZ=UTC", "LANG=C.UTF-8"}
	said := &program.Buffer{Tail: 4000}
	cmd.Stderr, cmd.WaitDelay, cmd.Sweep = said, time.Second, true
	cmd.ExtraFiles = []*os.File{theirIn, theirOut}
	if err := errors.Join(err1, err2, cmd.Start(), theirIn.Close(), theirOut.Close()); err != nil {
		t.Fatal(err)
	}
	b := &Browser{t: t, in: in, waiting: map[int]chan message{}, ended: make(chan struct{})}
	go b.read(out)
	t.Cleanup(func() {
		early := false
		select {
		case <-b.ended:
			early = true
		default:
		}
		kill()
		if err := cmd.Wait(); early {
			t.Logf("Chromium exited before the test finished (%v), with this output:\n%s", err, said)
		}
		_ = errors.Join(in.Close(), out.Close())
		<-b.ended
		for _, text := range b.thrown {
			t.Errorf("a page threw an exception: %s", text)
		}
	})
	return b
}

func (b *Browser) read(out *os.File) {
	defer close(b.ended)
	r := bufio.NewReader(out)
	for {
		line, err := r.ReadBytes(0)
		var m message
		if err == nil {
			err = json.Unmarshal(line[:len(line)-1], &m)
		}
		if err != nil {
			b.why = err
			return
		}
		b.mu.Lock()
		if m.Method == "Runtime.exceptionThrown" {
			b.thrown = append(b.thrown, fmt.Sprint(m.Params))
		}
		if answer := b.waiting[m.ID]; answer != nil {
			answer <- m
			delete(b.waiting, m.ID)
		}
		b.mu.Unlock()
	}
}

// call runs one method of the protocol.
func (b *Browser) call(session, method string, params, result any) error {
	answer := make(chan message, 1)
	b.mu.Lock()
	b.calls++
	b.waiting[b.calls] = answer
	line, err := json.Marshal(message{ID: b.calls, Session: session, Method: method, Params: params})
	b.mu.Unlock()
	if err == nil {
		_, err = b.in.Write(append(line, 0))
	}
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(context.Background(), limit)
	defer cancel()
	select {
	case m := <-answer:
		if m.Error != nil {
			return fmt.Errorf("%s: %s", method, m.Error.Message)
		}
		if result == nil {
			return nil
		}
		return json.Unmarshal(m.Result, result)
	case <-b.ended:
		return fmt.Errorf("%s: the browser has exited: %w", method, b.why)
	case <-ctx.Done():
		return fmt.Errorf("%s: no answer", method)
	}
}
