package config

import (
	"fmt"
	"net/netip"
	"regexp"
	"strconv"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/change/static"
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
					if address := floating[static.IP(k.Host)]; address != "" && k.Kind != check.Exec {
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

// readyPort finds the port in the parameter ready: tcp:HOST:PORT or a URL.
var readyPort = regexp.MustCompile(`^(?:tcp:|https?://)[^/]*:(\d+)(?:/|$)`)

// lintCheckPorts warns of a check without a port on a resource that names another port than the protocol's.
// If another service answers there, the check passes its trial, and then judges the resource by that service.
func (d *decoder) lintCheckPorts() {
	for _, w := range fullResources(d.out.Policy) {
		own, _ := strconv.Atoi(w.params["port"])
		if found := readyPort.FindStringSubmatch(w.params["ready"]); found != nil {
			own, _ = strconv.Atoi(found[1])
		}
		if own <= 0 {
			continue
		}
		if asked := defaultPortBesides(w.written, own); asked > 0 {
			d.advise(w.id, "Check without a port", "a check of %q asks port %d, which may belong to another service; write port = %d in it, or port = %[2]d if that is meant", w.id, asked, own)
		}
	}
}

// defaultPortBesides is another port that a check of a resource asks by default, or 0.
func defaultPortBesides(r policy.Resource, port int) int {
	for _, op := range r.Operations.List {
		checks, _ := check.Parse(op.Check()) // a wrong one has its error
		for _, c := range checks {
			if asked := c.Resolve(check.Target{}).Port; c.Port == 0 && asked != 0 && asked != port {
				return asked
			}
		}
	}
	return 0
}
