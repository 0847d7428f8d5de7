package watchdog

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"
	"time"
)

// A real watchdog is never opened here: it would reset the machine that tests.

func TestWhatIsNoWatchdogIsRefused(t *testing.T) {
	file := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(file, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	for path, want := range map[string]string{file: "the device is not a watchdog", file + "x": "load the driver"} {
		if _, err := Open(path, 5*time.Second); err == nil || !strings.Contains(err.Error(), want) || !strings.Contains(err.Error(), path) {
			t.Errorf("%s: %v", path, err)
		}
	}
}

func TestVirtualMachinesAreTold(t *testing.T) {
	for name, c := range map[string]struct {
		file, text string
		virtual    bool
	}{
		"a processor's flag":  {"proc/cpuinfo", "flags\t: fpu vme hypervisor lahf_lm\n", true},
		"a maker":             {"sys/class/dmi/id/sys_vendor", "QEMU\n", true},
		"xen":                 {"sys/hypervisor/type", "xen\n", true},
		"a server":            {"sys/class/dmi/id/sys_vendor", "Dell Inc.\n", false},
		"a server's features": {"proc/cpuinfo", "flags\t: fpu vme vmx lahf_lm\n", false},
	} {
		got := Virtual(fstest.MapFS{c.file: {Data: []byte(c.text)}})
		if (got != "") != c.virtual {
			t.Errorf("%s: %q", name, got)
		}
	}
}
