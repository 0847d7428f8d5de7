package config

import (
	"fmt"
	"net/netip"
	"strings"

	"github.com/holdfast-ha/holdfast/internal/check"
	"github.com/holdfast-ha/holdfast/policy"
)

// lintCloneChecks objects to a clone's check that asks a floating address. Only one instance answers there, and all
// would be restarted for its fault.
func (d *decoder) lintCloneChecks() {
	d.objectTo(func(c *policy.Config) (out []objection) {
		all, floating := fullResources(c), map[netip.Addr]string{}
		for _, w := range all {
			text, _, _ := strings.Cut(w.params["ip"], "/")
			if ip, err := netip.ParseAddr(text); err == nil && !w.cloned && (w.spec.Type == "vip" || strings.HasPrefix(w.spec.Type, "IPaddr")) {
				floating[ip] = w.id
			}
		}
		for _, w := range all {
			for _, op := range w.written.Operations.List {
				if !w.cloned || op.Check() == "" || op.Role() == string(policy.RolePromoted) {
					continue
				}
				checks, _ := check.Parse(op.Check()) // a wrong one has its own error
				for _, k := range checks {
					if address := floating[serverIP(k.Host)]; address != "" && k.Kind != check.Exec {
						out = append(out, objection{
							key: "check " + w.id + " " + k.Host, pos: w.written.Pos, title: "One address for all instances", forcing: true,
							text: fmt.Sprintf("each instance of %q would check %s, which %q puts on one node: all would be restarted when that one fails or the address stops; "+
								"leave address out, so that each checks itself", w.id, k.Host, address),
						})
					}
				}
			}
		}
		return out
	})
}
