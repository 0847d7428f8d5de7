package engine_test

import (
	"database/sql"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/internal/mysql"
	"github.com/holdfast-ha/holdfast/agents/internal/redis"
	"github.com/holdfast-ha/holdfast/agents/internal/replicated/engine"
	"github.com/holdfast-ha/holdfast/internal/testenv"
)

func two(t *testing.T, d engine.Dialect) (n1, n2 *machine) {
	t.Parallel()
	all := machines(t, d, 2)
	return all[0], all[1]
}

// The power fails, and the primary's disk is reverted. The record cannot show that.
func TestARevertedPrimaryErasesNoReplica(t *testing.T) {
	for name, d := range map[string]engine.Dialect{"redis": redis.Dialect{}, "redis-6.2": redis6{}, "mysql": mysql.Dialect{}} {
		t.Run(name, func(t *testing.T) {
			n1, n2 := two(t, d)
			n1.snapshot()
			n1.write("newer")
			n2.await("it has the write, and knows that the primary has it", func() bool {
				return n2.has("newer") && (n2.isMySQL() || strings.Contains(n2.shell("cat $0/holdfast.lineage"), redis.Dialect{}.Progress(n1.data)))
			})
			n2.powerOff()
			n1.revert()
			n1.start()
			n2.start()
			if result := n1.try(agents.Promote); !strings.Contains(result.Reason, "n2 has newer data") {
				t.Fatal(result)
			}

			// Without the replica's evidence the old data is promoted, and its positions are used again.
			n2.powerOff()
			n1.do(agents.Promote)
			n1.write("other1")
			n1.write("other2")
			n2.start()
			n2.awaitHeld("newer")
		})
	}
}

func TestRedisKeepsOnlyDataThatMayBeUnique(t *testing.T) { eachRedis(t, keepsOnlyDataThatMayBeUnique) }

func keepsOnlyDataThatMayBeUnique(t *testing.T, n1, n2 *machine) {
	n2.do(agents.Stop)
	n2.start()
	n2.awaitSuccessor()
	n1.do(agents.Demote, agents.Stop)
	n2.do(agents.Stop)
	n1.start()
	n1.do(agents.Promote)
	n2.start()
	n2.awaitSuccessor()
	if kept := n2.shell("ls $0.discarded 2>/dev/null || true"); kept != "" {
		t.Fatal("an orderly restart has kept", kept)
	}

	n1.unwatch() // otherwise it could record that the detached replica must not take over
	n2.unwatch()
	must(t, n2.run("REPLICAOF 127.0.0.1 0"))
	n1.write("tail")
	n1.powerOff()
	n2.do(agents.Promote)
	n2.start()
	n1.shell("touch $0.discarded")
	n1.start()
	n1.awaitReason("will be retried")
	if !n1.has("tail") {
		t.Fatal("the tail was overwritten, although it could not be kept")
	}
	n1.shell("rm $0.discarded")
	n1.do(agents.Stop)
	n1.start()
	n1.awaitSuccessor()
	if n1.has("tail") || !slices.Contains(n1.kept(), "row<tail>") {
		t.Errorf("the former primary has %q, and has kept %q", n1.rows(), n1.kept())
	}
}

func TestRedisHoldsWritesOnAReplica(t *testing.T) {
	_, n2 := two(t, redis.Dialect{})
	n2.writeOnReplica("errant")
	n2.awaitHeld("errant")

	n2.do(agents.Stop)
	must(t, n2.site.SetAttribute(t.Context(), "n2", "db-rebuild", "yes"))
	n2.start()
	n2.awaitSuccessor()

	n2.do(agents.Stop)
	n2.writeManually("manual")
	n2.start()
	n2.awaitHeld("manual")
}

