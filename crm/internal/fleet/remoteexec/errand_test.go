package remoteexec

import (
	"context"
	"io"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/hashicorp/go-hclog"
	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/internal/proc"
	"github.com/holdfast-ha/holdfast/internal/testenv"
)

func newHost(t *testing.T) *Host { return NewHost("n1", t.TempDir(), hclog.NewNullLogger()) }

// do returns the outcome and all output. printed, which may be nil, is called after each piece.
func do(ctx context.Context, h *Host, e Errand, content io.Reader, printed func()) (Outcome, string) {
	var mu sync.Mutex
	var text strings.Builder
	out := h.Do(ctx, e, "n2", content, func(p Progress) {
		mu.Lock()
		defer mu.Unlock()
		text.Write(append(p.Stdout, p.Stderr...))
		if printed != nil {
			printed()
		}
	})
	return out, text.String()
}

// gone fails unless a text names processes, and all of them have ended.
func gone(t *testing.T, pids string) {
	t.Helper()
	for word := range strings.SplitSeq(strings.TrimSpace(pids), " ") {
		pid, err := strconv.Atoi(word)
		if s, absent := proc.Read(pid); err != nil || absent == nil && !s.Dead() {
			t.Errorf("the process %q is left", word)
		}
	}
}

func TestWhatForksAwayIsEnded(t *testing.T) {
	for name, line := range map[string]string{
		"with the output":            "sleep 1000 & echo $!",
		"without a trace of descent": "setsid env -i sleep 1000 >/dev/null 2>&1 & echo $!",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			out, pids := do(t.Context(), newHost(t), &Run{Command: Shell(line)}, nil, nil)
			if gone(t, pids); out.Result != OK || out.Why == "" {
				t.Errorf("%+v", out)
			}
		})
	}
}

func TestALostListenerEndsTheCommand(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	out, pids := do(ctx, newHost(t), &Run{Command: Shell("setsid sleep 1000 & echo $$ $!; exec sleep 1000 >&- 2>&-")}, nil, cancel)
	if gone(t, pids); out.Result != Unknown {
		t.Errorf("%+v", out)
	}
}

func TestADaemonThatStopsKillsWhatDoesNotObey(t *testing.T) {
	h := newHost(t)
	out, pids := do(t.Context(), h, &Run{Command: Shell("trap '' TERM; echo $$; exec sleep 1000")}, nil, func() { go h.Close(t.Context()) })
	if gone(t, pids); out.Result != Unknown {
		t.Errorf("%+v", out)
	}
	if out, _ := do(t.Context(), h, &Run{Command: []string{"true"}}, nil, nil); out.Result != Unreached {
		t.Errorf("afterwards: %+v", out)
	}
}

func TestOutputIsBounded(t *testing.T) {
	out, text := do(t.Context(), newHost(t), &Run{Order: Order{TimeoutMS: 200}, Command: Shell("yes >&2 & yes")}, nil, nil)
	if out.Result != TimedOut || out.Code != 124 || len(text) > MaxOutput {
		t.Errorf("%+v with %d bytes", out, len(text))
	}
	for live, want := range map[bool]int{false: MaxOutput, true: MaxOutput + 7} {
		out, text := do(t.Context(), newHost(t), &Run{Command: []string{"cat"}, Input: make([]byte, MaxOutput+7), Live: live}, nil, nil)
		if len(text) != want || int(out.Omitted) != MaxOutput+7-want {
			t.Errorf("live %v: %+v with %d bytes", live, out, len(text))
		}
	}
}

func TestAnotherUser(t *testing.T) {
	if os.Geteuid() != 0 {
		testenv.Missing(t, "needs root, to be somebody else")
	}
	if out, text := do(t.Context(), newHost(t), &Run{Command: Shell("id -un >/dev/stdout"), User: "nobody"}, nil, nil); text != "nobody\n" {
		t.Errorf("%+v: %s", out, text)
	}
}

func TestRecordsHaveNoPassword(t *testing.T) {
	for _, command := range [][]string{{"login", "--password", "hunter2"}, Shell("DB_PASSWORD=hunter2 login"), {"curl", "https://me:hunter2@example.com/"}} {
		if r := (&Run{Command: command}); strings.Contains(r.String()+r.Summary(), "hunter2") {
			t.Errorf("%s; %s", r, r.Summary())
		}
	}
}

func put(t *testing.T, path, content string) *Put {
	p := &Put{Path: path}
	if err := p.Measure(strings.NewReader(content)); err != nil {
		t.Fatal(err)
	}
	return p
}

// refused puts a file over an old one, and expects that to stay, alone in its folder.
func refused(t *testing.T, folder string, p *Put, content string) {
	t.Helper()
	old := filepath.Join(folder, "file")
	if err := os.WriteFile(old, []byte("old"), 0o600); err != nil {
		t.Fatal(err)
	}
	out, _ := do(t.Context(), newHost(t), p, strings.NewReader(content), nil)
	text, _ := os.ReadFile(old)
	if entries, _ := os.ReadDir(folder); out.Result != Failed || string(text) != "old" || len(entries) != 1 {
		t.Errorf("%+v leaves %.20q, and %v", out, text, entries)
	}
}

func TestAFileArrivesWholeOrNotAtAll(t *testing.T) {
	folder := t.TempDir()
	path := filepath.Join(folder, "file")
	refused(t, folder, put(t, path, "new text"), "new")
	refused(t, folder, put(t, path, "new text"), "odd text")
	if os.Geteuid() != 0 {
		testenv.Missing(t, "the rest is left out: needs root, for another user's link and a small disk")
	}
	link := filepath.Join(t.TempDir(), "link")
	if os.Symlink(folder, link) != nil || os.Lchown(link, 65534, 65534) != nil {
		t.Fatal("no link")
	}
	refused(t, folder, put(t, link+"/file", "new"), "new")
	if out, text := do(t.Context(), newHost(t), &Get{Path: link + "/file"}, nil, nil); out.Result != Failed || text != "" {
		t.Errorf("through the link: %+v, %q", out, text)
	}
	if err := unix.Mount("tmpfs", folder, "tmpfs", 0, "size=64k"); err != nil {
		testenv.Missing(t, "the full disk is left out: %v", err)
	}
	defer func() { _ = unix.Unmount(folder, unix.MNT_DETACH) }()
	large := strings.Repeat("x", 1<<20)
	refused(t, folder, put(t, path, large), large)
}

func TestTheWorstCode(t *testing.T) {
	all := Outcomes{{Result: OK}}
	for _, next := range []Outcome{{Result: Failed, Code: 3}, {Result: Failed, Code: 200}, Ended(TimedOut, ""), Ended(Unreached, "")} {
		if all = append(all, next); all.Code() != next.Code {
			t.Errorf("%+v give %d", all, all.Code())
		}
	}
}
