package callback

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/nearest"
	"github.com/holdfast-ha/holdfast/internal/plain"
	"github.com/holdfast-ha/holdfast/policy"
)

// standsFor is the version of Pacemaker whose manual pages say what is answered here. The
// library of the distributions' agents asks for it: it trusts 'crm_node -n' above 1.1.8 only.
const standsFor = "2.1.5"

// answerLimit is how long an agent waits for the daemon.
const answerLimit = 5 * time.Second

// stack is what stands where Pacemaker names Corosync.
const stack = "holdfast"

// call is one command line being answered.
type call struct {
	name   string
	about  string // the first line of its help
	flags  *pflag.FlagSet
	args   []string
	env    func(string) string
	out    io.Writer
	errs   io.Writer
	socket string
	daemon *api.Client

	// For changes that are made by a crm command.
	yes     bool   // a person, too, is asked nothing
	wait    string // crm's flag for how long to wait; "": as crm does
	comment string // of a commit, for the history; without it the command's name
}

// Main answers one command line, the command's name first, and returns the exit
// code. The daemon's socket is the one that HOLDFAST_SOCKET names, or else the
// given one.
func Main(ctx context.Context, args []string, socket string, out, errs io.Writer) int {
	name := filepath.Base(args[0])
	command := commands[name]
	c := &call{name: name, about: command.about, args: args[1:], env: os.Getenv, out: out, errs: errs, socket: socket, wait: "--no-wait"}
	c.daemon = api.NewClient(socket)
	c.daemon.ForAgent(c.byAgent())
	defer c.daemon.Close()
	c.flags = pflag.NewFlagSet(c.name, pflag.ContinueOnError)
	c.flags.SetOutput(out)
	err := command.answer(ctx, c)
	var done exited
	switch {
	case err == nil || errors.Is(err, pflag.ErrHelp):
		return 0
	case errors.As(err, &done):
		return int(done)
	}
	fmt.Fprintf(errs, "%s: %s\n", c.name, plain.Text(err.Error()))
	if strings.HasPrefix(name, "corosync-") {
		return 1 // their only code for an error
	}
	return code(err)
}

// Install puts the commands into a folder, as names of a program.
func Install(dir, program string) error {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return fmt.Errorf("cannot install the helper commands for agents: %w", err)
	}
	for _, name := range Names() {
		path := filepath.Join(dir, name)
		if to, err := os.Readlink(path); err == nil && to == program {
			continue
		}
		if err := os.Remove(path); err != nil && !errors.Is(err, os.ErrNotExist) {
			return fmt.Errorf("cannot install the helper commands for agents: %w", err)
		}
		if err := os.Symlink(program, path); err != nil {
			return fmt.Errorf("cannot install the helper commands for agents: %w", err)
		}
	}
	return nil
}

// fixed are the commands that an agent calls by a path of its own, wherever HA_SBIN_DIR is.
var fixed = []string{"/usr/sbin/attrd_updater"} // storage-mon

// InstallFixed makes the commands that agents call by fixed paths below root, where there is
// nothing yet: a machine that has Pacemaker installed keeps its own.
func InstallFixed(root, program string) error {
	for _, path := range fixed {
		if err := os.Symlink(program, filepath.Join(root, path)); err != nil && !errors.Is(err, os.ErrExist) {
			return fmt.Errorf("cannot install the helper commands for agents: %w", err)
		}
	}
	return nil
}

// usage is a command line that can not be answered.
type usage string

func (u usage) Error() string { return string(u) }

// missing is the answer to a question about something that is not there.
type missing struct{}

// Error has the words for which scripts look.
func (missing) Error() string { return "Error performing operation: No such device or address" }

// code is Pacemaker's exit code for an error.
func code(err error) int {
	var e *api.Error
	switch {
	case errors.As(err, new(usage)):
		return 64
	case errors.Is(err, missing{}):
		return 105
	case errors.Is(err, context.DeadlineExceeded):
		return 124
	case !errors.As(err, &e):
		return 1
	}
	codes := map[api.Kind]int{
		api.NoSuch: 105, api.NotConnected: 102, api.NoQuorum: 103, api.Privilege: 4, api.Timeout: 124, api.Unknown: 124, api.BadRequest: 64,
	}
	return cmp.Or(codes[e.Kind], 1)
}

// byAgent says whether a resource agent calls. It has to be answered within seconds, and never
// changes the configuration's text.
func (c *call) byAgent() bool { return ByAgent(c.env) }

// ByAgent says whether an environment is that of a resource agent.
func ByAgent(env func(string) string) bool {
	return env("OCF_RESOURCE_INSTANCE") != "" || env("OCF_RESKEY_CRM_meta_on_node") != ""
}

// line prints one line. Control characters in the values are made harmless; tabs in the format stay.
func (c *call) line(format string, values ...any) {
	fmt.Fprintln(c.out, printable(format, values...))
}

