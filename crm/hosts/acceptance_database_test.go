package hosts_test

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/hosts"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/testenv"
)

// database is one with a primary and replicas, whose primary's address is 10.77.0.100.
type database struct {
	resource      string // the promotable one
	process       string // of its server
	port, data    string
	create        string // a script that makes another database in the empty data directory
	connect       func(context.Context, dialer) (rows, error)
	ready         func(*api.Status) bool // says that the next failure may come
	mishaps       []mishap
	mayLose       bool          // replication is asynchronous: lost rows are counted, and are no failure
	recoveryLimit time.Duration // until all is well again; 0: 90 s
}

// rows is a client's connection to a database.
type rows interface {
	add(ctx context.Context, id int) error     // ends when the row is confirmed
	all(ctx context.Context) ([]string, error) // the ids that are there
	close(context.Context)
}

type dialer func(ctx context.Context, network, address string) (net.Conn, error)

// mishap is what befalls a primary, and for how long no client may write then.
type mishap struct {
	name  string
	limit time.Duration
}

const (
	hostKilled    = "its host is killed"
	cutOff        = "it is cut off"
	processKilled = "its process is killed"
	processFrozen = "its process is frozen"
	standby       = "its node goes to standby"
	powerCut      = "all hosts lose power"
)

// onHosts runs a database's test on clusters of three and of two hosts; without
// HOLDFAST_ACCEPTANCE=full there is time for the usual one only.
func onHosts(t *testing.T, usual int, test func(t *testing.T, count int)) {
	t.Helper()
	for _, count := range []int{3, 2} {
		if full() || count == usual {
			t.Run(fmt.Sprint(count), func(t *testing.T) { test(t, count) })
		}
	}
}

// mayFail says that all is well, and that the loss of any one host would be survived.
func (c *cluster) mayFail(s *api.Status) bool {
	return c.whole(s) && (len(c.lab.Hosts()) > 2 || s.Cluster.Alone == api.AloneReady) && c.agree(s)
}

// streams reports whether all hosts are healthy, and run a primary or a replica of it.
func (c *cluster) streams(s *api.Status) bool {
	return len(s.Databases) == 1 && len(replicas(s)) == len(c.lab.Hosts())-1 && len(successors(s)) > 0 && c.mayFail(s)
}

func replicas(s *api.Status) []string {
	return instances(s, func(i apitypes.Instance) bool { return i.State == apitypes.InstanceStreaming })
}

func successors(s *api.Status) []string {
	return instances(s, func(i apitypes.Instance) bool { return i.CanTakeOver })
}

func instances(s *api.Status, match func(apitypes.Instance) bool) []string {
	return lists.Map(lists.Filter(s.Databases[0].Instances, match), func(i apitypes.Instance) string { return i.Node })
}

// configureFrom applies a database's template, with the addresses of the test network.
func (c *cluster) configureFrom(path string, replacements ...string) {
	text, err := os.ReadFile(path)
	c.must(err)
	c.configure("", strings.NewReplacer(append(replacements, "192.0.2.104", "10.77.0.100", "192.0.2.105", "10.77.0.101", "192.0.2.106", "10.77.0.100")...).Replace(string(text)))
}

// apart takes the network between two hosts away, and none of their clients'.
func (c *cluster) apart(one, other string) error {
	return c.lab.AddCuts(hosts.Cut{From: one, To: other, Link: hosts.AllLinks}, hosts.Cut{From: other, To: one, Link: hosts.AllLinks})
}

// onAll does something to all hosts at the same time.
func (c *cluster) onAll(do func(name string) error) {
	c.t.Helper()
	errs := make([]error, len(c.lab.Hosts()))
	var all sync.WaitGroup
	for i, name := range c.lab.Hosts() {
		all.Go(func() { errs[i] = do(name) })
	}
	all.Wait()
	c.must(errors.Join(errs...))
}

