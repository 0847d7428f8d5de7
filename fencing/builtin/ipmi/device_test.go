package ipmi

import (
	"maps"
	"net"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/bougou/go-ipmi/pkg/bmc"
	"github.com/bougou/go-ipmi/pkg/hal/mock"
	"github.com/bougou/go-ipmi/pkg/server"
	"github.com/bougou/go-ipmi/pkg/transport"
	"github.com/bougou/go-ipmi/pkg/transport/udp"
	"github.com/bougou/go-ipmi/pkg/types"

	"github.com/holdfast-ha/holdfast/fencing"
	"github.com/holdfast-ha/holdfast/fencing/agent"
)

// wire is a BMC's side of the network. change sees each answer and returns what
// is sent instead.
type wire struct {
	transport.PacketConn
	change func(answer int, packet []byte) [][]byte

	mu      sync.Mutex
	answers int
}

func (w *wire) WriteTo(b []byte, to net.Addr) (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.answers++
	if w.change == nil {
		return w.PacketConn.WriteTo(b, to)
	}
	for _, packet := range w.change(w.answers, b) {
		if _, err := w.PacketConn.WriteTo(packet, to); err != nil {
			return 0, err
		}
	}
	return len(b), nil
}

// rack starts a BMC whose machine is on, and returns the machine and the
// parameters of a device for it.
func rack(t *testing.T, change func(int, []byte) [][]byte, ids ...types.CipherSuiteID) (*mock.Chassis, map[string]string) {
	t.Helper()
	hardware := mock.New()
	chassis := hardware.Chassis().(*mock.Chassis)
	chassis.On = true
	b := bmc.New(bmc.DeviceInfo{DeviceID: 1, IPMIVersion: 0x20}, [16]byte{1, 2, 3}, hardware)
	user, err := b.Users.Add(2, "operator")
	if err != nil {
		t.Fatal(err)
	}
	user.SetPassword([]byte("hunter2"))
	user.Enabled = true
	user.ChannelAccess[1] = bmc.UserChannelAccess{MaxPrivilege: bmc.PrivilegeLevelAdministrator, Enabled: true}
	conn, err := udp.Listen("127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	if len(ids) == 0 {
		ids = []types.CipherSuiteID{types.CipherSuiteID3, types.CipherSuiteID17}
	}
	s := server.NewServer(b, &wire{PacketConn: conn, change: change}, server.WithCipherSuites(ids))
	var done sync.WaitGroup
	done.Go(func() { _ = s.Serve(t.Context()) })
	t.Cleanup(func() { _ = s.Close(); done.Wait() })
	return chassis, map[string]string{
		"ip": "127.0.0.1", "ipport": portOf(conn.LocalAddr()), "username": "operator", "password": "hunter2",
	}
}

func portOf(a net.Addr) string { return strconv.Itoa(a.(*net.UDPAddr).Port) }

func ask(t *testing.T, action fencing.Action, params map[string]string, more ...string) agent.Result {
	t.Helper()
	all := map[string]string{}
	maps.Copy(all, params)
	for _, m := range more {
		k, v, _ := strings.Cut(m, "=")
		all[k] = v
	}
	return Device{}.Run(t.Context(), agent.Request{Agent: Name, Action: action, Params: all, Timeout: time.Minute})
}

func TestPower(t *testing.T) {
	for _, suite := range []string{"cipher=", "cipher=3", "cipher=17"} {
		t.Run(suite, func(t *testing.T) {
			chassis, params := rack(t, nil)
			for _, step := range []struct {
				action fencing.Action
				want   fencing.Outcome
				on     bool
			}{
				{fencing.Status, fencing.IsOn, true},
				{fencing.Off, fencing.Succeeded, false},
				{fencing.Status, fencing.IsOff, false},
				{fencing.Off, fencing.Succeeded, false},
				{fencing.On, fencing.Succeeded, true},
				{fencing.Reboot, fencing.Succeeded, true},
				{fencing.Monitor, fencing.Succeeded, true},
			} {
				got := ask(t, step.action, params, suite)
				if on, _ := chassis.PowerState(t.Context()); got.Outcome != step.want || on != step.on {
					t.Fatalf("%s: %+v, machine on: %v", step.action, got, on)
				}
			}
		})
	}
}

