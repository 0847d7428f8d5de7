package main

import (
	"context"
	"fmt"
	"path/filepath"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/holdfast-ha/holdfast/internal/lists"
)

type postgres struct{}

const login = "user=replicator password=secret dbname=postgres sslmode=disable"

// prepare is the same for every manager: login rules, a name by which the client knows
// where it wrote, and data on the first host alone.
const prepare = `set -e
v=$1
cat >>/etc/postgresql/$v/main/pg_hba.conf <<END
host all         replicator samenet scram-sha-256
host replication replicator samenet scram-sha-256
END
cat >>/etc/postgresql/$v/main/postgresql.conf <<END
listen_addresses = '*'
wal_log_hints = on
wal_keep_size = 512MB
bench.host = '$(hostname)'
END
cd /
if [ "$(hostname)" = n1 ]; then
	pg_ctlcluster $v main start
	su postgres -c "psql -qc \"CREATE ROLE replicator SUPERUSER LOGIN REPLICATION PASSWORD 'secret'\" -c 'CREATE TABLE written (id int)'"
	pg_ctlcluster $v main stop
else
	rm -rf /var/lib/postgresql/$v/main/*
fi`

func (postgres) prepare(ctx context.Context, b *bed) error {
	found, err := filepath.Glob("/etc/postgresql/*/main/postgresql.conf")
	if err != nil || len(found) == 0 {
		return fmt.Errorf("the PostgreSQL cluster main does not exist on this machine: create it with pg_createcluster (%v)", err)
	}
	b.version = strings.Split(found[len(found)-1], "/")[3]
	b.template = "postgres-replica db.hcl --var read_address=10.77.0.101/24 --var data=/var/lib/postgresql/" + b.version + "/main"
	return b.everywhere(ctx, prepare, b.version)
}

func (postgres) connect(ctx context.Context, b *bed, where []string) (session, error) {
	cfg, err := pgconn.ParseConfig("host=" + strings.Join(where, ",") + " target_session_attrs=read-write passfile=/dev/null " + login)
	if err != nil {
		return nil, err
	}
	cfg.ConnectTimeout, cfg.DialFunc = connectLimit, b.dial
	conn, err := pgconn.ConnectConfig(ctx, cfg)
	if err != nil {
		return nil, err
	}
	return postgresSession{conn}, nil
}

type postgresSession struct{ conn *pgconn.PgConn }

func (s postgresSession) add(ctx context.Context, id int) (string, error) {
	host, err := ask(ctx, s.conn, fmt.Sprintf("INSERT INTO written VALUES (%d) RETURNING current_setting('bench.host')", id))
	return strings.Join(host, ""), err
}

func (s postgresSession) all(ctx context.Context) ([]string, error) {
	return ask(ctx, s.conn, "SELECT id FROM written")
}

func (s postgresSession) replicated(ctx context.Context) bool {
	found, _ := ask(ctx, s.conn, "SELECT sync_state FROM pg_stat_replication WHERE state = 'streaming' ORDER BY sync_state = 'async'")
	return len(found) == 2 && found[0] != "async"
}

func (s postgresSession) Close() error {
	ctx, cancel := context.WithTimeout(context.Background(), time.Millisecond)
	defer cancel()
	return s.conn.Close(ctx)
}

// ask gives the first column of what a query finds.
func ask(ctx context.Context, conn *pgconn.PgConn, query string) ([]string, error) {
	results, err := conn.Exec(ctx, query).ReadAll()
	if err != nil {
		return nil, err
	}
	return lists.Map(results[0].Rows, func(row [][]byte) string { return string(row[0]) }), nil
}