// befall does it to a primary, and gives what takes it back.
func (c *cluster) befall(db *database, what, primary string) (undo func()) {
	c.t.Helper()
	switch what {
	case hostKilled:
		c.must(c.lab.Kill(primary)) // fencing boots it
	case cutOff:
		if all := c.lab.Hosts(); len(all) == 2 { // the one with the primary goes on, and clients reach it
			c.must(c.apart(all[0], all[1]))
		} else {
			c.must(c.lab.Cut(primary))
		}
		return func() { c.must(c.lab.Heal(primary)) }
	case powerCut:
		c.onAll(c.lab.Kill)
		c.onAll(func(name string) error { return c.lab.Boot(c.t.Context(), name) })
	case processKilled:
		mustExec(c.t, c.lab, primary, "pkill", "-9", "-x", db.process)
	case processFrozen:
		mustExec(c.t, c.lab, primary, "pkill", "-STOP", "-x", db.process)
	case standby:
		ctx, cancel := context.WithTimeout(context.Background(), 5*time.Minute) // it ends when the node is empty
		defer cancel()
		if _, err := c.lab.Exec(ctx, primary, "crm", "-y", "-F", "node", "standby", primary); err != nil { // a node that has just returned is degraded until its next monitor
			c.t.Fatal(err)
		}
		return func() { mustExec(c.t, c.lab, primary, "crm", "-y", "node", "online", primary) }
	}
	return func() {}
}

// rounds is how often a stack goes through all of its failures: HOLDFAST_ROUNDS, or else 20 in a
// full run and one in an ordinary one.
func rounds() int {
	if n, err := strconv.Atoi(os.Getenv("HOLDFAST_ROUNDS")); err == nil && n > 0 {
		return n
	}
	if full() {
		return 20
	}
	return 1
}

// noticedBy says whether the cluster has acted on a failure. A client may go on writing for a while
// after a cut, so its success alone does not show that the failure is over.
func noticedBy(s *api.Status, what string, since time.Time) bool {
	if what == hostKilled || what == cutOff {
		return slices.ContainsFunc(s.FenceLog, func(f api.FenceRecord) bool { return f.OK && f.Ended.After(since) })
	}
	return time.Since(since) > 500*time.Millisecond
}

// endQuarantine brings a node online that the cluster has put into standby, and says whether there was
// one. The cluster does that after three fencings within an hour, and many rounds in a row cause more.
func (c *cluster) endQuarantine(s *api.Status) bool {
	for _, n := range s.Nodes {
		if rounds() > 1 && n.Online && n.Standby {
			ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
			_, _ = c.lab.Exec(ctx, n.Name, "crm", "-y", "--no-wait", "node", "online", n.Name) // the next status tells
			cancel()
			return true
		}
	}
	return false
}

// primaryFails lets a client write while the primary goes through each failure in turn, round after
// round. No operator helps, and no confirmed row is lost.
func (c *cluster) primaryFails(db *database) {
	c.t.Helper()
	c.seen.Stop() // both look for the web service, which does not run here
	c.asked.Stop()
	w := writeRows(c.lab, db.connect)
	defer w.stop()
	writes := func() bool { return w.outage(time.Now().Add(-200*time.Millisecond)) < 150*time.Millisecond }
	ready := func(s *api.Status) bool { return !c.endQuarantine(s) && writes() && db.ready(s) }
	outages := map[string][]time.Duration{}
	for round := range rounds() {
		for _, f := range db.mishaps {
			c.await("the next one may take over", cmp.Or(db.recoveryLimit, 90*time.Second), ready)
			primary := c.promoted(db.resource)
			since := time.Now()
			undo := c.befall(db, f.name, primary)
			c.await("another primary after "+f.name, max(60*time.Second, 2*limit(f.limit)), func(s *api.Status) bool {
				return noticedBy(s, f.name, since) && writes()
			})
			outage := w.outage(since)
			outages[f.name] = append(outages[f.name], outage)
			c.t.Logf("round %d, %s, %s: %s: %s", round+1, since.Format(time.TimeOnly), primary, f.name, ms(outage))
			undo()
		}
	}
	for _, f := range db.mishaps {
		all := outages[f.name]
		c.t.Logf("%s: no row for %s, at worst %s (%d times)", f.name, ms(median(all)), ms(slices.Max(all)), len(all))
		testenv.Within(c.t, f.name+": the median outage", median(all), f.limit)
	}
	c.await("all is well again", cmp.Or(db.recoveryLimit, 90*time.Second), ready)
	if w.lost(c.t) > 0 && !db.mayLose {
		c.t.Error("confirmed rows are lost")
	}
}

// dbClient is a client that writes all the time, and remembers what it was told.
type dbClient struct {
	connect func(context.Context) (rows, error)
	mu      sync.Mutex
	at      []time.Time // of each confirmed row; its place is that of its id
	ids     []int
	stop    context.CancelFunc
	done    chan struct{}
}

