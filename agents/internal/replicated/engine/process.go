package engine

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/holdfast-ha/holdfast/agents/internal/logfile"
	"github.com/holdfast-ha/holdfast/agents/internal/replicated"
	"github.com/holdfast-ha/holdfast/internal/durable"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/proc"
)

// process describes the last server that was launched. It is stored in the run directory, for a restarted daemon.
type process struct {
	proc.Stat
	Data         string
	Port, Socket string
	Login        map[string]string
	OldPassword  string // the value of that parameter that the server has
	Password     string // may be older than the parameter
	Previous     string // the password before that
	Log          replicated.ServerLog
	Reconfigured *int // the last result of [Forgetful.Reconfigured]

	Adopted  bool              // the server was started outside the cluster, and lacks the family's mark
	Tuned    string            // the value of [RuntimeSettings] that the server has
	Original map[string]string // see [Tunable]
}

func (i *instance) runFile() string { return filepath.Join(i.cfg.RunDir, i.Name+".json") }

// process returns the zero value without a readable file. Any server then counts as a leftover process.
func (i *instance) process() process { return readProcess(i.runFile()) }

func readProcess(file string) (p process) {
	text, _ := os.ReadFile(file)
	_ = json.Unmarshal(text, &p)
	return p
}

// neighbours returns the ports and sockets of this agent's other servers, with their resources. A server with the same
// data directory is this resource under an earlier name.
func (i *instance) neighbours() (ports, sockets map[string]string) {
	ports, sockets = map[string]string{}, map[string]string{}
	files, _ := filepath.Glob(filepath.Join(i.cfg.RunDir, "*.json"))
	for _, file := range files {
		if p := readProcess(file); file != i.runFile() && p.Data != "" && p.Data != i.Data && p.Lives() {
			name := strings.TrimSuffix(filepath.Base(file), ".json")
			ports[p.Port], sockets[p.Socket] = name, name
		}
	}
	return ports, sockets
}

func (i *instance) save(p process) error {
	text, _ := json.Marshal(p) // all fields can be encoded
	return durable.WriteFile(i.runFile(), text, 0o600)
}

func (i *instance) logFile() string { return filepath.Join(i.cfg.LogDir, i.Name+".log") }

// withOwner returns the settings for running the product's programs.
func (i *instance) withOwner() (s Settings, err error) {
	s = i.s
	s.Owner, err = replicated.OwnerOf(s.user)
	s.Owner.Mark, s.Owner.Unit = i.family.Mark, i.product.Unit
	if s.Config == "" && s.Bin == "" { // otherwise this is not the package's server
		s.Owner.Env = i.product.Unit.Environment().List()
	}
	s.Output = logfile.Choose(i.logFile(), filepath.Join(i.cfg.RunDir, i.Name+".log"))
	return s, errors.Join(err, os.MkdirAll(i.cfg.RunDir, 0o700))
}

// Launch starts a server, and returns a connection once the server answers.
func Launch(ctx context.Context, d Dialect, s Settings, cmd Command) (Conn, error) {
	log := replicated.LogFromNow(cmp.Or(cmd.Log, s.Output))
	output := replicated.LogFromNow(s.Output)
	exited, err := s.Owner.Launch(s.Output, cmd.Args[0], cmd.Args[1:]...)
	if err != nil {
		return nil, err
	}
	s.Socket, s.Login = cmd.Socket, cmd.Login
	for {
		c, err := d.Dial(ctx, s, "")
		if err == nil {
			if err = c.Prepare(ctx); err == nil {
				return c, nil
			}
			if c.Close(); !errors.Is(err, ErrBusy) {
				return nil, err
			}
		}
		if errors.Is(err, ErrPassword) {
			return nil, fmt.Errorf("cannot log in to the new server: %w; %s", err, lastWords(log))
		}
		select {
		case how := <-exited:
			if len(log.Lines()) == 0 {
				log = output
			}
			return nil, replicated.EndedAtOnce(how, lastWords(log))
		case <-ctx.Done():
			return nil, err
		case <-time.After(20 * time.Millisecond):
		}
	}
}

func lastWords(log replicated.ServerLog) string {
	lines := log.Lines()
	if failures := lists.Filter(lines, func(line string) bool { return strings.Contains(line, "[ERROR]") }); len(failures) > 0 {
		lines = failures[:min(len(failures), 3)] // the cause comes first
	}
	return log.Quote(lines[max(0, len(lines)-3):]...)
}

func (i *instance) launch(ctx context.Context) error {
	s, err := i.withOwner()
	if err != nil {
		return err
	}
	listener, err := net.Listen("tcp", net.JoinHostPort(s.Address, s.Port))
	if err != nil {
		return fmt.Errorf("%w: if %s is running, stop and disable it", err, i.product.Unit.Names[0])
	}
	listener.Close()
	cmd, err := i.dialect.Command(ctx, s)
	if err := cmp.Or(err, i.unseal()); err != nil {
		return err
	}
	p := process{Data: s.Data, Port: s.Port, Socket: cmd.Socket, Login: cmd.Login, Password: s.Password, Log: replicated.LogFromNow(cmp.Or(cmd.Log, s.Output))}
	c, err := Launch(ctx, i.dialect, s, cmd)
	if err != nil {
		return err
	}
	defer c.Close()
	members, err := i.family.Members()
	for _, p.Stat = range members {
		if p.Parent == os.Getpid() {
			if err = i.save(p); err == nil {
				_ = i.tune(ctx, c) // the watch repeats it, and reports an error
			}
			return err
		}
	}
	return cmp.Or(err, errors.New("the server has exited: "+lastWords(p.Log)))
}

// terminate stops the server and its children. It kills them after grace, or immediately if the server hangs.
func (i *instance) terminate(ctx context.Context, grace time.Duration) error {
	p := i.process()
	lived := p.Lives()
	i.witnessed.CompareAndSwap(false, lived)
	for until := time.Now().Add(grace); p.Lives() && !i.hung.Load() && ctx.Err() == nil && time.Now().Before(until); {
		proc.Signal([]proc.Stat{p.Stat}, syscall.SIGTERM) // repeated, because Redis ignores it while it writes its first AOF
		replicated.AwaitEnd(ctx, p.PID, time.Second)
	}
	if p.Lives() {
		i.Log.Warn("killing the server")
	}
	family := i.family
	if p.Adopted && lived {
		family.Also = func(s proc.Stat) bool { return s.PID == p.PID && p.Lives() }
	}
	err := family.Kill(ctx)
	if err == nil && lived { // after a crash the watch does this, without delaying the failover
		i.seal()
	}
	return err
}

// dial logs in with the first password that works. Each server takes a changed secret at its own next monitor.
func (i *instance) dial(ctx context.Context, address string) (c Conn, password string, err error) {
	p, s := i.process(), i.s
	if s.Port, s.Socket = cmp.Or(p.Port, s.Port), p.Socket; s.Login == nil {
		s.Login = p.Login
	}
	for _, s.Password = range slices.Compact([]string{i.s.Password, p.Password, cmp.Or(p.Previous, p.Password)}) {
		if c, err = i.dialect.Dial(ctx, s, address); !errors.Is(err, ErrPassword) {
			break
		}
	}
	return c, s.Password, err
}

// local connects to this node's server, and reads its state.
func (i *instance) local(ctx context.Context) (Conn, State, error) {
	c, _, err := i.dial(ctx, "")
	if err != nil {
		return nil, State{}, err
	}
	state, err := c.State(ctx)
	if err != nil {
		c.Close()
		return nil, state, err
	}
	return c, state, nil
}
