package postgres

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/internal/datagate"
	"github.com/holdfast-ha/holdfast/internal/testenv"
)

// town is a cluster of servers on the loopback addresses of this machine.
type town struct {
	delayed, neverSync, syncCount, authority string // the parameters

	t       *testing.T
	port    string
	dir     string
	user    string
	bin     string
	agents  map[string]*Agent
	watches map[string]context.CancelFunc

	mu      sync.Mutex
	cond    *sync.Cond
	values  map[string]string
	offline map[string]bool
	events  []string
}

// member is the cluster as one node sees it.
type member struct{ *town }

var names = []string{"n1", "n2", "n3"}

func (m member) Nodes() []Node {
	m.mu.Lock()
	defer m.mu.Unlock()
	var nodes []Node
	for i, n := range names {
		nodes = append(nodes, Node{Name: n, Address: fmt.Sprintf("127.0.0.%d", i+1), Online: !m.offline[n]})
	}
	return nodes
}

func (m member) Attribute(node, name string) string {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.values[node+"/"+name]
}

func (m member) SetAttribute(_ context.Context, node, name, value string) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.values[node+"/"+name] = value
	m.cond.Broadcast()
	return nil
}

// away says that the cluster has lost a node, or has it back.
func (w *town) away(node string, yes bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.offline[node] = yes
}

// await waits until the record is as wanted.
func (w *town) await(what string, ok func(Record) bool) {
	w.t.Helper()
	limit := time.AfterFunc(time.Minute, w.cond.Broadcast)
	defer limit.Stop()
	for began := time.Now(); ; {
		rec, err := w.agents["n1"].record(settings{name: "db"})
		if err != nil {
			w.t.Fatal(err)
		}
		w.mu.Lock()
		switch {
		case ok(rec):
			w.mu.Unlock()
			return
		case time.Since(began) > time.Minute:
			w.mu.Unlock()
			w.t.Fatalf("%s: the record is still %+v; events %q", what, rec, w.events)
		}
		w.cond.Wait()
		w.mu.Unlock()
	}
}

// until waits for a condition that no event announces.
func (w *town) until(what string, ok func() bool) {
	w.t.Helper()
	testenv.Await(w.t, what, ok)
}

func (w *town) awaitStream(primary, replica string) {
	w.t.Helper()
	w.until(replica+" streams from "+primary, func() bool {
		return w.ask(primary, "SELECT count(*) FROM pg_stat_replication WHERE state = 'streaming' AND application_name = '"+replica+"'") == "[[1]]"
	})
}

func newTown(t *testing.T) *town {
	s := settings{data: "/var/lib/postgresql/15/main"}
	found, _ := filepath.Glob("/usr/lib/postgresql/*/bin/postgres")
	if len(found) == 0 && !isFile(s.program("postgres")) {
		testenv.Missing(t, "PostgreSQL is not installed")
	}
	return newTownWith(t, filepath.Dir(append([]string{s.program("postgres")}, found...)[len(found)]))
}

func newTownWith(t *testing.T, bin string) *town {
	w := &town{t: t, user: "postgres", bin: bin, agents: map[string]*Agent{}, values: map[string]string{}, offline: map[string]bool{}, watches: map[string]context.CancelFunc{}}
	w.cond = sync.NewCond(&w.mu)
	if os.Getuid() != 0 {
		testenv.Missing(t, "servers run as their own user: this needs root")
	}
	if _, err := ownerOf(w.user); err != nil {
		testenv.Missing(t, "%v", err)
	}
	var err error
	if w.dir, err = os.MkdirTemp("", "pg"); err != nil { // t.TempDir is closed to others, and its path too long for a socket
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(w.dir) })
	w.port = testenv.Port(t)
	w.own(w.dir)
	for i, n := range names {
		w.addHome(n, i+1)
	}
	w.initialise("n1")
	for _, n := range names { // the cluster probes before it starts anything
		w.code(n, agents.NotRunning)
	}
	return w
}

func (w *town) own(path string) string {
	o, _ := ownerOf(w.user)
	if err := errors.Join(os.MkdirAll(path, 0o755), o.Own(path)); err != nil {
		w.t.Fatal(err)
	}
	return path
}

