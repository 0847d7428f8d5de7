package ocf_test

import (
	"os"
	"os/exec"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/internal/testenv"
)

// elsewhere are agents that ask a provider's machines when they validate.
var elsewhere = []string{"aliyun-", "aws", "azure-", "gcp-", "ocivip", "openstack-"}

// Every agent that is installed judges a configuration when it is asked as the OCF API 1.1
// says: with the parameters that it requires, at check level 0. Whatever it thinks of them, it
// answers with a code of the API and, where that is no, with a reason.
//
// They run where they can harm nothing: with a network, processes and a writable place of their
// own, and everything else read-only.
func TestRealValidateAll(t *testing.T) {
	const mark = "OCF_TEST_VALIDATES"
	if os.Getenv(mark) == "" {
		if os.Geteuid() != 0 {
			testenv.Missing(t, "needs root (to make namespaces)")
		}
		installed(t)
		cmd := exec.Command(os.Args[0], "-test.run=^TestRealValidateAll$", "-test.v")
		cmd.Env = append(os.Environ(), mark+"=1")
		cmd.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWNET | syscall.CLONE_NEWNS | syscall.CLONE_NEWPID}
		out, err := cmd.CombinedOutput()
		if err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
		t.Logf("%s", out)
		return
	}
	isolate(t)
	a := installed(t)
	for _, spec := range a.List() {
		if slices.ContainsFunc(elsewhere, func(prefix string) bool { return strings.HasPrefix(spec.Type, prefix) }) {
			continue
		}
		t.Run(spec.Type, func(t *testing.T) {
			t.Parallel()
			m, err := a.Metadata(t.Context(), spec)
			if err != nil {
				t.Fatal(err)
			}
			if !m.Offers(agents.ValidateAll) {
				return
			}
			r := a.Run(t.Context(), agents.Request{
				Resource: "test", Agent: spec, Action: agents.ValidateAll, Timeout: time.Minute, Params: required(m), Node: "n1",
			})
			t.Log(r)
			if r.Status != agents.Done || r.Code > agents.NotRunning || r.Code != agents.OK && r.Reason == "" {
				t.Errorf("no answer: %s", r.Output)
			}
		})
	}
}

// required gives each parameter that an agent requires a value of its type.
func required(m *agents.Metadata) map[string]string {
	params := map[string]string{}
	for _, p := range m.Parameters {
		if p.Required && p.Default == "" {
			params[p.Name] = map[string]string{"integer": "1", "boolean": "true"}[p.Type]
			if params[p.Name] == "" {
				params[p.Name] = "test"
			}
		}
	}
	return params
}

// isolate leaves this process and its children no writable files but those of three empty
// folders, and nobody else's processes.
func isolate(t *testing.T) {
	t.Helper()
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	check(unix.Mount("", "/", "", unix.MS_REC|unix.MS_PRIVATE, ""))
	check(unix.Mount("proc", "/proc", "proc", 0, ""))
	check(unix.Mount("", "/", "", unix.MS_REMOUNT|unix.MS_BIND|unix.MS_RDONLY, ""))
	for _, dir := range []string{"/tmp", "/run", "/var"} {
		check(unix.Mount("tmpfs", dir, "tmpfs", 0, ""))
	}
	check(os.Symlink("/run", "/var/run"))
	check(os.Mkdir("/var/tmp", 0o777))
}
