package keepalived

import (
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/internal/lists"
)

// ownerPriority is that of the node which owns an instance's addresses (RFC 5798, section 5.2.4).
const ownerPriority = 255

// rank is what one node says about its claim to an instance.
type rank struct {
	node     string
	priority int
	preempts bool
	master   bool // it begins as master
}

func highest(ranks []rank) rank {
	return slices.MaxFunc(ranks, func(a, b rank) int { return a.priority - b.priority })
}

// groupRanks are the ranks of a group's first instance, on the nodes that have all its instances.
func (t *translator) groupRanks(g *group) []rank {
	first := g.instances[0]
	ranks := slices.Clone(t.ranks[first])
	for _, instance := range g.instances[1:] {
		ranks = slices.DeleteFunc(ranks, func(r rank) bool { return !slices.Contains(t.owners[instance], r.node) })
		if len(ranks) == 0 {
			t.fail(g.sync, "no node defines all VRRP instances of %s", g.sync)
			return t.ranks[first]
		}
	}
	for _, instance := range g.instances {
		own := slices.DeleteFunc(slices.Clone(t.ranks[instance]), func(r rank) bool { return !slices.Contains(nodesOf(ranks), r.node) })
		if len(own) < len(t.ranks[instance]) {
			t.remark(g.sync, "", "%s: some nodes do not define all of its VRRP instances, so the group runs only on %s", g.sync, strings.Join(nodesOf(ranks), ", "))
		}
		if highest(own).node != highest(ranks).node {
			t.remark(instance, "", "%s: its priorities favour %s, but are ignored because the whole group uses the priorities of %s", instance, highest(own).node, first)
		}
	}
	return ranks
}

func nodesOf(ranks []rank) []string {
	return lists.Map(ranks, func(r rank) string { return r.node })
}

// confine makes the location that keeps a resource on some nodes. A cluster may have more nodes than
// keepalived had, such as a third voter. One node's file does not name the others, so it gives none.
func (t *translator) confine(resource string, nodes []string, s *statement) []*block {
	if len(t.nodes) < 2 {
		t.remark(s, "avoids = [NODE]", "%s may run on every node of the cluster, because a single file does not list the nodes. Import all nodes' files together, or write:", resource)
		return nil
	}
	others := lists.Map(nodes, func(node string) string { return fmt.Sprintf("node.name != %q", node) })
	b, rule := newBlock("location", t.name(resource+"_nodes", s)), newBlock("rule")
	b.set("resource", resource)
	rule.set("when", strings.Join(others, " && "))
	rule.set("score", "-INFINITY")
	b.add(rule)
	t.remark(&statement{}, "", "nodes: the names %s are guessed from the input; if the real node names differ, replace them throughout", strings.Join(t.nodes, ", "))
	return []*block{b}
}

// preferences translates priorities. Among equal ones, the node that begins as master wins by one
// point, unless that point would stand against the weight of a script.
func (t *translator) preferences(g *group, equal, weighted bool) {
	instance := g.instances[0]
	switch {
	case len(t.nodes) < 2 && g.ranks[0].preempts:
		t.remark(instance, "prefers = { NODE = 100 }", "%s: the preferred node cannot be determined from a single file. Import the files of all nodes together, or add to the group:", instance)
		return
	case len(t.nodes) < 2:
		return
	case len(t.ranks[instance]) == 1:
		t.remark(instance, "", "%s: only %s defines this instance, so no other node takes over. To allow failover, add nodes to the location %s_nodes", instance, g.ranks[0].node, g.name)
	}
	backups := slices.ContainsFunc(g.ranks, func(r rank) bool { return !r.master })
	var scores []string
	for _, r := range g.ranks {
		if equal && !weighted && r.master && backups {
			r.priority++
		}
		scores = append(scores, fmt.Sprintf("%s = %d", r.node, r.priority))
	}
	g.set("prefers", "{ "+strings.Join(scores, ", ")+" }", instance.last("priority"))
}

// placement translates priorities and preemption.
func (t *translator) placement(g *group, weighted bool) {
	instance, meta, best := g.instances[0], newBlock("meta"), highest(g.ranks)
	equal := !slices.ContainsFunc(g.ranks, func(r rank) bool { return r.priority != best.priority })
	t.preferences(g, equal, weighted)
	t.mixedPreemption(g, weighted)
	switch {
	case best.preempts && equal && weighted: // the stickiness of members adds up, and must stay below a weight
		own := newBlock("meta")
		own.set("resource-stickiness", 1)
		g.blocks[0].add(own)
		meta.set("resource-stickiness", 0)
	case !best.preempts || equal && len(g.ranks) > 1:
		meta.set("resource-stickiness", 1000, instance.last("nopreempt"))
	case equal: // nothing moves it back and forth, and a preference that is added wins
		meta.set("resource-stickiness", 1)
	default: // a default of the cluster would outweigh the priorities, and the weights of scripts
		meta.set("resource-stickiness", 0)
	}
	if len(meta.arguments) > 0 {
		g.blocks = slices.Insert(g.blocks, 0, meta)
	}
}

// mixedPreemption reports a node that differs from the best one in nopreempt, if it can come to
// outrank a master: by a weight, or because another node has a lower priority.
func (t *translator) mixedPreemption(g *group, weighted bool) {
	instance, best := g.instances[0], highest(g.ranks)
	for _, r := range g.ranks {
		switch outranks := weighted || slices.ContainsFunc(g.ranks, func(other rank) bool { return other.priority < r.priority }); {
		case r.preempts == best.preempts || !outranks:
		case r.preempts:
			t.remark(instance, "meta { resource-stickiness = 0 }", "%s: nopreempt of %s now applies to all nodes, so %s no longer takes over from a master of lower priority. To let all nodes preempt, write:", instance, best.node, r.node)
		default:
			t.remark(instance, "meta { resource-stickiness = 1000 }", "%s: all nodes now preempt as %s does, including %s, which had nopreempt. To disable preemption, write:", instance, best.node, r.node)
		}
	}
}