// addHome creates the files and the agent of a server that listens on 127.0.0.host.
func (w *town) addHome(node string, host int) {
	log := hclog.NewNullLogger()
	if testing.Verbose() {
		log = hclog.New(&hclog.LoggerOptions{Level: hclog.Debug})
	}
	home := w.own(filepath.Join(w.dir, node))
	w.own(filepath.Join(home, "data"))
	conf := fmt.Sprintf("listen_addresses = '127.0.0.%d'\nport = %s\nunix_socket_directories = '%s'\nhba_file = '%s/hba'\nfsync = off\nshared_buffers = 1MB\n", host, w.port, home, home)
	w.file(filepath.Join(home, "postgresql.conf"), conf)
	w.file(filepath.Join(home, "hba"), "local all all peer\nhost all replicator 127.0.0.0/8 scram-sha-256\nhost replication replicator 127.0.0.0/8 scram-sha-256\n")
	w.agents[node] = New(Config{RunDir: filepath.Join(home, "run"), Cluster: member{w}, Logger: log.Named(node)})
	w.t.Cleanup(func() { w.run(node, agents.Stop) })
}

func (w *town) file(path, text string) {
	if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
		w.t.Fatal(err)
	}
}

// initialise makes a database with the role by which replicas log in.
func (w *town) initialise(node string) {
	w.t.Helper()
	o, _ := ownerOf(w.user)
	data := filepath.Join(w.dir, node, "data")
	if _, err := o.Tell(w.t.Context(), filepath.Join(w.bin, "initdb"), "-D", data, "-U", w.user, "-N"); err != nil {
		w.t.Fatal(err)
	}
	c := o.Command(w.t.Context(), filepath.Join(w.bin, "postgres"), "--single", "-D", data, "postgres")
	c.Stdin = strings.NewReader("SET password_encryption = 'scram-sha-256'\nCREATE ROLE replicator SUPERUSER LOGIN REPLICATION PASSWORD 'it''s'\nCREATE TABLE t(i int)\n")
	if out, err := c.CombinedOutput(); err != nil {
		w.t.Fatalf("%v: %s", err, out)
	}
}

func (w *town) request(node string, action agents.Action) agents.Request {
	home := filepath.Join(w.dir, node)
	return agents.Request{
		Resource: "db", Agent: agents.Spec{Class: "holdfast", Type: "postgres"}, Action: action, Node: node, Timeout: time.Minute,
		Params: map[string]string{
			"data": filepath.Join(home, "data"), "bin": w.bin, "config": filepath.Join(home, "postgresql.conf"), "log": filepath.Join(home, "log"),
			"replication-password": "it's", "return": Copy, "delayed": w.delayed, "never-synchronous": w.neverSync, "replication-ca": w.authority, "synchronous-replicas": w.syncCount,
		},
	}
}

func (w *town) run(node string, action agents.Action) agents.Result {
	return w.agents[node].Run(context.Background(), w.request(node, action))
}

// do is an operation that must succeed; the watch rests meanwhile, as below the daemon.
func (w *town) do(node string, action agents.Action) {
	w.t.Helper()
	if end := w.watches[node]; end != nil {
		end()
	}
	began := time.Now()
	if r := w.run(node, action); r.Status != agents.Done || r.Code != agents.OK {
		text, _ := exec.Command("tail", "-n5", filepath.Join(w.dir, node, "log")).CombinedOutput()
		w.t.Fatalf("%s on %s: %s\n%s", action, node, r, text)
	}
	w.t.Logf("%s on %s took %s", action, node, time.Since(began).Round(time.Millisecond))
	if action == agents.Stop {
		return
	}
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	w.watches[node] = func() { cancel(); <-done }
	w.t.Cleanup(w.watches[node])
	go func() {
		defer close(done)
		_ = w.agents[node].Watch(ctx, w.request(node, agents.Monitor), func(e agents.Event) {
			w.mu.Lock()
			defer w.mu.Unlock()
			w.events = append(w.events, node+": "+e.Reason)
			w.cond.Broadcast()
		})
	}()
}

