package apitypes

import (
	"github.com/holdfast-ha/holdfast/crm/internal/observe/metrics"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
)

// FigureMetrics are samples in the format of [Status.Metrics]. Stale ones are left out.
func FigureMetrics(samples []metrics.Sample) []byte {
	m := &exposition{}
	for _, info := range metrics.All {
		if info.Prometheus == "" {
			continue
		}
		add := m.family(info.Prometheus, info.Title+".")
		label := [...]string{metrics.Disk: "mountpoint", metrics.Interface: "interface", metrics.Resource: "resource"}[info.Kind]
		for _, s := range samples {
			readings, told := s.Of(info.Kind), map[string]bool{}
			for _, name := range mapkeys.Sorted(readings) {
				v, ok := readings[name][info.Metric]
				if !ok || s.Stale || told[metricText(name)] { // names may differ only in what can not be printed
					continue
				}
				if told[metricText(name)] = true; label == "" {
					add(v, "node", s.Node)
				} else {
					add(v, "node", s.Node, label, name)
				}
			}
		}
	}
	return m.out.Bytes()
}

// replication tells of each instance of a replicated database.
func (m *exposition) replication(databases []Database) {
	per := func(name, help string, value func(Instance) (v float64, label []string, known bool)) {
		add := m.family(name, help)
		for _, db := range databases {
			for _, i := range db.Instances {
				if v, label, known := value(i); known {
					add(v, append([]string{"resource", db.Resource, "node", i.Node}, label...)...)
				}
			}
		}
	}
	lag := func(of func(Lag) float64) func(Instance) (float64, []string, bool) {
		return func(i Instance) (float64, []string, bool) {
			if i.Lag == nil {
				return 0, nil, false
			}
			return of(*i.Lag), nil, true
		}
	}
	per("replication_role", "The role of a running instance.", func(i Instance) (float64, []string, bool) {
		return 1, []string{"role", string(i.Role)}, i.Role != ""
	})
	per("replication_state", "The health of an instance.", func(i Instance) (float64, []string, bool) {
		return 1, []string{"state", string(i.State)}, true
	})
	per("replication_can_take_over", "Whether a replica could be promoted if the primary were lost now.", func(i Instance) (float64, []string, bool) {
		return truth(i.CanTakeOver), nil, true
	})
	per("replication_lag_bytes", "How much of the primary's log a replica has yet to apply.", lag(func(l Lag) float64 { return float64(l.Bytes) }))
	per("replication_lag_seconds", "Time by which a replica lags behind the primary.", lag(func(l Lag) float64 { return l.Seconds }))
}
