package replicated

import (
	"context"
	"fmt"
	"strings"
	"time"
)

// Before a database has had a primary, nothing tells which node's data counts. A node's server may
// be down or unreachable, and cloned machines even share the database's identifier. So each node says
// in an attribute whether its data folder holds a database.
//
// Invariant: unless the parameter first names a node, the first primary is the only node with data.

// Values of the attribute NAME-data.
const (
	withData    = "yes"
	withoutData = "no"
)

// TellData lets the other nodes know whether this node's data folder holds a database.
func TellData(ctx context.Context, c Cluster, node, name string, has bool) error {
	value := withoutData
	if has {
		value = withData
	}
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	return Mention(ctx, c, node, name+"-data", value)
}

// NotFirst is why a node may not be a database's first primary, or "". first is that parameter.
func NotFirst(c Cluster, node, name, first string) string {
	if first == node {
		return ""
	}
	if first != "" {
		return "the first primary is to be " + first
	}
	var filled, unknown []string
	for _, n := range c.Nodes() {
		switch said := c.Attribute(n.Name, name+"-data"); {
		case n.Name == node || said == withoutData:
		case said == withData:
			filled = append(filled, n.Name)
		default:
			unknown = append(unknown, n.Name)
		}
	}
	const remedy = `name the node whose data counts with first = "NODE"`
	switch {
	case len(filled) > 0:
		return fmt.Sprintf("there has been no primary yet, and there is also a database on %s: %s, and empty the data folder on the others", strings.Join(filled, ", "), remedy)
	case len(unknown) > 0:
		return fmt.Sprintf("there has been no primary yet, and it is not known whether there is a database on %s: wait for that, or %s", strings.Join(unknown, ", "), remedy)
	}
	return ""
}
