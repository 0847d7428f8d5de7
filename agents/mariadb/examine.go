package mariadb

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"strings"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/internal/replicated"
)

// examine brings the [replicated.Flaws] up to date, and returns the gravest.
func (a *Agent) examine(ctx context.Context, op operation, c session, primary bool) string {
	seen := &op.hold.view
	seen.Deaf.Set(ctx, a.deaf(ctx, op))
	seen.Doomed.Set(ctx, a.nextStart(ctx, op, c))
	if primary {
		seen.Unlike.Set(ctx, "")
		a.tryReplicas(ctx, op, c)
		return cmp.Or(a.instance(op).Flaw(), a.notServing(ctx, op, c), a.unloggedSchemas(ctx, op, c))
	}
	if a.cfg.Cluster != nil {
		brief, cancel := context.WithTimeout(ctx, op.Timeout/4)
		defer cancel()
		_ = a.instance(op).TryPrimary(brief, func(n Node) string { // the next monitor tells it
			if err := op.s.probe(brief, n); err != nil {
				return replicated.NoConnection(err)
			}
			return ""
		})
		seen.Unlike.Set(ctx, cmp.Or(a.unloggedSchemas(ctx, op, c), a.unlike(ctx, op, c)))
	}
	return a.instance(op).Flaw()
}

// unlike describes a setting by which clients of the primary would fail on this replica, or is "".
func (a *Agent) unlike(ctx context.Context, op operation, c session) string {
	const question = "SELECT coalesce(nullif(@@GLOBAL.bind_address, ''), '*') AS bind, @@GLOBAL.have_ssl AS tls, @@GLOBAL.tx_read_only AS frozen"
	rec, err := a.record(op.s)
	n, known := replicated.Find(a.cfg.Cluster, rec.Primary)
	if err != nil || !known || n.Name == op.Node {
		return ""
	}
	mine, err := c.row(ctx, question)
	if err != nil {
		return ""
	}
	ctx, cancel := context.WithTimeout(ctx, min(op.Timeout/4, replicated.ReachWithin/2))
	defer cancel()
	var theirs map[string]string
	remote, err := op.s.remote(ctx, n)
	if err == nil {
		defer remote.close()
		theirs, err = remote.row(ctx, question)
	}
	const effect = "clients may fail after a switch to this node: "
	switch {
	case err != nil && ctx.Err() != nil: // a slow primary changes nothing
		return op.hold.view.Unlike.String()
	case replicated.Everywhere(theirs["bind"]) && !replicated.Everywhere(mine["bind"]):
		return fmt.Sprintf(effect+"the server runs with bind-address = %s, but the server on %s listens on all addresses", mine["bind"], n.Name)
	case theirs["tls"] == "YES" && mine["tls"] != "YES":
		return effect + "the server runs without TLS, but the server on " + n.Name + " uses TLS"
	case theirs["frozen"] == "0" && mine["frozen"] == "1":
		return effect + "the server runs with transaction-read-only, but the server on " + n.Name + " does not"
	}
	return ""
}

// verdict is what mariadbd said of a set of options.
type verdict struct{ options, why string }

// nextStart describes what would keep a running server from starting again, or from being reached then.
// Without any it is "". A server reads its option files only when it starts.
func (a *Agent) nextStart(ctx context.Context, op operation, c session) string {
	options, why := a.badOptions(ctx, op, c)
	op.hold.view.Fatal.Set(ctx, why)
	if address, needed := a.instance(op).Address(); why == "" && options != "" && needed && !replicated.OnlyLoopback(address) && onlyLocal(options) {
		return "this server will be unreachable after its next start: set " + op.s.bindEverywhere()
	}
	return why
}

// wouldNotRestart is why the server that runs here would not start again, or "".
func (a *Agent) wouldNotRestart(ctx context.Context, op operation) string {
	if pid, _ := a.look(op.s); pid == 0 || op.Action != agents.ValidateAll {
		return ""
	}
	brief, cancel := context.WithTimeout(ctx, replicated.ReachWithin) // a server that hangs needs its restart
	defer cancel()
	c, err := a.local(brief, op.s)
	if err != nil {
		return ""
	}
	defer c.close()
	_, why := a.badOptions(ctx, op, c)
	return why
}

