package policy

// balancer assigns resources to nodes so that few share a node and each gets a node that it prefers. Each pair on one
// node costs weight, and a resource's score for the node offsets that. Among equal solutions it picks one with few
// moves.
type balancer struct {
	weight     int
	preference [][]int // by resource and node: its score, below 0 where it is banned; nil for a fixed resource
	home       []int   // where it is, nowhere if it is not running
	at         []int   // where it is put, nowhere if no node may run it
	load       []int   // by node: how many resources are there, fixed ones included
}

const nowhere = -1

// settle completes and improves what is in at, until nothing is better.
func (e *balancer) settle() {
	for i, v := range e.at {
		if v == nowhere && e.preference[i] != nil {
			e.place(i)
		}
	}
	for e.improve() {
	}
}

// place finds the best node for one resource while all others stay.
func (e *balancer) place(i int) {
	best := nowhere
	for v := range e.load {
		if e.preference[i][v] >= 0 && (best == nowhere || e.gain(i, v)-e.crowding(v) > e.gain(i, best)-e.crowding(best)) {
			best = v
		}
	}
	e.at[i] = best
	if best != nowhere {
		e.load[best]++
	}
}

// gain is what it is worth that a resource is on a node. One that need not move
// is worth a little more, and all of those together less than one point of score.
func (e *balancer) gain(i, v int) int {
	worth := e.preference[i][v] * e.unit()
	if e.home[i] == v {
		worth++
	}
	return worth
}

func (e *balancer) unit() int { return len(e.at) + 1 }

// crowding is what one more resource on a node costs.
func (e *balancer) crowding(v int) int { return e.weight * e.load[v] * e.unit() }

// improve finds a chain of moves that pays, and makes them: one resource takes the
// place of another, which takes the place of a third, and so on. The chain is a
// cycle of negative cost in a graph of the nodes and one point beside them, through
// which a chain goes that leaves one node emptier and another one fuller.
func (e *balancer) improve() bool {
	beside := len(e.load)
	cost, who := e.moves()
	dist, from := make([]int, beside+1), make([]int, beside+1)
	last := nowhere
	for range beside + 1 {
		last = nowhere
		for u := range cost {
			for v, c := range cost[u] {
				if c != never && dist[u]+c < dist[v] {
					dist[v], from[v], last = dist[u]+c, u, v
				}
			}
		}
		if last == nowhere {
			return false
		}
	}
	for range beside + 1 { // from anywhere behind the cycle into it
		last = from[last]
	}
	for v := last; ; {
		u := from[v]
		if u != beside && v != beside {
			e.at[who[u][v]] = v
			e.load[u]--
			e.load[v]++
		}
		if v = u; v == last {
			return true
		}
	}
}

const never = 1 << 60

// moves are the cheapest moves from each node to each other one, and whose they are.
func (e *balancer) moves() (cost, who [][]int) {
	n := len(e.load)
	cost, who = make([][]int, n+1), make([][]int, n)
	for u := range cost {
		cost[u] = make([]int, n+1)
		for v := range cost[u] {
			cost[u][v] = never
		}
	}
	for u := range who {
		who[u] = make([]int, n)
		cost[u][n] = e.crowding(u)
	}
	for i, u := range e.at {
		if u == nowhere {
			continue
		}
		cost[n][u] = e.weight*e.unit() - e.crowding(u)
		for v, score := range e.preference[i] {
			if c := e.gain(i, u) - e.gain(i, v); v != u && score >= 0 && c < cost[u][v] {
				cost[u][v], who[u][v] = c, i
			}
		}
	}
	return cost, who
}
