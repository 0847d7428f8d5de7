package mariadb

import (
	"context"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/internal/testenv"
)

func (a *Agent) does(t *testing.T, req agents.Request, action agents.Action, want agents.Code, says string) {
	t.Helper()
	req.Action = action
	if r := a.Run(t.Context(), req); r.Code != want || !strings.Contains(r.Reason, says) {
		t.Fatalf("%s: %v, want %v with %q", action, r, want, says)
	}
}

// comesTo waits until a monitor says so.
func (a *Agent) comesTo(t *testing.T, req agents.Request, want agents.Code, says string) {
	t.Helper()
	req.Action = agents.Monitor
	var r agents.Result
	defer func() {
		if t.Failed() {
			t.Logf("the last monitor: %v", r)
		}
	}()
	testenv.Await(t, "a monitor of "+req.Node+" says "+want.String()+": "+says, func() bool {
		r = a.Run(t.Context(), req)
		return r.Code == want && strings.Contains(r.Reason, says)
	})
}

// Somebody has started a server on the same data, as a unit does that is enabled: nobody
// touches it, and when it has ended the agent's own one starts by itself.
func TestAnotherServerHasTheData(t *testing.T) {
	p := newPlace(t)
	req := p.request(t)
	s, _ := read(req.Params)
	elsewhere := filepath.Join(s.data, "other") // where it may write
	ended, err := p.owner.Launch(s.log, s.program("mariadbd"), "--defaults-file="+p.config, "--datadir="+s.data, "--skip-networking", "--socket="+elsewhere+".s", "--pid-file="+elsewhere+".pid")
	if err != nil {
		t.Fatal(err)
	}
	pid := 0
	testenv.Await(t, "the other server is ready", func() bool {
		text, _ := os.ReadFile(elsewhere + ".pid")
		pid, _ = strconv.Atoi(strings.TrimSpace(string(text)))
		return pid != 0
	})
	p.agent.does(t, req, agents.Start, agents.OK, "is in use by process")
	p.agent.does(t, req, agents.Monitor, agents.Degraded, "is in use by process")
	if err := syscall.Kill(pid, syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}
	<-ended
	p.agent.comesTo(t, req, agents.OK, "")
	p.agent.does(t, req, agents.Stop, agents.OK, "")
}

// A folder without data in place of the one with the database is refused while the server runs.
func TestTheDataFolderIsMistyped(t *testing.T) {
	p := newPlace(t)
	req := p.request(t)
	p.agent.does(t, req, agents.Start, agents.OK, "")
	right := req.Params["data"]
	req.Params["data"] += "l"
	p.agent.does(t, req, agents.ValidateAll, agents.ErrInstalled, right)
	req.Params["data"] = right
	p.agent.does(t, req, agents.ValidateAll, agents.OK, "")
	p.agent.does(t, req, agents.Stop, agents.OK, "")
}

