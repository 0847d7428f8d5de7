package dashboard

import (
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/plain"
	"github.com/holdfast-ha/holdfast/policy"
)

// heldBack warns of resources on which an action has no effect, because the cluster leaves them alone.
func (a action) heldBack(st *api.Status) []string {
	parts := map[string]bool{}
	if path := find(st.Resources, a.Resource); path != nil && (a.Do == "start" || a.Do == "stop") {
		collect(path[len(path)-1], parts)
	}
	var names []string
	for _, p := range st.Placement {
		name := state.BaseName(p.Resource)
		stays := a.Do == "node-standby" && p.Node == a.Node && p.Role != policy.RoleStopped
		if p.Unmanaged && (parts[name] || stays) && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	if len(names) == 0 {
		return nil
	}
	return []string{"This has no effect for now on " + plain.Few(names, 10) + ": the cluster does not start, stop or move what is in maintenance or not managed."}
}

// sideEffects are what an action does that no step of its plan shows.
func (p *proposal) sideEffects(st *api.Status) []string {
	switch p.Do {
	case "cluster-maintenance":
		return []string{"Until the maintenance ends, no resource is watched or recovered, and a lost node is not fenced."}
	case "node-maintenance":
		return []string{"Until the maintenance ends, what runs on " + p.Node + " is not watched, and not restarted if it fails."}
	case "maintenance":
		return []string{"Until the maintenance ends, " + p.Resource + " is not watched, and not recovered if it or its node fails."}
	case "cluster-ready", "node-ready", "ready", "manage":
		if p.Do != "cluster-ready" || p.Lacking != "" { // otherwise the nodes were asked for this plan
			return []string{"This plan does not know what was started or stopped by hand meanwhile. After the confirmation the nodes are asked: " +
				"what runs stays where it is, what runs nowhere is started, and what runs twice is recovered."}
		}
	case "rollback":
		if to, err := version(p.Version); err == nil && st.Config.Version-to > 1 {
			return []string{fmt.Sprintf("This undoes all of the versions %d to %d.", to+1, st.Config.Version)}
		}
	}
	return nil
}

// cutsOff warns of a plan that takes away the connection by which the viewer has come.
func (d *Dashboard) cutsOff(r *http.Request, p *api.Plan) []string {
	local, _ := r.Context().Value(http.LocalAddrContextKey).(*net.TCPAddr)
	if local == nil { // the control socket
		return nil
	}
	if clusterChange(p, "remote-access").New == "false" {
		return []string{"This turns remote access off, and ends this page. To turn it on again you need a shell on a node."}
	}
	address := local.AddrPort().Addr().Unmap()
	const then = ", the address that this page uses. The page then goes on at a node's own address, if this browser trusts one."
	if names := clusterChange(p, "remote-names"); lists(names.Old, address) && !lists(names.New, address) {
		return []string{"This takes out of remote-names " + address.String() + then}
	}
	holders := d.server.Feed().Holders(address)
	if slices.ContainsFunc(p.Actions, func(a policy.Action) bool {
		return a.Task == policy.TaskStop && slices.Contains(holders, state.BaseName(a.Resource))
	}) {
		return []string{"This stops or moves " + address.String() + then}
	}
	return nil
}

// clusterChange is what a plan does to one argument of the cluster block.
func clusterChange(p *api.Plan, name string) config.ArgumentChange {
	for _, c := range p.Changes {
		for _, a := range c.Arguments {
			if c.Kind == "cluster" && a.Name == name {
				a.Old, a.New = strings.Trim(a.Old, `"`), strings.Trim(a.New, `"`)
				return a
			}
		}
	}
	return config.ArgumentChange{}
}

func lists(names string, address netip.Addr) bool {
	return slices.Contains(strings.Split(names, ", "), address.String())
}
