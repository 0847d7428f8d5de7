package mariadb

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net"
	"os/exec"
	"reflect"
	"slices"
	"time"

	"github.com/go-sql-driver/mysql"

	"github.com/holdfast-ha/holdfast/agents/internal/mysqlconn"
	"github.com/holdfast-ha/holdfast/internal/plain"
	"github.com/holdfast-ha/holdfast/internal/program"
)

// A copy takes the definitions and the schema mysql from mariadb-dump, and reads all other rows
// itself. The rows of a dump are not exact: it rounds FLOAT to six digits, omits history, converts
// text and invalid dates, and reads tables without transactions later than its position says.

// copying are the variables of each connection of a copy. Text keeps its bytes, and no limit
// of the server's configuration cuts an answer short.
const copying = "character_set_results=binary, time_zone='+00:00', sql_mode='NO_AUTO_VALUE_ON_ZERO,ALLOW_INVALID_DATES', autocommit=1, " +
	"sql_select_limit=18446744073709551615, sql_big_selects=1, max_statement_time=0, " +
	"idle_transaction_timeout=0, idle_readonly_transaction_timeout=0, wait_timeout=28800, net_write_timeout=600"

// source connects to the server that is copied.
func (s *settings) source(ctx context.Context, n Node) (session, error) {
	return pin(ctx, s.replUser, s.replPass, "tcp", net.JoinHostPort(n.Address, s.port), copying)
}

// copyable refuses what is known to make a copy fail, before this node's data is removed.
func (s *settings) copyable(ctx context.Context, n Node) error {
	c, err := s.source(ctx, n)
	if err != nil {
		return err
	}
	defer c.close()
	return c.copyable(ctx)
}

func (c session) copyable(ctx context.Context) error {
	if err := c.checkViews(ctx); err != nil {
		return err
	}
	tables, err := c.tables(ctx)
	if err != nil {
		return err
	}
	insertable, err := c.row(ctx, "SHOW VARIABLES LIKE 'system_versioning_insert_history'")
	if err != nil {
		return err
	}
	for _, t := range tables {
		switch {
		case t.versioned && insertable == nil:
			return fmt.Errorf("the row history of %s cannot be copied by MariaDB older than 10.11: %s", t.name, physically)
		case t.byTransaction:
			return fmt.Errorf("the row history of %s is versioned by transaction ID, and cannot be copied: %s", t.name, physically)
		case t.engine == "MEMORY": // a server empties it at each start, and logs that as a write of its own at the first read
			return fmt.Errorf("a replica cannot keep the rows of a MEMORY table, and reading the table there stops replication: "+
				"run ALTER TABLE %s ENGINE=InnoDB on the primary", t.name)
		}
	}
	return nil
}

// checkViews finds a view that mariadb-dump can not describe, such as one whose table was dropped.
func (c session) checkViews(ctx context.Context) error {
	views, err := c.rows(ctx, "SELECT table_schema AS s, table_name AS t FROM information_schema.tables WHERE table_type='VIEW' AND "+usersSchemas)
	for _, view := range views {
		name := identifier(view["s"]) + "." + identifier(view["t"])
		_, err := c.rows(ctx, "SHOW FIELDS FROM "+name)
		switch {
		case errors.Is(err, &mysql.MySQLError{Number: 1370}): // ER_PROCACCESS_DENIED_ERROR
			return fmt.Errorf("the view %s calls a function; on the primary, GRANT EXECUTE ON *.* to the replication account: %w", name, err)
		case err != nil:
			return fmt.Errorf("repair or drop the view %s on the primary: %w", name, err)
		}
	}
	return err
}

// physically is the remedy for data that statements can not reproduce.
const physically = "put this node in standby, and restore a mariadb-backup of the primary here"

// load brings the primary's data into a new server, and compares each table with what was read.
func load(ctx context.Context, s settings, n Node) error {
	from, err := takeSnapshot(ctx, s, n)
	if err != nil {
		return err
	}
	defer from.close()
	definitions, triggers, err := s.definitions(ctx, n)
	if err != nil {
		return err
	}
	into, err := pin(ctx, "root", "", "unix", s.socket, copying+", foreign_key_checks=0, check_constraint_checks=0")
	if err != nil {
		return err
	}
	defer into.close()
	if err := errors.Join(into.noteOrigin(ctx, s, from.conn), into.provide(ctx, from.conn)); err != nil {
		return err
	}
	if err := s.feed(ctx, definitions); err != nil {
		return err
	}
	if err := into.prepareFor(ctx, from.tables); err != nil {
		return err
	}
	if err := from.copyRows(ctx, into); err != nil {
		return err
	}
	if err := s.feed(ctx, triggers); err != nil {
		return err
	}
	return into.exec(ctx, "SET GLOBAL gtid_slave_pos="+mysqlconn.Literal(from.position))
}

