package redfish

import (
	"bytes"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/fencing"
	"github.com/holdfast-ha/holdfast/fencing/agent"
)

// controller behaves like a BMC with a Redfish service.
type controller struct {
	systems []string
	state   string
	types   []string // reset types, in the system's description
	info    bool     // they stand in a resource of their own
	paged   bool     // systems come in pages
	noBasic bool     // only sessions
	lies    bool     // takes commands and does nothing
	target  string   // where resets go, if not where they belong
	answer  func(w http.ResponseWriter, r *http.Request) bool

	mu       sync.Mutex
	log      []string
	sessions int
}

func (c *controller) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.answer != nil && c.answer(w, r) {
		return
	}
	if r.Method == http.MethodPost && strings.HasSuffix(r.URL.Path, "/Sessions") {
		var who struct{ UserName, Password string }
		if json.NewDecoder(r.Body).Decode(&who) != nil || who.UserName != "admin" || who.Password != "hunter2" {
			w.WriteHeader(http.StatusUnauthorized)
			return
		}
		c.sessions++
		w.Header().Set("X-Auth-Token", "t0ken")
		w.Header().Set("Location", "/redfish/v1/SessionService/Sessions/7")
		w.WriteHeader(http.StatusCreated)
		return
	}
	user, password, _ := r.BasicAuth()
	if r.Header.Get("X-Auth-Token") != "t0ken" && (c.noBasic || user != "admin" || password != "hunter2") {
		w.WriteHeader(http.StatusUnauthorized)
		return
	}
	c.serve(w, r)
}

func (c *controller) serve(w http.ResponseWriter, r *http.Request) {
	say := func(v any) { _ = json.NewEncoder(w).Encode(v) }
	at := func(id string) map[string]any { return map[string]any{"@odata.id": id} }
	switch path := strings.TrimPrefix(r.URL.Path, "/redfish/v1"); {
	case r.Method == http.MethodDelete:
		c.sessions--
	case path == "": // as many do
		http.Redirect(w, r, "/redfish/v1/", http.StatusPermanentRedirect)
	case path == "/":
		say(map[string]any{"Systems": at("/redfish/v1/Systems")})
	case path == "/Systems":
		var members []any
		for _, s := range c.systems {
			members = append(members, at("/redfish/v1/Systems/"+s))
		}
		if c.paged { // one at a time
			n, _ := strconv.Atoi(r.URL.Query().Get("$skip"))
			page := map[string]any{"Members": members[n : n+1]}
			if n+1 < len(members) {
				page["Members@odata.nextLink"] = fmt.Sprintf("/redfish/v1/Systems?$skip=%d", n+1)
			}
			say(page)
			return
		}
		say(map[string]any{"Members": members})
	case path == "/ResetInfo":
		say(map[string]any{"Parameters": []any{map[string]any{"Name": "ResetType", "AllowableValues": c.types}}})
	case strings.HasSuffix(path, "/Reset"):
		var in struct{ ResetType string }
		_ = json.NewDecoder(r.Body).Decode(&in)
		c.log = append(c.log, strings.TrimSuffix(strings.TrimPrefix(path, "/Systems/"), "/Reset")+" "+in.ResetType)
		if !c.lies {
			c.state = map[string]string{"ForceOff": "Off", "On": "On"}[in.ResetType]
		}
	default:
		reset := map[string]any{"target": r.URL.Path + "/Reset"}
		if c.target != "" {
			reset["target"] = c.target
		}
		if c.info {
			reset["@Redfish.ActionInfo"] = "/redfish/v1/ResetInfo"
		} else {
			reset["ResetType@Redfish.AllowableValues"] = c.types
		}
		say(map[string]any{"PowerState": c.state, "Actions": map[string]any{"#ComputerSystem.Reset": reset}})
	}
}

func ask(t *testing.T, c *controller, action fencing.Action, more ...string) agent.Result {
	t.Helper()
	s := httptest.NewUnstartedServer(c)
	s.Config.ErrorLog = log.New(io.Discard, "", 0) // it tells of handshakes that a test breaks off
	s.StartTLS()
	defer s.Close()
	host, port, _ := net.SplitHostPort(s.Listener.Addr().String())
	params := map[string]string{"ip": host, "ipport": port, "username": "admin", "password": "hunter2", "ssl_insecure": "1"}
	for _, m := range more {
		k, v, _ := strings.Cut(m, "=")
		params[k] = v
	}
	return Device{}.Run(t.Context(), agent.Request{Agent: Name, Action: action, Params: params, Timeout: time.Minute})
}

var all = []string{"On", "ForceOff", "GracefulShutdown"}

func TestPower(t *testing.T) {
	for name, c := range map[string]*controller{
		"usual":           {systems: []string{"1"}, types: all},
		"sessions only":   {systems: []string{"1"}, types: all, noBasic: true},
		"types elsewhere": {systems: []string{"1"}, types: all, info: true},
		"types unknown":   {systems: []string{"1"}},
		"several":         {systems: []string{"a", "1", "b"}, types: all},
		"in pages":        {systems: []string{"a", "b", "1"}, types: all, paged: true},
	} {
		t.Run(name, func(t *testing.T) {
			c.state = "On"
			for _, step := range []struct {
				action fencing.Action
				want   fencing.Outcome
			}{
				{fencing.Status, fencing.IsOn},
				{fencing.Off, fencing.Succeeded},
				{fencing.Status, fencing.IsOff},
				{fencing.On, fencing.Succeeded},
				{fencing.Reboot, fencing.Succeeded},
			} {
				if got := ask(t, c, step.action, "plug=1"); got.Outcome != step.want {
					t.Fatalf("%s: %+v", step.action, got)
				}
			}
			if got := strings.Join(c.log, ", "); got != "1 ForceOff, 1 On, 1 ForceOff, 1 On" || c.state != "On" || c.sessions != 0 {
				t.Errorf("%s; %s; %d sessions left", got, c.state, c.sessions)
			}
		})
	}
}

