package callback

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/fencing"
	"github.com/holdfast-ha/holdfast/internal/plain"
)

// stonithCall is what a command line of stonith_admin asks for.
type stonithCall struct {
	*call
	timeout                 int
	tolerance, delay        string
	quiet, verbose, cleanup bool
}

// stonithAdmin is stonith_admin(8): what scripts ask of fencing. Devices are
// defined in the configuration alone.
func stonithAdmin(ctx context.Context, c *call) error {
	s := &stonithCall{call: c}
	verbs := s.declareAll()
	if err := c.parse(); err != nil {
		return err
	}
	verb, err := c.oneOf(verbs...)
	if err != nil {
		return err
	}
	if verb == "" && s.cleanup {
		verb = "history"
	} else if verb == "" {
		return usage("specify --list, --history, --fence, --reboot or --confirm; to define devices, use 'crm configure'")
	}
	object := c.flags.Lookup(verb).Value.String()
	if object == "" && verb != "history" {
		return usage("--" + verb + " needs a name")
	}
	if c.byDRBD() && !c.flags.Changed("timeout") {
		s.timeout = int(handlerLimit.Seconds())
	}
	ctx, cancel := withSeconds(ctx, s.timeout)
	defer cancel()
	switch verb {
	case "fence", "reboot":
		return s.request(ctx, object, verb == "fence")
	case "confirm":
		_, err := c.daemon.Node(ctx, object, "confirm-off", api.NodeRequest{Typed: object}, false)
		return err
	case "history", "last":
		return s.past(ctx, verb, object)
	}
	return s.list(ctx, verb, object)
}

// declareAll adds the flags, and names those that are commands.
func (s *stonithCall) declareAll() (verbs []string) {
	for spec, help := range map[string]string{
		"list l=": "list the devices that can fence a node", "list-registered L": "list the devices",
		"list-installed I": "list the fence agents of this node", "list-targets s=": "list the nodes that a device can fence",
		"history H=": "show the most recent fencing action for a node; specify * for all nodes", "last h=": "show when a node was last fenced",
		"fence F=": "power off a node and wait for confirmation", "reboot B=": "reboot a node and wait for confirmation",
		"confirm C=": "confirm that a node is powered off",
	} {
		verbs = append(verbs, s.declare(spec, help).Name)
	}
	f := s.flags
	f.IntVarP(&s.timeout, "timeout", "t", 120, "fencing timeout in seconds")
	f.BoolVarP(&s.quiet, "quiet", "q", false, "with --history: print only the time, in seconds since 1970")
	f.BoolVarP(&s.verbose, "verbose", "V", false, "with --history: show the full history")
	f.BoolVarP(&s.cleanup, "cleanup", "c", false, "with --history: clear failed fencing attempts")
	f.StringVar(&s.tolerance, "tolerance", "0", "with --fence and --reboot: do nothing if the node was fenced within this period")
	f.StringVarP(&s.delay, "delay", "y", "0", "only 0 is supported: set delays as parameters of the fence devices")
	s.needless("the fencing history is the same on every node, and already records who requested each action", "broadcast b", "tag T=")
	s.replaced("devices and levels are part of the configuration: use 'crm configure edit'",
		"register R=", "deregister D=", "register-level r=", "deregister-level d=", "device v=", "index i=", "option o=", "env-option e=")
	s.replaced("use 'crm fence test NODE' to query the devices", "query Q=", "validate K")
	s.replaced("'crm ra info stonith:AGENT' describes an agent", "metadata M", "agent a=")
	s.replaced("the cluster unfences a node when it joins", "unfence U=")
	s.replaced("specify the node by name; crm_node -N ID prints its name", "as-node-id n")
	return slices.Sorted(slices.Values(verbs))
}

func (s *stonithCall) request(ctx context.Context, node string, off bool) error {
	enough, err := fencing.ParseDuration(s.tolerance)
	switch {
	case err != nil:
		return usage("--tolerance: " + err.Error())
	case s.delay != "0" && !s.byAgent():
		return usage("--delay is not supported: delays are parameters of the devices, such as pcmk_delay_base")
	case enough > 0 && s.fencedSince(ctx, node, time.Now().Add(-enough)):
		return nil
	}
	fence := func() error {
		if s.drbdStoppedOn(ctx, node) {
			return nil
		}
		return s.fence(ctx, node, api.NodeRequest{Off: off})
	}
	if s.byDRBD() {
		return untilAnswered(ctx, fence)
	}
	return fence()
}

func (s *stonithCall) past(ctx context.Context, verb, node string) error {
	if s.cleanup {
		_, err := s.daemon.CleanupFencing(ctx, strings.TrimPrefix(node, "*"))
		return err
	}
	st, err := s.daemon.Status(ctx)
	if err != nil {
		return err
	}
	if verb == "history" || s.quiet {
		s.history(st, node, s.quiet, s.verbose && verb == "history")
	} else if i := slices.IndexFunc(st.FenceLog, func(f api.FenceRecord) bool { return f.Target == node && f.OK }); i >= 0 {
		s.line("Node %s last fenced at: %s", node, clock(st.FenceLog[i].Ended))
	} else {
		s.line("Node %s has never been fenced", node)
	}
	return nil
}