// No agent is there to detach the replica when another process takes the primary's address.
func TestRedisDoesNotResynchronizeByItself(t *testing.T) {
	n1, n2 := two(t, redis.Dialect{})
	n2.unwatch()
	n1.powerOff()
	empty := exec.CommandContext(t.Context(), "redis-server", n1.data+".conf", "--dir", t.TempDir(), "--port", n1.req.Params["port"], "--requirepass", "secret", "--repl-diskless-sync-delay", "0")
	must(t, empty.Start())
	t.Cleanup(func() { _ = empty.Wait() })
	n2.await("it has tried to reconnect", func() bool {
		stats, _ := n1.query("INFO errorstats")
		return strings.Contains(strings.Join(stats, ""), "WRONGPASS") || !n2.has("first")
	})
	if !n2.has("first") {
		t.Error("the replica has copied an empty server")
	}
}

// A busy script can make the primary refuse PSYNC, and then accept the SYNC that the replica sends next.
func TestRedisNeverReplicatesWithoutPositions(t *testing.T) {
	eachRedis(t, func(t *testing.T, n1, n2 *machine) {
		n2.unwatch()
		reports := func(command, pattern string) bool {
			reply, _ := n1.query(command)
			return regexp.MustCompile(pattern).MatchString(strings.Join(reply, ""))
		}
		must(t, n1.run("ACL SETUSER holdfast-replica-n2 -psync"))
		must(t, n1.run("CLIENT KILL TYPE replica"))
		n2.await("it has reconnected, or was refused repeatedly", func() bool {
			return reports("INFO replication", "state=online") || reports("INFO errorstats", `NOPERM:count=([4-9]|\d\d)`)
		})
		must(t, n1.run("ACL SETUSER holdfast-replica-n2 +psync"))
		must(t, n1.run("PUBLISH test test"))
		n1.await("the replica confirms its position", func() bool { return reports("INFO replication", "state=online,offset=[1-9]") })
	})
}

func TestMySQLImportedDump(t *testing.T) {
	n1, n2 := two(t, mysql.Dialect{})
	pool, err := sql.Open("mysql", "root@unix("+n1.data+".sock)/?multiStatements=true")
	must(t, err)
	defer pool.Close()
	_, err = pool.Exec(dumpHeader(1))
	must(t, err)
	n2.awaitReason("copying begins when no session")
	if n2.score() != 0 || n1.record().Whole {
		t.Fatal("the replica can take over")
	}
	_, err = pool.Exec(n1.insertion("imported"))
	must(t, err)
	must(t, pool.Close())
	if n2.awaitSuccessor(); !n2.has("imported") {
		t.Fatal("the replica lacks the imported row")
	}

	// The primary crashes before any agent has noticed the next import.
	n1.unwatch()
	n2.unwatch()
	must(t, n1.run(dumpHeader(2)+n1.insertion("unnoticed")))
	n1.powerOff()
	n2.do(agents.Promote)
	n2.start()
	n1.start()
	if c := n1.awaitHeld("unnoticed"); !strings.HasSuffix(c.Extra, "2:1-9") {
		t.Error(c)
	}
}

func TestMySQLUnloggedRows(t *testing.T) {
	n1, n2 := two(t, mysql.Dialect{})
	const unlogged = "SET sql_log_bin=0; SET GLOBAL super_read_only=OFF;"
	testenv.Await(t, "a write on the replica gets past the watch", func() bool { return n2.run(unlogged+n2.insertion("local")) == nil })
	n2.awaitReason("table `shop`.`written`")
	must(t, n1.run(unlogged+n1.insertion("local")))
	n2.await("the warning ends", func() bool { return n2.try(agents.Monitor).Code == agents.OK })

	must(t, n1.run(unlogged+"DELETE FROM shop.written WHERE id='row<local>';"+n1.insertion("imported")))
	n2.await("it has been cloned", func() bool { return n2.has("imported") && slices.Contains(n2.kept(), "row<local>") })
	n2.awaitSuccessor()
}