// ask puts a question to a node's server.
func (w *town) ask(node, question string) string {
	w.t.Helper()
	s, _ := read(w.request(node, "").Params)
	r, err := look(s.data)
	if err != nil || r == nil {
		w.t.Fatalf("no server on %s: %v", node, err)
	}
	c, err := s.local(w.t.Context(), r)
	if err != nil {
		w.t.Fatal(err)
	}
	defer c.close()
	rows, err := c.rows(w.t.Context(), question)
	if err != nil {
		w.t.Fatalf("%s on %s: %v", question, node, err)
	}
	return fmt.Sprint(rows)
}

// kill ends a server as a crash does.
func (w *town) kill(node string) {
	w.t.Helper()
	r, err := look(filepath.Join(w.dir, node, "data"))
	if err != nil || r == nil {
		w.t.Fatalf("no server on %s: %v", node, err)
	}
	if err := syscall.Kill(-r.pid, syscall.SIGKILL); err != nil {
		w.t.Fatal(err)
	}
}

func (w *town) code(node string, want agents.Code) {
	w.t.Helper()
	if r := w.run(node, agents.Monitor); r.Code != want {
		w.t.Fatalf("monitor on %s: %s, not %s", node, r, want)
	}
}

// A primary with two replicas that are made from nothing; it dies, one of them takes over, and the
// former primary, which had gone on alone for a moment, comes back as a replica.
func TestFailover(t *testing.T) {
	w := newTown(t)
	w.code("n1", agents.NotRunning)
	for _, n := range names {
		w.do(n, agents.Start)
	}
	w.do("n1", agents.Promote)
	w.code("n1", agents.RunningMaster)
	w.await("a replica that may", func(r Record) bool { return r.Primary == "n1" && len(r.May) == 1 })
	w.ask("n1", "INSERT INTO t SELECT generate_series(1, 1000)")

	rec, _ := w.agents["n1"].record(settings{name: "db"})
	next := rec.May[0]
	third := map[string]string{"n2": "n3", "n3": "n2"}[next]
	if r := w.run(third, agents.Promote); r.Code == agents.OK {
		t.Fatalf("%s became primary, and may lack what was committed", third)
	}
	w.watches["n1"]()
	// What no replica has: commits of this session wait for nobody.
	w.run(next, agents.Stop)
	w.run(third, agents.Stop)
	w.ask("n1", "SET synchronous_commit = local; INSERT INTO t VALUES (-1)")
	w.ask("n1", "ALTER SYSTEM SET work_mem = '7MB'")
	w.kill("n1")
	w.away("n1", true)
	w.do(next, agents.Start)
	w.do(next, agents.Promote)
	w.do(third, agents.Start)
	if got := w.ask(next, "SELECT count(*), min(i) FROM t"); got != "[[1000 1]]" {
		t.Fatalf("after the failover there are %s rows", got)
	}
	w.away("n1", false)
	w.do("n1", agents.Start)
	w.await("both replicas are back", func(r Record) bool { return r.Primary == next && len(r.May) == 1 })
	w.awaitStream(next, "n1")
	w.keptCommits("n1", 1)
	w.ask(next, "SET synchronous_commit = local; INSERT INTO t VALUES (1001)")
	if text, _ := os.ReadFile(filepath.Join(w.dir, "n1", "data", alteredFile)); !strings.Contains(string(text), "7MB") {
		t.Errorf("the rewind has taken the node's own settings: %s", text)
	}

	// A planned move: nothing is lost, and nothing has to be rewound.
	w.watches[next]()
	w.says(next, agents.Demote, agents.OK, "")
	if score := (member{w}).Attribute(next, "master-db"); score != "" {
		t.Errorf("the demoted server keeps the score %s", score)
	}
	w.do(next, agents.Start)
	rec, _ = w.agents["n1"].record(settings{name: "db"})
	w.do(rec.May[0], agents.Promote)
	if got := w.ask(rec.May[0], "SELECT count(*), min(i) FROM t"); got != "[[1001 1]]" {
		t.Fatalf("after the move there are %s rows", got)
	}
	w.await("the other way round", func(r Record) bool { return r.Primary == rec.May[0] && len(r.May) == 1 })

	// A replica that was away for too long gets a new copy.
	last := rec.May[0]
	late := map[string]string{"n1": "n2", "n2": "n3", "n3": "n1"}[last]
	w.do(late, agents.Stop)
	w.ask(last, "ALTER SYSTEM SET wal_keep_size = 0")
	w.ask(last, "SELECT pg_reload_conf()")
	for range 3 {
		w.ask(last, "INSERT INTO t VALUES (1002); SELECT pg_switch_wal(); CHECKPOINT")
	}
	w.do(late, agents.Start)
	w.noticed(late + ": " + last + " no longer has the WAL that this replica lacks")
	w.code(late, agents.ErrGeneric)
	w.do(late, agents.Stop)
	w.failedCopyKeepsTheData(late)
	w.do(late, agents.Start)
	w.awaitStream(last, late)
	for _, n := range names {
		w.do(n, agents.Stop)
		w.code(n, agents.NotRunning)
	}
}