func (s *stonithCall) list(ctx context.Context, verb, object string) error {
	switch verb {
	case "list-installed":
		all, err := s.daemon.Agents(ctx)
		if err != nil {
			return err
		}
		return s.found("fence agent", "installed", kept(all, func(a string) bool { return strings.HasPrefix(a, "stonith:") }))
	case "list":
		names, err := s.devicesFor(ctx, object)
		if err != nil {
			return err
		}
		return s.found("fence device", "found", names)
	}
	st, err := s.daemon.Status(ctx)
	if err != nil {
		return err
	}
	var names []string
	if verb == "list-registered" {
		for name, agent := range resourcesOf(st).agents {
			if strings.HasPrefix(agent, "stonith:") {
				names = append(names, name)
			}
		}
		return s.found("fence device", "found", names)
	}
	for _, n := range st.Nodes {
		devices, err := s.devicesFor(ctx, n.Name)
		if err != nil {
			return err
		}
		if slices.Contains(devices, object) {
			names = append(names, n.Name)
		}
	}
	return s.found("fence target", "found", names)
}

func (c *call) devicesFor(ctx context.Context, node string) (names []string, err error) {
	levels, err := c.daemon.FenceLevels(ctx, node)
	if err != nil {
		return nil, err
	}
	for _, l := range levels.Levels {
		for _, d := range l.Devices {
			names = append(names, d.Device)
		}
	}
	return names, nil
}

func (c *call) found(what, how string, names []string) error {
	slices.Sort(names)
	names = slices.Compact(names)
	for _, n := range names {
		fmt.Fprintln(c.out, strings.TrimPrefix(n, "stonith:"))
	}
	c.line("%s %s", plain.Count(len(names), what), how)
	if len(names) == 0 {
		return missing{}
	}
	return nil
}

// history prints fencings, newest first; without all only the last success of
// each node.
func (c *call) history(st *api.Status, node string, quiet, all bool) {
	meant := func(target string) bool { return node == "*" || node == "" || target == node }
	what := func(action string) string { return cmp.Or(map[string]string{"off": "turning off"}[action], action) }
	events, seen := 0, map[string]bool{}
	for _, f := range st.Fencing {
		if all && !quiet && meant(f.Target) {
			events++
			c.line("%s of %s pending: client=%s, origin=%s", what(f.Action), f.Target, cmp.Or(f.Requested, stack), st.Cluster.Leader)
		}
	}
	for _, f := range st.FenceLog {
		if !meant(f.Target) || !all && (seen[f.Target] || !f.OK) {
			continue
		}
		events, seen[f.Target] = events+1, true
		if quiet {
			c.line("%d", f.Ended.Unix())
			continue
		}
		c.line("%s of %s %s: delegate=%s, client=%s, origin=%[4]s, %[6]s='%s'", what(f.Action), f.Target, map[bool]string{true: "successful", false: "failed"}[f.OK],
			cmp.Or(f.Executor, "a human"), cmp.Or(f.Requested, stack), map[bool]string{true: "completed", false: "last-successful"}[all], stamp(f.Ended))
	}
	if !quiet {
		c.line("%s found", plain.Count(events, "event"))
	} else if events == 0 {
		c.line("0")
	}
	failed := len(kept(st.FenceLog, func(f api.FenceRecord) bool { return meant(f.Target) && !f.OK }))
	for _, f := range st.Fencing {
		failed += digit(meant(f.Target))
	}
	if !all && !quiet && failed > 0 { // scripts take a line on standard output for a success
		fmt.Fprintf(c.errs, "%s failed or pending: --verbose lists them\n", plain.Count(failed, "fencing"))
	}
}

// fencedSince reports whether a node was certainly off at some time after since. It returns
// false if the status cannot be read, so that the node is fenced.
func (c *call) fencedSince(ctx context.Context, node string, since time.Time) bool {
	ctx, cancel := context.WithTimeout(ctx, answerLimit)
	defer cancel()
	st, err := c.daemon.Status(ctx)
	return err == nil && slices.ContainsFunc(st.FenceLog, func(f api.FenceRecord) bool {
		return f.Target == node && f.OK && f.Ended.After(since)
	})
}

// fence requests a fencing and waits for its confirmation, because the calling script
// continues as if the node were off.
func (c *call) fence(ctx context.Context, node string, req api.NodeRequest) error {
	req.Reason = "stonith_admin"
	before, err := c.daemon.Status(ctx)
	if err != nil {
		return err
	}
	change, err := c.daemon.Node(ctx, node, "fence", req, false)
	if e, ok := errors.AsType[*api.Error](err); ok && e.Kind == api.Exists { // the fencing in progress will do
		change = &api.Change{Index: before.Index}
	} else if err != nil || !change.Changed {
		return err
	}
	confirmed := errors.New("confirmed")
	err = c.daemon.Watch(ctx, 0, func(st *api.Status) error {
		for _, f := range st.FenceLog {
			if f.Target == node && f.OK && f.Index > change.Index {
				return confirmed
			}
		}
		return nil
	})
	if errors.Is(err, confirmed) {
		return nil
	}
	if ctx.Err() != nil {
		return fmt.Errorf("node %s is not confirmed off: %w", node, ctx.Err())
	}
	return cmp.Or(err, fmt.Errorf("node %s is not confirmed off: the daemon has exited", node))
}
