package main

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"strings"

	driver "github.com/go-sql-driver/mysql"

	"github.com/holdfast-ha/holdfast/internal/testenv"
)

// mysql is the server that 'packaging/install-test-packages e2e' installs.
type mysql struct{}

func (mysql) prepare(ctx context.Context, b *bed) error {
	b.template = "mysql-replica db.hcl --var read_address=10.77.0.101/24"
	return b.everywhere(ctx, testenv.InstallMySQL+`
[ $(hostname) = n1 ] || exit 0
echo "$2" >/tmp/init.sql; mysqld --initialize-insecure --init-file=/tmp/init.sql`, testenv.CondaDir+testenv.MySQL, mysqlSchema)
}

const mysqlSchema = `CREATE DATABASE shop;
CREATE TABLE shop.written (id int PRIMARY KEY);
CREATE USER app IDENTIFIED BY 'secret';
GRANT SELECT, INSERT, PROCESS ON *.* TO app;
CREATE USER recovery IDENTIFIED BY 'secret';
GRANT REPLICATION SLAVE, CONNECTION_ADMIN ON *.* TO recovery;`

func (mysql) connect(ctx context.Context, b *bed, where []string) (session, error) {
	return firstSession(ctx, where, func(ctx context.Context, address string) (session, error) {
		cfg := driver.NewConfig()
		cfg.User, cfg.Passwd, cfg.Net, cfg.Addr, cfg.DialFunc, cfg.Logger = "app", "secret", "tcp", address, b.dial, &driver.NopLogger{}
		connector, err := driver.NewConnector(cfg)
		if err != nil {
			return nil, err
		}
		s := mysqlSession{pool: sql.OpenDB(connector)}
		if s.conn, err = s.pool.Conn(ctx); err != nil {
			return nil, errors.Join(err, s.pool.Close())
		}
		if err := s.conn.QueryRowContext(ctx, "SELECT @@hostname WHERE NOT @@read_only").Scan(&s.host); err != nil {
			return nil, errors.Join(err, s.Close())
		}
		return s, nil
	})
}

type mysqlSession struct {
	pool *sql.DB
	conn *sql.Conn
	host string
}

func (s mysqlSession) Close() error { return errors.Join(s.conn.Close(), s.pool.Close()) }

func (s mysqlSession) add(ctx context.Context, id int) (string, error) {
	_, err := s.conn.ExecContext(ctx, fmt.Sprintf("INSERT INTO shop.written VALUES (%d)", id))
	return s.host, err
}

func (s mysqlSession) all(ctx context.Context) ([]string, error) {
	var list string
	err := s.conn.QueryRowContext(ctx, "SELECT JSON_ARRAYAGG(id) FROM shop.written").Scan(&list)
	return strings.Split(strings.Trim(list, "[]"), ", "), err
}

func (s mysqlSession) replicated(ctx context.Context) (yes bool) {
	err := s.conn.QueryRowContext(ctx, `SELECT IF(COUNT(*), SUM(member_state = 'ONLINE') = 3,
		(SELECT COUNT(*) = 2 FROM performance_schema.processlist WHERE command = 'Binlog Dump GTID'))
		FROM performance_schema.replication_group_members`).Scan(&yes)
	return err == nil && yes
}

// groupReplication is a single-primary group. The client tries each member, which is faster than a router.
type groupReplication struct{}

func (groupReplication) start(ctx context.Context, b *bed) error {
	return b.everywhere(ctx, `set -e
n=$(hostname)
[ $n = n1 ] || { echo "$1" >/tmp/init.sql; mysqld --initialize-insecure --init-file=/tmp/init.sql; }
systemd-run -p Type=forking mysqld --daemonize --bind-address=0.0.0.0 --server-id=${n#n} --gtid-mode=ON --enforce-gtid-consistency=ON \
	--plugin-load-add=group_replication.so --group-replication-group-name=aaaaaaaa-aaaa-aaaa-aaaa-aaaaaaaaaaaa --group-replication-start-on-boot=OFF \
	--group-replication-local-address=$n:33061 --group-replication-group-seeds=n1:33061 --group-replication-recovery-get-public-key=ON
mysql -e "SET GLOBAL group_replication_bootstrap_group=('$n' = 'n1'); START GROUP_REPLICATION USER='recovery', PASSWORD='secret';
	SET GLOBAL group_replication_bootstrap_group=OFF"`, mysqlSchema)
}

func (groupReplication) where() []string { return hostAddresses }

// ready needs no more than three online members.
func (groupReplication) ready(context.Context, *bed) error { return nil }

func (groupReplication) move(ctx context.Context, b *bed, primary string) error {
	_, err := b.run(ctx, primary, `id=$(mysql -Ne "SELECT MIN(member_id) FROM performance_schema.replication_group_members WHERE member_role = 'SECONDARY'")
mysql -e "SELECT group_replication_set_as_primary('$id')"`)
	return err
}
