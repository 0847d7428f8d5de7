package ipmi

import (
	"bufio"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/holdfast-ha/holdfast/fencing"
	"github.com/holdfast-ha/holdfast/internal/testenv"
)

// TestOpenIPMISimulator asks a BMC that others have written: ipmi_sim of
// OpenIPMI, where it is installed. It keeps the power in a file.
func TestOpenIPMISimulator(t *testing.T) {
	program, err := exec.LookPath("ipmi_sim")
	if err != nil {
		testenv.Missing(t, "ipmi_sim is not installed (Debian: openipmi)")
	}
	dir := t.TempDir()
	port := startSimulator(t, program, dir)
	params := map[string]string{"ip": "127.0.0.1", "ipport": port, "username": "operator", "password": "hunter2"}
	for _, step := range []struct {
		action fencing.Action
		want   fencing.Outcome
		power  string
	}{
		{fencing.Status, fencing.IsOn, "1\n"},
		{fencing.Off, fencing.Succeeded, "0\n"},
		{fencing.Status, fencing.IsOff, "0\n"},
		{fencing.Reboot, fencing.Succeeded, "1\n"},
	} {
		got := ask(t, step.action, params)
		power, _ := os.ReadFile(filepath.Join(dir, "power"))
		if got.Outcome != step.want || string(power) != step.power {
			t.Fatalf("%s: %+v, power %q", step.action, got, power)
		}
	}
	if got := ask(t, fencing.Off, params, "password=hunter3"); got.Outcome != fencing.Failure {
		t.Errorf("with a wrong password: %+v", got)
	}
}

// startSimulator returns when the BMC listens, and its port.
func startSimulator(t *testing.T, program, dir string) (port string) {
	t.Helper()
	free, err := net.ListenPacket("udp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	port = portOf(free.LocalAddr())
	if err := free.Close(); err != nil { // the simulator cannot choose a port itself
		t.Fatal(err)
	}
	for name, text := range map[string]string{
		"power":   "1\n",
		"chassis": "#!/bin/sh\n[ \"$2\" = get ] && echo \"power:$(cat " + dir + "/power)\" || echo \"$4\" >" + dir + "/power\n",
		"lan": fmt.Sprintf("name \"test\"\nset_working_mc 0x20\nstartlan 1\naddr 127.0.0.1 %s\npriv_limit admin\nallowed_auths_admin md5\n"+
			"guid a123456789abcdefa123456789abcdef\nendlan\nchassis_control \"%s/chassis 0x20\"\nuser 2 true \"operator\" \"hunter2\" admin 10 md5\n", port, dir),
		"emu": "mc_setbmc 0x20\nmc_add 0x20 0 no-device-sdrs 0x23 9 8 0x9f 0x1291 0xf02\nmc_enable 0x20\n",
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	cmd := exec.CommandContext(t.Context(), program, "-c", dir+"/lan", "-f", dir+"/emu", "-s", dir)
	stdin, err := cmd.StdinPipe() // it ends with its input
	if err != nil {
		t.Fatal(err)
	}
	stdout, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = stdin.Close(); _ = cmd.Process.Kill(); _ = cmd.Wait() })
	if _, err := bufio.NewReader(stdout).ReadString('>'); err != nil { // its prompt
		t.Fatal(err)
	}
	return port
}
