package hosts_test

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/hosts"
	"github.com/holdfast-ha/holdfast/internal/testenv"
)

// siteWriter inserts rows at every node's own address, so it finds a second primary even if that has no service address.
// Such a primary's rows would later be missing.
type siteWriter struct {
	t    *testing.T
	lab  *hosts.Lab
	next atomic.Int64

	mu         sync.Mutex
	written    []siteRow
	replicated int // how many of them were seen on all servers
}

type siteRow struct {
	id   int
	node string
}

func startSiteWriter(t *testing.T, lab *hosts.Lab) *siteWriter {
	w := &siteWriter{t: t, lab: lab}
	var all sync.WaitGroup
	t.Cleanup(all.Wait)
	for _, node := range lab.Hosts() {
		all.Go(func() {
			for tick := time.Tick(50 * time.Millisecond); t.Context().Err() == nil; <-tick {
				w.write(node, tick)
			}
		})
	}
	return w
}

func (w *siteWriter) connect(node string) (pgRows, error) {
	ctx, cancel := context.WithTimeout(w.t.Context(), 2*time.Second)
	defer cancel()
	return connectPostgresAt(ctx, w.lab.Address(node, 0).String(), fromClient(w.lab))
}

// write inserts rows until the connection breaks.
func (w *siteWriter) write(node string, tick <-chan time.Time) {
	conn, err := w.connect(node)
	if err != nil {
		return
	}
	defer conn.close(w.t.Context())
	for ; !conn.IsClosed() && w.t.Context().Err() == nil; <-tick {
		ctx, cancel := context.WithTimeout(w.t.Context(), 5*time.Second)
		if id := int(w.next.Add(1)); conn.add(ctx, id) == nil {
			w.mu.Lock()
			w.written = append(w.written, siteRow{id, node})
			w.mu.Unlock()
		}
		cancel()
	}
}

// awaitRow waits until a site has acknowledged a new row, and returns all rows up to that one.
func (w *siteWriter) awaitRow(site string) (written []siteRow) {
	w.t.Helper()
	after := int(w.next.Load())
	testenv.Await(w.t, "a write at site "+site, func() bool {
		w.mu.Lock()
		defer w.mu.Unlock()
		at := slices.IndexFunc(w.written, func(r siteRow) bool { return r.id > after && strings.HasPrefix(r.node, site) })
		written = slices.Clone(w.written[:at+1])
		return at >= 0
	})
	return written
}

// acceptLoss forgets the rows that may not have reached the standby site.
func (w *siteWriter) acceptLoss() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.written = w.written[:w.replicated]
}

// verify checks that every server has every acknowledged row.
func (w *siteWriter) verify(primarySite string) {
	w.t.Helper()
	written := w.awaitRow(primarySite)
	for _, node := range w.lab.Hosts() {
		var has map[string]bool
		testenv.Await(w.t, "the newest row on "+node, func() bool {
			has = w.read(node)
			return has[fmt.Sprint(written[len(written)-1].id)]
		})
		for _, r := range written {
			if !has[strconv.Itoa(r.id)] {
				w.t.Fatalf("%s lacks row %d, which %s has acknowledged", node, r.id, r.node)
			}
		}
	}
	w.replicated = len(written)
	w.t.Logf("all servers have all %d rows", len(written))
}

func (w *siteWriter) read(node string) map[string]bool {
	conn, err := w.connect(node)
	if err != nil {
		return nil
	}
	defer conn.close(w.t.Context())
	ids, _ := conn.all(w.t.Context()) // the caller waits for a server that answers
	has := map[string]bool{}
	for _, id := range ids {
		has[id] = true
	}
	return has
}
