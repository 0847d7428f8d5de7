package callback

import (
	"cmp"
	"context"
	"fmt"
	"strconv"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/fencing"
	"github.com/holdfast-ha/holdfast/internal/lists"
)

// attrdUpdater is attrd_updater(8). A delay belongs to one change, and is not kept for the next.
func attrdUpdater(ctx context.Context, c *call) error {
	f := c.flags
	name := f.StringP("name", "n", "", "the attribute; default $HOLDFAST_ATTRIBUTE")
	node := f.StringP("node", "N", "", "the node; default this one")
	update := f.StringP("update", "U", "", "set it to this value")
	old := f.StringP("value", "v", "", "the same")
	both := f.StringP("update-both", "B", "", "the same")
	query := f.BoolP("query", "Q", false, "print its value")
	all := f.BoolP("all", "A", false, "on all nodes")
	remove := f.BoolP("delete", "D", false, "remove it")
	delay := f.StringP("delay", "d", "", "the change takes effect after this time, unless it is undone by then")
	c.needless("every node has each value", "refresh R")
	c.needless("each change brings its own --delay", "update-delay Y")
	c.needless("there is one kind of attribute until the next boot", "set s=", "section S=", "lifetime l=", "private p", "quiet q")
	if err := c.parse(); err != nil {
		return err
	}
	*name = cmp.Or(*name, c.env("HOLDFAST_ATTRIBUTE")) // for a name that must not show in the list of processes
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
		return usage("what about the attribute? --update, --query or --delete; no delay is kept: give --delay with each change")
	case idle:
		return nil
	}
	wait, err := fencing.ParseDuration(cmp.Or(*delay, "0"))
	if err != nil {
		return usage("--delay: " + err.Error())
	}
	a := api.Attribute{Name: *name, Node: *node, Value: value, DelayMS: wait.Milliseconds()}
	return c.transient(ctx, a, value != nil || *remove, *all)
}

// setOfNode stores an attribute as Pacemaker's commands mean it: "value++" and "value+=N" add to it.
func (c *call) setOfNode(ctx context.Context, a api.Attribute) error {
	if a.Node != "" && a.Value != nil {
		if add, ok := increment(*a.Value); ok {
			a.Value, a.Add = nil, &add
		}
	}
	err := c.set(ctx, a)
	// During an upgrade the daemon may be older than this program. An agent must not fail for that.
	if a.DelayMS != 0 && lacksDelay(err) {
		a.DelayMS = 0
		return c.set(ctx, a)
	}
	return err
}

func increment(value string) (int64, bool) {
	if value == "value++" {
		return 1, true
	}
	amount, found := strings.CutPrefix(value, "value+=")
	n, err := strconv.ParseInt(amount, 10, 64)
	return n, found && err == nil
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
		return c.setOfNode(ctx, a)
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
		nodes = lists.Map(cluster.Members, memberName)
	}
	found := false
	for _, node := range nodes {
		got, err := c.daemon.LatestAttribute(ctx, node, a.Name)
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
