package service

import (
	"crypto/ed25519"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"math"
	"math/rand/v2"
	"net"
	"slices"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/crm/internal/observe/metrics"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/metrics/ringfile"
)

// busyNode has 4 disks, 3 interfaces and 10 resources.
func busyNode(time.Duration) (out []metrics.Subject) {
	for kind, n := range []int{1, 4, 3, 10} {
		for i := range n {
			s := metrics.NewSubject(metrics.Kind(kind), "abcdefghij"[:i])
			for _, info := range s.Kind.Metrics() {
				s.Set(info.Metric, rand.Float64()*map[bool]float64{false: 1e9, true: 1}[info.Unit == metrics.Ratio])
			}
			out = append(out, s)
		}
	}
	return out
}

// withTLS gives each connection a handshake with certificates on both sides.
func withTLS(b *testing.B) func(client, server net.Conn) (net.Conn, net.Conn) {
	public, private, _ := ed25519.GenerateKey(nil)
	cert, err := x509.CreateCertificate(rand.NewChaCha8([32]byte{}), &x509.Certificate{}, &x509.Certificate{}, public, private)
	if err != nil {
		b.Fatal(err)
	}
	cfg := &tls.Config{Certificates: []tls.Certificate{{Certificate: [][]byte{cert}, PrivateKey: private}}, InsecureSkipVerify: true, ClientAuth: tls.RequireAnyClientCert, SessionTicketsDisabled: true}
	return func(client, server net.Conn) (net.Conn, net.Conn) {
		return abrupt{tls.Client(client, cfg), client}, abrupt{tls.Server(server, cfg), server}
	}
}

// abrupt closes without the last message of TLS, for which a pipe has no buffer.
type abrupt struct {
	net.Conn
	pipe net.Conn
}

func (a abrupt) Close() error { return a.pipe.Close() }

// reportProcessorTime adds a figure that other work on the machine changes little.
func reportProcessorTime(b *testing.B) (end func()) {
	spent := func() float64 {
		var t unix.Timespec
		_ = unix.ClockGettime(unix.CLOCK_PROCESS_CPUTIME_ID, &t)
		return float64(t.Nano()) / 1e6
	}
	before := spent()
	return func() { b.ReportMetric((spent()-before)/float64(b.N), "cpu-ms/op") }
}

// BenchmarkQueries has the work of all 100 nodes in one process, and the API's encoding and decoding.
func BenchmarkQueries(b *testing.B) {
	const day = 24 * time.Hour
	folder := ringfile.Folder(b.TempDir())
	for _, tier := range slices.Backward(metrics.Tiers) {
		for ago := tier.Slots - 1; ago >= 0; ago-- {
			if err := folder.Own().Add(metrics.Frame{At: time.Now().Unix() - ago*tier.Step, Subjects: busyNode(0)}); err != nil {
				b.Fatal(err)
			}
		}
	}
	c := &cluster{nodes: map[string]*node{}, secure: withTLS(b)}
	for i := range 100 {
		n := &node{cluster: c, Member: Member{Name: fmt.Sprint("n", i), Up: true}, callers: make(chan net.Conn), closed: make(chan struct{})}
		n.Gauge, c.nodes[n.Name] = New(n.Name, string(folder), n, hclog.NewNullLogger()), n
		n.newest.Store(&metrics.Frame{Subjects: busyNode(0)})
		go n.serve(b.Context(), n)
		defer n.Close()
	}
	few := []metrics.Metric{metrics.CPU, metrics.Memory, metrics.MemoryPressure, metrics.Load1}
	for _, run := range []struct {
		name string
		metrics.Query
	}{
		{"100-nodes-hour", metrics.Query{Metrics: few, Points: 120}},
		{"100-nodes-day", metrics.Query{Metrics: few, Points: 120, Span: day}},
		{"100-nodes-hour-in-full", metrics.Query{}},
		{"one-node-year-in-full", metrics.Query{Nodes: []string{"n1"}, Span: 365 * day}},
	} {
		b.Run(run.name, func(b *testing.B) {
			defer reportProcessorTime(b)()
			for b.Loop() {
				var back metrics.Graphs
				text, _ := json.Marshal(c.nodes["n0"].Series(b.Context(), run.Query))
				if err := json.Unmarshal(text, &back); err != nil || len(back.Missing) > 0 || len(back.Series) < 100 || math.IsNaN(float64(back.Series[0].Mean[back.Points/2])) {
					b.Fatalf("%d series, %d nodes were too slow: %v", len(back.Series), len(back.Missing), err)
				}
			}
		})
	}
	b.Run("100-nodes-latest", func(b *testing.B) {
		defer reportProcessorTime(b)()
		for b.Loop() {
			if l := c.nodes["n0"].latest(b.Context(), nil); len(l.Nodes) != 100 {
				b.Fatal(l.Missing)
			}
		}
	})
}
