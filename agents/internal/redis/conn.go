package redis

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net"
	"net/url"
	"strconv"
	"strings"

	redigo "github.com/gomodule/redigo/redis"

	"github.com/holdfast-ha/holdfast/agents/internal/replicated"
	"github.com/holdfast-ha/holdfast/agents/internal/replicated/engine"
)

// readOnly is the value of min-replicas-to-write on every server but the primary.
const readOnly = "1000000"

// tally precedes each CONFIG SET of an agent. No application calls this harmless command, so the server's statistics
// show how often others have changed its configuration.
const tally = "LOLWUT"

type conn struct {
	server redigo.Conn
	s      engine.Settings
}

// Dial uses TLS if the replicas do.
func (Dialect) Dial(ctx context.Context, s engine.Settings, address string) (engine.Conn, error) {
	var options []redigo.DialOption
	if port := s.Login["tls-port"]; port != "" {
		config, err := clientTLS(s.Login)
		if err != nil {
			return nil, err
		}
		s.Port, options = port, append(options, redigo.DialUseTLS(true), redigo.DialTLSConfig(config))
	}
	server, err := redigo.DialContext(ctx, "tcp", net.JoinHostPort(cmp.Or(address, s.Address), s.Port), options...)
	if err != nil {
		return nil, err
	}
	c := &conn{server, s}
	if _, err := c.do(ctx, "AUTH", cmp.Or(s.Login[loginUser], "default"), s.Password); err != nil {
		c.Close()
		return nil, err
	}
	return c, nil
}

func (c *conn) Close() { _ = c.server.Close() }

// do runs the words of a command, followed by args. The first word of an error reply is its code.
func (c *conn) do(ctx context.Context, command string, args ...any) (any, error) {
	if err := cmp.Or(ctx.Err(), c.server.Err()); err != nil {
		return nil, err
	}
	words := strings.Fields(command)
	// redigo.DoContext would return while its goroutine still uses the connection's buffers.
	stop := context.AfterFunc(ctx, c.Close)
	args = redigo.Args{}.AddFlat(words[1:]).Add(args...)
	name := cmp.Or(c.s.Login[words[0]], words[0])
	tallied := strings.HasPrefix(command, "CONFIG SET")
	reply, err := c.exchange(tallied, name, args)
	if unknown, _ := errors.AsType[redigo.Error](err); name != words[0] && strings.HasPrefix(string(unknown), "ERR unknown command") {
		reply, err = c.server.Do(words[0], args...) // the server has not restarted since the command was renamed
	}
	if !stop() {
		c.Close()
		return nil, ctx.Err()
	}
	if alert, ok := errors.AsType[*net.OpError](err); ok && alert.Op == "remote error" { // of TLS
		err = refusal{err}
	}
	if answer, ok := errors.AsType[redigo.Error](err); ok {
		switch code, _, _ := strings.Cut(string(answer), " "); {
		case code == "WRONGPASS":
			err = engine.ErrPassword
		case code == "DENIED" || code == "NOPERM":
			err = refusal{err}
		case code == "BUSY":
			err = fmt.Errorf("%w: %v", engine.ErrScript, answer)
		case command == "AUTH": // maxclients has no code
			err = fmt.Errorf("%w: %v", engine.ErrCrowded, answer)
		case code == "LOADING":
			err = fmt.Errorf("%w: %v", engine.ErrBusy, answer)
		}
	}
	return reply, err
}

// exchange sends a tally in one packet with its command. A cancellation between them would hide a client's change.
func (c *conn) exchange(tallied bool, name string, args []any) (any, error) {
	if !tallied {
		return c.server.Do(name, args...)
	}
	if err := cmp.Or(c.server.Send(cmp.Or(c.s.Login[tally], tally), "VERSION", 1), c.server.Send(name, args...), c.server.Flush()); err != nil {
		return nil, err
	}
	_, _ = c.server.Receive() // without the tally, the replica's data is only kept more often
	return c.server.Receive()
}

func (c *conn) run(ctx context.Context, commands ...string) error {
	for _, command := range commands {
		if _, err := c.do(ctx, command); err != nil {
			return fmt.Errorf("%s: %w", command, err)
		}
	}
	return nil
}

func (c *conn) info(ctx context.Context) (map[string]string, error) {
	text, err := redigo.String(c.do(ctx, "INFO all"))
	fields := map[string]string{}
	for line := range strings.Lines(text) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), ":")
		fields[name] = value
	}
	if fields["loading"] == "1" {
		err = fmt.Errorf("%w loading its data", engine.ErrBusy)
	}
	return fields, err
}

// number reads a field of INFO. A missing field is 0.
func number(text string) int {
	n, _ := strconv.Atoi(text)
	return n
}