// badOptions reads the option files. why describes an error in them with which the server would not start, or is "".
func (a *Agent) badOptions(ctx context.Context, op operation, c session) (options, why string) {
	o, err := op.s.owner()
	if err != nil {
		return "", ""
	}
	ctx, cancel := context.WithTimeout(ctx, op.Timeout/4)
	defer cancel()
	options, _ = op.s.printDefaults(ctx, o)                  // the trial names an error in them
	if why := op.s.unsupported(ctx, o, options); why != "" { // the packages may have been upgraded
		return options, why + "; until then the server " + agents.CannotRestart
	}
	last := op.hold.verdict.Load()
	if last == nil || last.options != options || last.why != "" { // a library may have been installed since
		if why := op.s.tryOptions(ctx, o, c); ctx.Err() == nil {
			last = &verdict{options, why}
			op.hold.verdict.Store(last)
		}
	}
	if last == nil {
		return "", ""
	}
	if why = cmp.Or(last.why, missingPath(ctx, o, last.options)); why != "" {
		why = fmt.Sprintf("%s: correct %s or a file that it includes; until then the server %s", why, op.s.configFile(), agents.CannotRestart)
	}
	return last.options, why
}

// tryOptions is the error that mariadbd finds in its options, or "". With --help --verbose it reads them all
// and starts nothing. It gets an empty data folder, so it has to be told of the plugins that are installed.
func (s *settings) tryOptions(ctx context.Context, o replicated.Owner, c session) string {
	plugins, err := c.rows(ctx, "SELECT DISTINCT PLUGIN_LIBRARY AS file FROM information_schema.PLUGINS WHERE PLUGIN_LIBRARY IS NOT NULL")
	if err != nil {
		return ""
	}
	empty, err := os.MkdirTemp("", "holdfast-mariadb-")
	if err != nil {
		return ""
	}
	defer os.RemoveAll(empty)
	if o.Own(empty) != nil {
		return ""
	}
	args := s.ownOptions("--datadir="+empty, "--aria-log-dir-path="+empty, "--skip-log-bin")
	for _, p := range plugins {
		args = append(args, "--plugin-load-add="+p["file"])
	}
	var said strings.Builder
	cmd := o.Command(ctx, s.program("mariadbd"), append(args, "--help", "--verbose")...)
	cmd.Stderr = &said
	err = cmd.Run()
	return optionError(said.String(), err != nil)
}

// optionError finds the fatal error in what such a trial said. A bad option of InnoDB only disables the engine there.
func optionError(said string, failed bool) string {
	signs := []string{"unknown variable", "unknown option", "Error while setting value", "is not a compiled character set", "Unknown collation", "is not valid for CHARACTER SET", "in config file", "Could not open required defaults file"}
	if !failed && !strings.Contains(said, "Parsing options for plugin 'InnoDB' failed") {
		return ""
	}
	for line := range strings.Lines(said) {
		for _, sign := range signs {
			if strings.Contains(line, sign) && !strings.Contains(line, "[Warning]") {
				for _, prefix := range []string{"[ERROR] ", "mariadbd: ", "error: "} {
					if _, rest, found := strings.Cut(line, prefix); found {
						line = rest
					}
				}
				return strings.TrimSpace(line)
			}
		}
	}
	return ""
}

// missingPath names a file or folder in the options that a start needs and the server's user can not read.
func missingPath(ctx context.Context, o replicated.Owner, options string) string {
	for _, name := range []string{"ssl-cert", "ssl-key", "ssl-ca", "tmpdir"} {
		value, _ := option(wordsOf(options), name)
		path, _, _ := strings.Cut(value, ":")
		if !strings.HasPrefix(path, "/") {
			continue
		}
		if cmd := o.Command(ctx, "test", "-r", path); cmd.Run() != nil && cmd.ProcessState != nil && cmd.ProcessState.ExitCode() == 1 {
			return fmt.Sprintf("%s: %s cannot read %s", name, o.Name, path)
		}
	}
	return ""
}
