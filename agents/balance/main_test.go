package balance

import (
	"fmt"
	"os"
	"os/exec"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/internal/testenv"
)

// insideEnv marks the second run of the test binary, in a network namespace of its own.
const insideEnv = "HOLDFAST_BALANCE_TEST_INSIDE"

// TestMain keeps the tests away from the machine's own interfaces and firewall.
func TestMain(m *testing.M) {
	if os.Geteuid() != 0 || os.Getenv(insideEnv) != "" {
		os.Exit(m.Run())
	}
	again := exec.Command("/proc/self/exe", os.Args[1:]...)
	again.Env, again.Stdout, again.Stderr = append(os.Environ(), insideEnv+"=1"), os.Stdout, os.Stderr
	again.SysProcAttr = &syscall.SysProcAttr{Cloneflags: unix.CLONE_NEWNET, Pdeathsig: syscall.SIGKILL}
	if err := again.Run(); err != nil {
		fmt.Fprintln(os.Stderr, "tests in a network namespace:", err)
		os.Exit(1)
	}
}

func needsNamespace(t *testing.T) {
	t.Helper()
	if os.Getenv(insideEnv) == "" {
		testenv.Missing(t, "needs root (a network namespace)")
	}
	if err := New(Config{}).nft.Available(); err != nil {
		testenv.Missing(t, "%v", err)
	}
	must(t, os.WriteFile("/proc/sys/net/ipv4/ip_forward", []byte("1"), 0))
}
