package balance

import (
	"net/netip"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/agents/balance/internal/table"
)

// spare returns the failed servers whose connections go on: those that only former checks have failed,
// drained ones that finish, and some with all-failed = "keep".
//
// With "keep", a check may be wrong until another server passes it, so only a server that fails alone loses its
// connections. After all have failed they return one by one, and the first to return proves nothing about the rest. So
// each of the rest must fail again, in checks that began after another server passed.
func (d *director) spare(st Status, now time.Time) []Server {
	before, serves := d.spared, d.someoneServes(st)
	d.spared = map[netip.AddrPort]time.Time{}
	finishing := map[string]bool{}
	var servers []Server
	for _, s := range st.Servers {
		inTable := hasTarget(d.applied.Targets, s.addrPort())
		finishing[s.Name] = s.State == Failed && inTable && d.finishes(s.Name)
		if finishing[s.Name] || s.State == Failed && d.findings[s.Name].outdated {
			servers = append(servers, s.Server)
		}
		if d.service.AllFailed != Keep || s.State != Failed || !inTable && !s.InRotation {
			continue
		}
		since, spared := before[s.addrPort()]
		switch {
		case !serves:
			since = time.Time{}
		case spared && since.IsZero():
			since = now
		case d.findings[s.Name].failedAfter(since):
			continue
		case !spared: // the others pass, and may be about to fail too
			servers = append(servers, s.Server)
			continue
		}
		d.spared[s.addrPort()], servers = since, append(servers, s.Server)
	}
	d.finishing = finishing
	return servers
}

// finishes reports whether a failed server is drained and still answers. One that shuts down gracefully closes its
// port or fails its check on purpose, and completes its connections. The end of the drain does not change that.
// UDP flows would never leave it.
func (d *director) finishes(server string) bool {
	return (d.settings[server].Drained || d.finishing[server]) && !d.findings[server].silent &&
		!slices.ContainsFunc(d.service.Listen, func(l Listen) bool { return l.Protocol == table.UDP })
}

// someoneServes reports whether clients are better off after a reset. It is false while the servers
// in rotation fail their checks too: then the check may be wrong, and all-failed will keep them all.
func (d *director) someoneServes(st Status) bool {
	if d.service.AllFailed != Keep || st.Fallback != "" {
		return st.Fallback != Keep
	}
	return slices.ContainsFunc(st.Servers, func(s ServerStatus) bool {
		f := d.findings[s.Name]
		return s.InRotation && !f.awaited && f.complaint == nil
	})
}
