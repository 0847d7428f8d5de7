package callback

import (
	"cmp"
	"context"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/policy"
)

// crmStandby is crm_standby(8).
func crmStandby(ctx context.Context, c *call) error {
	f := c.flags
	node := f.StringP("node", "N", "", "the node; default this one")
	lifetime := f.StringP("lifetime", "l", "forever", "reboot or forever")
	value := f.StringP("update", "v", "", "on or off")
	f.BoolP("query", "G", false, "print on or off, as without any command")
	f.BoolP("delete", "D", false, "the same as --update=off")
	quiet := f.BoolP("quiet", "q", false, "print the value alone")
	c.needless("a node has one such value", "id i=")
	if err := c.parse(); err != nil {
		return err
	}
	verb, err := c.oneOf("query", "update", "delete")
	if err != nil {
		return err
	}
	if *lifetime != "reboot" && *lifetime != "forever" {
		return usage("a lifetime is reboot or forever")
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
		return false, usage(name + " is on or off, not '" + value + "'")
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
		return usage("maintenance lasts until 'crm node ready': leave out the lifetime")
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