// A primary and its replica go through what people do to them: nobody has to help where that is
// possible, and elsewhere a monitor names the cause.
func TestAPairInTrouble(t *testing.T) {
	p := newPlace(t)
	all := cluster(2)
	first, second := New(Config{RunDir: filepath.Join(p.dir, "run1"), Cluster: all}), New(Config{RunDir: filepath.Join(p.dir, "run2"), Cluster: all})
	one := p.request(t)
	one.Params["replication-password"], one.Params["patience"] = "old", "500ms"
	two := one
	two.Node, two.Params = "n2", maps.Clone(one.Params)
	maps.Copy(two.Params, map[string]string{"data": one.Params["data"] + "-n2", "socket": filepath.Join(p.dir, "run2", one.Resource, "s"), "config": p.config + "2"})
	text, err := os.ReadFile(p.config)
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(two.Params["config"], []byte(strings.Replace(string(text), "127.0.0.1", "127.0.0.2", 1)), 0o644); err != nil {
		t.Fatal(err)
	}
	watch := func(a *Agent, req agents.Request) <-chan agents.Event {
		ctx, stop := context.WithCancel(context.Background())
		events, ended := make(chan agents.Event, 100), make(chan error, 1)
		go func() { ended <- a.Watch(ctx, req, func(e agents.Event) { events <- e }) }()
		t.Cleanup(func() {
			stop()
			<-ended
			req.Action = agents.Stop
			a.Run(context.Background(), req)
		})
		return events
	}
	tell := func(a *Agent, req agents.Request, statements ...string) {
		t.Helper()
		s, _ := read(req.Params)
		s.name = req.Resource
		c, err := a.local(t.Context(), s)
		if err != nil {
			t.Fatal(err)
		}
		defer c.close()
		if err := c.exec(t.Context(), statements...); err != nil {
			t.Fatal(err)
		}
	}

	first.does(t, one, agents.Start, agents.OK, "")
	watch(first, one)
	first.does(t, one, agents.Promote, agents.ErrGeneric, "until it is known whether there is a database on n2")
	second.does(t, two, agents.Monitor, agents.NotRunning, "")
	first.does(t, one, agents.Promote, agents.OK, "")
	tell(first, one, "CREATE USER replicator@'%' IDENTIFIED BY 'old'", "GRANT ALL ON *.* TO replicator@'%'", "CREATE DATABASE shop")
	second.does(t, two, agents.Start, agents.OK, "copied from n1")
	events := watch(second, two)
	testenv.Await(t, "the replica may take over, though nobody writes", func() bool { return strings.Contains(all.Attribute("", "mariadb-"+one.Resource), `"whole":true`) })

	// A promotion beside a live primary would lose the commits that this one still confirms.
	second.does(t, two, agents.Promote, agents.ErrGeneric, "the server on n1 is still a primary")

	// The password changes while the replica is connected, which notices nothing.
	tell(first, one, "ALTER USER replicator@'%' IDENTIFIED BY 'new'")
	first.comesTo(t, one, agents.DegradedMaster, "the account's password does not match the parameter replication-password")
	tell(second, two, "STOP SLAVE", "START SLAVE")
	second.comesTo(t, two, agents.Degraded, "this replica is not replicating: Access denied")
	testenv.Await(t, "the replica is detached", func() bool { return all.Attribute("n2", one.Resource+"-detached") == "yes" })
	one.Params["replication-password"], two.Params["replication-password"] = "new", "new"
	second.comesTo(t, two, agents.OK, "")
	first.comesTo(t, one, agents.RunningMaster, "")
	testenv.Await(t, "the replica is not detached", func() bool { return all.Attribute("n2", one.Resource+"-detached") == "" })

	// Somebody takes for slow what makes a commit last.
	tell(first, one, "SET GLOBAL innodb_flush_log_at_trx_commit=0", "SET GLOBAL sync_binlog=0")
	testenv.Await(t, "commits are on the disk again", func() bool {
		s, _ := read(one.Params)
		s.name = one.Resource
		c, err := first.local(t.Context(), s)
		if err != nil {
			t.Fatal(err)
		}
		defer c.close()
		now, err := c.value(t.Context(), "SELECT CONCAT(@@GLOBAL.innodb_flush_log_at_trx_commit, @@GLOBAL.sync_binlog)")
		return err == nil && now == "11"
	})

	// Somebody ends the replication, as a whole or in part.
	for i, what := range []string{"STOP SLAVE", "STOP SLAVE SQL_THREAD", "STOP SLAVE IO_THREAD"} {
		tell(second, two, what)
		tell(first, one, fmt.Sprintf("CREATE TABLE shop.t%d (id int)", i))
		testenv.Await(t, "the replica has it after "+what, func() bool {
			_, err := os.Stat(filepath.Join(two.Params["data"], "shop", fmt.Sprintf("t%d.frm", i)))
			return err == nil
		})
	}

	// Somebody writes to the replica, as if it were the primary.
	for len(events) > 0 {
		<-events
	}
	tell(second, two, "SET GLOBAL read_only=OFF", "CREATE TABLE shop.own (id int)")
	if e := <-events; !strings.Contains(e.Reason, "this server accepts writes, but n1 is the primary") {
		t.Errorf("it tells of %q", e.Reason)
	}
	second.does(t, two, agents.Demote, agents.OK, "")
	tell(first, one, "CREATE TABLE shop.later (id int)")
	tell(second, two, "STOP SLAVE")
	two.Params["return"] = Copy
	second.does(t, two, agents.Reload, agents.OK, "")
	second.comesTo(t, two, agents.Degraded, "n2 has writes that n1 lacks (GTIDs up to 0-")
}

// What a replica says of an account that is refused names the way out, and a new password is tried.
func TestARefusedAccount(t *testing.T) {
	now, before := "new", "old"
	status := map[string]string{
		"Slave_IO_Running": "Connecting", "Last_IO_Errno": "1045",
		"Last_IO_Error": "error connecting to master 'replicator@10.0.0.1:3306' - retry-time: 1  maximum-retries: 100000  message: Access denied for user 'replicator'@'n2'",
	}
	if got, want := ioError(status), "Access denied for user 'replicator'@'n2': the account's password does not match the parameter replication-password"; got != want {
		t.Errorf("%q, want %q", got, want)
	}
	for _, c := range []struct {
		number string
		told   *string
		want   bool
	}{{"1045", &before, true}, {"1045", nil, true}, {"1045", &now, false}, {"2003", &before, false}, {"0", &before, false}} {
		status["Last_IO_Errno"] = c.number
		if got := outdated(status, c.told, now); got != c.want {
			t.Errorf("error %s, told of %v: %t", c.number, c.told, got)
		}
	}
}

