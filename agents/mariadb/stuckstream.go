package mariadb

import (
	"context"
	"net"
	"slices"
	"time"

	"github.com/go-sql-driver/mysql"

	"github.com/holdfast-ha/holdfast/internal/sleep"
)

// If a primary refuses its only semi-synchronous replica just after the stream has begun, the stream may end before the
// thread that reads confirmations has noticed it. The stream then waits for that thread forever (seen with 10.11.19).
// The replica never receives the refusal, and its later connections wait for the old stream. Another replica's stream
// wakes the thread. Turning semi-synchronous replication off would do so too, but would release unconfirmed commits.

// dumpRequest is the packet COM_BINLOG_DUMP for position 4 of the oldest binary log, from the highest server ID.
// The server takes the requested position as confirmed, so it must not be a later one.
const dumpRequest = "\x0b\x00\x00\x00" + "\x12" + "\x04\x00\x00\x00" + "\x00\x00" + "\xff\xff\xff\xff"

// hasStuckStream reports whether a stream to a replica has ended, but has not left the server.
func (c session) hasStuckStream(ctx context.Context) bool {
	return c.hasThread(ctx, "State", "Waiting to finalize termination") // the command is "Killed" once the replica has reconnected
}

func (c session) hasThread(ctx context.Context, column, value string) bool {
	all, _ := c.rows(ctx, "SHOW PROCESSLIST") // the next survey asks again
	return slices.ContainsFunc(all, func(thread map[string]string) bool { return thread[column] == value })
}

// freeStuckStream connects as a replica that confirms nothing, until a stuck stream has left.
func (c session) freeStuckStream(ctx context.Context, op operation) error {
	if now, err := c.semiSync(ctx); err != nil || now["clients"] != "0" || !c.hasStuckStream(ctx) {
		return err
	}
	op.log.Info("a finished replication stream is stuck in the server; releasing it")
	var socket net.Conn // the driver logs in, but cannot request a stream
	cfg := mysql.NewConfig()
	cfg.User, cfg.Net, cfg.Addr, cfg.Logger = "root", "unix", op.s.socket, &mysql.NopLogger{}
	cfg.DialFunc = func(ctx context.Context, network, address string) (_ net.Conn, err error) {
		socket, err = new(net.Dialer).DialContext(ctx, network, address)
		return socket, err
	}
	cfg.Params = map[string]string{
		"@rpl_semi_sync_slave": "1", "@mariadb_slave_capability": "4", "@master_binlog_checksum": "@@GLOBAL.binlog_checksum",
		"@master_heartbeat_period": "50000000", // in ns; a failed heartbeat ends this stream
	}
	connector, err := mysql.NewConnector(cfg)
	if err != nil {
		return err
	}
	conn, err := connector.Connect(ctx)
	if err != nil {
		return err
	}
	defer conn.Close()
	_, err = socket.Write([]byte(dumpRequest))
	for err == nil && c.hasStuckStream(ctx) {
		err = sleep.For(ctx, 10*time.Millisecond)
	}
	return err
}
