package postgres

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/holdfast-ha/holdfast/internal/plain"
	"github.com/holdfast-ha/holdfast/internal/sleep"
)

// session is a connection to a server.
type session struct{ *pgconn.PgConn }

func (c session) close() {
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	_ = c.Close(ctx) // the server notices either way
}

// rows asks one question in the simple protocol, the only one that replication connections have.
func (c session) rows(ctx context.Context, question string) ([][]string, error) {
	results, err := c.Exec(ctx, question).ReadAll()
	if err != nil {
		return nil, err
	}
	var rows [][]string
	for _, r := range results {
		for _, row := range r.Rows {
			texts := make([]string, len(row))
			for i, v := range row {
				texts[i] = string(v)
			}
			rows = append(rows, texts)
		}
	}
	return rows, nil
}

// row is the only row of an answer, with at least n values.
func (c session) row(ctx context.Context, n int, question string) ([]string, error) {
	rows, err := c.rows(ctx, question)
	if err == nil && (len(rows) != 1 || len(rows[0]) < n) {
		err = fmt.Errorf("%q returned an unexpected result: %d rows", question, len(rows))
	}
	if err != nil {
		return nil, err
	}
	return rows[0], nil
}

// isolation is that of the agent's queries, whatever the server's default: a replica refuses serializable ones.
const isolation = "read committed"

// base is a connection's settings without what this program's environment and the files of
// its user say.
func base(host, port, user, more string) (*pgconn.Config, error) {
	return pgconn.ParseConfig("sslmode=prefer passfile=/dev/null database=postgres host=" + quoted(host) + " port=" + quoted(port) + " user=" + quoted(user) + more)
}

// verification is the part of a connection string that checks another node's certificate.
func (s *settings) verification() string {
	if s.replCA == "" {
		return ""
	}
	return " sslmode=verify-full sslrootcert=" + quoted(s.replCA)
}