// An old copy in the folder of the last primary lacks what was confirmed since. Nobody else may make
// up for that, so a person has to say that it counts.
func TestAnOldCopyIsNoPrimary(t *testing.T) {
	p := newPlace(t)
	all := cluster(1)
	a := New(Config{RunDir: filepath.Join(p.dir, "run"), Cluster: all})
	req := p.request(t)
	t.Cleanup(func() {
		req.Action = agents.Stop
		a.Run(context.Background(), req)
	})
	a.does(t, req, agents.Start, agents.OK, "")
	a.does(t, req, agents.Promote, agents.OK, "")
	a.does(t, req, agents.Stop, agents.OK, "")
	data := req.Params["data"]
	if out, err := exec.Command("sh", "-c", "cp -a "+data+" "+data+".old && rm -rf "+data+"/* && cp -a "+data+".old/. "+data).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	a.does(t, req, agents.Start, agents.OK, "")
	a.does(t, req, agents.Promote, agents.ErrGeneric, "was an older copy restored?")
	if s, _ := read(req.Params); unlogged(s) != "" {
		t.Errorf("the old copy counts as newer than the replicas: %s", unlogged(s))
	}
	if err := all.SetAttribute(t.Context(), "", "mariadb-"+req.Resource, ""); err != nil {
		t.Fatal(err)
	}
	a.does(t, req, agents.Promote, agents.OK, "")

	// The folder is the same, and the record has an end that the data lacks, as after the rollback of a snapshot.
	req.Timeout = 4 * time.Second // a demotion waits a quarter of that for replicas
	a.does(t, req, agents.Demote, agents.OK, "")
	req.Timeout = time.Minute
	s := settings{name: req.Resource}
	rec, err := a.record(s)
	if err != nil || rec.End == "" {
		t.Fatalf("the record has no end: %+v, %v", rec, err)
	}
	later := rec
	later.End += "0"
	if err := a.write(t.Context(), s, later); err != nil {
		t.Fatal(err)
	}
	a.does(t, req, agents.Promote, agents.ErrGeneric, "is older than position "+later.End)
	if err := a.write(t.Context(), s, rec); err != nil {
		t.Fatal(err)
	}
	a.does(t, req, agents.Promote, agents.OK, "")

	// The folder is emptied under the primary, which fails only if a replica may take over.
	if out, err := exec.Command("sh", "-c", "rm -rf "+data+"/*").CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	a.does(t, req, agents.Monitor, agents.DegradedMaster, "was removed while the server was running, and no replica may take over")
	rec.Whole, rec.End = true, ""
	if err := a.write(t.Context(), s, rec); err != nil {
		t.Fatal(err)
	}
	a.does(t, req, agents.Monitor, agents.ErrGeneric, "was removed while the server was running")
}

// Another node became the first primary while this one's data was in use by a server outside the
// cluster. That data was never replicated, so return = "copy" does not replace it.
func TestUnreplicatedDataIsKept(t *testing.T) {
	p := newPlace(t)
	all := cluster(2)
	a := New(Config{RunDir: filepath.Join(p.dir, "run"), Cluster: all})
	req := p.request(t)
	req.Params["return"] = Copy
	t.Cleanup(func() {
		req.Action = agents.Stop
		a.Run(context.Background(), req)
	})
	if err := a.write(t.Context(), settings{name: req.Resource}, Record{Primary: "n2", System: "other"}); err != nil {
		t.Fatal(err)
	}
	a.holds.Of(req.Resource).view.stray("the data directory was used by a server that the cluster did not start", false)
	req.Action = agents.Start
	if r := a.Run(t.Context(), req); r.Code != agents.OK || r.Reason != "" {
		t.Fatalf("the server did not start on its own data: %s", r)
	}

	// A promotion does not wait for a server that refuses the account. This node's own one stands in for it.
	all.nodes[1].Address = all.nodes[0].Address
	all.nodes = append(all.nodes, Node{Name: "n3"})
	if err := all.SetAttribute(t.Context(), "n2", req.Resource+"-server", "run"); err != nil {
		t.Fatal(err)
	}
	with := []string{"n1/" + all.Attribute("n1", req.Resource+"-server"), "n2/run"}
	if err := a.write(t.Context(), settings{name: req.Resource}, Record{Primary: "n3", System: "other", With: with, Whole: true}); err != nil {
		t.Fatal(err)
	}
	req.Action = agents.Promote
	if r := a.Run(t.Context(), req); r.Status != agents.Done || !strings.Contains(r.Reason, "the server on n2 does not report its position") {
		t.Errorf("promote: %s", r)
	}
}