// An old copy is put into the folder of the last primary, while all are stopped: in order, and after a
// crash. It is not promoted, although the record names its node, and nothing that was confirmed is lost.
func TestAnOldCopyIsNoPrimary(t *testing.T) {
	for _, inOrder := range []bool{true, false} {
		w := newTown(t)
		for _, n := range names {
			w.do(n, agents.Start)
		}
		w.do("n1", agents.Promote)
		w.await("a replica that may", func(r Record) bool { return len(r.May) == 1 })
		data, old := filepath.Join(w.dir, "n1", "data"), filepath.Join(w.dir, "old")
		o, _ := ownerOf(w.user)
		source := "host=127.0.0.1 port=" + w.port + " user=replicator password=it\\'s"
		if _, err := o.Tell(t.Context(), filepath.Join(w.bin, "pg_basebackup"), "-D", old, "-X", "stream", "-c", "fast", "-d", source); err != nil {
			t.Fatal(err)
		}
		w.ask("n1", "INSERT INTO t SELECT generate_series(1, 1000)")
		rec, _ := w.agents["n1"].record(settings{name: "db"})
		next := rec.May[0]
		if inOrder {
			w.do("n1", agents.Demote)
		} else {
			w.watches["n1"]()
			w.kill("n1")
		}
		for _, n := range names {
			w.do(n, agents.Stop)
		}
		if out, err := exec.Command("sh", "-c", "rm -rf "+data+"/* && cp -a "+old+"/. "+data).CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
		for _, n := range names {
			w.do(n, agents.Start)
		}
		if r := w.run("n1", agents.Promote); r.Code == agents.OK || !strings.Contains(r.Reason, "was an older copy restored?") {
			t.Errorf("in order %t: the old copy became primary: %s", inOrder, r)
		}
		if score := (member{w}).Attribute("n1", "master-db"); score != "" {
			t.Errorf("in order %t: the old copy wants to be primary with %s", inOrder, score)
		}
		w.code("n1", agents.Degraded)
		w.do(next, agents.Promote)
		if got := w.ask(next, "SELECT count(*) FROM t"); got != "[[1000]]" {
			t.Errorf("in order %t: %s rows", inOrder, got)
		}
		w.awaitStream(next, "n1")
	}
}

// The same for the synchronous replica, whose copy lacks a single commit, while the last primary stays away.
func TestAnOldCopyOfAReplicaIsNoPrimary(t *testing.T) {
	for _, inOrder := range []bool{true, false} {
		w := newTown(t)
		w.do("n1", agents.Start)
		w.do("n2", agents.Start)
		w.do("n1", agents.Promote)
		w.await("a replica that may", func(r Record) bool { return r.Folders["n2"] != "" })
		data, old := filepath.Join(w.dir, "n2", "data"), filepath.Join(w.dir, "old")
		o, _ := ownerOf(w.user)
		source := "host=127.0.0.2 port=" + w.port + " user=replicator password=it\\'s"
		if _, err := o.Tell(t.Context(), filepath.Join(w.bin, "pg_basebackup"), "-D", old, "-N", "-c", "fast", "-d", source); err != nil {
			t.Fatal(err)
		}
		w.ask("n1", "INSERT INTO t VALUES (1)")
		if inOrder {
			w.do("n1", agents.Demote)
		}
		w.do("n1", agents.Stop)
		w.do("n2", agents.Stop)
		if out, err := exec.Command("sh", "-c", "rm -rf "+data+"/* && cp -a "+old+"/. "+data).CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
		w.do("n2", agents.Start)
		if score := (member{w}).Attribute("n2", "master-db"); score != "" {
			t.Errorf("in order %t: the old copy wants to be primary with %s", inOrder, score)
		}
		promote := w.request("n2", agents.Promote)
		promote.Timeout = 4 * time.Second // it waits a quarter of that for the last primary
		if r := w.agents["n2"].Run(t.Context(), promote); r.Code == agents.OK || !strings.Contains(r.Reason, "was an older copy restored? Start the server on n1") {
			t.Fatalf("in order %t: the old copy became primary: %s", inOrder, r)
		}
		w.do("n1", agents.Start)
		w.do("n1", agents.Promote)
		w.await("the copy has caught up", func(r Record) bool { return r.Folders["n2"] == identity(data) })
	}
}

