package callback

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/policy"
)

// crmNode is crm_node(8). A witness is no node: nothing runs there.
func crmNode(ctx context.Context, c *call) error {
	f := c.flags
	name := f.BoolP("name", "n", false, "print the name of this node")
	id := f.BoolP("cluster-id", "i", false, "print the number of this node")
	named := f.Uint64P("name-for-id", "N", 0, "print the name of the node with this number")
	list := f.BoolP("list", "l", false, "list the members: number, name, state")
	partition := f.BoolP("partition", "p", false, "list the members that are reachable from this node")
	quorum := f.BoolP("quorum", "q", false, "print 1 if this node has quorum, and 0 otherwise")
	c.needless("only the result is printed", "quiet Q")
	c.replaced("use 'crm cluster remove NODE' to remove a node from the cluster", "remove R=", "force f")
	if err := c.parse(); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, answerLimit)
	defer cancel()
	cluster, err := c.daemon.Cluster(ctx)
	if err != nil {
		return err
	}
	nodes := slices.DeleteFunc(cluster.Members, func(m api.Member) bool { return m.Witness })
	switch {
	case *name:
		self, err := c.self(ctx)
		if err != nil {
			return err
		}
		fmt.Fprintln(c.out, self)
	case *partition:
		reached := kept(nodes, func(m api.Member) bool { return m.Name == cluster.Self || up(m) })
		fmt.Fprintln(c.out, strings.Join(lists.Map(reached, memberName), " "))
	case *quorum:
		fmt.Fprintln(c.out, digit(cluster.Quorum))
	case *list:
		for _, m := range nodes {
			fmt.Fprintf(c.out, "%d %s %s\n", m.Number, m.Name, map[bool]string{true: "member", false: "lost"}[up(m)])
		}
	case *id:
		return c.whose(nodes, func(m api.Member) bool { return m.Name == cluster.Self }, func(m api.Member) any { return m.Number })
	case f.Changed("name-for-id"):
		return c.whose(nodes, func(m api.Member) bool { return m.Number == *named }, func(m api.Member) any { return m.Name })
	default:
		return usage("specify --name, --list, --partition or --quorum")
	}
	return nil
}

// whose prints something of the one node that is meant.
func (c *call) whose(nodes []api.Member, meant func(api.Member) bool, what func(api.Member) any) error {
	i := slices.IndexFunc(nodes, meant)
	if i < 0 {
		return missing{}
	}
	fmt.Fprintln(c.out, what(nodes[i]))
	return nil
}

// crmadmin is crmadmin(8) --status.
func crmadmin(ctx context.Context, c *call) error {
	node := c.flags.StringP("status", "S", "", "print the state of the daemon on the specified node")
	c.needless("the local daemon handles the request", "timeout t=")
	c.replaced("'crm status' lists the nodes and the DC", "dc_lookup D", "nodes N")
	if err := c.parse(); err != nil {
		return err
	} else if *node == "" {
		return usage("only --status NODE is supported: 'crm status' lists the nodes and the DC")
	}
	ctx, cancel := context.WithTimeout(ctx, answerLimit)
	defer cancel()
	st, err := c.daemon.Status(ctx)
	if err != nil {
		return err
	}
	n, err := nodeOf(st, *node)
	if err != nil {
		return err
	}
	if !n.Online || !slices.ContainsFunc(st.Cluster.Members, func(m api.Member) bool { return m.Name == n.Name && m.State == "up" }) {
		return &api.Error{Kind: api.NotConnected, Message: "the daemon on " + n.Name + " does not respond"}
	}
	phase := "S_NOT_DC"
	if n.Name == st.Cluster.Leader {
		phase = map[bool]string{true: "S_IDLE", false: "S_TRANSITION_ENGINE"}[len(st.Pending)+len(st.Next) == 0]
	}
	c.line("Controller on %s in state %s: ok", n.Name, phase)
	return nil
}

// pacemakerd is pacemakerd(8), as far as its version is asked for.
func pacemakerd(_ context.Context, c *call) error {
	if err := c.parse(); err != nil {
		return err
	}
	return usage("this cluster is run by Holdfast: start it with 'systemctl start holdfast'")
}

func up(m api.Member) bool { return m.State == "up" || m.State == "suspect" }

func memberName(m api.Member) string { return m.Name }

// crmStandby is crm_standby(8).
func crmStandby(ctx context.Context, c *call) error {
	f := c.flags
	node := f.StringP("node", "N", "", "the node (default: this node)")
	lifetime := f.StringP("lifetime", "l", "forever", "reboot or forever")
	value := f.StringP("update", "v", "", "on or off")
	f.BoolP("query", "G", false, "print on or off (default action)")
	f.BoolP("delete", "D", false, "the same as --update=off")
	quiet := f.BoolP("quiet", "q", false, "print only the value")
	c.needless("a node has only one standby attribute", "id i=")
	if err := c.parse(); err != nil {
		return err
	}
	verb, err := c.oneOf("query", "update", "delete")
	if err != nil {
		return err
	}
	if *lifetime != "reboot" && *lifetime != "forever" {
		return usage("the lifetime must be reboot or forever")
	}
	v, err := c.look(ctx, display{})
	if err != nil {
		return err
	}
	n, err := nodeOf(v.Status, cmp.Or(*node, v.Node))
	switch {
	case err != nil:
		return err
	case verb == "update":
		return c.switchNode(ctx, n.Name, "standby", *value, *lifetime == "reboot")
	case verb == "delete":
		return c.switchNode(ctx, n.Name, "standby", "off", false)
	case n.Standby:
		c.printValue(*quiet, "nodes", "standby", "on")
	default:
		c.printValue(*quiet, "status", "standby", "off")
	}
	return nil
}

// boolean reads a value that must be a yes or a no.
func boolean(name, value string) (bool, error) {
	if !policy.IsTrue(value) && !policy.IsFalse(value) {
		return false, usage(name + " must be on or off, not '" + value + "'")
	}
	return policy.IsTrue(value), nil
}

// switchNode begins or ends the standby or maintenance of a node.
func (c *call) switchNode(ctx context.Context, node, what, value string, untilReboot bool) error {
	on, err := boolean(what, value)
	switch {
	case err != nil:
		return err
	case on && untilReboot && what == "standby":
		return c.changeBy(ctx, "node", what, "--until-reboot", node)
	case on && untilReboot:
		return usage("maintenance lasts until you run 'crm node ready': omit the lifetime")
	case on:
		return c.changeBy(ctx, "node", what, node)
	}
	return c.releaseNodes(ctx, []string{node}, what)
}

// releaseNodes ends standby or maintenance, also where an agent has begun it by an attribute.
func (c *call) releaseNodes(ctx context.Context, nodes []string, what string) error {
	for _, node := range nodes {
		for _, lasting := range []bool{false, true} {
			if err := c.set(ctx, api.Attribute{Node: node, Name: what, Lasting: lasting}); err != nil {
				return err
			}
		}
	}
	return c.changeBy(ctx, append([]string{"node", map[string]string{"standby": "online", "maintenance": "ready"}[what]}, nodes...)...)
}