func TestMySQLFormerPrimary(t *testing.T) {
	n1, n2 := two(t, mysql.Dialect{})
	n1.snapshot()
	n1.write("confirmed")
	n1.unwatch()
	n2.unwatch()
	must(t, n2.run("STOP REPLICA IO_THREAD"))
	must(t, n1.run("SET GLOBAL rpl_semi_sync_source_enabled=OFF;"+n1.insertion("tail")+"; SET sql_log_bin=0;"+n1.insertion("unlogged")))
	n1.powerOff()
	n2.do(agents.Promote)
	n2.start()
	n1.shell("cp -a $0 $0.crashed")

	t.Log("writes of a manually started server are no tail")
	n1.writeManually("manual")
	n1.start()
	n1.awaitHeld("manual")

	t.Log("a tail is kept with all data, which may have rows that are in no log")
	n1.powerOff()
	n1.shell("rm -r $0; mv $0.crashed $0")
	n1.start()
	n1.awaitSuccessor()
	if kept := n1.kept(); n1.has("tail") || !slices.Contains(kept, "row<tail>") || !slices.Contains(kept, "row<unlogged>") {
		t.Errorf("the former primary has %q, and has kept %q", n1.rows(), kept)
	}

	t.Log("a reverted server receives its own transactions again")
	n1.revert()
	n1.start()
	if n1.awaitSuccessor(); !n1.has("confirmed") {
		t.Error("the replica has skipped a transaction")
	}
}

func TestMySQLErrantTransactions(t *testing.T) {
	n1, n2 := two(t, mysql.Dialect{})
	run := n2.attribute("db-server")
	must(t, n2.run("FLUSH SLOW LOGS"))
	uuid, err := n2.query("SELECT @@server_uuid")
	must(t, err)
	n1.await("it has the replica's GTID", func() bool {
		set, _ := n1.query("SELECT @@GLOBAL.gtid_executed")
		return strings.Contains(strings.Join(set, ""), uuid[0]+":1")
	})
	if n2.attribute("db-server") != run || !n2.isSuccessor() {
		t.Fatal("the FLUSH has interrupted the replication")
	}

	n2.writeOnReplica("errant")
	if c := n2.awaitHeld("errant"); c.Extra != uuid[0]+":2" {
		t.Fatal(c)
	}
	must(t, n1.run("SET gtid_next='"+uuid[0]+":2'; BEGIN; COMMIT"))
	if n2.awaitSuccessor(); n2.attribute("db-held") != "" {
		t.Error("the verdict has outlived its cause")
	}
}

// The primary fails just after a FLUSH on both replicas.
func TestErrantTransactionsPreventNoFailover(t *testing.T) {
	ahead, behind := engine.State{Origin: "b", Received: "a:1-9,b:1"}, engine.State{Origin: "c", Received: "a:1-8,c:1"}
	if !engine.Includes(mysql.Dialect{}, ahead, behind) || engine.Includes(mysql.Dialect{}, behind, ahead) {
		t.Error("the most advanced replica is not recognized")
	}
}

// Release 0.4 has left running servers, but neither a history nor lineages.
func TestRedisBeginsAHistoryAfterAnUpgrade(t *testing.T) {
	n1, n2 := two(t, redis.Dialect{})
	for _, m := range []*machine{n1, n2} {
		m.unwatch()
		m.shell("rm $0/holdfast.lineage")
	}
	n1.site.attributes.Delete("/redis-history-" + n1.record().System)
	must(t, n2.run("CONFIG SET masteruser default"))
	run := n2.attribute("db-server")
	n2.start()
	n1.start()
	n2.await("it knows the generation, and has its own user", func() bool {
		user, _ := n2.query("CONFIG GET masteruser")
		return slices.Contains(user, "holdfast-replica-n2") && strings.Contains(n2.shell("cat $0/holdfast.lineage || true"), `"number":1`)
	})
	if n2.attribute("db-server") != run || !n2.isSuccessor() {
		t.Error("the upgrade has interrupted the replication")
	}
}
