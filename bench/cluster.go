package main

import (
	"bufio"
	"fmt"
	"io"
)

// The shapes of clusters. Each has about as many instances of resources as it
// is asked for.
var shapes = map[string]string{
	"prim":  "primitives that prefer one node and would take a second",
	"group": "groups of five",
	"chain": "chains of ten, each bound to the one before by colocation and order",
	"clone": "interleaved clones on all nodes, in chains of five",
	"util":  "primitives that need cpu and memory, balanced by the nodes' free capacity",
}

// The states of clusters.
var states = map[string]string{
	"fresh":  "nodes are up, nothing was probed or started yet",
	"failed": "everything ran, then the second node was lost",
	"steady": "everything runs",
}

// cluster is one made-up cluster.
type cluster struct {
	Shape     string `json:"shape"`
	State     string `json:"state"`
	Nodes     int    `json:"nodes"`
	Resources int    `json:"resources"`
}

func (c cluster) String() string {
	return fmt.Sprintf("%s %s %d x %d", c.Shape, c.State, c.Nodes, c.Resources)
}

// primitives is the number of configured primitives: a clone's runs everywhere.
func (c cluster) primitives() int {
	if c.Shape == "clone" {
		return max(2, c.Resources/c.Nodes)
	}
	return c.Resources
}

// home is the node on which a primitive runs; -1 stands for all.
func (c cluster) home(i int) int {
	switch c.Shape {
	case "clone":
		return -1
	case "group":
		return i / 5 % c.Nodes
	case "chain":
		return i / 10 % c.Nodes
	}
	return i % c.Nodes
}

// write writes the cluster as a CIB such as a live Pacemaker cluster has.
func (c cluster) write(to io.Writer) error {
	w := bufio.NewWriter(to)
	fmt.Fprint(w, `<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0" have-quorum="1" dc-uuid="1">
<configuration>
<crm_config><cluster_property_set id="options"><nvpair id="options-fencing" name="stonith-enabled" value="true"/>`)
	if c.Shape == "util" {
		fmt.Fprint(w, `<nvpair id="options-placement" name="placement-strategy" value="balanced"/>`)
	}
	fmt.Fprint(w, "</cluster_property_set></crm_config>\n<nodes>\n")
	for n := range c.Nodes {
		fmt.Fprintf(w, `<node id="%d" uname="%s">`, n+1, node(n))
		if c.Shape == "util" {
			room := 8*c.Resources/c.Nodes + 64
			fmt.Fprintf(w, `<utilization id="room-%d">%s%s</utilization>`, n+1,
				pair(fmt.Sprintf("room-%d", n+1), "cpu", room), pair(fmt.Sprintf("room-%d", n+1), "mem", room*1024))
		}
		fmt.Fprint(w, "</node>\n")
	}
	fmt.Fprint(w, "</nodes>\n<resources>\n")
	fmt.Fprint(w, `<primitive id="fencer" class="stonith" type="fence_ipmilan"><operations><op id="fencer-m" name="monitor" interval="60s"/></operations></primitive>`, "\n")
	c.writeResources(w)
	fmt.Fprint(w, "</resources>\n<constraints>\n")
	c.writeConstraints(w)
	fmt.Fprint(w, `</constraints>
<rsc_defaults><meta_attributes id="defaults"><nvpair id="defaults-s" name="resource-stickiness" value="100"/></meta_attributes></rsc_defaults>
</configuration>
<status>
`)
	for n := range c.Nodes {
		c.writeState(w, n)
	}
	fmt.Fprint(w, "</status>\n</cib>\n")
	return w.Flush()
}

func node(i int) string     { return fmt.Sprintf("node%d", i+1) }
func resource(i int) string { return fmt.Sprintf("r%d", i) }

func pair(set, name string, value int) string {
	return fmt.Sprintf(`<nvpair id="%s-%s" name="%s" value="%d"/>`, set, name, name, value)
}

func (c cluster) writeResources(w io.Writer) {
	total := c.primitives()
	for i := range total {
		r := resource(i)
		switch {
		case c.Shape == "group" && i%5 == 0:
			fmt.Fprintf(w, `<group id="g%d">`+"\n", i/5)
		case c.Shape == "clone":
			fmt.Fprintf(w, `<clone id="c%d"><meta_attributes id="c%d-meta"><nvpair id="c%d-i" name="interleave" value="true"/></meta_attributes>`+"\n", i, i, i)
		}
		fmt.Fprintf(w, `<primitive id="%s" class="ocf" provider="pacemaker" type="Dummy">`, r)
		if c.Shape == "util" {
			// Sizes that repeat in no simple pattern, and are the same each time.
			fmt.Fprintf(w, `<utilization id="%s-u">%s%s</utilization>`, r, pair(r, "cpu", 1+i*7%4), pair(r, "mem", 256*(1+i*11%8)))
		}
		fmt.Fprintf(w, `<operations><op id="%s-m" name="monitor" interval="10s" timeout="20s"/></operations></primitive>`+"\n", r)
		switch {
		case c.Shape == "group" && (i%5 == 4 || i == total-1):
			fmt.Fprint(w, "</group>\n")
		case c.Shape == "clone":
			fmt.Fprint(w, "</clone>\n")
		}
	}
}