func TestRefusals(t *testing.T) {
	one := []string{"1"}
	for name, c := range map[string]struct {
		bmc  *controller
		more string
		want string
	}{
		"wrong password": {&controller{systems: one, types: all}, "password=hunter3", "rejected the login: check username and password"},
		"certificate":    {&controller{systems: one, types: all}, "ssl_insecure=0", "install its CA certificate on this node, or set ssl_insecure = true"},
		"which one":      {&controller{systems: []string{"a", "b"}}, "plug=n1", `manages the systems a, b, but none matches "n1": select a system with plug, pcmk_host_map or systems_uri`},
		"none":           {&controller{}, "", "lists no systems"},
		"wrong uri":      {&controller{systems: one, state: "On", types: all}, "systems_uri=https://example.org/x", "is not an address on 127.0.0.1:"},
		"only gentle":    {&controller{systems: one, types: []string{"GracefulShutdown"}}, "", "the system does not support the reset type ForceOff, only GracefulShutdown"},
		"lies":           {&controller{systems: one, types: all, lies: true}, "power_timeout=50ms", "the machine is still on 50ms after the command to power off"},
		"leads away":     {&controller{systems: one, types: all, target: "https://example.org/Reset"}, "", `"https://example.org/Reset" is not an address on 127.0.0.1:`},
		"redirects away": {&controller{answer: func(w http.ResponseWriter, r *http.Request) bool {
			http.Redirect(w, r, "https://example.org/", http.StatusFound)
			return true
		}}, "", "refusing to follow a redirect, because the password must not be sent elsewhere"},
		"huge": {&controller{answer: func(w http.ResponseWriter, _ *http.Request) bool {
			_, _ = w.Write([]byte(`{"Systems": "` + strings.Repeat("x", 2*largest)))
			return true
		}}, "", "is larger than 1024 KiB"},
		"garbage": {&controller{answer: func(w http.ResponseWriter, _ *http.Request) bool {
			_, _ = w.Write([]byte("<html>"))
			return true
		}}, "", "is not a valid Redfish response"},
		"out of order": {&controller{answer: func(w http.ResponseWriter, _ *http.Request) bool {
			w.WriteHeader(http.StatusServiceUnavailable)
			return true
		}}, "", "with 503 Service Unavailable"},
		"hangs": {&controller{answer: func(_ http.ResponseWriter, r *http.Request) bool {
			<-r.Context().Done()
			panic(http.ErrAbortHandler) // to return would be an empty answer
		}}, "shell_timeout=50ms", "no answer from 127.0.0.1:"},
	} {
		t.Run(name, func(t *testing.T) {
			if c.bmc.state == "" {
				c.bmc.state = "On"
			}
			got := ask(t, c.bmc, fencing.Off, c.more)
			if got.Outcome != fencing.Failure || !strings.Contains(got.Reason, c.want) || strings.Contains(got.Reason, "hunter") {
				t.Errorf("%+v", got)
			}
			if c.bmc.state != "On" {
				t.Error("it was switched off")
			}
		})
	}
}

// TestNoStateIsNotOff: what is not said is not believed.
func TestNoStateIsNotOff(t *testing.T) {
	for state, want := range map[string]fencing.Outcome{
		"Off": fencing.IsOff, "On": fencing.IsOn, "PoweringOff": fencing.IsOn, "Unknown": fencing.Failure, "": fencing.Failure,
	} {
		if got := ask(t, &controller{systems: []string{"1"}, state: state}, fencing.Status); got.Outcome != want {
			t.Errorf("%q: %+v", state, got)
		}
	}
}

// A controller that knows only RSA key exchange is reached.
func TestOldKeyExchange(t *testing.T) {
	s := httptest.NewUnstartedServer(&controller{systems: []string{"1"}, types: all, state: "On"})
	s.TLS = &tls.Config{MaxVersion: tls.VersionTLS12, CipherSuites: []uint16{tls.TLS_RSA_WITH_AES_128_CBC_SHA}}
	s.StartTLS()
	mustReach(t, s)
}

func TestNegativeSerialNumber(t *testing.T) {
	s := httptest.NewTLSServer(&controller{systems: []string{"1"}, types: all, state: "On"})
	der := s.TLS.Certificates[0].Certificate[0]
	der[bytes.Index(der, []byte{0xa0, 3, 2, 1, 2})+7] = 0x80 // the serial number follows the version
	mustReach(t, s)
}

func mustReach(t *testing.T, s *httptest.Server) {
	defer s.Close()
	host, port, _ := net.SplitHostPort(s.Listener.Addr().String())
	params := map[string]string{"ip": host, "ipport": port, "username": "admin", "password": "hunter2", "ssl_insecure": "1"}
	if got := (Device{}).Run(t.Context(), agent.Request{Agent: Name, Action: fencing.Status, Params: params, Timeout: time.Minute}); got.Outcome != fencing.IsOn {
		t.Errorf("%+v", got)
	}
}
