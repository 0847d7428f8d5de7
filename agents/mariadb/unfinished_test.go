package mariadb

import "testing"

func TestWhatHoldsUpADemotion(t *testing.T) {
	client := func(id, seconds, state, statement string) thread {
		return thread{"Id": id, "User": "app", "Command": "Query", "Time": seconds, "State": state, "Info": statement}
	}
	trx := func(id, state, changed string) map[string]string {
		return map[string]string{"id": id, "state": state, "changed": changed}
	}
	type open = []map[string]string
	for _, x := range []struct {
		story   string
		threads []thread
		open    open
		want    string
	}{
		{"an idle session with locks", []thread{client("7", "900", "", "")}, open{trx("7", "RUNNING", "12")}, ""},
		{"a long report", []thread{client("7", "900", "Sending data", "SELECT 'DELETE'")}, nil, ""},
		{"a short write", []thread{client("7", "1", "Updating", "UPDATE t SET a=1")}, nil, ""},
		{"a write that waits for a row", []thread{client("7", "40", "Updating", "UPDATE t SET a=1")}, open{trx("7", "LOCK WAIT", "0")}, ""},
		{"a write that waits for a table", []thread{client("7", "40", "Waiting for table metadata lock", "ALTER TABLE t FORCE")}, nil, ""},
		{"a commit that waits for a replica", []thread{client("7", "40", "Waiting for semi-sync ACK from slave", "INSERT INTO t VALUES (1)")}, nil, ""},
		{"a rollback after a crash, or a prepared XA transaction", nil, open{trx("0", "ROLLING BACK", "900000")}, ""},
		{"a large transaction", []thread{client("7", "0", "", "")}, open{trx("7", "RUNNING", "1200000")}, "connection 7 of app has 1200000 uncommitted rows"},
		{"several middling ones", []thread{client("7", "0", "", ""), client("8", "0", "", "")}, open{trx("7", "RUNNING", "50000"), trx("8", "RUNNING", "60000")}, "connection 8 of app has 60000 uncommitted rows"},
		{"a rollback", []thread{client("7", "2", "Rollback", "ROLLBACK")}, open{trx("7", "ROLLING BACK", "400000")}, "connection 7 of app is rolling back 400000 rows"},
		{"a change of a table", []thread{client("7", "90", "altering table", "/* migration */ alter\n table t add key (s)")}, nil, "connection 7 of app has been running ALTER TABLE for 90s"},
		{"one with a setting", []thread{client("7", "9", "copy to tmp table", "SET STATEMENT lock_wait_timeout=1 FOR ALTER TABLE t FORCE")}, nil, "connection 7 of app has been running ALTER TABLE for 9s"},
		{"a bulk delete without transactions", []thread{client("7", "4", "Updating", "DELETE FROM t WHERE pin='1234'"), client("8", "3", "", "LOAD DATA")}, nil, "connection 7 of app has been running DELETE for 4s"},
	} {
		if got := unfinished(x.threads, x.open); got != x.want {
			t.Errorf("%s: %q", x.story, got)
		}
	}
}

func unfinishedWorkIsNamed(t *testing.T, primary, _ *instance, _ *members) {
	asked := func() string { return primary.Unfinished(t.Context(), primary.req.Resource) }
	if got := asked(); got != "" {
		t.Errorf("an idle primary: %s", got)
	}
	primary.sql(t, "BEGIN", "INSERT INTO app.t SELECT seq FROM app.seq_1_to_100000")
	want := "connection " + primary.answers(t, "SELECT CONNECTION_ID()") + " of root has 100000 uncommitted rows"
	if got := asked(); got != want {
		t.Errorf("%q, want %q", got, want)
	}
	primary.sql(t, "ROLLBACK")
}
