package callback

import (
	"context"
	"fmt"

	"github.com/holdfast-ha/holdfast/crm/api"
)

// attrdUpdater is attrd_updater(8). There is no dampening: a decision is cheap,
// and an unchanged value costs nothing.
func attrdUpdater(ctx context.Context, c *call) error {
	f := c.flags
	name := f.StringP("name", "n", "", "the attribute")
	node := f.StringP("node", "N", "", "the node; default this one")
	update := f.StringP("update", "U", "", "set it to this value")
	old := f.StringP("value", "v", "", "the same")
	both := f.StringP("update-both", "B", "", "the same")
	query := f.BoolP("query", "Q", false, "print its value")
	all := f.BoolP("all", "A", false, "on all nodes")
	remove := f.BoolP("delete", "D", false, "remove it")
	c.needless("a value counts at once, and every node has it", "delay d=", "refresh R", "update-delay Y")
	c.needless("there is one kind of attribute until the next boot", "set s=", "section S=", "lifetime l=", "private p", "quiet q")
	if err := c.parse(); err != nil {
		return err
	}
	var value *string
	for flag, given := range map[string]*string{"update": update, "value": old, "update-both": both} {
		if f.Changed(flag) {
			value = given
		}
	}
	idle := value == nil && !*remove && !*query
	switch {
	case idle && f.Changed("refresh"):
		_, err := c.members(ctx) // there is nothing to repeat
		return err
	case *name == "":
		return usage("which attribute? --name")
	case idle && !c.byAgent():
		return usage("what about the attribute? --update, --query or --delete; there is no delay to change")
	case idle:
		return nil
	}
	return c.transient(ctx, api.Attribute{Name: *name, Node: *node, Value: value}, value != nil || *remove, *all)
}

// transient stores or prints an attribute until the next boot; without a node, of this one.
func (c *call) transient(ctx context.Context, a api.Attribute, store, all bool) (err error) {
	ctx, cancel := context.WithTimeout(ctx, answerLimit)
	defer cancel()
	if a.Node == "" {
		if a.Node, err = c.self(ctx); err != nil {
			return err
		}
	}
	if store {
		return c.set(ctx, a)
	}
	return c.printAttribute(ctx, a, all)
}

func (c *call) printAttribute(ctx context.Context, a api.Attribute, all bool) error {
	nodes := []string{a.Node}
	if all {
		cluster, err := c.daemon.Cluster(ctx)
		if err != nil {
			return err
		}
		nodes = nil
		for _, m := range cluster.Members {
			nodes = append(nodes, m.Name)
		}
	}
	found := false
	for _, node := range nodes {
		a.Node = node
		got, err := c.daemon.Attribute(ctx, a)
		if err != nil {
			return err
		}
		if got.Value != nil {
			found = true
			fmt.Fprintf(c.out, "name=%q host=%q value=%q\n", a.Name, node, *got.Value)
		}
	}
	if !found {
		return missing{}
	}
	return nil
}