// quoted is a value in a connection string.
func quoted(text string) string {
	return "'" + strings.NewReplacer(`\`, `\\`, `'`, `\'`).Replace(text) + "'"
}

// local connects to this node's server as its superuser, through its socket, where the
// server takes the system's user for the role ("peer").
func (s *settings) local(ctx context.Context, r *running) (session, error) {
	return s.localTo(ctx, r, "postgres")
}

func (s *settings) localTo(ctx context.Context, r *running, database string) (session, error) {
	if r.port == "" || r.socket == "" {
		return session{}, errors.New("the server has no socket yet")
	}
	o, err := ownerOf(s.user)
	if err != nil {
		return session{}, err
	}
	cfg, err := base(r.socket, r.port, s.user, " database="+quoted(database))
	if err != nil {
		return session{}, err
	}
	path := filepath.Join(r.socket, ".s.PGSQL."+r.port)
	cfg.DialFunc = func(ctx context.Context, _, _ string) (net.Conn, error) {
		for {
			conn, err := dialAs(o, path)
			if !errors.Is(err, syscall.EAGAIN) || sleep.For(ctx, 10*time.Millisecond) != nil {
				return conn, err
			}
		}
	}
	cfg.RuntimeParams = map[string]string{"application_name": "holdfast", "synchronous_commit": "local", "default_transaction_isolation": isolation}
	return open(ctx, cfg)
}

// noTimeouts lifts the limits that a server has for its clients: a promotion waits, and a checkpoint takes long.
// Not every version knows each of them.
const noTimeouts = "SELECT set_config(name, '0', false) FROM unnest(ARRAY['statement_timeout', 'idle_session_timeout', 'transaction_timeout']) name " +
	"WHERE current_setting(name, true) <> '0'"

// open begins a session for SQL.
func open(ctx context.Context, cfg *pgconn.Config) (session, error) {
	cfg.AfterConnect = func(ctx context.Context, c *pgconn.PgConn) error { return c.Exec(ctx, noTimeouts).Close() }
	c, err := pgconn.ConnectConfig(ctx, cfg)
	return session{c}, err
}

// dialAs connects to a socket as another user. The kernel notes the effective user of the
// thread that connects (SO_PEERCRED, unix(7)), so one thread takes that user's place for
// the moment. If it could not come back, it would end with its goroutine.
func dialAs(o owner, path string) (net.Conn, error) {
	type dialed struct {
		conn net.Conn
		err  error
	}
	done := make(chan dialed, 1)
	go func() {
		runtime.LockOSThread()
		restored := true
		if os.Geteuid() == 0 && o.UID != 0 {
			const keep = ^uintptr(0)
			egid := uintptr(os.Getegid())
			_, _, e1 := syscall.RawSyscall(syscall.SYS_SETRESGID, keep, uintptr(o.GID), keep)
			_, _, e2 := syscall.RawSyscall(syscall.SYS_SETRESUID, keep, uintptr(o.UID), keep)
			defer func() {
				_, _, e3 := syscall.RawSyscall(syscall.SYS_SETRESUID, keep, 0, keep)
				_, _, e4 := syscall.RawSyscall(syscall.SYS_SETRESGID, keep, egid, keep)
				if restored = e3 == 0 && e4 == 0; restored {
					runtime.UnlockOSThread()
				}
			}()
			if e1 != 0 || e2 != 0 {
				done <- dialed{err: fmt.Errorf("this program is not permitted to act as user %s", o.Name)}
				return
			}
		} else {
			defer runtime.UnlockOSThread()
		}
		conn, err := dialHere(path)
		done <- dialed{conn, err}
	}()
	d := <-done
	return d.conn, d.err
}

// dialHere connects in the calling thread. The queue of a hung server fills up, and a blocking connect
// would then outlast every timeout: this one fails with EAGAIN.
func dialHere(path string) (net.Conn, error) {
	fd, err := syscall.Socket(syscall.AF_UNIX, syscall.SOCK_STREAM|syscall.SOCK_CLOEXEC|syscall.SOCK_NONBLOCK, 0)
	if err != nil {
		return nil, err
	}
	if err := syscall.Connect(fd, &syscall.SockaddrUnix{Name: path}); err != nil {
		syscall.Close(fd)
		return nil, fmt.Errorf("connect to %s: %w", path, err)
	}
	f := os.NewFile(uintptr(fd), path)
	defer f.Close()
	return net.FileConn(f)
}

// peer is what another node's server says of itself.
type peer struct {
	system   string
	timeline uint64
	end      position
	replica  bool
}

// remote connects to another node's server as a replica does.
func (s *settings) remote(ctx context.Context, address, port string) (session, error) {
	cfg, err := base(address, port, s.replUser, s.verification())
	if err != nil {
		return session{}, err
	}
	cfg.Password, cfg.Database = s.replPass, ""
	cfg.RuntimeParams = map[string]string{"replication": "true", "application_name": "holdfast"}
	c, err := pgconn.ConnectConfig(ctx, cfg)
	return session{c}, err
}

// identify asks a server for its identity (IDENTIFY_SYSTEM, and the parameter
// in_hot_standby or, in version 13, transaction_read_only).
func (c session) identify(ctx context.Context) (peer, error) {
	row, err := c.row(ctx, 3, "IDENTIFY_SYSTEM")
	if err != nil {
		return peer{}, err
	}
	timeline, err1 := strconv.ParseUint(row[1], 10, 32)
	end, err2 := parsePosition(row[2])
	if err := errors.Join(err1, err2); err != nil {
		return peer{}, err
	}
	p := peer{system: row[0], timeline: timeline, end: end}
	state := c.ParameterStatus("in_hot_standby")
	if state == "" {
		if row, err = c.row(ctx, 1, "SHOW transaction_read_only"); err != nil {
			return peer{}, err
		}
		state = row[0]
	}
	p.replica = state == "on"
	return p, nil
}

// ask is identify on a connection of its own. It waits for at most 3 s.
func (s *settings) ask(ctx context.Context, address, port string) (peer, error) {
	ctx, cancel := context.WithTimeout(ctx, 3*time.Second)
	defer cancel()
	c, err := s.remote(ctx, address, port)
	if err != nil {
		return peer{}, err
	}
	defer c.close()
	return c.identify(ctx)
}

// inWords is why a connection failed: what the server said, or the last cause. The library's own
// text repeats the whole connection string, once for each way it has tried.
func inWords(err error) string {
	if e, ok := errors.AsType[*pgconn.PgError](err); ok {
		return e.Message
	}
	for next := errors.Unwrap(err); next != nil; next = errors.Unwrap(err) {
		err = next
	}
	return plain.LastLines(err.Error(), 1)
}