func TestRefusals(t *testing.T) {
	chassis, params := rack(t, nil)
	_, old := rack(t, nil, types.CipherSuiteID3)
	for name, c := range map[string]struct {
		params map[string]string
		more   []string
		want   string
	}{
		"wrong password":  {params, []string{"password=hunter3"}, "the user or the password is wrong"},
		"no password":     {params, []string{"password="}, "the user or the password is wrong"},
		"unknown user":    {params, []string{"username=nobody"}, "the user or the password is wrong"},
		"only suite 3":    {old, []string{"cipher=17"}, "the device does not support the cipher suite"},
		"long password":   {params, []string{"password=" + strings.Repeat("x", 21)}, "password is longer than 20 bytes, the IPMI limit"},
		"no address":      {nil, nil, "the fence device needs the parameter ip, the address of the BMC"},
		"not hexadecimal": {params, []string{"hexadecimal_kg=xyz"}, "hexadecimal_kg must be at most 40 hexadecimal digits"},
		"wrong kg":        {params, []string{"hexadecimal_kg=0102"}, "the configured key does not match the BMC key (Kg): check hexadecimal_kg"},
	} {
		t.Run(name, func(t *testing.T) {
			got := ask(t, fencing.Off, c.params, c.more...)
			if got.Outcome != fencing.Failure || !strings.HasSuffix(got.Reason, c.want) {
				t.Errorf("%+v", got)
			}
		})
	}
	if got := ask(t, fencing.Status, old); got.Outcome != fencing.IsOn {
		t.Errorf("suite 3 was not tried: %+v", got)
	}
	if !chassis.On {
		t.Error("it was switched off")
	}
}

func TestNobodyAnswers(t *testing.T) {
	silent, err := net.ListenPacket("udp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer silent.Close()
	params := map[string]string{"ip": "127.0.0.1", "ipport": portOf(silent.LocalAddr()), "login_timeout": "50ms"}
	if got := ask(t, fencing.Off, params); got.Reason != "log in to "+silent.LocalAddr().String()+": no answer" {
		t.Errorf("%+v", got)
	}
	if err := silent.Close(); err != nil {
		t.Fatal(err)
	}
	if got := ask(t, fencing.Off, params, "login_timeout=30s"); !strings.Contains(got.Reason, "nothing is listening at that address") {
		t.Errorf("%+v", got)
	}
}

// TestLiar: a BMC that says "done" and leaves the machine on.
func TestLiar(t *testing.T) {
	chassis, params := rack(t, nil)
	chassis.SetPowerHook = func(bool) error { return nil }
	_, _ = chassis.PowerState(t.Context()) // its lock hands the hook over to the BMC's goroutine
	if got := ask(t, fencing.Off, params, "power_timeout=50ms"); got.Reason != "the machine is still on 50ms after the command to power off" {
		t.Errorf("%+v", got)
	}
}

// TestHangsAtEachStep: whichever answer is the last one, the request ends and
// never says that the machine is off.
func TestHangsAtEachStep(t *testing.T) {
	for last := range 7 { // open, RAKP 2 and 4, privilege, status, power down, status
		_, params := rack(t, func(n int, b []byte) [][]byte {
			if n > last {
				return nil
			}
			return [][]byte{b}
		})
		got := ask(t, fencing.Off, params, "login_timeout=50ms", "shell_timeout=50ms", "power_timeout=50ms")
		if got.Outcome != fencing.Failure || !strings.Contains(got.Reason, ": no answer") {
			t.Errorf("after %d answers: %+v", last, got)
		}
	}
}

// TestForgedAnswers: packets that somebody without the password makes up or
// changes are passed over, and the true answer behind them counts.
func TestForgedAnswers(t *testing.T) {
	for name, forge := range map[string]func([]byte) []byte{
		"a bit":        func(b []byte) []byte { b[20] ^= 1; return b },
		"the code":     func(b []byte) []byte { b[len(b)-1] ^= 1; return b },
		"cut":          func(b []byte) []byte { return b[:len(b)-9] },
		"empty":        func([]byte) []byte { return nil },
		"unprotected":  func(b []byte) []byte { return frame(typeMessage, 0, 0, []byte{0x81, 4, 0, 0x20, 0, 1, 0, 0, 0, 0, 0}) },
		"long payload": func(b []byte) []byte { b[14], b[15] = 0xff, 0xff; return b },
	} {
		t.Run(name, func(t *testing.T) {
			_, params := rack(t, func(n int, b []byte) [][]byte {
				if n <= 3 {
					return [][]byte{b}
				}
				return [][]byte{forge(append([]byte{}, b...)), b}
			})
			if got := ask(t, fencing.Status, params); got.Outcome != fencing.IsOn {
				t.Errorf("%+v", got)
			}
		})
	}
}

// TestPlayedBack: an answer that was recorded does not answer a later question.
func TestPlayedBack(t *testing.T) {
	var recorded []byte
	_, params := rack(t, func(n int, b []byte) [][]byte {
		switch {
		case n == 5: // the first status: on
			recorded = append([]byte{}, b...)
		case n > 6: // every status after "power down"
			return [][]byte{recorded}
		}
		return [][]byte{b}
	})
	got := ask(t, fencing.Off, params, "shell_timeout=50ms", "power_timeout=50ms", "login_timeout=50ms")
	if got.Outcome != fencing.Failure || !strings.Contains(got.Reason, "no answer") {
		t.Errorf("%+v", got)
	}
}