// A resource that is renamed, and renamed back later, goes by what was true last.
func TestRenamed(t *testing.T) {
	a := New(Config{Cluster: member{&town{values: map[string]string{}, cond: sync.NewCond(&sync.Mutex{})}}})
	system := "s1"
	for _, name := range []string{"db", "pg"} {
		a.holds.Of(name).system.Store(&system)
	}
	for _, x := range []struct{ name, primary string }{{"db", "n1"}, {"pg", "n2"}, {"db", "n3"}, {"pg", "n1"}} {
		if err := a.write(t.Context(), settings{name: x.name}, Record{Primary: x.primary, System: system}); err != nil {
			t.Fatal(err)
		}
		for _, name := range []string{"db", "pg"} {
			if rec, err := a.record(settings{name: name}); err != nil || rec.Primary != x.primary {
				t.Errorf("after %s as %s, %s finds %+v, %v", x.primary, x.name, name, rec, err)
			}
		}
	}
	if rec, err := a.record(settings{name: "other"}); err != nil || rec.Primary != "" {
		t.Errorf("another database finds %+v, %v", rec, err)
	}
}

// ALTER SYSTEM has set what is the agent's. Commits wait for a replica again all the same.
func TestAlteredSystem(t *testing.T) {
	w := newTown(t)
	for _, n := range names {
		w.do(n, agents.Start)
	}
	w.do("n1", agents.Promote)
	w.await("a replica that may", func(r Record) bool { return len(r.May) == 1 })
	w.ask("n1", "ALTER ROLE postgres SET statement_timeout = '1h'")
	if got := w.ask("n1", "SHOW statement_timeout"); got != "[[0]]" {
		t.Errorf("the agent's statements time out after %s", got)
	}
	w.ask("n1", "ALTER SYSTEM SET synchronous_standby_names = ''")
	w.ask("n1", "SELECT pg_reload_conf()")
	w.await("nobody may", func(r Record) bool { return len(r.May) == 0 })
	w.await("a replica that may", func(r Record) bool { return len(r.May) == 1 })
	if got := w.ask("n1", "SHOW synchronous_standby_names"); got == "[[]]" {
		t.Error("commits wait for nobody")
	}
}

// A replica was told a wrong password. It follows as soon as the right one is there, without a restart.
func TestACorrectedPassword(t *testing.T) {
	w := newTown(t)
	for _, n := range names[:2] {
		w.do(n, agents.Start)
	}
	w.do("n1", agents.Promote)
	w.await("a replica that may", func(r Record) bool { return len(r.May) == 1 })
	wrong := w.request("n2", agents.Monitor)
	wrong.Params["replication-password"] = "wrong"
	for r := (agents.Result{}); !strings.Contains(r.Reason, "replication-password is wrong"); { // while it is still connected
		r = w.agents["n2"].Run(t.Context(), wrong)
	}
	w.ask("n1", "SELECT pg_terminate_backend(pid) FROM pg_stat_replication")
	detached := func() bool { return w.values["n2/db-detached"] != "" } // await holds the lock
	w.await("nobody may, and the replica is detached", func(r Record) bool { return len(r.May) == 0 && detached() })
	w.run("n2", agents.Monitor)
	w.await("the replica follows again", func(r Record) bool { return len(r.May) == 1 && !detached() })
}

