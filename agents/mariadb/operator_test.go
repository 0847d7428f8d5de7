package mariadb

import (
	"context"
	"errors"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/go-sql-driver/mysql"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/internal/testenv"
)

// instance is a node's server, with an operator's connection that outlives changes of root's account.
type instance struct {
	*Agent
	req     agents.Request
	admin   session
	unwatch func()
}

// newPair is n1 with data and n2 without, both configured with the event scheduler on.
func newPair(t *testing.T) (one, two *instance, all *members) {
	t.Helper()
	both, all := newServers(t, 2)
	return both[0], both[1], all
}

// newServers are n1 with data and others without.
func newServers(t *testing.T, count int) ([]*instance, *members) {
	t.Helper()
	p, all := newPlace(t), cluster(count)
	base := p.request(t)
	text, err := os.ReadFile(p.config)
	if err != nil {
		t.Fatal(err)
	}
	var servers []*instance
	for _, n := range all.nodes {
		run := filepath.Join(p.dir, n.Name)
		in := &instance{Agent: New(Config{RunDir: run, Cluster: all}), req: base, unwatch: func() {}}
		in.req.Node, in.req.Params = n.Name, maps.Clone(base.Params)
		maps.Copy(in.req.Params, map[string]string{"socket": filepath.Join(run, base.Resource, "s"), "config": run + ".cnf", "replication-password": "right"})
		tmp := run + ".tmp" // copies that are made at the same time must not share one
		if err := errors.Join(os.Mkdir(tmp, 0o700), p.owner.Own(tmp)); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(run+".cnf", []byte(strings.Replace(string(text), "127.0.0.1", n.Address, 1)+"event_scheduler = ON\ntmpdir = "+tmp+"\n"), 0o644); err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() {
			in.unwatch()
			in.req.Action = agents.Stop
			in.Run(context.Background(), in.req)
		})
		servers = append(servers, in)
	}
	for _, in := range servers[1:] {
		in.req.Params["data"] += "-" + in.req.Node
	}
	return servers, all
}

func (in *instance) watch() {
	ctx, stop := context.WithCancel(context.Background())
	ended, req := make(chan struct{}), in.req
	req.Params = maps.Clone(req.Params)
	go func() {
		defer close(ended)
		_ = in.Watch(ctx, req, func(agents.Event) {})
	}()
	in.unwatch = func() { stop(); <-ended }
}

func (in *instance) logIn(t *testing.T, password string) {
	t.Helper()
	c, err := connect(t.Context(), "root", password, "unix", in.req.Params["socket"])
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.close)
	in.admin = c
}

func (in *instance) pid(t *testing.T) int {
	t.Helper()
	pid, err := in.look(*in.holds.Of(in.req.Resource).latest.Load())
	if err != nil || pid == 0 {
		t.Fatalf("no server: %v", err)
	}
	return pid
}

func (in *instance) sql(t *testing.T, statements ...string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute) // a commit may wait for a replica
	defer cancel()
	if err := in.admin.exec(ctx, statements...); err != nil {
		t.Fatal(err)
	}
}

func (in *instance) answers(t *testing.T, question string) string {
	t.Helper()
	v, err := in.admin.value(t.Context(), question)
	if err != nil {
		t.Fatal(err)
	}
	return v
}

// obey runs the statements that a monitor names.
func (in *instance) obey(t *testing.T) {
	t.Helper()
	in.req.Action = agents.Monitor
	r := in.Run(t.Context(), in.req)
	_, statements, found := strings.Cut(r.Reason, "run on this node: ")
	if !found {
		t.Fatalf("no statement in %v", r)
	}
	in.sql(t, strings.Split(strings.ReplaceAll(statements, "…", "rootpw"), "; ")...)
}

