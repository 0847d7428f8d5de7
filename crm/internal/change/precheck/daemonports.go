package precheck

import (
	"context"
	"fmt"
	"net/netip"
	"strconv"

	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/internal/sockets"
)

// AskForDaemonPorts asks the members whether a new port of the daemon is free. The daemon would take it at the
// program's next stop, and the program could not start again. Releases accepted any health-port, so that only warns.
func (r *Round) AskForDaemonPorts(after config.Cluster, addresses map[string][]string) {
	before := r.State.Config.Cluster
	for _, p := range []struct {
		argument string
		port     int
		level    finding.Level
	}{{"health-port", after.HealthPort, finding.Warn}, {"metrics-port", after.MetricsPort, finding.NeedsForce}} {
		if p.port == 0 || p.port == before.HealthPort || p.port == before.MetricsPort {
			continue
		}
		for _, node := range r.Members() {
			q := AskDaemonPort.About(p.argument, "port", strconv.Itoa(p.port))
			if len(addresses[node]) > 0 {
				q.Params["address"] = addresses[node][0]
			}
			r.Ask(node, q, func(a Answer) {
				if a.Reason != "" {
					f := finding.Finding{Code: a.Finding, Level: p.level, At: after.Pos, Text: fmt.Sprintf("%s = %d: another program listens on this port; if that program stops, Holdfast will take the port, and the program will fail to restart", p.argument, p.port)}
					r.Remarks[f] = append(r.Remarks[f], node)
				}
			})
		}
	}
}

// daemonPort looks for a program that listens on loopback or on the node's address.
func (Machine) daemonPort(_ context.Context, q Question) Answer {
	port, _ := strconv.ParseUint(q.Params["port"], 10, 16) // nothing listens on 0
	own, _ := netip.ParseAddrPort(q.Params["address"])     // then loopback has to do
	for _, at := range []netip.Addr{netip.AddrFrom4([4]byte{127, 0, 0, 1}), own.Addr()} {
		if sockets.Listening("tcp", at)[uint16(port)] != nil {
			return Answer{Reason: "taken"}
		}
	}
	return Answer{}
}
