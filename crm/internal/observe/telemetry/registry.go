package telemetry

import (
	"bytes"
	"errors"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promauto"
	"github.com/prometheus/common/expfmt"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/history"
	"github.com/holdfast-ha/holdfast/policy"
)

// Registry holds the metrics of one daemon. Counters start at zero when the daemon starts.
type Registry struct {
	// Expiries lists the credentials in use, unless it is nil. Set it before the first scrape.
	Expiries func() []Expiry

	registry                                             *prometheus.Registry
	failovers, fencings, operations, commits, storeCalls timedCounter
	fsyncs                                               prometheus.Histogram
	expiries                                             *prometheus.GaugeVec
	memberEvents                                         *prometheus.CounterVec
	etcd                                                 etcdMetrics

	scraping  sync.Mutex // guards the fields below
	history   *history.Store
	started   time.Time
	index     uint64               // the last log entry whose events were counted
	open      []history.Event      // events that may belong to an unfinished failover
	recovered map[string]time.Time // by service, the start of the last outage that was counted
}

// Expiry is the time at which a certificate or token expires.
type Expiry struct {
	Kind, Name, ID string
	At             time.Time
}

// New returns a registry that counts the events added to past from now on.
func New(past *history.Store) *Registry {
	r := &Registry{registry: prometheus.NewRegistry(), history: past, started: time.Now(), index: past.End().Index, recovered: map[string]time.Time{}}
	r.registry.MustRegister(collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	f := promauto.With(prometheus.WrapRegistererWithPrefix("holdfast_", r.registry))
	fast, slow := prometheus.ExponentialBuckets(0.000125, 2, 17), []float64{.05, .1, .25, .5, 1, 2, 3, 5, 10, 20, 30, 60, 120, 300, 900}

	r.failovers = newTimedCounter(f, "failover", "service recoveries after a node or resource failure", slow, "cause")
	r.fencings = newTimedCounter(f, "fencing", "fencing attempts in the cluster", slow, "result")
	r.operations = newTimedCounter(f, "operation", "resource operations in the cluster, excluding successful monitors", slow, "operation", "result")
	r.commits = newTimedCounter(f, "commit", "proposals from this node to the Raft log", fast, "result")
	r.storeCalls = newTimedCounter(f, "store_request", "store requests served by this node", fast, "protocol", "result")
	r.fsyncs = f.NewHistogram(prometheus.HistogramOpts{Name: "fsync_duration_seconds", Help: "Time to write and sync a batch of the Raft log.", Buckets: fast})
	r.expiries = f.NewGaugeVec(prometheus.GaugeOpts{Name: "credential_expiry_timestamp_seconds", Help: "Expiry time of a certificate or token in use on this node."}, []string{"kind", "name", "id"})
	r.memberEvents = f.NewCounterVec(prometheus.CounterOpts{Name: "member_events_total", Help: "Number of suspected members, lost members and leader changes that this node has seen."}, []string{"event"})

	r.etcd = newEtcdMetrics()

	r.failovers.declare("node")
	r.failovers.declare("resource")
	for _, outcome := range []string{result(false), result(true)} {
		r.fencings.declare(outcome)
		r.commits.declare(outcome)
		for _, task := range []string{policy.TaskStart, policy.TaskStop, policy.TaskPromote, policy.TaskDemote} {
			r.operations.declare(task, outcome)
		}
	}
	r.operations.declare(policy.TaskMonitor, result(true))
	return r
}

// ObserveCommit implements membership.LatencyObserver.
func (r *Registry) ObserveCommit(took time.Duration, failed bool) {
	r.commits.observe(took, result(failed))
	if failed {
		r.etcd.failedProposals.Inc()
	}
}

// ObserveFsync implements membership.LatencyObserver.
func (r *Registry) ObserveFsync(took time.Duration) {
	r.fsyncs.Observe(took.Seconds())
	r.etcd.fsyncs.Observe(took.Seconds())
}

// ObserveStoreRequest records a request in the protocol "etcd" or "zookeeper".
func (r *Registry) ObserveStoreRequest(protocol string, took time.Duration, failed bool) {
	r.storeCalls.observe(took, protocol, result(failed))
}

// Scrape returns the metrics in the Prometheus text format. The text is usable even if there is an error.
func (r *Registry) Scrape(st *apitypes.Status) ([]byte, error) {
	r.scraping.Lock()
	defer r.scraping.Unlock()
	historyErr := r.countEvents()
	r.countFailovers(st)
	if st.Store != nil { // an unused store has no metrics
		for _, protocol := range []string{"etcd", "zookeeper"} {
			r.storeCalls.declare(protocol, result(false))
			r.storeCalls.declare(protocol, result(true))
		}
	}
	r.expiries.Reset()
	if r.Expiries != nil {
		for _, e := range r.Expiries() {
			r.expiries.WithLabelValues(e.Kind, e.Name, e.ID).Set(float64(e.At.Unix()))
		}
	}
	families, err := r.registry.Gather()
	var text bytes.Buffer
	for _, family := range families {
		_, writeErr := expfmt.MetricFamilyToText(&text, family)
		err = errors.Join(err, writeErr)
	}
	return text.Bytes(), errors.Join(historyErr, err)
}

// timedCounter is the counter NAMEs_total and the histogram NAME_duration_seconds.
// The histogram has only the first label, which keeps the number of series small.
type timedCounter struct {
	total    *prometheus.CounterVec
	duration *prometheus.HistogramVec
}

func newTimedCounter(f promauto.Factory, name, subject string, buckets []float64, labels ...string) timedCounter {
	return timedCounter{
		f.NewCounterVec(prometheus.CounterOpts{Name: name + "s_total", Help: "Number of " + subject + "."}, labels),
		f.NewHistogramVec(prometheus.HistogramOpts{Name: name + "_duration_seconds", Help: "Duration of " + subject + ".", Buckets: buckets}, labels[:1]),
	}
}

// declare exports a series with the value zero. Otherwise increase() would miss the first event.
func (c timedCounter) declare(labels ...string) {
	c.total.WithLabelValues(labels...)
	c.duration.WithLabelValues(labels[0])
}

func (c timedCounter) observe(took time.Duration, labels ...string) {
	c.total.WithLabelValues(labels...).Inc()
	c.duration.WithLabelValues(labels[0]).Observe(max(took, 0).Seconds())
}

func result(failed bool) string {
	if failed {
		return "failed"
	}
	return "ok"
}
