package config

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/internal/change/static"
	"github.com/holdfast-ha/holdfast/fencing"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// boardOf is a board that a fence device switches for a node.
type boardOf struct {
	board, node, device string
	pos                 policy.Pos
}

// sharedBoard is one board for two nodes. Whichever of them is lost, the same machine is
// fenced, and the other one counts as off while it runs.
type sharedBoard struct{ first, second boardOf }

func (s sharedBoard) key() string {
	return fmt.Sprintf("%q %q %q %q %s", s.first.device, s.first.node, s.second.device, s.second.node, s.second.board)
}

func (s sharedBoard) String() string {
	const harm = "the wrong machine would be shot, and the right one count as off"
	if s.first.device == s.second.device {
		return fmt.Sprintf("%q switches one machine, and is for %s and %s: %s; give each node a fence block of its own",
			s.first.device, s.first.node, s.second.node, harm)
	}
	return fmt.Sprintf("%q for %s has the address of %q for %s (%s): %s; write the address of its own board",
		s.second.device, s.second.node, s.first.device, s.first.node, s.first.pos, harm)
}

// lintBoards objects to one board for two nodes.
func (d *decoder) lintBoards() {
	d.objectTo(func(config *policy.Config) []objection {
		var out []objection
		for _, s := range d.sharedBoards(config) {
			out = append(out, objection{key: s.key(), pos: s.second.pos, title: "Wrong machine", text: s.String(), forcing: true})
		}
		return out
	})
}

// sharedBoards finds the boards that devices have for several nodes. Of each device one is
// told.
func (d *decoder) sharedBoards(c *policy.Config) []sharedBoard {
	var out []sharedBoard
	first, nodes := map[string]boardOf{}, mapkeys.Sorted(d.names.nodes)
	for _, r := range c.Resources {
		if r.Class != static.FenceClass || !d.oneMachine(r.Type) {
			continue
		}
		told := false
		for _, b := range boardsOf(fenceOf(r, nil), nodes) {
			old, taken := first[b.board]
			switch {
			case !taken:
				first[b.board] = b
			case old.node != b.node && !told:
				told = true
				out = append(out, sharedBoard{old, b})
			}
		}
	}
	return out
}

// oneMachine says whether a fence agent switches the machine at an address, and no other:
// it is known to, or it takes no plug and has no list.
func (d *decoder) oneMachine(agent string) bool {
	if fencing.OneMachine(agent) {
		return true
	}
	meta := d.metadata[static.FenceClass+":"+agent]
	if meta == nil || len(meta.Actions) == 0 || meta.Offers(agents.Action(fencing.List)) {
		return false
	}
	has := func(names ...string) bool {
		return slices.ContainsFunc(meta.Parameters, func(p agents.Parameter) bool { return slices.Contains(names, p.Name) })
	}
	return has("ip", "ipaddr") && !has("plug", "port")
}

// boardsOf are the boards that a device has for its targets. One that names none is asked
// for each node, and a board answers whatever name it is asked for.
func boardsOf(f Fence, nodes []string) []boardOf {
	s, _ := fencing.Device{Name: f.Name, Agent: f.Agent, Params: f.Params, Meta: f.Meta}.Settings()
	var out []boardOf
	if s.HostCheck == fencing.StaticList {
		nodes = s.HostList
	}
	for _, node := range nodes {
		plug := cmp.Or(s.HostMap[node], f.Params["plug"], f.Params["port"])
		address := cmp.Or(f.Params["ip"], f.Params["ipaddr"])
		if on, _ := parseBool(f.Params["port_as_ip"]); on {
			address, plug = cmp.Or(plug, node), ""
		}
		if !strings.HasSuffix(f.Agent, "redfish") {
			plug = "" // a controller for several systems tells them by it; others do not read it
		}
		at := "device " + f.Name
		if address != "" {
			at = sameAddress(address) + " " + ownPort(f.Params["ipport"])
		}
		out = append(out, boardOf{
			board: fmt.Sprintf("%s %q %q", at, plug, cmp.Or(f.Params["systems_uri"], f.Params["systems-uri"])),
			node:  node, device: f.Name, pos: f.Pos,
		})
	}
	return out
}

// sameAddress writes an address or a host's name in one way.
func sameAddress(text string) string {
	text = strings.Trim(strings.TrimSpace(text), "[]")
	if ip, err := netip.ParseAddr(text); err == nil {
		return ip.Unmap().String()
	}
	return strings.ToLower(strings.TrimSuffix(text, "."))
}

// ownPort is a port that is not the usual one of IPMI or Redfish: behind one address, other
// ports may lead to other boards.
func ownPort(text string) string {
	if text == "623" || text == "443" {
		return ""
	}
	return text
}
