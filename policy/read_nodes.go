package policy

import (
	"cmp"
	"maps"
	"slices"
	"strings"
)

// probeMode tells whether a resource may be probed on a node.
type probeMode uint8

const (
	probeAlways probeMode = iota
	probeNever
	probeExclusive
)

// node is one machine: a cluster member, or a remote, guest or bundle node
// that a connection resource stands for.
type node struct {
	index  int
	id     string
	name   string
	cfg    *Node      // nil if only implied
	state  *NodeState // nil if the status does not know it
	remote bool
	conn   *resource // of a remote node

	online        bool
	unclean       bool
	pending       bool
	standby       bool
	standbyOnFail bool
	maintenance   bool
	shutdown      bool
	seen          bool
	resetNeeded   bool // guest: recover its launcher; remote: fence it
	wasFenced     bool // remote: the status says that it was fenced already
	noProbes      bool
	probedFirst   bool // see model.probedFirst
	historyRead   bool
	owners        []*resource // of the entries of its history that have their id
	uncleanWhy    string
	without       map[string]bool // see NodeState.Without

	score       int // what every resource starts from
	probe       probeMode
	attrs       map[string]string
	utilization amounts

	numAssigned   int
	prioritySum   int
	fence         *action // the default fencing of this node
	loadStopped   *action // where capacities are used
	delayEligible bool    // lost, so that the priority delay may apply
	failures      *failureTable
}

// isGuest tells guest and bundle nodes from the rest.
func (n *node) isGuest() bool { return n.remote && n.conn != nil && n.conn.launcher != nil }

// isRemoteNode is true for nodes with a connection of their own.
func (n *node) isRemoteNode() bool { return n.remote && !n.isGuest() }

// eligible tells whether resources may be placed on the node.
func (n *node) eligible() bool {
	return n.online && !n.shutdown && !n.unclean && !n.standby && !n.maintenance
}

// clean tells whether what runs on the node is known to be as recorded.
func (n *node) clean() bool { return n.online && !n.unclean }

// addNode creates a node and sorts it in.
func (m *model) addNode(id, name string, remote bool, score int) *node {
	n := &node{
		index: len(m.byIndex), id: id, name: name, remote: remote, score: score,
		attrs: map[string]string{},
	}
	n.attrs["#kind"] = "cluster"
	if remote {
		n.attrs["#kind"] = "remote"
	}
	m.byIndex = append(m.byIndex, n)
	if _, dup := m.nodeByID[strings.ToLower(id)]; !dup {
		m.nodeByID[strings.ToLower(id)] = n
	}
	if _, dup := m.nodeNamed[strings.ToLower(name)]; !dup {
		m.nodeNamed[strings.ToLower(name)] = n
	}
	i, _ := slices.BinarySearchFunc(m.nodes, n, func(a, b *node) int {
		if lessName(b.name, a.name) {
			return 1
		}
		return -1
	})
	m.nodes = slices.Insert(m.nodes, i, n)
	return n
}

// readNodes creates the configured nodes.
func (m *model) readNodes() {
	for i := range m.cfg.Nodes {
		c := &m.cfg.Nodes[i]
		if c.ID == "" {
			m.problem(true, c.Name, c.Pos, "a node without id is ignored")
			continue
		}
		remote := strings.EqualFold(c.Type, "remote")
		if !remote && c.Type != "" && !strings.EqualFold(c.Type, "member") {
			m.problem(true, c.ID, c.Pos, "node type %q is unknown; this and all later nodes are ignored", c.Type)
			return
		}
		score, _ := m.colours.parseScore(c.Score, 0)
		name := cmp.Or(c.Name, c.ID)
		if m.nodeNamed[strings.ToLower(name)] != nil {
			m.problem(false, name, c.Pos, "several nodes are called %q", name)
		}
		n := m.addNode(c.ID, name, remote, score)
		n.cfg = c
		if c.IsRemote() {
			n.attrs["#kind"] = KindRemote
		}
		n.unclean = !remote && m.opt.startupFencing
		m.setBuiltinAttributes(n)
		m.fill(n.attrs, paramSets, c.Attributes, "", &ruleContext{})
		m.fillUtilization(&n.utilization, c.Utilization)
		m.setSiteName(n)
	}
}

// NodeAttributes returns the configured attributes by node name, with the precedence that placement uses:
// the set with the highest score wins, then the later set. Sets that depend on a rule are skipped.
func NodeAttributes(c *Config) map[string]map[string]string {
	e := NewEvaluator(c)
	out := make(map[string]map[string]string, len(c.Nodes))
	for i := range c.Nodes {
		out[c.Nodes[i].Name] = e.Attributes(&c.Nodes[i])
	}
	return out
}

func (m *model) setBuiltinAttributes(n *node) {
	n.attrs["#uname"] = n.name
	n.attrs["#id"] = n.id
	n.attrs["#is_dc"] = "false"
	if m.st.DC != "" && strings.EqualFold(m.st.DC, n.id) {
		n.attrs["#is_dc"] = "true"
	}
	if m.opt.clusterName != "" {
		n.attrs["#cluster-name"] = m.opt.clusterName
	}
}

