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
)

// stonithAdmin is stonith_admin(8): what scripts ask of fencing. Devices are
// defined in the configuration alone.
func stonithAdmin(ctx context.Context, c *call) error {
	f := c.flags
	able := f.StringP("list", "l", "", "list the devices that can fence a node")
	registered := f.BoolP("list-registered", "L", false, "list the devices")
	installed := f.BoolP("list-installed", "I", false, "list the fence agents of this node")
	history := f.StringP("history", "H", "", "how a node was last fenced; * for all")
	last := f.StringP("last", "h", "", "when a node was last fenced")
	off := f.StringP("fence", "F", "", "switch a node off, and wait until that is confirmed")
	reboot := f.StringP("reboot", "B", "", "reboot a node, and wait until that is confirmed")
	confirm := f.StringP("confirm", "C", "", "say that a node is off")
	timeout := f.IntP("timeout", "t", 120, "how many seconds a fencing may take")
	quiet := f.BoolP("quiet", "q", false, "with --history: print the time alone, in seconds since 1970")
	verbose := f.BoolP("verbose", "V", false, "with --history: all that is known")
	clean := f.BoolP("cleanup", "c", false, "with --history: forget failed fencings")
	f.BoolP("broadcast", "b", false, "taken, and of no effect: every node knows the same")
	tolerance := f.String("tolerance", "0", "with --fence and --reboot: do nothing if the node was fenced no longer ago than this")
	for long, short := range map[string]string{"tag": "T", "delay": "y"} {
		f.StringP(long, short, "", "taken, and of no effect")
	}
	if err := c.parse(); err != nil {
		return err
	}
	enough, err := fencing.ParseDuration(*tolerance)
	if err != nil {
		return usage("--tolerance: " + err.Error())
	}
	switch node := cmp.Or(*off, *reboot); {
	case node != "" && enough > 0 && c.fencedSince(ctx, node, time.Now().Add(-enough)):
		return nil
	case *off != "":
		return c.fence(ctx, *off, api.NodeRequest{Off: true}, *timeout)
	case *reboot != "":
		return c.fence(ctx, *reboot, api.NodeRequest{}, *timeout)
	case *confirm != "":
		_, err := c.daemon.Node(ctx, *confirm, "confirm-off", api.NodeRequest{Typed: *confirm}, false)
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, time.Duration(*timeout)*time.Second)
	defer cancel()
	if *clean {
		_, err := c.daemon.CleanupFencing(ctx, strings.TrimPrefix(*history, "*"))
		return err
	}
	if *installed {
		all, err := c.daemon.Agents(ctx)
		if err != nil {
			return err
		}
		return c.found("fence agent", "installed", slices.DeleteFunc(all, func(a string) bool { return !strings.HasPrefix(a, "stonith:") }))
	}
	st, err := c.daemon.Status(ctx)
	if err != nil {
		return err
	}
	switch {
	case *registered:
		var names []string
		for _, r := range st.Resources {
			if strings.HasPrefix(r.Agent, "stonith:") {
				names = append(names, r.ID)
			}
		}
		return c.found("fence device", "found", names)
	case *able != "":
		levels, err := c.daemon.FenceLevels(ctx, *able)
		if err != nil {
			return err
		}
		var names []string
		for _, l := range levels.Levels {
			for _, d := range l.Devices {
				names = append(names, d.Device)
			}
		}
		return c.found("fence device", "found", names)
	case *last != "":
		return c.history(st, *last, *quiet, false)
	case *history != "":
		return c.history(st, *history, *quiet, *verbose)
	}
	return usage("what about fencing? --list, --history, --fence, --reboot or --confirm; devices are defined by: crm configure")
}

func (c *call) found(what, how string, names []string) error {
	slices.Sort(names)
	names = slices.Compact(names)
	for _, n := range names {
		fmt.Fprintln(c.out, strings.TrimPrefix(n, "stonith:"))
	}
	if len(names) != 1 {
		what += "s"
	}
	fmt.Fprintf(c.out, "%d %s %s\n", len(names), what, how)
	if len(names) == 0 {
		return missing{}
	}
	return nil
}

// history prints fencings, newest first; without all only the last success of
// each node.
func (c *call) history(st *api.Status, node string, quiet, all bool) error {
	seen := map[string]bool{}
	for _, f := range st.FenceLog {
		if node != "*" && node != "" && f.Target != node || !all && (seen[f.Target] || !f.OK) {
			continue
		}
		seen[f.Target] = true
		result := "was able to"
		if !f.OK {
			result = "failed to"
		}
		if quiet {
			fmt.Fprintln(c.out, f.Ended.Unix())
			continue
		}
		client := f.Requested
		if client == "" {
			client = "the cluster"
		}
		fmt.Fprintf(c.out, "%s %s %s node %s on behalf of %s at %s\n", f.Executor, result, verb(f.Action), f.Target, client, f.Ended.Format("2006-01-02 15:04:05 -07:00"))
	}
	if quiet && len(seen) == 0 {
		fmt.Fprintln(c.out, 0)
	}
	return nil
}

func verb(action string) string {
	if action == "off" {
		return "turn off"
	}
	return action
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
func (c *call) fence(ctx context.Context, node string, req api.NodeRequest, seconds int) error {
	ctx, cancel := context.WithTimeout(ctx, time.Duration(seconds)*time.Second)
	defer cancel()
	req.Reason = "stonith_admin"
	change, err := c.daemon.Node(ctx, node, "fence", req, false)
	if err != nil {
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
	return err
}
