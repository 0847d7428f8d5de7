package etcd

import (
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// methodMetrics counts the calls of one method, over gRPC and JSON.
type methodMetrics struct {
	started, succeeded prometheus.Counter
	handled            *prometheus.CounterVec // by status code
	duration           prometheus.Observer
}

// newMethodMetrics returns a function for each served method, which creates the method's series on first use.
func newMethodMetrics(f promauto.Factory) map[string]func() *methodMetrics {
	names := []string{"grpc_type", "grpc_service", "grpc_method"}
	started := f.NewCounterVec(prometheus.CounterOpts{Name: "grpc_server_started_total", Help: "Number of calls started."}, names)
	handled := f.NewCounterVec(prometheus.CounterOpts{Name: "grpc_server_handled_total", Help: "Number of calls completed."}, append(names, "grpc_code"))
	duration := f.NewHistogramVec(prometheus.HistogramOpts{Name: "grpc_server_handling_seconds", Help: "Duration of calls."}, names)
	all := map[string]func() *methodMetrics{}
	for _, m := range served {
		all["/"+m.service.ServiceName+"/"+m.name] = sync.OnceValue(func() *methodMetrics {
			labels := prometheus.Labels{"grpc_type": m.grpcType(), "grpc_service": m.service.ServiceName, "grpc_method": m.name}
			byCode := handled.MustCurryWith(labels)
			return &methodMetrics{started.With(labels), byCode.WithLabelValues(codes.OK.String()), byCode, duration.With(labels)}
		})
	}
	return all
}

func (m method) grpcType() string {
	for _, stream := range m.service.Streams {
		switch {
		case stream.StreamName != m.name:
		case stream.ClientStreams:
			return "bidi_stream"
		default:
			return "server_stream"
		}
	}
	return "unary"
}

// startCall counts a call. It returns nil for an unknown method, so that clients cannot create series.
func (s *Server) startCall(name string) *methodMetrics {
	get := s.metrics().methods[name]
	if get == nil {
		return nil
	}
	m := get()
	m.started.Inc()
	return m
}

func (m *methodMetrics) finish(took time.Duration, err error) {
	if m == nil {
		return
	}
	if m.duration.Observe(took.Seconds()); err == nil {
		m.succeeded.Inc()
	} else {
		m.handled.WithLabelValues(status.Code(err).String()).Inc()
	}
}

// observeStream handles a streaming call and counts it.
func (s *Server) observeStream(server any, stream grpc.ServerStream, info *grpc.StreamServerInfo, handle grpc.StreamHandler) error {
	began, call := time.Now(), s.startCall(info.FullMethod)
	err := s.admitStream(server, stream, info, handle)
	if stream.Context().Err() != nil { // closing a watch must not count towards the alert for failed requests
		call.finish(time.Since(began), status.Error(codes.Canceled, "the client closed the stream"))
	} else {
		call.finish(time.Since(began), err)
	}
	return err
}