func (c *conn) State(ctx context.Context) (engine.State, error) {
	rules, err := redigo.Strings(c.do(ctx, "ACL LIST"))
	if err != nil {
		return engine.State{}, err
	}
	f, err := c.info(ctx)
	config := map[string]string{"replica-priority": f["slave_priority"]}
	if err == nil && f["role"] == "master" { // on a replica, Redis 6 would count this as a change of the configuration
		config, err = redigo.StringMap(c.do(ctx, "CONFIG GET *replica*"))
	}
	at := strings.Join([]string{f["master_replid"], f["master_repl_offset"], f["master_replid2"], f["second_repl_offset"]}, " ")
	s := engine.State{
		ID: "run_id " + f["run_id"], Writable: f["role"] == "master" && config["min-replicas-to-write"] != readOnly,
		Received: at, Applied: at, Priority: number(config["replica-priority"]), Status: f,
		Linked:   f["master_link_status"] == "up" && number(f["master_last_io_seconds_ago"]) <= 3,
		Progress: announced(rules), Unlocked: f["slave_read_only"] == "0", Hidden: f["replica_announced"] == "0",
		Rewriting: f["aof_rewrite_in_progress"] != "0" || f["aof_rewrite_scheduled"] != "0",
	}
	s.Users, _ = userNames(rules)
	if f["master_port"] != "0" {
		s.Source, s.LinkError = f["master_host"], "the replication link is down; see the server's log"
	}
	if f["master_sync_in_progress"] == "1" {
		s.LinkError = "a full copy is in progress"
	}
	for n := range number(f["connected_slaves"]) {
		replica, _ := url.ParseQuery(strings.ReplaceAll(f[fmt.Sprint("slave", n)], ",", "&"))
		if replica.Get("state") == "online" && number(replica.Get("lag")) <= 3 {
			s.Replicas++
		}
	}
	s.Waits = s.Replicas > 0 // it is the clients that wait, with WAIT
	return s, err
}

func calls(s engine.State, command string) (n int) {
	_, _ = fmt.Sscanf(s.Status["cmdstat_"+command], "calls=%d", &n) // a command without calls is not listed
	return n
}

// OnlyReplicated allows for the commands of the stream that are not stored: PING, the requests of WAIT, and trial commits.
func (Dialect) OnlyReplicated(before, after engine.State) bool {
	const ping, getAck, trial = 14, 37, 44 // bytes; every write is longer than a PING
	unstored := func(s engine.State) int {
		return number(s.Status["slave_repl_offset"]) - getAck*calls(s, "replconf") - trial*calls(s, "publish") -
			number(s.Status["aof_current_size"]) - number(s.Status["aof_buffer_length"])
	}
	more := unstored(after) - unstored(before)
	return before.ID == after.ID && more >= 0 && more%ping == 0
}

// Reconfigured counts the calls of CONFIG SET that no agent has made. Redis 6 has one count for all subcommands.
func (Dialect) Reconfigured(s engine.State) *int {
	if s.Status["role"] == "master" {
		return nil
	}
	return new(calls(s, "config") + calls(s, "config|set") - calls(s, "lolwut"))
}

func (c *conn) Enforce(ctx context.Context, own engine.State) error {
	if own.Unlocked || !own.Writable && own.Status["role"] == "master" { // locking a replica that was unlocked after its state was read would hide that it took writes
		return c.run(ctx, "CONFIG SET min-replicas-to-write "+readOnly, "CONFIG SET replica-read-only yes")
	} else if !own.Writable {
		return c.run(ctx, "CONFIG SET min-replicas-to-write "+readOnly)
	}
	return c.run(ctx, "CONFIG SET appendonly yes", "CONFIG SET min-replicas-to-write "+c.minReplicas())
}

func (c *conn) minReplicas() string {
	if c.s.Replication == replicated.Strict {
		return "1"
	}
	return "0"
}

// TryWrite replaces a key that does not exist. The server checks that like any write, and then does nothing.
func (c *conn) TryWrite(ctx context.Context) (local bool, refusal error) {
	_, err := c.do(ctx, "SET", "holdfast:"+rand.Text(), "", "XX")
	reply, _ := errors.AsType[redigo.Error](err)
	code, _, _ := strings.Cut(string(reply), " ")
	if code == "NOREPLICAS" || errors.Is(err, engine.ErrBusy) { // both count only if they last
		return false, nil
	}
	return code == "MISCONF", err // it cannot save its data
}

// Commit publishes a message, which is replicated but not stored. A key would change the files that the gate compares.
func (c *conn) Commit(ctx context.Context, _ engine.State) error {
	_, err := c.do(ctx, "PUBLISH holdfast:trial", "")
	if _, refused := errors.AsType[redigo.Error](err); refused || errors.Is(err, engine.ErrPassword) { // an administrator may have disabled the command
		return nil
	}
	return err
}

// KillScript also ends a function, which Redis 7 has added.
func (c *conn) KillScript(ctx context.Context) error {
	err := c.run(ctx, "SCRIPT KILL")
	if errors.Is(err, engine.ErrScript) {
		err = c.run(ctx, "FUNCTION KILL")
	}
	return err
}

func (c *conn) Empty(ctx context.Context) (bool, error) {
	text, err := redigo.String(c.do(ctx, "INFO keyspace"))
	return !strings.Contains(text, "keys="), err
}