// Somebody promotes a replica by hand while another server is the primary. It does not take that
// one's place, and is a replica again as soon as it is started anew.
func TestPromotedByHand(t *testing.T) {
	w := newTown(t)
	for _, n := range names {
		w.do(n, agents.Start)
	}
	w.do("n1", agents.Promote)
	w.await("a replica that may", func(r Record) bool { return len(r.May) == 1 })
	w.awaitStream("n1", "n2")
	w.ask("n2", "SELECT pg_promote()")
	w.noticed("n2: this server was promoted manually, but n1 is the primary")
	w.code("n2", agents.ErrGeneric)
	w.code("n1", agents.RunningMaster)
	w.await("the other replica may", func(r Record) bool { return r.Primary == "n1" && slices.Equal(r.May, []string{"n3"}) })
	w.do("n2", agents.Stop)
	w.do("n2", agents.Start)
	w.awaitStream("n1", "n2")

	// Later the cluster promotes it. A monitor that comes before the watch finds nothing wrong.
	w.do("n3", agents.Stop)
	w.await("the former usurper may", func(r Record) bool { return slices.Equal(r.May, []string{"n2"}) })
	w.do("n1", agents.Stop)
	w.watches["n2"]()
	if r := w.run("n2", agents.Promote); r.Code != agents.OK {
		t.Fatalf("promote: %s", r)
	}
	w.code("n2", agents.RunningMaster)
}

func TestNoReplicaTakesOverFromAPrimaryStartedByHand(t *testing.T) {
	w := newTown(t)
	for _, n := range names[:2] {
		w.do(n, agents.Start)
	}
	w.do("n1", agents.Promote)
	w.await("a replica that may", func(r Record) bool { return len(r.May) == 1 })
	o, _ := ownerOf(w.user)
	home := filepath.Join(w.dir, "n1")
	control := []string{"-w", "-D", filepath.Join(home, "data"), "-l", filepath.Join(home, "by-hand.log"), "-o", "--config-file=" + filepath.Join(home, "postgresql.conf")}
	if out, err := o.Tell(t.Context(), filepath.Join(w.bin, "pg_ctl"), append(control, "restart")...); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	w.await("none that may", func(r Record) bool { return r.Primary == "n1" && len(r.May) == 0 })

	// The cluster's own restart brings the protection back.
	for _, action := range []agents.Action{agents.Stop, agents.Start, agents.Promote} {
		w.do("n1", action)
	}
	w.await("a replica that may again", func(r Record) bool { return len(r.May) == 1 })
}

// Somebody starts a replica's server by hand, as a primary, and writes. It is in the same timeline
// as the cluster's primary, and may be ahead of it or not. Its rows stay until an operator rebuilds it.
func TestWrittenByHand(t *testing.T) {
	w := newTown(t)
	for _, n := range names {
		w.do(n, agents.Start)
	}
	w.do("n1", agents.Promote)
	w.await("a replica that may", func(r Record) bool { return len(r.May) == 1 })
	for _, later := range []int{1, 50000} { // rows of the primary after that
		w.awaitStream("n1", "n2")
		w.writeManually("n2")
		w.ask("n1", fmt.Sprintf("INSERT INTO t SELECT generate_series(1, %d)", later))
		w.do("n2", agents.Start)
		w.isHeld("n2", "SELECT count(*) FROM t WHERE i = -7", "[[1000]]")
		w.do("n2", agents.Stop)
		w.set("n2", "db"+datagate.RebuildSuffix, "yes")
		w.do("n2", agents.Start)
		w.until("a copy is made", func() bool { return w.run("n2", agents.Monitor).Code == agents.OK })
		w.until("the replica has caught up", func() bool {
			return w.ask("n2", "SELECT count(*) FROM t WHERE i = 1") == w.ask("n1", "SELECT count(*) FROM t WHERE i = 1")
		})
		if got := w.ask("n2", "SELECT count(*) FROM t WHERE i = -7"); got != "[[0]]" {
			t.Fatalf("the replica has %s rows that its primary lacks", got)
		}
	}
}