func printable(format string, values ...any) string {
	values = slices.Clone(values)
	for i, v := range values {
		if text, ok := v.(string); ok {
			values[i] = plain.Part(text)
		}
	}
	return fmt.Sprintf(format, values...)
}

// clock is a time as Pacemaker's commands print most.
func clock(t time.Time) string { return t.Local().Format(time.ANSIC) }

// stamp is a time as they print those of failures and fencings.
func stamp(t time.Time) string { return t.UTC().Format("2006-01-02 15:04:05Z") }

func digit(yes bool) int { return map[bool]int{true: 1}[yes] }

// withSeconds limits the time for an answer; without a positive number it is answerLimit.
func withSeconds(ctx context.Context, seconds int) (context.Context, context.CancelFunc) {
	if seconds <= 0 {
		return context.WithTimeout(ctx, answerLimit)
	}
	return context.WithTimeout(ctx, time.Duration(seconds)*time.Second)
}

// noSuch is the error for a name that is not among the known ones.
func noSuch(kind, name string, known []string) error {
	text := fmt.Sprintf("%s '%s' does not exist", kind, name)
	if near := nearest.Name(name, known); near != "" {
		text += " (did you mean " + near + "?)"
	}
	return &api.Error{Kind: api.NoSuch, Message: text}
}

// nodeOf finds a node in the status.
func nodeOf(st *api.Status, name string) (api.Node, error) {
	known := lists.Map(st.Nodes, nodeName)
	if i := slices.Index(known, name); i >= 0 {
		return st.Nodes[i], nil
	}
	return api.Node{}, noSuch("node", name, known)
}

func nodeName(n api.Node) string { return n.Name }

// resourceOf finds a resource in the shape of the configuration.
func resourceOf(st *api.Status, name string) (*policy.Resource, error) {
	if r := state.FindResource(st.Shape, name); r != nil {
		return r, nil
	}
	return nil, noSuch("resource", name, slices.Collect(maps.Keys(resourcesOf(st).agents)))
}

// self is the node that is meant when none is named: for an agent in a container
// or on a remote node it is not the one that the daemon runs on.
func (c *call) self(ctx context.Context) (string, error) {
	if name := c.env("OCF_RESKEY_CRM_meta_on_node"); name != "" {
		return name, nil
	}
	cluster, err := c.daemon.Cluster(ctx)
	if err != nil {
		return "", err
	}
	return cluster.Self, nil
}

// command is one of the names that this program answers to.
type command struct {
	answer    func(context.Context, *call) error
	forAgents bool // the daemon links it for agents
	about     string
}

var commands = map[string]command{
	"attrd_updater":       {attrdUpdater, true, "Set or show a node attribute that lasts until the node reboots."},
	"cibadmin":            {cibadmin, true, "Print the configuration and the status as a CIB."},
	"corosync-cfgtool":    {cfgtool, false, "Show the links of this node."},
	"corosync-quorumtool": {quorumtool, false, "Show the quorum and the members."},
	"crm_attribute":       {crmAttribute, true, "Set or show an attribute of a node, a cluster option or a default."},
	"crm_failcount":       {crmFailcount, false, "Show or reset how often a resource has failed on a node."},
	"crm_master":          {crmMaster, true, "Set or show a promotion score."},
	"crm_mon":             {crmMon, true, "Show the status of the cluster."},
	"crm_node":            {crmNode, true, "Show node names, node IDs and the quorum state."},
	"crm_resource":        {crmResource, true, "Show resources, move them and change their settings."},
	"crm_simulate":        {crmSimulate, true, "Simulate the actions that a cluster would take."},
	"crm_standby":         {crmStandby, false, "Show or set whether a node is in standby."},
	"crm_ticket":          {crmTicket, false, "List, grant and revoke tickets."},
	"crm_verify":          {crmVerify, false, "Check the configuration of this cluster, or a CIB."},
	"crmadmin":            {crmadmin, true, "Show whether the daemon of a node is running."},
	"pacemakerd":          {pacemakerd, true, "Print the Pacemaker version that these commands emulate."},
	"pcs":                 {pcs, false, "Show and manage resources, fence devices, nodes and properties."},
	"stonith_admin":       {stonithAdmin, true, "Fence nodes, and show fence devices and the fencing history."},
}

// Names lists the commands that the daemon links for agents.
func Names() []string {
	return slices.DeleteFunc(Tools(), func(name string) bool { return !commands[name].forAgents })
}

// Tools lists every name that the package of compatible commands links to this program:
// those of Names, and those that only scripts and people call.
func Tools() []string { return slices.Sorted(maps.Keys(commands)) }

// Knows says whether a program's path is one of the commands.
func Knows(path string) bool { return commands[filepath.Base(path)].answer != nil }
