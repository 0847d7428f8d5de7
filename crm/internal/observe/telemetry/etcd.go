package telemetry

import (
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
)

// etcdMetrics repeats the metrics of the Raft log with etcd's names and buckets.
type etcdMetrics struct {
	fsyncs          prometheus.Histogram
	failedProposals prometheus.Counter
}

func newEtcdMetrics() etcdMetrics {
	return etcdMetrics{
		fsyncs: prometheus.NewHistogram(prometheus.HistogramOpts{
			Name: "etcd_disk_wal_fsync_duration_seconds", Help: "Time to write and sync a batch of the Raft log.", Buckets: prometheus.ExponentialBuckets(0.001, 2, 14),
		}),
		failedProposals: prometheus.NewCounter(prometheus.CounterOpts{Name: "etcd_server_proposals_failed_total", Help: "Number of failed proposals from this node to the Raft log."}),
	}
}

// Etcd returns the metrics of the process and the Raft log, for /metrics at the ports of etcd's API.
func (r *Registry) Etcd() prometheus.Gatherer {
	registry := prometheus.NewRegistry()
	registry.MustRegister(r.etcd.fsyncs, r.etcd.failedProposals, collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	return registry
}
