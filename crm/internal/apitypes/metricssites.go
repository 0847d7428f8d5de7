package apitypes

import "github.com/holdfast-ha/holdfast/internal/mapkeys"

// sites exports the role of this site and the state of the replication between the sites.
func (m *exposition) sites(s *Sites) {
	if s == nil {
		return
	}
	m.family("site_role", "The role of this site.")(1, "role", string(s.Local.Role))
	m.family("site_reachable", "Whether the other site answers.")(truth(s.Error == ""), "site", s.Other.Name)
	lag := func(name, help string, value func(*Lag) float64) {
		add := m.family(name, help)
		for _, resource := range mapkeys.Sorted(s.Local.Databases) {
			if l := s.Lag(resource); l != nil {
				add(value(l), "resource", resource)
			}
		}
	}
	lag("site_lag_bytes", "How much WAL the standby site has yet to replay.", func(l *Lag) float64 { return float64(l.Bytes) })
	lag("site_lag_seconds", "Time by which the standby site lags behind the primary.", func(l *Lag) float64 { return l.Seconds })
}
