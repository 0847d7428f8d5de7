package check

import (
	"bufio"
	"crypto/x509"
	"encoding/pem"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/holdfast-ha/holdfast/internal/testenv"
)

// isolated runs the test again in namespaces of its own, and reports whether this is that run. There the machine
// has the address 192.0.2.1 with a name, and reaches nothing else.
func isolated(t *testing.T) bool {
	const mark = "HOLDFAST_TEST_ISOLATED"
	if os.Getenv(mark) != "" {
		hosts := filepath.Join(t.TempDir(), "hosts")
		run(t, nil, "sh", "-ec", `echo 192.0.2.1 node > $0; mount --bind $0 /etc/hosts; ip link set lo up; ip address add 192.0.2.1/32 dev lo`, hosts)
		return true
	}
	if os.Geteuid() != 0 {
		testenv.Missing(t, "namespaces need root")
	}
	again := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$", "-test.v")
	again.Env = append(os.Environ(), mark+"=1")
	again.SysProcAttr = &syscall.SysProcAttr{Unshareflags: syscall.CLONE_NEWNET | syscall.CLONE_NEWNS}
	if out, err := again.CombinedOutput(); again.ProcessState == nil {
		testenv.Missing(t, "needs namespaces: %v", err)
	} else if err != nil {
		t.Errorf("%v\n%s", err, out)
	}
	return false
}

func run(t *testing.T, as *syscall.Credential, argv ...string) {
	t.Helper()
	cmd := exec.Command(argv[0], argv[1:]...)
	cmd.Dir, cmd.SysProcAttr = "/", &syscall.SysProcAttr{Credential: as}
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%q: %v\n%s", argv, err, out)
	}
}

// server is a database with its log.
type server struct {
	*os.Process
	log chan string
}

func launch(t *testing.T, as *syscall.Credential, argv ...string) server {
	cmd := exec.Command(argv[0], argv[1:]...)
	cmd.Dir, cmd.SysProcAttr = "/", &syscall.SysProcAttr{Credential: as, Setpgid: true, Pdeathsig: syscall.SIGKILL}
	out, _ := cmd.StderrPipe()
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL); _ = cmd.Wait() })
	s := server{cmd.Process, make(chan string, 10000)}
	go func() {
		defer close(s.log)
		for lines := bufio.NewScanner(out); lines.Scan(); {
			s.log <- lines.Text()
		}
	}()
	return s
}

// await returns what the server logs before a line with that text.
func (s server) await(t *testing.T, text string) (before []string) {
	t.Helper()
	for line := range s.log {
		if strings.Contains(line, text) {
			return before
		}
		before = append(before, line)
	}
	t.Fatalf("the server has ended without %q:\n%s", text, strings.Join(before, "\n"))
	return nil
}

// certify writes a key and its certificate for example.com into one file.
func certify(t *testing.T, dir string) string {
	web := httptest.NewTLSServer(nil)
	defer web.Close()
	key, _ := x509.MarshalPKCS8PrivateKey(web.TLS.Certificates[0].PrivateKey)
	both := append(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: web.Certificate().Raw}), pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key})...)
	file := filepath.Join(dir, "server.pem")
	if err := os.WriteFile(file, both, 0o600); err != nil {
		t.Fatal(err)
	}
	return file
}

func TestPing(t *testing.T) {
	if !isolated(t) {
		return
	}
	run(t, nil, "sh", "-ec", "ip link add near up type veth peer name far; ip link set far up; ip address add 198.51.100.1/24 dev near")
	for address, want := range map[string]string{
		"192.0.2.1": "ok: answered", "::1": "ok: answered", "node": "ok: answered",
		"198.51.100.2 timeout=50ms": "failed: no answer within 50ms", "203.0.113.1": "failed: network is unreachable",
	} {
		expect(t, nil, "ping address="+address, want)
	}
}
