package lab

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/holdfast-ha/holdfast/crm/hosts"
	"github.com/holdfast-ha/holdfast/internal/lists"
)

// wire is one direction between two hosts on one network.
type wire struct {
	from, to string
	link     int
}

// wires are those that lose packets, with how many of a hundred. What is cut and
// healed later changes single wires, so that a heal takes back just what it names.
type wires map[wire]int

// cut makes the wires between some hosts and others lose packets, in both directions
// or only what the hosts send. A loss of 0 heals them.
func (w wires) cut(names, others []string, links []int, loss int, oneWay bool) wires {
	out := maps.Clone(w)
	if out == nil {
		out = wires{}
	}
	set := func(x wire) {
		if loss == 0 {
			delete(out, x)
		} else {
			out[x] = loss
		}
	}
	for _, a := range names {
		for _, b := range others {
			for _, link := range links {
				if a == b {
					continue
				}
				set(wire{a, b, link})
				if !oneWay {
					set(wire{b, a, link})
				}
			}
		}
	}
	return out
}

// rules are what the switch has to drop.
func (w wires) rules() []hosts.Cut {
	var list []hosts.Cut
	for _, x := range w.sorted() {
		rule := hosts.Cut{From: x.from, To: x.to, Link: x.link}
		if w[x] < 100 {
			rule.Loss = w[x]
		}
		list = append(list, rule)
	}
	return list
}

func (w wires) sorted() []wire {
	return slices.SortedFunc(maps.Keys(w), func(a, b wire) int {
		return cmp.Or(cmp.Compare(a.from, b.from), cmp.Compare(a.to, b.to), cmp.Compare(a.link, b.link))
	})
}

// describe says in words what is cut, a line for each host; nothing if nothing is.
// Every wire is told of once, with the host that has most of the trouble.
func (w wires) describe(all []string, links int) []string {
	var lines []string
	for left := maps.Clone(w); len(left) > 0; {
		worst := all[0]
		for _, name := range all {
			if left.of(name) > left.of(worst) {
				worst = name
			}
		}
		for _, t := range left.troubles(worst, all, links) {
			lines = append(lines, t.text(worst, len(all)-1, links))
		}
		maps.DeleteFunc(left, func(x wire, _ int) bool { return x.from == worst || x.to == worst })
	}
	return lines
}

// of counts the wires of a host that lose packets.
func (w wires) of(host string) int {
	n := 0
	for x := range w {
		if x.from == host || x.to == host {
			n++
		}
	}
	return n
}

// trouble is what a host has with others on the same networks.
type trouble struct {
	in, out int // percent lost from them, and to them
	links   []int
	peers   []string
}

func (w wires) troubles(host string, all []string, links int) []trouble {
	var found []trouble
	for _, peer := range all {
		var with []trouble // this peer alone
		for link := range links {
			in, out := w[wire{peer, host, link}], w[wire{host, peer, link}]
			if in == 0 && out == 0 {
				continue
			}
			if i := slices.IndexFunc(with, func(t trouble) bool { return t.in == in && t.out == out }); i >= 0 {
				with[i].links = append(with[i].links, link)
			} else {
				with = append(with, trouble{in, out, []int{link}, []string{peer}})
			}
		}
		for _, t := range with {
			same := func(o trouble) bool { return o.in == t.in && o.out == t.out && slices.Equal(o.links, t.links) }
			if i := slices.IndexFunc(found, same); i >= 0 {
				found[i].peers = append(found[i].peers, peer)
			} else {
				found = append(found, t)
			}
		}
	}
	return found
}

func (t trouble) text(host string, others, links int) string {
	who := list(t.peers)
	if len(t.peers) == others {
		who = "everybody"
	}
	var text string
	switch {
	case t.in == 100 && t.out == 100:
		text = host + " is cut off from " + who
	case t.in == t.out:
		text = fmt.Sprintf("%s loses %d %% of the packets from and to %s", host, t.in, who)
	case t.in == 0 && t.out == 100:
		text = host + " cannot send to " + who
	case t.in == 100 && t.out == 0:
		text = host + " cannot receive from " + who
	default:
		text = fmt.Sprintf("%s loses %d %% of the packets from %s and %d %% in the opposite direction", host, t.in, who, t.out)
	}
	if len(t.links) == links {
		return text
	}
	numbers := lists.Map(t.links, func(link int) string { return fmt.Sprintf("link %d", link) })
	return text + " on " + list(numbers)
}