// The stories share one pair, because a copy takes seconds.
func TestWhatAnOperatorSetsUp(t *testing.T) {
	one, two, all := newPair(t)
	for _, story := range []struct {
		name string
		run  func(*testing.T, *instance, *instance, *members)
	}{
		{"a waiting copy takes a corrected password", correctedPassword},
		{"commits stop waiting, again and again", semiSyncIsTurnedOffAndOn},
		{"a refused stream is stuck in the primary", aRefusedStreamIsStuck},
		{"surveys run while commits wait", surveysLeaveOneConnection},
		{"events run on the primary only", eventsFollowThePrimary},
		{"the binary log is reset", resetMaster},
		{"a replica's replication is stopped", replicationIsStopped},
		{"it is delayed, filtered and broken", replicationIsAltered},
		{"clients take all connections", allConnectionsAreTaken},
		{"root gets a password", rootGetsAPassword},
		{"the server hangs at the end of its demotion", demotionHangs},
	} {
		t.Log(story.name)
		story.run(t, one, two, all)
	}
}

func correctedPassword(t *testing.T, one, two *instance, _ *members) {
	one.does(t, one.req, agents.Start, agents.OK, "")
	one.logIn(t, "")
	if got := one.answers(t, "SELECT @@event_scheduler"); got != "OFF" {
		t.Fatalf("before the promotion the scheduler is %s", got)
	}
	one.sql(t, "CREATE USER replicator@'%' IDENTIFIED BY 'right'", "GRANT ALL ON *.* TO replicator@'%'", "CREATE DATABASE app", "CREATE TABLE app.t (id int)",
		"CREATE EVENT app.e ON SCHEDULE EVERY 1 SECOND DO INSERT INTO app.t VALUES (@@server_id)")
	two.req.Params["replication-password"] = "wrong"
	two.does(t, two.req, agents.Start, agents.OK, "no node has been primary yet")
	one.does(t, one.req, agents.Promote, agents.OK, "")
	one.watch()
	two.comesTo(t, two.req, agents.Degraded, "Access denied")
	two.req.Params["replication-password"] = "right"
	two.comesTo(t, two.req, agents.OK, "")
	two.watch()
	two.logIn(t, "")
}

func eventsFollowThePrimary(t *testing.T, one, two *instance, all *members) {
	const scheduler = "SELECT @@event_scheduler"
	if got := one.answers(t, scheduler) + " " + two.answers(t, scheduler); got != "ON OFF" {
		t.Fatalf("the schedulers of the primary and its copy: %s", got)
	}
	one.sql(t, "CREATE DEFINER=replicator@'%' EVENT app.later ON SCHEDULE EVERY 1 DAY DO SET @a=1")
	testenv.Await(t, "the replica may take over", func() bool { return strings.Contains(all.Attribute("", "mariadb-"+one.req.Resource), `"whole":true`) })
	one.does(t, one.req, agents.Demote, agents.OK, "")
	two.does(t, two.req, agents.Promote, agents.OK, "")
	one.logIn(t, "")
	if got := one.answers(t, scheduler) + " " + two.answers(t, scheduler); got != "OFF ON" {
		t.Fatalf("the schedulers after a move: %s", got)
	}
	two.does(t, two.req, agents.Monitor, agents.DegradedMaster, "event `app`.`later` does not run (SLAVESIDE_DISABLED)")
	two.obey(t)
	two.does(t, two.req, agents.Monitor, agents.RunningMaster, "")
	if got := two.answers(t, "SELECT definer FROM mysql.event WHERE name='later'"); got != "replicator@%" {
		t.Errorf("the event now runs as %s", got)
	}
	testenv.Await(t, "the copied event runs on the new primary, and the old one follows", func() bool {
		return one.answers(t, "SELECT COUNT(*) FROM app.t WHERE id<>@@server_id") != "0"
	})
	two.sql(t, "SET GLOBAL event_scheduler=OFF")
	two.does(t, two.req, agents.Monitor, agents.DegradedMaster, "because the scheduler is off")
	two.sql(t, "DROP DATABASE app")
	testenv.Await(t, "the replica has no events", func() bool { return one.answers(t, "SELECT COUNT(*) FROM mysql.event") == "0" })
	one.sql(t, "SET GLOBAL event_scheduler=ON")
	testenv.Await(t, "the replica's scheduler is off again", func() bool { return one.answers(t, scheduler) == "OFF" })
}

