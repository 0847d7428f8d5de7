package mariadb

import (
	"context"
	"errors"
	"fmt"
	"net"
	"time"

	"github.com/go-sql-driver/mysql"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/internal/replicated"
	"github.com/holdfast-ha/holdfast/internal/plain"
	"github.com/holdfast-ha/holdfast/internal/proc"
)

// The agent logs in as root at the socket, without a password. An operator who gives root a password
// removes that login, on every node. Such a server is alive and keeps its role, but can not be promoted.

// loginEvery is how long background work waits before it repeats a login that was refused.
const loginEvery = 5 * time.Second

// socketLogin lets root in at the socket, and with a password, too.
const socketLogin = "ALTER USER root@localhost IDENTIFIED VIA unix_socket OR mysql_native_password USING PASSWORD('…')"

// local connects to the server that this agent has started, as its administrator: packages since
// 10.4 let the system's root be the database's root at the socket.
func (a *Agent) local(ctx context.Context, s settings) (session, error) {
	c, err := a.connectOwn(ctx, s, "root", "", "unix", s.socket)
	if h := a.holds.Of(s.name); rootRefused(err) {
		h.refusedAt.Store(new(time.Now()))
	} else if err == nil {
		h.refusedAt.Store(nil)
	}
	return c, err
}

// connectOwn connects to the server that this agent has started. Another one may answer at the address.
func (a *Agent) connectOwn(ctx context.Context, s settings, user, password, network, address string) (session, error) {
	c, err := connect(ctx, user, password, network, address)
	if err != nil {
		return c, err
	}
	pid, _ := a.look(s) // without one no pid file is right
	own, _ := option(proc.Arguments(pid), "pid-file")
	its, err := c.row(ctx, "SELECT @@GLOBAL.pid_file AS file, @@GLOBAL.relay_log AS relay")
	if err == nil && (its["file"] != own || its["relay"] != relayLog) {
		err = fmt.Errorf("the server at %s was started outside the cluster, with the pid file %s", address, its["file"])
	}
	if err != nil {
		c.close()
		return session{}, err
	}
	return c, nil
}

// asRoot are the options with which one of MariaDB's programs logs in likewise, and then more.
func (s *settings) asRoot(more ...string) []string {
	return append([]string{"--socket=" + s.socket, "--user=root", "--skip-ssl"}, more...)
}

// rootRefused says whether a server has refused root, or asked for a login that the agent does not have.
func rootRefused(err error) bool {
	return refused(err) || errors.Is(err, mysql.ErrUnknownPlugin) || errors.Is(err, mysql.ErrCleartextPassword) || errors.Is(err, mysql.ErrOldPassword)
}

// lockedOut says whether root's last login was refused.
func (h *hold) lockedOut() bool { return h.refusedAt.Load() != nil }

// justRefused says whether it is too early for background work to try root's login again.
func (h *hold) justRefused() bool {
	at := h.refusedAt.Load()
	return at != nil && time.Since(*at) < loginEvery
}

// replicaWithoutRoot asks the server for its role without a new login of root: on the watch's
// connection, which outlives a change of the account, or else as the replication's user.
func (a *Agent) replicaWithoutRoot(ctx context.Context, op operation) (bool, error) {
	if c := op.hold.watching.Load(); c != nil {
		if replica, err := c.replica(ctx); err == nil {
			return replica, nil
		}
	}
	network, address := "unix", op.s.socket
	if a.cfg.Cluster != nil {
		if n, known := replicated.Find(a.cfg.Cluster, op.Node); known { // the account may be one for the nodes' network only
			network, address = "tcp", net.JoinHostPort(n.Address, op.s.port)
		}
	}
	c, err := a.connectOwn(ctx, op.s, op.s.replUser, op.s.replPass, network, address)
	if err != nil {
		return false, err
	}
	defer c.close()
	return c.replica(ctx)
}

// withoutRoot is a monitor's answer for a server that has refused root. It is a failure only if
// the server does not tell its role either.
func (a *Agent) withoutRoot(ctx context.Context, op operation, refusal error) error {
	replica, err := a.replicaWithoutRoot(ctx, op)
	switch {
	case err != nil:
		return roleUnknown(op.s, refusal, err)
	case replica:
		return replicated.Says(agents.Degraded, "%s", rootRemedy(refusal, true))
	}
	return replicated.Says(agents.DegradedMaster, "%s", rootRemedy(refusal, false))
}

// crowded says whether a server has no connection left.
func crowded(err error) bool {
	return errors.Is(err, &mysql.MySQLError{Number: 1040}) || errors.Is(err, &mysql.MySQLError{Number: 1203}) // ER_CON_COUNT_ERROR, ER_TOO_MANY_USER_CONNECTIONS
}

// whileCrowded is a monitor's answer for such a server. It serves its clients, and a failover would
// only take them to the next one.
func (a *Agent) whileCrowded(ctx context.Context, op operation, refusal error) error {
	replica, err := a.replicaWithoutRoot(ctx, op)
	if err != nil {
		return fmt.Errorf("the server accepts no connections, and its role is not known: %s", inWords(refusal))
	}
	why := fmt.Sprintf("the server accepts no more connections (%s): close some, or raise max_connections", inWords(refusal))
	if replica {
		return replicated.Says(agents.Degraded, "%s", why)
	}
	return a.instance(op).Stalled(ctx, why)
}

// roleUnknown is the failure of a server that lets neither root nor the replication's user in.
func roleUnknown(s settings, root, replication error) error {
	return fmt.Errorf("%s; the server's role is not known, because %s cannot query it either: %s", rootRemedy(root, true), s.replUser, inWords(replication))
}

// rootRemedy says why root was refused, and what to run. The statement stays out of the binary log:
// a replica would diverge by it, and a primary might wait for a replica that can not connect yet.
func rootRemedy(refusal error, replica bool) string {
	statement := socketLogin
	if e, ok := errors.AsType[*mysql.MySQLError](refusal); ok && e.Number == 4151 { // ER_ACCOUNT_HAS_BEEN_LOCKED
		statement = "ALTER USER root@localhost ACCOUNT UNLOCK"
	}
	effect := "no failover is possible"
	if replica {
		effect = "this server cannot be promoted"
	}
	return fmt.Sprintf("root cannot log in through the socket without a password (%s), so %s; run on this node: SET sql_log_bin=0; %s", plain.LastLines(refusal.Error(), 1), effect, statement)
}