// provide gives a new server what the definitions of tables need, and a dump brings too late: engines
// that were loaded with INSTALL SONAME, and sequences of other schemas. The dump replaces these sequences.
func (c session) provide(ctx context.Context, from session) error {
	engines, err := from.rows(ctx, "SELECT name, dl FROM mysql.plugin WHERE name IN (SELECT CONVERT(engine USING utf8mb3) FROM information_schema.engines)")
	if err != nil {
		return err
	}
	for _, e := range engines {
		// An engine that is missing here matters only if a table has it, and sameTables names that.
		_ = c.exec(ctx, "INSTALL PLUGIN IF NOT EXISTS "+identifier(e["name"])+" SONAME "+mysqlconn.Literal(e["dl"]))
	}
	sequences, err := from.rows(ctx, "SELECT table_schema AS s, table_name AS t FROM information_schema.tables WHERE table_type='SEQUENCE' AND "+usersSchemas)
	if err != nil {
		return err
	}
	for _, q := range sequences {
		schema, err := from.row(ctx, "SHOW CREATE DATABASE IF NOT EXISTS "+identifier(q["s"]))
		if err != nil {
			return err
		}
		if err := c.exec(ctx, schema["Create Database"], "CREATE SEQUENCE "+identifier(q["s"])+"."+identifier(q["t"])); err != nil {
			return err
		}
	}
	return nil
}

// prepareFor makes a new server ready for the rows of these tables. They were listed before the
// snapshot and defined after it, so they are the snapshot's if both agree.
func (c session) prepareFor(ctx context.Context, tables []table) error {
	defined, err := c.tables(ctx)
	if err != nil {
		return err
	}
	if err := sameTables(tables, defined); err != nil {
		return err
	}
	for _, t := range tables {
		if t.engine == "ARCHIVE" { // it takes no key below its counter, which the dump has set to the primary's
			if err := c.exec(ctx, "ALTER TABLE "+t.name+" AUTO_INCREMENT=1, ALGORITHM=COPY"); err != nil {
				return err
			}
		}
	}
	if slices.ContainsFunc(tables, func(t table) bool { return t.versioned }) {
		return c.exec(ctx, "SET SESSION system_versioning_insert_history=ON")
	}
	return nil
}

// sameTables compares the primary's tables with those that were defined here. A server that
// lacks a table's engine creates the table with its default engine.
func sameTables(tables, defined []table) error {
	for i := range max(len(tables), len(defined)) {
		both := i < len(tables) && i < len(defined)
		if both && tables[i].name == defined[i].name && tables[i].engine != defined[i].engine {
			return fmt.Errorf("the table %s has the engine %s on the primary, but %s here: "+
				"load that engine with plugin_load_add in each node's configuration file", tables[i].name, tables[i].engine, defined[i].engine)
		}
		if !both || !reflect.DeepEqual(tables[i], defined[i]) {
			return errors.New("a table was created, altered or dropped when the copy began, or its storage engine is missing on this node")
		}
	}
	return nil
}

// definitions are the statements to run before the rows are loaded, and those to run afterwards.
// Accounts, routines and events are rows of the schema mysql.
func (s *settings) definitions(ctx context.Context, n Node) (before, after []byte, err error) {
	system, err := s.dump(ctx, n, "--events", "--skip-triggers", "--hex-blob", "--ignore-table=mysql.gtid_slave_pos", "--databases", "mysql")
	if err != nil {
		return nil, nil, err
	}
	tables, err := s.dump(ctx, n, "--all-databases", "--ignore-database=mysql", "--no-data", "--skip-triggers")
	if err != nil {
		return nil, nil, err
	}
	after, err = s.dump(ctx, n, "--all-databases", "--ignore-database=mysql", "--no-data", "--no-create-db", "--no-create-info", "--triggers")
	return append(system, tables...), after, err
}

func (s *settings) dump(ctx context.Context, n Node, what ...string) ([]byte, error) {
	return s.client(ctx, "mariadb-dump", nil, []string{"MYSQL_PWD=" + s.replPass},
		append([]string{"--host=" + n.Address, "--port=" + s.port, "--user=" + s.replUser, "--ssl", "--skip-ssl-verify-server-cert", "--single-transaction", largePackets}, what...))
}

// feed runs a dump on this node's server. Without its options, the client would remove comments and
// carriage returns from triggers.
func (s *settings) feed(ctx context.Context, dump []byte) error {
	_, err := s.client(ctx, "mariadb", dump, nil, s.asRoot("--comments", "--binary-mode", largePackets))
	return err
}

// largePackets is the option with which a program takes any row.
var largePackets = fmt.Sprint("--max-allowed-packet=", mysqlconn.MaxPacket)

// client runs one of MariaDB's client programs, and returns its output.
func (s *settings) client(ctx context.Context, name string, input []byte, env, options []string) ([]byte, error) {
	cmd := exec.CommandContext(ctx, s.program(name), append([]string{"--no-defaults"}, options...)...)
	var out, said bytes.Buffer
	cmd.Env, cmd.Stdin, cmd.Stdout, cmd.Stderr = append(env, "PATH=/usr/bin:/bin"), bytes.NewReader(input), &out, &said
	cmd.WaitDelay = 2 * time.Second // a stop waits for this call, and only then ends a child that keeps the output open
	how := program.Ordinary()
	how.Mark = s.family.Mark
	err := how.Launch(cmd)
	if err == nil {
		err = cmd.Wait()
	}
	if err != nil && said.Len() > 0 {
		err = errors.New(plain.LastLines(said.String(), 1))
	}
	return out.Bytes(), err
}