func allConnectionsAreTaken(t *testing.T, _, primary *instance, _ *members) {
	testenv.Await(t, "the watch is connected", func() bool { return primary.holds.Of(primary.req.Resource).watching.Load() != nil })
	primary.sql(t, "SET GLOBAL max_connections=10")
	defer primary.sql(t, "SET GLOBAL max_connections=DEFAULT")
	var clients []session
	testenv.Await(t, "a monitor finds the server full", func() bool {
		if c, err := connect(t.Context(), "root", "", "unix", primary.req.Params["socket"]); err == nil {
			clients = append(clients, c)
			return false
		}
		primary.req.Action = agents.Monitor
		r := primary.Run(t.Context(), primary.req)
		if r.Code != agents.DegradedMaster && r.Code != agents.RunningMaster {
			t.Fatalf("a monitor says %v", r)
		}
		return strings.Contains(r.Reason, "max_connections")
	})
	for _, c := range clients {
		c.close()
	}
}

func rootGetsAPassword(t *testing.T, replica, primary *instance, all *members) {
	const cause = "root cannot log in through the socket"
	score := func() string { return all.Attribute(replica.req.Node, "master-"+replica.req.Resource) }
	primary.sql(t, "ALTER USER root@localhost IDENTIFIED BY 'rootpw'")
	primary.does(t, primary.req, agents.Monitor, agents.DegradedMaster, cause)
	replica.comesTo(t, replica.req, agents.Degraded, cause)
	testenv.Await(t, "the replica has no score", func() bool { return score() == "" })

	// Either the watch's connection or the replication's account tells the role. Without both, nothing does.
	primary.req.Params["replication-password"] = "wrong"
	primary.does(t, primary.req, agents.Monitor, agents.DegradedMaster, cause)
	primary.unwatch()
	primary.does(t, primary.req, agents.Monitor, agents.ErrGeneric, "role is not known")
	primary.req.Params["replication-password"] = "right"
	primary.does(t, primary.req, agents.Monitor, agents.DegradedMaster, cause)

	// A replica starts in this state, and follows again when it is mended.
	replica.does(t, replica.req, agents.Stop, agents.OK, "")
	replica.does(t, replica.req, agents.Start, agents.OK, "")
	replica.does(t, replica.req, agents.Promote, agents.ErrGeneric, cause)
	replica.logIn(t, "rootpw")
	replica.obey(t)
	primary.obey(t)
	primary.comesTo(t, primary.req, agents.RunningMaster, "")
	primary.watch()
	replica.comesTo(t, replica.req, agents.OK, "")
	const position = "SELECT @@gtid_current_pos"
	testenv.Await(t, "the replica may take over again", func() bool {
		return score() == "800" && replica.answers(t, position) == primary.answers(t, position)
	})
}

func TestSchedulerOn(t *testing.T) {
	for options, want := range map[string]bool{
		"--port=1": false, "--event_scheduler=ON": true, "--event-scheduler": true, "--loose_event_scheduler=1": true, "--enable-event-scheduler": true,
		"--event_scheduler=on --event-scheduler=OFF": false, "--event-scheduler=DISABLED": false, "--event-scheduler --skip-event-scheduler": false,
	} {
		if got := schedulerOn(options); got != want {
			t.Errorf("%s: %t", options, got)
		}
	}
}

// After a refused login the next one waits for loginEvery, which outlasts this context, or for another password.
func TestRefusedLoginsArePaced(t *testing.T) {
	op := operation{s: settings{replPass: "wrong"}, hold: &hold{}}
	denied := primaryError{"n1", &mysql.MySQLError{Number: 1045}}
	short, cancel := context.WithTimeout(t.Context(), 500*time.Millisecond)
	defer cancel()
	if op.awaitRetry(short, denied) == nil {
		t.Error("the same password is tried again at once")
	}
}