func (m *model) setSiteName(n *node) {
	if _, set := n.attrs["#site-name"]; set {
		return
	}
	if site := n.attrs["site-name"]; site != "" {
		n.attrs["#site-name"] = site
	} else if m.opt.clusterName != "" {
		n.attrs["#site-name"] = m.opt.clusterName
	}
}

// readTransient adds the attributes that last until the next reboot.
func (m *model) readTransient(n *node, s *NodeState) {
	m.setBuiltinAttributes(n)
	fresh := map[string]string{}
	m.fill(fresh, paramSets, s.Attributes, "", &ruleContext{})
	maps.Copy(n.attrs, fresh)
	m.fillUtilization(&n.utilization, s.Utilization)
	m.setSiteName(n)
	n.failures = nil
}

// shutdownRequested tells whether the node asked to leave.
func (n *node) shutdownRequested() bool {
	v, set := n.attrs["shutdown"]
	return set && v != "" && v != "0"
}

// entry is what a resource knows about a node that it may run on.
type entry struct {
	score int
	count int32 // instances placed there, for clones
	probe probeMode
	in    bool
}

// table holds a resource's entries by node index.
type table []entry

// at returns the entry of a node, or nil if the node is not in the table.
func (t table) at(n *node) *entry {
	if n == nil || n.index >= len(t) || !t[n.index].in {
		return nil
	}
	return &t[n.index]
}

// put sets the entry of a node.
func (t *table) put(n *node, e entry) *entry {
	for len(*t) <= n.index {
		*t = append(*t, entry{})
	}
	e.in = true
	(*t)[n.index] = e
	return &(*t)[n.index]
}

func (t table) clone() table { return slices.Clone(t) }

// newTable makes an empty table with room for all nodes of now. Tables share
// large pieces of memory, which is much cheaper than one for each.
func (m *model) newTable() table {
	n := len(m.byIndex)
	if len(m.tableRoom) < n {
		m.tableRoom = make([]entry, 64*n)
	}
	t := table(m.tableRoom[:0:n])
	m.tableRoom = m.tableRoom[n:]
	return t
}

// copyTable is clone for tables that are given back soon.
func (m *model) copyTable(t table) table {
	if last := len(m.spareTables) - 1; last >= 0 {
		spare := m.spareTables[last]
		m.spareTables = m.spareTables[:last]
		return append(spare[:0], t...)
	}
	return append(m.newTable(), t...)
}

// giveBack returns a table to the pool. There must be no other reference to it.
func (m *model) giveBack(t table) { m.spareTables = append(m.spareTables, t) }

// replaced gives back a table if another one took its place.
func (m *model) replaced(before, now table) {
	if len(before) > 0 && (len(now) == 0 || &before[0] != &now[0]) {
		m.giveBack(before)
	}
}

// usable tells whether an entry's node may be chosen.
func (e *entry) usable(n *node) bool { return e != nil && e.score >= 0 && n.eligible() }

// anyUsable tells whether some node of the table may be chosen.
func (m *model) anyUsable(t table) bool {
	for i := range t {
		if t[i].in && t[i].score >= 0 && m.byIndex[i].eligible() {
			return true
		}
	}
	return false
}

// apply adds a score for one node to a resource and all its descendants.
func (m *model) apply(r *resource, n *node, score int) {
	for _, c := range r.children {
		m.apply(c, n, score)
	}
	e := r.allowed.at(n)
	if e == nil {
		e = r.allowed.put(n, entry{score: n.score, probe: n.probe})
	}
	e.score = addScores(e.score, score)
}

// applyAll adds a score for every node. A total ban drops the assignment.
func (m *model) applyAll(r *resource, score int) {
	for _, n := range m.nodes {
		m.apply(r, n, score)
	}
	if score <= -infinity {
		r.assigned = nil
		m.moved(r)
	}
}

// replaceByBan makes every node impossible for the resource itself.
func (m *model) replaceByBan(r *resource) {
	r.allowed = m.newTable()
	for _, n := range m.nodes {
		r.allowed.put(n, entry{score: -infinity, probe: n.probe})
	}
}

// nodeSet is a set of nodes, one bit each. Few clusters need more than the
// first word.
type nodeSet struct {
	first uint64
	more  []uint64
}

func (s *nodeSet) has(n *node) bool {
	switch {
	case n == nil:
		return false
	case n.index < 64:
		return s.first>>n.index&1 != 0
	}
	word := n.index/64 - 1
	return word < len(s.more) && s.more[word]>>(n.index%64)&1 != 0
}

func (s *nodeSet) add(n *node) {
	if n.index < 64 {
		s.first |= 1 << n.index
		return
	}
	word := n.index/64 - 1
	for len(s.more) <= word {
		s.more = append(s.more, 0)
	}
	s.more[word] |= 1 << (n.index % 64)
}

func (s *nodeSet) empty() bool { return s.first == 0 && len(s.more) == 0 }
