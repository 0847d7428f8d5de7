package process_test

import (
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/agents"
)

// Mistakes in every parameter: what can never be right is "not configured", what
// this node lacks is "not installed". Nothing is run, and nothing is written.
func TestValidate(t *testing.T) {
	r := newRunner(t)
	for _, c := range []struct{ name, value, want string }{
		{"command", "sleep 1000", "ok"},
		{"command", "sleep '1000", "not configured: web: parameter command: a quote ' is not closed"},
		{"command", "slep 1000", "not installed: parameter command: there is no executable slep on this node"},
		{"command", "/usr/sbin/no-such-daemon -f", "not installed: parameter command: there is no executable /usr/sbin/no-such-daemon on this node"},
		{"command", "sleep 1000 >/var/log/web &", `ok: parameter command: it is run without a shell, so the program gets ">/var/log/web" as an argument; to use shell syntax, write sh -c '…'`},
		{"command", "sh -c 'sleep 1000 >/var/log/web'", "ok"},
		{"directory", "srv/www", `not configured: web: parameter directory: "srv/www" is not an absolute path: it must begin with a slash`},
		{"directory", "/srv/none", "not installed: parameter directory: stat /srv/none: no such file or directory"},
		{"directory", "/etc/passwd", "not installed: parameter directory: /etc/passwd is not a directory"},
		{"environment", "LANG C", `not configured: web: parameter environment: "LANG" is not NAME=value`},
		{"pidfile", "run/web.pid", `not configured: web: parameter pidfile: "run/web.pid" is not an absolute path: it must begin with a slash`},
		{"pidfile", "/tmp", "not installed: parameter pidfile: /tmp is not a file; specify a file that the agent can write to"},
		{"stop-signal", "TREM", `not configured: web: parameter stop-signal: "TREM" is not a signal such as TERM, INT or QUIT`},
		{"stop-signal", "9", `not configured: web: parameter stop-signal: "9" is not a signal such as TERM, INT or QUIT`},
		{"kill-after", "10", "ok"}, // seconds, as everywhere in a configuration
		{"kill-after", "5min", "ok"},
		{"kill-after", "10 sekunden", `not configured: web: parameter kill-after: "10 sekunden" is not a duration such as 10s`},
		{"ready", "tcp:127.0.0.1:80800", `not configured: web: parameter ready: "tcp:127.0.0.1:80800": 80800 is not a port from 1 to 65535`},
		{"ready", "127.0.0.1:80", `not configured: web: parameter ready: "127.0.0.1:80" is neither tcp:HOST:PORT, nor http://..., nor an absolute path`},
		{"user", "nobdy", `not installed: parameter user: user "nobdy" does not exist on this node`},
		{"user", "nobody:", `not configured: web: parameter user: "nobody:" is neither USER nor USER:GROUP`},
	} {
		req := request("web", "", "sleep 1000.7")
		params := maps.Clone(req.Params)
		params[c.name] = c.value
		req.Params = params
		if got := r.do(req, agents.ValidateAll, "").String(); got != c.want {
			t.Errorf("%s = %s:\n got %s\nwant %s", c.name, c.value, got, c.want)
		}
		r.do(req, agents.Monitor, "not running")
		r.do(req, agents.Stop, "ok")
	}
	if left, err := os.ReadDir(r.dir); err != nil || len(left) != 0 {
		t.Errorf("the checks left %v, %v", left, err)
	}
}

func TestAStartOverwritesOnlyPidFiles(t *testing.T) {
	r := newRunner(t)
	for _, c := range []struct{ name, text, want string }{
		{"web.conf", "\nport = 80\n", "not installed: parameter pidfile"},
		{"web.lock", "4711\n", "ok"},
		{"web.pid", "damaged", "ok"},
	} {
		req := request("web", "", "sleep 1000.7")
		file := filepath.Join(r.dir, c.name)
		if err := os.WriteFile(file, []byte(c.text), 0o644); err != nil {
			t.Fatal(err)
		}
		req.Params["pidfile"] = file
		r.do(req, agents.ValidateAll, c.want)
		r.do(req, agents.Start, c.want)
		r.do(req, agents.Stop, "ok")
		left, _ := os.ReadFile(file)
		if kept := string(left) == c.text; kept == (c.want == "ok") {
			t.Errorf("%s is kept: %t", c.name, kept)
		}
	}
}

// A service's last words come without what they would do to a terminal.
func TestLastWordsAreText(t *testing.T) {
	r := newRunner(t)
	req := request("chat", "", `sh -c 'printf "\033]0;TITLE\007\033[2J\033[H  * chat: Started n1"; exit 1'`)
	got := r.do(req, agents.Start, "error: main process")
	if !strings.HasSuffix(got.Reason, "/chat.log ends with: * chat: Started n1") {
		t.Errorf("reason %q", got.Reason)
	}
}
