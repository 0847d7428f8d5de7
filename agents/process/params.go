package process

import (
	"fmt"
	"net"
	"net/url"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/internal/params"
	"github.com/holdfast-ha/holdfast/internal/program"
)

// settings are a request's parameters, understood.
type settings struct {
	command     []string
	directory   string
	environment []string
	pidfile     string
	logName     string // without a folder
	stopSignal  syscall.Signal
	killAfter   time.Duration
	ready       string
	user        string
}

// defaultKillAfter is what most services need for an orderly end, and well
// below the timeout that is advised for stop.
const defaultKillAfter = 10 * time.Second

// settings reads all parameters and reports everything that is wrong with
// them. What can be understood is valid even then: stop and monitor, which must
// work for whatever once ran, take the defaults for the rest.
func (a *Agent) settings(req agents.Request) (settings, []agents.Problem) {
	name := url.PathEscape(req.Resource)
	return read(req.Params, settings{
		directory: "/", pidfile: filepath.Join(a.runDir, name+".pid"), logName: name + ".log",
	})
}

// Check reports the parameters that can never be right. It looks at nothing else.
func Check(values map[string]string) []agents.Problem {
	_, problems := read(values, settings{})
	return problems
}

// read lays the parameters over the defaults.
func read(values map[string]string, s settings) (settings, []agents.Problem) {
	r := params.Reader{Values: values}
	var err error
	if s.command, err = program.Words(values["command"]); err != nil {
		r.Wrong("command", "%v", err)
	} else if len(s.command) == 0 || s.command[0] == "" {
		r.Wrong("command", "a value is required: specify the program and its arguments")
	}
	if s.environment, err = variables(values["environment"]); err != nil {
		r.Wrong("environment", "%v", err)
	}
	readPath(&r, "directory", &s.directory)
	readPath(&r, "pidfile", &s.pidfile)
	s.stopSignal = syscall.SIGTERM
	if text := values["stop-signal"]; text != "" {
		if signal, ok := signalByName(text); ok {
			s.stopSignal = signal
		} else {
			r.Wrong("stop-signal", "%q is not a signal such as TERM, INT or QUIT", text)
		}
	}
	s.killAfter = r.Duration("kill-after", defaultKillAfter)
	if s.ready = values["ready"]; s.ready != "" {
		if address, ok := strings.CutPrefix(s.ready, "tcp://"); ok {
			s.ready = "tcp:" + address
		}
		if err := checkReady(s.ready); err != nil {
			r.Wrong("ready", "%v", err)
		}
	}
	s.user = values["user"]
	if name, group, more := strings.Cut(s.user, ":"); s.user != "" && (name == "" || more && group == "" || strings.ContainsAny(s.user, " \t\n\x00")) {
		r.Wrong("user", "%q is neither USER nor USER:GROUP", s.user)
	}
	return s, r.Problems
}

// readPath reads a path, if there is one.
func readPath(r *params.Reader, name string, into *string) {
	if text := r.Values[name]; text != "" && !absolute(text) {
		r.Wrong(name, "%q is not an absolute path: it must begin with a slash", text)
	} else if text != "" {
		*into = filepath.Clean(text)
	}
}

func absolute(path string) bool {
	return filepath.IsAbs(path) && !strings.ContainsRune(path, 0)
}

// variables reads the parameter environment.
func variables(text string) ([]string, error) {
	list, err := program.Words(text)
	if err != nil {
		return nil, err
	}
	for _, v := range list {
		if name, _, ok := strings.Cut(v, "="); !ok || name == "" {
			return nil, fmt.Errorf("%q is not NAME=value", v)
		}
		if strings.HasPrefix(v, "HOLDFAST_") {
			return nil, fmt.Errorf("%q: names that begin with HOLDFAST_ are reserved", v)
		}
	}
	return list, nil
}

// signalByName knows TERM and SIGTERM, but neither numbers, which differ
// between machines, nor STOP, CONT and CHLD, which end nothing.
func signalByName(name string) (syscall.Signal, bool) {
	name = strings.ToUpper(name)
	if !strings.HasPrefix(name, "SIG") {
		name = "SIG" + name
	}
	signal := unix.SignalNum(name)
	switch signal {
	case 0, unix.SIGSTOP, unix.SIGCONT, unix.SIGCHLD, unix.SIGTSTP, unix.SIGTTIN, unix.SIGTTOU:
		return 0, false
	}
	return signal, true
}

// checkReady says whether the parameter can be understood at all.
func checkReady(ready string) error {
	if address, ok := strings.CutPrefix(ready, "tcp:"); ok {
		host, port, err := net.SplitHostPort(address)
		if err != nil || host == "" || port == "" {
			return fmt.Errorf("%q is not tcp:HOST:PORT", ready)
		}
		return checkEndpoint(ready, host, port)
	}
	if strings.HasPrefix(ready, "http://") {
		u, err := url.Parse(ready)
		if err != nil || u.Host == "" {
			return fmt.Errorf("%q is not a URL", ready)
		}
		return checkEndpoint(ready, u.Hostname(), u.Port())
	}
	if !absolute(ready) {
		return fmt.Errorf("%q is neither tcp:HOST:PORT, nor http://..., nor an absolute path", ready)
	}
	return nil
}

// checkEndpoint refuses a host or port at which nothing can ever answer.
func checkEndpoint(ready, host, port string) error {
	numeric := strings.Count(host, ".") >= 3 && strings.Trim(host, "0123456789.") == ""
	if strings.ContainsAny(host, "/ ,") || numeric && net.ParseIP(host) == nil {
		return fmt.Errorf("%q: %q is neither an address nor a host name", ready, host)
	}
	if n, err := strconv.Atoi(port); err == nil && (n < 1 || n > 65535) || strings.ContainsAny(port, "/ ") {
		return fmt.Errorf("%q: %s is not a port from 1 to 65535", ready, port)
	}
	return nil
}
