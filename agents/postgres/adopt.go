package postgres

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/holdfast-ha/holdfast/internal/proc"
	"github.com/holdfast-ha/holdfast/internal/sleep"
)

// A server cannot change its config_file without a restart. Servers that already replicate are therefore adopted in
// place: their own configuration includes a copy of the agent's settings, which exists until the server is stopped.

// governingConfig is an SQL expression that equals [Agent.ownConfig] if the server obeys the agent.
const governingConfig = "coalesce(nullif(current_setting('holdfast.config', true), ''), current_setting('config_file'))"

const adoptedSuffix = ".adopted"

func (a *Agent) adoptedConfig(s settings) string { return a.ownConfig(s) + adoptedSuffix }

// adoptable reports whether a server was started outside the cluster, and replicates. A primary also requires that the
// cluster has had none, or has shut its last one down.
func (a *Agent) adoptable(ctx context.Context, op operation, c session) (yes, primary bool) {
	row, err := c.row(ctx, 3, "SELECT "+governingConfig+", pg_is_in_recovery(), EXISTS (SELECT FROM pg_stat_wal_receiver) OR "+
		"EXISTS (SELECT FROM pg_stat_replication WHERE pid NOT IN (SELECT coalesce(active_pid, 0) FROM pg_replication_slots WHERE slot_type = 'logical'))")
	if err != nil || row[0] == a.ownConfig(op.s) || row[2] != "t" || a.cfg.Cluster == nil || a.sealed(op) != "" {
		return false, false
	}
	rec, err := a.record(op.s)
	primary = row[1] == "f"
	return err == nil && !rec.standby && (!primary || rec.Primary == "" || rec.End != ""), primary
}

// obstacle is the reason why an adoptable server would have to be restarted, or nil.
func (a *Agent) obstacle(ctx context.Context, op operation, c session, primary bool) error {
	row, err := c.row(ctx, 2, "SELECT current_setting('config_file'), (SELECT rolsuper FROM pg_roles WHERE rolname = E"+literal(op.s.replUser)+")")
	rec, _ := a.record(op.s) // adoptable has read it
	first := cmp.Or(rec.Primary, a.instance(op).Chosen(op.s.first))
	switch manager := otherManager(); {
	case err != nil:
		return err
	case manager != "":
		return fmt.Errorf("%s is running: pause it, and then stop it on every node", manager)
	case row[0] != op.s.configFile():
		return fmt.Errorf("the server reads %s: set the parameter config to that file", row[0])
	case !primary:
		return nil
	case first != "" && first != op.Node:
		return fmt.Errorf("this server is the primary, but the cluster's last or first primary is %s: switch the servers over to that node", first)
	case row[1] == "f":
		return fmt.Errorf("the agent needs a superuser: run ALTER ROLE %s SUPERUSER", op.s.replUser)
	case row[1] == "" && !op.s.makesUser:
		return fmt.Errorf("there is no role %s: set the parameter replication-user", op.s.replUser)
	}
	for _, n := range a.cfg.Cluster.Nodes() {
		brief, cancel := context.WithTimeout(ctx, time.Second)
		p, err := op.s.ask(brief, n.Address, a.port(op.s))
		cancel()
		if refusal, ok := errors.AsType[*pgconn.PgError](err); ok && refusal.Code == "28P01" && row[1] != "" {
			return fmt.Errorf("the role %s has another password: store that password with 'crm secret set'", op.s.replUser)
		} else if err == nil && !p.replica && n.Name != op.Node {
			return fmt.Errorf("the server on %s is also a primary", n.Name)
		}
	}
	return nil
}

// otherManager names a running program that would promote and reconfigure the servers too, or is "".
func otherManager() string {
	all, _ := proc.All() // without /proc, no server is found either
	for _, p := range all {
		args := proc.Arguments(p.PID)
		for i, arg := range args[:min(2, len(args))] {
			interpreted := i == 0 || strings.HasPrefix(filepath.Base(args[0]), "python")
			if name := filepath.Base(arg); interpreted && slices.Contains([]string{"patroni", "repmgrd"}, name) && proc.SameNamespace(p.PID) {
				return name
			}
		}
	}
	return ""
}

// checkAdoption returns the [Agent.obstacle] of a running server.
func (a *Agent) checkAdoption(ctx context.Context, op operation, r *running) error {
	ctx, cancel := context.WithTimeout(ctx, op.Timeout/2)
	defer cancel()
	c, err := op.s.local(ctx, r)
	if err != nil { // the monitor reports that
		return nil
	}
	defer c.close()
	if yes, primary := a.adoptable(ctx, op, c); yes {
		return a.obstacle(ctx, op, c, primary)
	}
	return nil
}

// adopt brings an adoptable server under the agent's orders. The primary goes first, and a replica keeps its present
// source until the record names the primary.
func (a *Agent) adopt(ctx context.Context, op operation, c session, r *running, primary bool) error {
	ctx, cancel := context.WithTimeout(ctx, op.Timeout/2)
	defer cancel()
	if err := a.obstacle(ctx, op, c, primary); err != nil {
		return err
	}
	at, err := op.s.control(ctx)
	if err != nil {
		return err
	}
	op.hold.system.Store(&at.system)
	follow := ""
	for !primary && follow == "" {
		if follow = a.leader(ctx, op, false); follow == "" && sleep.For(ctx, 20*time.Millisecond) != nil {
			return errors.New("there is no primary that it can follow")
		}
	}
	op.hold.mu.Lock()
	defer op.hold.mu.Unlock()
	if err := a.includeOrders(ctx, op, op.replicaOrders(follow)); err != nil {
		return err
	}
	if err := syscall.Kill(r.pid, syscall.SIGHUP); err != nil {
		return err
	}
	for {
		if row, err := c.row(ctx, 1, "SELECT "+governingConfig); err != nil {
			return errors.Join(errors.New("it has not reloaded its configuration"), err)
		} else if row[0] == a.ownConfig(op.s) {
			break
		}
		_ = sleep.For(ctx, 2*time.Millisecond) // the query reports the end of the time
	}
	op.log.Info("adopted the running server", "primary", primary)
	if primary {
		return a.settle(ctx, op, c, r)
	}
	return a.apply(ctx, op)
}

// includeOrders makes the server's own configuration end with the agent's settings.
func (a *Agent) includeOrders(ctx context.Context, op operation, first orders) error {
	o, err := ownerOf(op.s.user)
	if err != nil {
		return err
	}
	line := "include_if_exists " + literal(a.adoptedConfig(op.s)) + " # Holdfast has adopted this server"
	if _, err := o.Tell(ctx, "sh", "-c", `printf '\n%s\n' "$0" >>"$1"`, line, op.s.configFile()); err != nil { // that user can replace the file by a link
		return err
	}
	if _, err := a.writeRunFile(op.s, a.adoptedConfig(op.s), ""); err != nil {
		return err
	}
	if _, err := a.order(op.s, first); err != nil {
		return err
	}
	return dropOverrides(op, o)
}

// writeConfig replaces the agent's settings, also for an adopted server, and reports whether they have changed.
func (a *Agent) writeConfig(s settings, text string) (bool, error) {
	changed, err := a.writeRunFile(s, a.ownConfig(s), text)
	if err != nil || !isFile(a.adoptedConfig(s)) {
		return changed, err
	}
	_, overriding, _ := strings.Cut(text, s.include())
	if s.setting("wal_keep_size") == "" {
		overriding += keepWAL
	}
	return a.writeRunFile(s, a.adoptedConfig(s), overriding+"holdfast.config = "+literal(a.ownConfig(s))+"\n")
}
