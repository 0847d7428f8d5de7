package dashboard

import (
	"fmt"
	"net/http"
	"slices"
	"strconv"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/state"
)

// tone is how a state is coloured. A word and a sign always stand beside the colour.
type tone string

const (
	good    tone = "good"
	idle    tone = "idle" // off on purpose
	busy    tone = "busy"
	warning tone = "warning"
	bad     tone = "bad"
)

func worse(a, b tone) tone {
	order := []tone{idle, good, busy, warning, bad}
	return order[max(slices.Index(order, a), slices.Index(order, b))]
}

// badge is a state in one or two words.
type badge struct {
	Tone tone
	Word string
}

// nodeCard is a node or the witness.
type nodeCard struct {
	badge
	Name      string
	Role      string // "leader", "witness"
	Resources int
	Links     []linkBadge
	Silent    bool // not heard, and not declared lost yet
	Unknown   bool // nobody knows whether its resources still run
}

type linkBadge struct {
	badge
	Number  string
	Address string
	Note    string
}

func nodeCards(st *api.Status, silent []string) []nodeCard {
	members := map[string]api.Member{}
	for _, m := range st.Cluster.Members {
		members[m.Name] = m
	}
	var out []nodeCard
	for _, n := range st.Nodes {
		c := nodeCard{Name: n.Name, Resources: len(n.Resources), Links: linkBadges(members[n.Name], st.Node)}
		c.Silent = n.Online && !n.Unclean && slices.Contains(silent, n.Name)
		c.Unknown = c.Silent || n.Unclean
		c.badge = nodeBadge(st, n, c.Silent)
		if n.DC {
			c.Role = "leader"
		}
		out = append(out, c)
	}
	for _, m := range st.Cluster.Members {
		if m.Witness {
			c := nodeCard{badge: badge{good, "Online"}, Name: m.Name, Role: "witness", Links: linkBadges(m, st.Node)}
			if m.State != "up" || slices.Contains(silent, m.Name) {
				c.badge = badge{warning, "Silent"}
			}
			out = append(out, c)
		}
	}
	return out
}

func nodeBadge(st *api.Status, n api.Node, silent bool) badge {
	fencing := slices.IndexFunc(st.Fencing, func(f api.Fencing) bool { return f.Target == n.Name })
	switch {
	case fencing >= 0 && st.Fencing[fencing].LastError != "":
		return badge{bad, "Fencing failed"}
	case fencing >= 0:
		return badge{bad, "Being fenced"}
	case n.Unclean && n.Online:
		return badge{bad, "Unclean"}
	case n.Unclean:
		return badge{bad, "Lost"}
	case silent:
		return badge{bad, "Silent"}
	case n.Pending:
		return badge{busy, "Joining"}
	case !n.Online && n.Phase == "":
		return badge{warning, "Not joined"}
	case !n.Online:
		return badge{warning, "Offline"}
	case n.Leaving != "":
		return badge{busy, "Leaving"}
	case n.Maintenance:
		return badge{warning, "Maintenance"}
	case n.KeptEmpty():
		return badge{warning, "Standby"}
	}
	return badge{good, "Online"}
}

// linkBadges are the links to a member as the answering node sees them. It does not measure its own.
func linkBadges(m api.Member, self string) []linkBadge {
	var out []linkBadge
	for i, address := range m.Addresses {
		b := linkBadge{badge: badge{good, "up"}, Number: strconv.Itoa(i), Address: address}
		switch {
		case m.Name == self:
			b.badge = badge{idle, "local"}
		case i >= len(m.Links) || m.State == "unknown" && m.LastHeard.IsZero():
			b.badge = badge{idle, "unreachable"}
		case !m.Links[i].Up:
			b.badge = badge{bad, "down"}
		case m.Links[i].Degraded != "":
			b.badge, b.Note = badge{warning, "degraded"}, m.Links[i].Degraded
		}
		out = append(out, b)
	}
	return out
}

func (d *Dashboard) nodePage(r *http.Request, now *frame) (*page, error) {
	name, st := r.FormValue("name"), now.Status
	cards := nodeCards(st, now.silent)
	at := slices.IndexFunc(cards, func(c nodeCard) bool { return c.Name == name })
	if at < 0 {
		return nil, &api.Error{Kind: api.NoSuch, Message: fmt.Sprintf("there is no node %s", name)}
	}
	data := struct {
		Card nodeCard
		Node api.Node
		offers
		Notices   []notice
		Resources []resourceRow
		Events    []eventRow
		Graphs    *graphs
	}{Card: cards[at]}
	p, err := readPeriod(r, "node")
	if err != nil {
		return nil, err
	}
	if at < len(st.Nodes) { // the witness comes after them
		data.Node = st.Nodes[at]
		data.offers = d.offer(r.Context(), nodeActions(data.Node))
		if data.Events, err = d.latestEvents(r, st, api.HistoryQuery{Node: name}); err != nil {
			return nil, err
		}
		data.Graphs = d.nodeGraphs(r, st, p, name)
	}
	rows := resourceRows(st, cards)
	data.Notices = about(noticesOf(st, cards, rows, now.events), link("node", "name", name), func(n notice) bool { return n.Node == name })
	d.restrict(r.Context(), data.Notices, nil)
	here := map[string]bool{}
	for _, instance := range data.Node.Resources {
		here[state.BaseName(instance)] = true
	}
	data.Resources = slices.DeleteFunc(rows, func(row resourceRow) bool { return !here[row.primitive] })
	return &page{Title: "Node " + name, Template: "node", Data: data, Live: true, Measured: p.moves()}, nil
}

func nodeActions(n api.Node) []action {
	standby, maintenance := "node-standby", "node-maintenance"
	if n.Standby {
		standby = "node-online"
	}
	if n.Maintenance {
		maintenance = "node-ready"
	}
	out := []action{{Do: standby, Node: n.Name}, {Do: maintenance, Node: n.Name}}
	if len(n.FailCounts) > 0 || n.StandbyOnFail {
		out = append(out, action{Do: "cleanup", Node: n.Name})
	}
	return out
}