// Prepare returns when the append-only file is complete. After a full copy, the file has the old data until then.
// It also deletes the agent's users, which ACL SAVE may have carried over from an earlier process.
func (c *conn) Prepare(ctx context.Context) error {
	if _, err := c.info(ctx); err != nil {
		return err
	}
	rules, err := redigo.Strings(c.do(ctx, "ACL LIST"))
	if _, stale := userNames(rules); len(stale) > 0 {
		err = c.run(ctx, "ACL DELUSER "+strings.Join(stale, " "))
	}
	if err := cmp.Or(err, c.run(ctx, "CONFIG SET appendonly yes")); err != nil {
		return err
	}
	return engine.Await(ctx, c, func(s engine.State) bool { return !s.Rewriting })
}

// Follow replicates as a user that exists only in the memory of the source. A replica reconnects by itself, and would
// otherwise copy whichever data the next process at that address has loaded.
// The user may not send SYNC: a replica falls back to it after an error such as BUSY, and then has no position and confirms nothing.
func (c *conn) Follow(ctx context.Context, address, password string) error {
	s, user := c.s, replicaUser+c.s.Node
	s.Password = password
	limited, cancel := context.WithTimeout(ctx, replicated.ReachWithin)
	defer cancel()
	source, err := Dialect{}.Dial(limited, s, address)
	if err != nil {
		return err
	}
	defer source.Close()
	if _, err := source.(*conn).do(limited, "ACL SETUSER "+user+" resetpass on +ping +replconf +psync -sync", hashOf(password)); err != nil {
		return err
	}
	if _, err := c.do(ctx, "CONFIG SET masterauth", password); err != nil {
		return err
	}
	return c.run(ctx, "CONFIG SET masteruser "+user, "CONFIG SET min-replicas-to-write "+readOnly, "REPLICAOF "+address+" "+c.s.Port)
}

func (c *conn) Detach(ctx context.Context) error { return c.run(ctx, "REPLICAOF 127.0.0.1 0") }

func (c *conn) Offer(ctx context.Context) error {
	return c.run(ctx, "CONFIG SET min-replicas-to-write "+readOnly, "REPLICAOF NO ONE")
}

func (c *conn) Promote(ctx context.Context) error {
	return c.run(ctx, "REPLICAOF NO ONE", "CONFIG SET min-replicas-to-write "+c.minReplicas())
}

// Demote pauses writes, which also stops expiry and eviction. The pause outlasts any demotion.
func (c *conn) Demote(ctx context.Context, drain func()) error {
	if err := c.run(ctx, "CLIENT PAUSE 60000 WRITE", "CONFIG SET min-replicas-to-write "+readOnly); err != nil {
		return err
	}
	drain()
	return c.run(ctx, "REPLICAOF 127.0.0.1 0", "CLIENT KILL TYPE normal", "CLIENT KILL TYPE pubsub", "CLIENT UNPAUSE")
}

// Wait has nothing to set: each client decides whether it waits.
func (*conn) Wait(context.Context, bool) error { return nil }

// Lag has no time, because Redis does not measure one.
func (c *conn) Lag(ctx context.Context, replica engine.State) (replicated.Lag, bool) {
	f, err := c.info(ctx)
	behind := number(f["master_repl_offset"]) - number(replica.Status["master_repl_offset"])
	return replicated.Lag{Bytes: uint64(max(0, behind))}, err == nil
}

// SetPassword only tests the password of a user that the administrator's rules define.
func (c *conn) SetPassword(ctx context.Context, password string) (err error) {
	switch old := c.s.Params[engine.OldPassword]; {
	case readConfig(c.s).login(c.s)[ownRules] != "":
		user := cmp.Or(c.s.Login[loginUser], "default")
		if _, err = c.do(ctx, "AUTH", user, password); err == engine.ErrPassword {
			err = fmt.Errorf("the server does not have the new password, because your ACL rules define the user %s: add the password to those rules and load them, or delete them", user)
		}
	case old != "":
		_, err = c.do(ctx, "ACL SETUSER default resetpass", hashOf(password), hashOf(old))
	default: // CONFIG SET does nothing if the value is unchanged
		if _, err = c.do(ctx, "CONFIG SET requirepass", password); err == nil {
			_, err = c.do(ctx, "ACL SETUSER default resetpass", hashOf(password))
		}
	}
	return err
}

// replicaUser precedes the name of a node.
const replicaUser = "holdfast-replica-"

// progressUser cannot log in. Its key pattern carries the announced progress, because a key would be part of the data.
const progressUser = "holdfast-progress"

func (c *conn) Announce(ctx context.Context, progress string) error {
	return c.run(ctx, "ACL SETUSER "+progressUser+" reset ~at:"+progress)
}

func announced(users []string) (progress string) {
	for _, user := range users {
		if strings.HasPrefix(user, "user "+progressUser+" ") {
			_, progress, _ = strings.Cut(user, " ~at:")
			progress, _, _ = strings.Cut(progress, " ")
		}
	}
	return progress
}
