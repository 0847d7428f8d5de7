package dashboard

import (
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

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