func (c cluster) writeConstraints(w io.Writer) {
	length, prefix := 0, ""
	switch c.Shape {
	case "prim":
		for i := range c.primitives() {
			second := (i%c.Nodes + 1 + i/c.Nodes%max(1, c.Nodes-1)) % c.Nodes
			fmt.Fprintf(w, `<rsc_location id="first-%d" rsc="r%d" node="%s" score="100"/>`+"\n", i, i, node(i%c.Nodes))
			fmt.Fprintf(w, `<rsc_location id="second-%d" rsc="r%d" node="%s" score="50"/>`+"\n", i, i, node(second))
		}
	case "chain":
		length, prefix = 10, "r"
	case "clone":
		length, prefix = 5, "c"
	}
	for i := 1; length > 0 && i < c.primitives(); i++ {
		if i%length == 0 {
			continue
		}
		fmt.Fprintf(w, `<rsc_colocation id="with-%d" rsc="%s%d" with-rsc="%s%d" score="INFINITY"/>`+"\n", i, prefix, i, prefix, i-1)
		fmt.Fprintf(w, `<rsc_order id="after-%d" first="%s%d" then="%s%d" kind="Mandatory"/>`+"\n", i, prefix, i-1, prefix, i)
	}
}

// writeState writes what a node reports: a probe of each resource, and where
// one runs its start and its monitor.
func (c cluster) writeState(w io.Writer, n int) {
	in, online, join := "true", "online", "member"
	if c.State == "failed" && n == 1%c.Nodes {
		in, online, join = "false", "offline", "down"
	}
	fmt.Fprintf(w, `<node_state id="%d" uname="%s" in_ccm="%s" crmd="%s" join="%s" expected="member"><lrm id="%d"><lrm_resources>`+"\n",
		n+1, node(n), in, online, join, n+1)
	if c.State != "fresh" {
		h := history{w: w, node: node(n)}
		h.write("fencer", `class="stonith" type="fence_ipmilan"`, 60000, n == 0)
		for i := range c.primitives() {
			home := c.home(i)
			h.write(resource(i), `class="ocf" provider="pacemaker" type="Dummy"`, 10000, home == n || home < 0)
		}
	}
	fmt.Fprint(w, "</lrm_resources></lrm></node_state>\n")
}

type history struct {
	w    io.Writer
	node string
	call int
}

// Digests of no parameters, for a start and for a monitor.
const (
	startDigest   = "f2317cad3d54cec5d7d7aa7d0bf35cf8"
	monitorDigest = "4811cef7f7f94e3a35a70be7916cb2fd"
)

func (h *history) write(rsc, agent string, interval int, runs bool) {
	fmt.Fprintf(h.w, `<lrm_resource id="%s" %s>`, rsc, agent)
	if runs {
		h.entry(rsc, "last", "start", 0, 0, startDigest)
		h.entry(rsc, "monitor", "monitor", interval, 0, monitorDigest)
	} else {
		h.entry(rsc, "last", "monitor", 0, 7, startDigest)
	}
	fmt.Fprint(h.w, "</lrm_resource>\n")
}

func (h *history) entry(rsc, id, operation string, interval, rc int, digest string) {
	const run = "11111111-2222-3333-4444-555555555555"
	h.call++
	restart := ""
	if interval == 0 {
		restart = fmt.Sprintf(` op-force-restart="  state  " op-restart-digest="%s"`, digest)
	}
	fmt.Fprintf(h.w, `<lrm_rsc_op id="%s_%s_%d" operation_key="%s_%s_%d" operation="%s" crm-debug-origin="do_update_resource" crm_feature_set="3.16.1"`+
		` transition-key="%d:1:%d:%s" transition-magic="0:%d;%d:1:%d:%s" exit-reason="" on_node="%s" call-id="%d" rc-code="%d" op-status="0"`+
		` interval="%d" last-rc-change="1700000000" exec-time="20" queue-time="0" op-digest="%s"%s op-secure-params="  passwd  " op-secure-digest="%s"/>`,
		rsc, id, interval, rsc, operation, interval, operation,
		h.call, rc, run, rc, h.call, rc, run, h.node, h.call, rc,
		interval, digest, restart, digest)
}
