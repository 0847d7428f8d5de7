package callback

import (
	"cmp"
	"context"
	"fmt"
	"strconv"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/fencing"
)

// crmFailcount is crm_failcount(8).
func crmFailcount(ctx context.Context, c *call) error {
	f := c.flags
	resource := f.StringP("resource", "r", "", "the resource")
	node := f.StringP("node", "N", "", "the node (default: this node)")
	task := f.StringP("operation", "n", "", "count only failures of this operation")
	interval := f.StringP("interval", "I", "0", "the interval of the operation")
	quiet := f.BoolP("quiet", "q", false, "print only the value")
	f.BoolP("query", "G", false, "print the fail count (default action)")
	remove := f.BoolP("delete", "D", false, "reset the count")
	c.replaced("use --delete to reset a fail count, or 'crm resource ban' to keep a resource off a node", "update v=")
	if err := c.parse(); err != nil {
		return err
	}
	if *resource == "" {
		return usage("specify a resource with --resource")
	}
	operation, err := operationKey(*task, *interval)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, answerLimit)
	defer cancel()
	st, err := c.daemon.Status(ctx)
	if err != nil {
		return err
	}
	n, err := nodeOf(st, cmp.Or(*node, st.Node))
	if err != nil {
		return err
	}
	r, err := resourceOf(st, state.BaseName(*resource))
	if err != nil {
		return err
	}
	if *remove {
		_, err := c.daemon.Resource(ctx, r.ID, "cleanup", api.ResourceRequest{Node: n.Name, Operation: operation}, false)
		return err
	}
	c.printValue(*quiet, "status", "fail-count-"+*resource, countText(failCount(n, state.Descendants(r), operation)))
	return nil
}

// operationKey is "monitor_10000" for an operation and its interval, and "" for no operation.
func operationKey(task, interval string) (string, error) {
	every, err := fencing.ParseDuration(interval)
	switch {
	case err != nil:
		return "", usage("the interval " + interval + " is not a duration such as 10s")
	case task == "" && every != 0:
		return "", usage("an interval can only be specified together with an operation")
	case task == "":
		return "", nil
	}
	return fmt.Sprintf("%s_%d", strings.ToLower(task), every.Milliseconds()), nil
}

// failCount adds up the failures of resources on a node, of one operation or with "" of all.
func failCount(n api.Node, resources map[string]bool, operation string) (sum int64) {
	for _, f := range n.FailCounts {
		if resources[state.BaseName(f.Resource)] && (operation == "" || f.Operation == operation) {
			sum += f.Count
		}
	}
	return sum
}

func countText(count int64) string {
	if count >= infinity {
		return "INFINITY"
	}
	return strconv.FormatInt(count, 10)
}
