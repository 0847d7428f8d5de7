package program

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"regexp"
	"slices"
	"strings"
	"sync"
	"syscall"

	"golang.org/x/sys/unix"
)

// Start starts a program that ends soon, such as a check. It gets the settings a moment later, and keeps the daemon's umask.
func (s Settings) Start(cmd *exec.Cmd) error {
	s.prepare(cmd)
	if err := cmd.Start(); err != nil {
		return err
	}
	s.apply(cmd.Process.Pid, cmd.SysProcAttr.Credential)
	return nil
}

// Launch starts a program that is a service, or may start one. It has the settings before its first instruction,
// so no child escapes them. A program that a shell would run differently is started as by [Settings.Start].
func (s Settings) Launch(cmd *exec.Cmd) error {
	if cmd.Err != nil || !executable(cmd.Path) || slices.ContainsFunc(cmd.Env, func(v string) bool { return !shellVariable().MatchString(v) }) {
		return s.Start(cmd)
	}
	gate, err := s.Hold(cmd)
	if err == nil {
		_ = gate.Open() // if the process was killed meanwhile, Wait says so
	}
	return err
}

// Output launches a program, waits for its end, and returns all that it has printed.
func (s Settings) Output(cmd *exec.Cmd) ([]byte, error) {
	var out bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &out
	if err := s.Launch(cmd); err != nil {
		return nil, err
	}
	err := cmd.Wait()
	return out.Bytes(), err
}

// shellVariable matches what a shell passes on. dash drops other names.
var shellVariable = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^[A-Za-z_]\w*=`) })

// executable says whether the kernel can run a file. If not, a direct start gives the exact error.
func executable(path string) bool {
	if unix.Access(path, unix.X_OK) != nil {
		return false
	}
	f, err := os.Open(path)
	if err != nil {
		return false
	}
	defer f.Close()
	head := make([]byte, 256) // the kernel reads no more (execve(2))
	n, _ := f.Read(head)
	line, _, _ := strings.Cut(string(head[:n]), "\n")
	if rest, script := strings.CutPrefix(line, "#!"); script {
		interpreter, _, _ := strings.Cut(strings.TrimLeft(rest, " "), " ")
		return unix.Access(interpreter, unix.X_OK) == nil
	}
	return strings.HasPrefix(line, "\x7fELF")
}

// prepare sets what has to be said before the fork.
func (s Settings) prepare(cmd *exec.Cmd) {
	catchIgnored()
	if cmd.Env == nil { // the daemon's own has its credentials and its socket to systemd
		cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "LANG=C"}
	}
	if s.Mark != (Mark{}) {
		cmd.Env = append(slices.Clone(cmd.Env), s.Mark.String())
	}
	if cmd.SysProcAttr == nil {
		cmd.SysProcAttr = &syscall.SysProcAttr{}
	}
	cmd.SysProcAttr.Setpgid = !cmd.SysProcAttr.Setsid
	if s.locksMemory && os.Geteuid() == 0 {
		if has, _ := unix.PrctlRetInt(unix.PR_CAPBSET_READ, unix.CAP_IPC_LOCK, 0, 0, 0); has == 1 {
			cmd.SysProcAttr.AmbientCaps = []uintptr{unix.CAP_IPC_LOCK}
		}
	}
}

// catchIgnored catches and drops the signals that this process was started to ignore, as by nohup(1).
// A child inherits that a signal is ignored, but not that it is caught (signal(7)).
var catchIgnored = sync.OnceFunc(func() {
	for _, s := range []os.Signal{syscall.SIGHUP, syscall.SIGINT} { // Go catches the others by itself
		if signal.Ignored(s) {
			signal.Notify(make(chan os.Signal, 1), s)
		}
	}
})

// The gate is a shell that waits for the umask on descriptor 3, and then becomes the program. If the daemon
// dies first, the pipe closes, and the program never runs.
const (
	gateScript = `read -r holdfast_umask <&3 || exit 0; umask "$holdfast_umask"; exec 3<&-; exec "$@"`
	gateName   = "holdfast-gate"
)

// Gate holds a process that has its settings, and has not become the program yet.
type Gate struct {
	pipe  *os.File
	umask string
}

// Hold starts a process behind a gate. The caller opens or closes that, and waits for the command.
func (s Settings) Hold(cmd *exec.Cmd) (Gate, error) {
	hear, say, err := os.Pipe()
	if err != nil {
		return Gate{}, fmt.Errorf("cannot create a pipe: %w", err)
	}
	defer hear.Close()
	cmd.Path, cmd.Args = "/bin/sh", append([]string{"/bin/sh", "-c", gateScript, gateName}, cmd.Args...)
	cmd.ExtraFiles = []*os.File{hear}
	if err := s.Start(cmd); err != nil {
		say.Close()
		return Gate{}, err
	}
	return Gate{say, s.umask}, nil
}

// Open lets the program run.
func (g Gate) Open() error {
	defer g.Close()
	_, err := g.pipe.WriteString(g.umask + "\n")
	return err
}

// Close ends the process, if the gate was not opened.
func (g Gate) Close() { _ = g.pipe.Close() }

// AtGate says whether a process has not become its program yet. An empty command line is that of a process amid exec.
func AtGate(pid int) bool {
	line, err := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", pid))
	return err == nil && (len(line) == 0 || bytes.HasPrefix(line, []byte("/bin/sh\x00-c\x00"+gateScript+"\x00")))
}
