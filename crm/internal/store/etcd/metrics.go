package etcd

import (
	"context"
	"net/http"
	"slices"
	"strconv"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"
	"github.com/prometheus/common/expfmt"

	"github.com/holdfast-ha/holdfast/crm/internal/store/kv"
	"github.com/holdfast-ha/holdfast/membership/core"
)

// metrics has the counters and histograms that etcd's usual alerts and dashboards query.
type metrics struct {
	registry      *prometheus.Registry
	methods       map[string]func() *methodMetrics // by full gRPC name
	leaderChanges prometheus.Counter
	roundTrips    *prometheus.HistogramVec
	sendFailures  *prometheus.CounterVec
}

func newMetrics() *metrics {
	registry := prometheus.NewRegistry()
	f := promauto.With(registry)
	return &metrics{
		registry: registry, methods: newMethodMetrics(f),
		leaderChanges: f.NewCounter(prometheus.CounterOpts{Name: "etcd_server_leader_changes_seen_total", Help: "Leader changes since the first scrape."}),
		sendFailures:  f.NewCounterVec(prometheus.CounterOpts{Name: "etcd_network_peer_sent_failures_total", Help: "Seconds in which a member was unreachable."}, []string{"To"}),
		roundTrips: f.NewHistogramVec(prometheus.HistogramOpts{
			Name: "etcd_network_peer_round_trip_time_seconds", Help: "Round-trip time of heartbeats, sampled every second.", Buckets: prometheus.ExponentialBuckets(0.0001, 2, 16),
		}, []string{"To"}),
	}
}

// SampleMembers updates the metrics of the leader and the peers every second, from the first scrape until ctx ends.
func (s *Server) SampleMembers(ctx context.Context) {
	var term uint64
	var tick <-chan time.Time
	for scraped := s.scraped; ; {
		select {
		case <-ctx.Done():
			return
		case term = <-scraped:
			scraped, tick = nil, time.Tick(time.Second)
		case <-tick:
		}
		v := s.store.Log.View()
		if v.Quorum && v.Term != term {
			term = v.Term
			s.metrics().leaderChanges.Inc()
		}
		for _, member := range v.Members {
			if member.ID != v.Self && (member.Voter || isDown(member)) {
				s.metrics().samplePeer(member)
			}
		}
	}
}

func (m *metrics) samplePeer(peer core.MemberView) {
	id := strconv.FormatUint(uint64(peer.ID), 16)
	if failures := m.sendFailures.WithLabelValues(id); isDown(peer) {
		failures.Inc()
	} else if i := slices.IndexFunc(peer.Links, func(l core.LinkView) bool { return l.Up && l.Used }); i >= 0 {
		m.roundTrips.WithLabelValues(id).Observe(peer.Links[i].RTT.Seconds())
	}
}

// gauges returns the current state of this node and its copy of the store.
func (s *Server) gauges(v core.View) prometheus.Gatherer {
	store, registry, watches := s.store.Store(), prometheus.NewRegistry(), 0
	s.store.Watches(func(all *kv.Watches) { watches = all.Len() })
	f, flag := promauto.With(registry), map[bool]int64{true: 1}
	gauge := func(name string, value int64, help string) {
		f.NewGauge(prometheus.GaugeOpts{Name: name, Help: help}).Set(float64(value))
	}
	info := func(label, value, help string) {
		f.NewGauge(prometheus.GaugeOpts{Name: "etcd_" + label, Help: help, ConstLabels: prometheus.Labels{label: value}}).Set(1)
	}
	info("server_id", strconv.FormatUint(uint64(v.Self), 16), "This member's ID.")
	info("server_version", Version, "The version of etcd whose API is served.")
	gauge("etcd_server_has_leader", flag[v.Quorum], "Whether this member has a leader.")
	gauge("etcd_server_is_leader", flag[v.Leading], "Whether this member is the leader.")
	gauge("etcd_server_is_learner", flag[!v.Named(v.SelfName).Voter], "Whether this member has no vote.")
	gauge("etcd_server_proposals_applied_total", int64(v.Applied), "Index of the last applied log entry.")
	gauge("etcd_server_quota_backend_bytes", s.store.Settings().Whole().Quota, "The store's quota.")
	gauge("etcd_mvcc_db_total_size_in_bytes", databaseSize(store), "Bytes that count towards the quota.")
	gauge("etcd_mvcc_db_total_size_in_use_in_bytes", databaseSize(store), "Equal to the total size, because the store does not fragment.")
	gauge("etcd_debugging_mvcc_keys_total", int64(store.Len()), "Number of keys.")
	gauge("etcd_debugging_mvcc_current_revision", store.Revision, "The current revision.")
	gauge("etcd_debugging_mvcc_compact_revision", store.Compacted, "The oldest revision in the history.")
	gauge("etcd_debugging_mvcc_watcher_total", int64(watches), "Number of watches on this member.")
	return registry
}

func (s *Server) serveMetrics(w http.ResponseWriter) {
	v := s.store.Log.View()
	select {
	case s.scraped <- v.Term:
	default:
	}
	families, err := prometheus.Gatherers{s.gauges(v), s.metrics().registry, s.DaemonMetrics}.Gather()
	if err != nil {
		http.Error(w, "cannot collect the metrics: "+err.Error(), http.StatusInternalServerError)
		return
	}
	w.Header().Set("Content-Type", string(expfmt.NewFormat(expfmt.TypeTextPlain)))
	for _, family := range families {
		_, _ = expfmt.MetricFamilyToText(w, family) // the client may be gone
	}
}
