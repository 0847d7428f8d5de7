package mysql

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"github.com/holdfast-ha/holdfast/agents/internal/mysqlconn"
	"github.com/holdfast-ha/holdfast/agents/internal/replicated"
	"github.com/holdfast-ha/holdfast/agents/internal/replicated/engine"
	"github.com/holdfast-ha/holdfast/internal/proc"
	"github.com/holdfast-ha/holdfast/internal/sleep"
)

// Copy clones another server into a new database. The old data stays in a hidden directory until that has succeeded.
func (d Dialect) Copy(ctx context.Context, s engine.Settings, address string, keep func() error) error {
	in, err := inspect(ctx, s)
	if err != nil {
		return err
	}
	for _, name := range []string{"innodb-data-home-dir", "innodb-log-group-home-dir", "innodb-undo-directory", "innodb-directories"} {
		if dir := in.options[name]; filepath.IsAbs(dir) && filepath.Clean(dir) != s.Data {
			return fmt.Errorf("%s is outside the data directory, so the agent cannot preserve the old data while cloning: run CLONE INSTANCE manually, and delete the files holdfast.*", name)
		}
	}
	if why := replicated.NoRoomForTwo(s.Data, logFiles); why != "" {
		return errors.New(why)
	}
	in.command = in.lenient
	delete(in.options, "init-file") // its statements expect the old data
	return replicated.Replace(s.Data, dictionary, s.Owner, func() error {
		family := proc.Family{Mark: s.Owner.Mark}
		defer func() { _ = family.Kill(context.WithoutCancel(ctx)) }() // fails only when its context expires
		if err := in.initialize(ctx, s); err != nil {
			return err
		}
		if err := keepLocalFiles(s.Data); err != nil {
			return err
		}
		// The second start moves the cloned files into place.
		for _, work := range []func(*conn, context.Context, string) error{(*conn).clone, (*conn).verifyClone} {
			cmd, err := in.server(s)
			if err != nil {
				return err
			}
			c, err := engine.Launch(ctx, d, s, cmd)
			if err != nil {
				return err
			}
			err = work(c.(*conn), ctx, address)
			c.Close()
			if err := errors.Join(err, family.End(ctx, syscall.SIGTERM, time.Minute)); err != nil {
				return err
			}
		}
		return keep()
	})
}

const logFiles = "*.[0-9][0-9][0-9][0-9][0-9][0-9]*"

// keepLocalFiles links certificates, persisted settings and the administrator's files into the new database.
func keepLocalFiles(data string) error {
	old := filepath.Join(data, replicated.OldFolder)
	entries, err := os.ReadDir(old)
	for _, e := range entries {
		if path := filepath.Join(data, e.Name()); e.Type().IsRegular() &&
			!replicated.Named(path, logFiles, "*.index", "*.ib[du]", "ib*", "#*", "undo_*", "auto.cnf", "*.pid", "*.lock", "holdfast.*", "mysql_upgrade_*") {
			err = errors.Join(err, replicated.RemoveIfThere(path), os.Link(filepath.Join(old, e.Name()), path))
		}
	}
	return err
}

func (c *conn) clone(ctx context.Context, address string) (err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	port := c.s.Port
	if strings.Contains(address, ":") {
		if address, port, err = relay(ctx, net.JoinHostPort(address, port)); err != nil {
			return err
		}
	}
	statement := fmt.Sprintf("CLONE INSTANCE FROM %s@%s:%s IDENTIFIED BY '%s'", remoteUser, mysqlconn.Literal(address), port, accountPassword(c.s.Password))
	err = c.exec(ctx, "SET GLOBAL super_read_only=OFF", "SET GLOBAL clone_valid_donor_list="+mysqlconn.Literal(address+":"+port), statement)
	for n := 0; n < 30 && code(err) == errDonor && sleep.For(ctx, time.Second) == nil; n++ { // a donor serves one clone at a time
		err = c.exec(ctx, statement)
	}
	if code(err) == errNoSupervisor { // the clone is complete, and the server cannot restart itself
		return nil
	}
	return err
}

// verifyClone also refuses tables of other engines than InnoDB, which a clone leaves empty.
func (c *conn) verifyClone(ctx context.Context, _ string) error {
	row, err := c.row(ctx, `SELECT state, error_message AS message, (SELECT MIN(CONCAT(table_schema, '.', table_name)) FROM information_schema.tables
		WHERE engine NOT IN ('InnoDB', 'MEMORY', 'BLACKHOLE', 'FEDERATED') AND table_schema NOT IN `+systemSchemas+`) AS other FROM performance_schema.clone_status`)
	switch {
	case err != nil:
		return err
	case row["state"] != "Completed":
		return fmt.Errorf("the clone is incomplete: %s", row["message"])
	case row["other"] != "":
		return fmt.Errorf("MySQL clones only InnoDB tables: run ALTER TABLE %s ENGINE=InnoDB on the primary", row["other"])
	}
	c.keepMaintenanceLogin(ctx)
	return nil
}