// fromClient connects as the machine outside of the cluster.
func fromClient(lab *hosts.Lab) dialer {
	return func(ctx context.Context, network, address string) (conn net.Conn, err error) {
		inside := hosts.Inside(lab.Init(hosts.Client), func() error {
			conn, err = (&net.Dialer{}).DialContext(ctx, network, address)
			return err
		})
		return conn, inside
	}
}

func writeRows(lab *hosts.Lab, connect func(context.Context, dialer) (rows, error)) *dbClient {
	ctx, stop := context.WithCancel(context.Background())
	w := &dbClient{stop: stop, done: make(chan struct{})}
	w.connect = func(ctx context.Context) (rows, error) { return connect(ctx, fromClient(lab)) }
	go func() {
		defer close(w.done)
		w.write(ctx)
	}()
	return w
}

func (w *dbClient) write(ctx context.Context) {
	tick := time.NewTicker(10 * time.Millisecond)
	defer tick.Stop()
	var conn rows
	for id := 0; ; id++ {
		select {
		case <-tick.C:
		case <-ctx.Done():
			return
		}
		short, cancel := context.WithTimeout(ctx, 500*time.Millisecond)
		var err error
		if conn == nil {
			conn, err = w.connect(short)
		}
		if err == nil {
			err = conn.add(short, id)
		}
		if err == nil {
			w.mu.Lock()
			w.ids, w.at = append(w.ids, id), append(w.at, time.Now())
			w.mu.Unlock()
		} else if conn != nil {
			conn.close(short)
			conn = nil
		}
		cancel()
	}
}

// outage is the longest time without a confirmed row since a moment, when there is one again that
// was confirmed long enough after it.
func (w *dbClient) outage(since time.Time) time.Duration {
	w.mu.Lock()
	defer w.mu.Unlock()
	worst, last := time.Duration(0), since
	first, _ := slices.BinarySearchFunc(w.at, since, time.Time.Compare)
	for _, at := range w.at[first:] {
		worst, last = max(worst, at.Sub(last)), at
	}
	return max(worst, time.Since(last))
}

// lost are the confirmed rows that are not there.
func (w *dbClient) lost(t testing.TB) int {
	t.Helper()
	w.stop()
	<-w.done
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()
	conn, err := w.connect(ctx)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.close(ctx)
	all, err := conn.all(ctx)
	if err != nil {
		t.Fatal(err)
	}
	there := map[string]bool{}
	for _, id := range all {
		there[id] = true
	}
	lost := 0
	for _, id := range w.ids {
		if !there[fmt.Sprint(id)] {
			lost++
		}
	}
	t.Logf("%d rows were confirmed, %d of them are lost", len(w.ids), lost)
	return lost
}

func (c *cluster) must(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}

// promoted is the node with the promoted instance.
func (c *cluster) promoted(resource string) string {
	s := c.await("a promoted "+resource, 30*time.Second, func(s *api.Status) bool { return holder(s, resource) != "" })
	return holder(s, resource)
}

func holder(s *api.Status, resource string) string {
	for _, p := range s.Placement {
		if base, _, _ := strings.Cut(p.Resource, ":"); base == resource && (p.Role == "Promoted" || p.Role == "Started") {
			return p.Node
		}
	}
	return ""
}

// agree says whether every host knows as much as this status: one that has just come back
// tells of the time before.
func (c *cluster) agree(s *api.Status) bool {
	for _, name := range c.lab.Hosts() {
		client := c.client(name)
		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		own, err := client.Status(ctx)
		cancel()
		client.Close()
		if err != nil || own.Index < s.Index || own.Cluster.Leader != s.Cluster.Leader || !c.whole(own) {
			return false
		}
	}
	return true
}

// awaitLags waits until every node knows that each replica of an idle database has caught up.
func (c *cluster) awaitLags() {
	c.t.Helper()
	for _, name := range c.lab.Hosts() {
		client := c.client(name)
		c.await("the lags on "+name, 90*time.Second, func(*api.Status) bool {
			s, err := client.Status(c.t.Context())
			if err != nil || len(s.Databases) != 1 {
				return false
			}
			level := 0
			for _, i := range s.Databases[0].Instances {
				if i.Lag != nil && i.Lag.Bytes == 0 {
					level++
				}
			}
			return level == len(c.lab.Hosts())-1
		})
		client.Close()
	}
}
