package engine

import (
	"cmp"
	"context"
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/internal/params"
	"github.com/holdfast-ha/holdfast/agents/internal/replicated"
)

// Settings are the parameters of one instance.
type Settings struct {
	Node, Address     string
	Peers             []string // the names of the other nodes
	Data, Config, Bin string
	Port, Password    string
	Replication       string
	Params            map[string]string // as configured
	Owner             replicated.Owner  // is set for Inspect, Command and Copy
	Output            string            // the file for a server's output; is set with Owner
	Socket            string            // of the running server
	Login             map[string]string // what else the dialect needs to reach that server, and its peers
	Rolling           bool              // for Inspect: that server may keep running while others get these settings
	Sockets           map[string]string // for Inspect: the sockets of other servers on this node, with their resources

	user, first                  string
	syncTimeout, responseTimeout time.Duration
	untested                     bool
}

// Program returns the path of the first installed program among names, or an error.
func (s Settings) Program(names ...string) (string, error) {
	dirs := []string{"/usr/sbin", "/usr/bin", "/usr/libexec", "/usr/local/bin", "/usr/local/mysql/bin"}
	if s.Bin != "" {
		dirs = []string{s.Bin}
	}
	for _, name := range names {
		for _, dir := range dirs {
			if path, err := exec.LookPath(filepath.Join(dir, name)); err == nil {
				if real, err := filepath.EvalSymlinks(path); err == nil && filepath.Base(real) == name {
					return real, nil // MySQL finds its plugins relative to this path
				}
				return path, nil
			}
		}
	}
	return "", fmt.Errorf("%s is not in %s: install it, or set bin to its directory", names[0], strings.Join(dirs, ", "))
}

func (a *Agent) read(values map[string]string) (Settings, []agents.Problem) {
	r, p := params.Reader{Values: values}, a.product
	user := cmp.Or(values["user"], p.Name)
	s := Settings{
		Data: replicated.DataFolder(&r, "/var/lib/"+p.Name), Config: r.Path("config", ""), Bin: r.Path("bin", ""),
		Port: r.PortNumber("port", p.Port), Password: values[p.Password], Replication: r.Word("replication", p.Modes...), Params: values,
		user: user, first: values["first"], untested: r.Bool(replicated.AllowUntested, false),
		syncTimeout: r.Duration("sync-timeout", 3*time.Second), responseTimeout: r.Duration("response-timeout", 10*time.Second),
	}
	if s.responseTimeout < time.Second {
		r.Wrong("response-timeout", "%v is less than 1s", s.responseTimeout)
		s.responseTimeout = time.Second
	}
	for _, own := range p.Parameters {
		if own.Options != nil {
			r.Word(own.Name, own.Options...)
		} else if strings.HasSuffix(own.Name, "-port") {
			r.PortNumber(own.Name, own.Default)
		}
	}
	return s, r.Problems
}

// Check reports invalid parameters.
func (a *Agent) Check(_ agents.Spec, values map[string]string) []agents.Problem {
	_, problems := a.read(values)
	return problems
}

// Owns returns the data directory.
func (a *Agent) Owns(_ agents.Spec, values map[string]string) []agents.Possession {
	s, problems := a.read(values)
	return replicated.Owns(s.Data, problems)
}

// Metadata describes the agent.
func (a *Agent) Metadata(_ context.Context, spec agents.Spec) (*agents.Metadata, error) {
	p, m := a.product, a.product.Metadata
	if spec.Type != p.Name {
		return nil, fmt.Errorf("cannot provide metadata for %s: this agent is holdfast:%s", spec, p.Name)
	}
	m.Version, m.Actions = "1", replicated.Actions()
	m.Parameters = append([]agents.Parameter{
		{Name: "data", Type: "string", Unique: true, Default: "/var/lib/" + p.Name, Short: "the data directory; if it is empty, the primary's data is copied into it"},
		{Name: p.Password, Type: "string", Secret: true, Reloadable: true, Short: "the password with which the nodes log in to each other's servers; the agent sets it"},
		{Name: "replication", Type: "select", Options: p.Modes, Default: p.Modes[0], Reloadable: true, Short: "the replication mode; with strict, the primary acknowledges no writes while it has no replica"},
		{Name: "first", Type: "string", Reloadable: true, Short: "the node to use as the initial primary if the agent cannot determine which node has the most recent data"},
		{Name: "response-timeout", Type: "time", Default: "10s", Reloadable: true, Short: "how long the server may take to answer a health check before it is killed"},
		{Name: "port", Type: "integer", Default: p.Port, Short: "the TCP port, the same on all nodes"},
		{Name: "user", Type: "string", Default: p.Name, Short: "the system user who runs the server"},
		{Name: "config", Type: "string", Short: "the server's configuration file"},
		{Name: "bin", Type: "string", Short: "the directory of the server program, if it is not a standard one"},
		{Name: replicated.AllowUntested, Type: "boolean", Default: "false", Reloadable: true, Short: "allow server versions newer than " + p.Versions.Newest},
	}, m.Parameters...)
	return &m, nil
}