// writeManually stops a replica, and adds 1,000 rows with the value -7 to its data.
func (w *town) writeManually(node string) {
	w.do(node, agents.Stop)
	data := filepath.Join(w.dir, node, "data")
	if err := os.Remove(filepath.Join(data, "standby.signal")); err != nil {
		w.t.Fatal(err)
	}
	o, _ := ownerOf(w.user)
	c := o.Command(w.t.Context(), filepath.Join(w.bin, "postgres"), "--single", "-D", data, "postgres")
	c.Stdin = strings.NewReader("INSERT INTO t SELECT -7 FROM generate_series(1, 1000)\n")
	if out, err := c.CombinedOutput(); err != nil {
		w.t.Fatalf("%v: %s", err, out)
	}
}

// A replica that is further ahead on the same timeline may have other WAL, although no attribute says so.
func TestAPromotionDoesNotCatchUpWithDivergedWAL(t *testing.T) {
	t.Parallel()
	w := newTown(t)
	w.do("n1", agents.Start)
	w.do("n1", agents.Promote)
	w.do("n2", agents.Start)
	w.awaitStream("n1", "n2")
	w.writeManually("n2")
	w.ask("n1", "SET synchronous_commit = local; INSERT INTO t VALUES (1)")
	w.do("n2", agents.Start)
	w.isHeld("n2", "SELECT count(*) FROM t WHERE i = -7", "[[1000]]")
	w.watches["n2"]()
	w.do("n1", agents.Demote)
	w.set("n2", "db"+datagate.HeldSuffix, "")
	w.do("n1", agents.Promote)
	w.answers("n1", "SELECT min(i), count(*) FROM t", "[[1 1]]")
}

// failedCopyKeepsTheData starts a node that needs a copy, with a pg_basebackup that fails.
func (w *town) failedCopyKeepsTheData(node string) {
	sound, data := w.bin, filepath.Join(w.dir, node, "data")
	defer func() { w.bin = sound }()
	w.bin = filepath.Join(w.dir, "bin")
	if out, err := exec.Command("sh", "-c", `mkdir "$1" && ln -s "$0"/* "$1" && ln -sf /bin/false "$1/pg_basebackup"`, sound, w.bin).CombinedOutput(); err != nil {
		w.t.Fatalf("%v: %s", err, out)
	}
	before := identity(data)
	w.run(node, agents.Start)
	w.until("the copy fails", func() bool { return strings.Contains(w.run(node, agents.Monitor).Reason, "pg_basebackup") })
	w.do(node, agents.Stop)
	if !hasData(data) || identity(data) != before {
		w.t.Fatal("the old data is gone")
	}
}

// noticed waits until a watch has told of something.
func (w *town) noticed(what string) {
	w.t.Helper()
	limit := time.AfterFunc(time.Minute, w.cond.Broadcast)
	defer limit.Stop()
	w.mu.Lock()
	defer w.mu.Unlock()
	for began := time.Now(); !slices.ContainsFunc(w.events, func(e string) bool { return strings.HasPrefix(e, what) }); w.cond.Wait() {
		if time.Since(began) > time.Minute {
			text, _ := exec.Command("sh", "-c", "tail -n6 "+w.dir+"/*/log").CombinedOutput()
			w.t.Fatalf("nobody has told %q: %q\n%s", what, w.events, text)
		}
	}
}

// With strict replication and no replica, clients hang. The monitor says why.
func TestStrictWithoutAReplica(t *testing.T) {
	w := newTown(t)
	w.do("n1", agents.Start)
	w.do("n1", agents.Promote)
	monitor := w.request("n1", agents.Monitor)
	monitor.Params["replication"] = Strict
	w.watches["n1"]() // it goes by the other mode
	if r := w.agents["n1"].Run(t.Context(), monitor); r.Code != agents.RunningMaster {
		t.Errorf("just after the promotion, when no replica can follow yet: %s", r)
	}
	w.until("commits wait", func() bool {
		r := w.agents["n1"].Run(t.Context(), monitor)
		return r.Code == agents.DegradedMaster && strings.Contains(r.Reason, "commits are blocked")
	})
}
