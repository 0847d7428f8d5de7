package mariadb

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/agents/internal/replicated"
	"github.com/holdfast-ha/holdfast/internal/sleep"
)

// A client's lock can keep a replica from applying what it receives. Mostly it is a backup's: FLUSH TABLES
// WITH READ LOCK, LOCK TABLES, or a transaction that has read a table which is then altered. Such a replica
// still receives and confirms commits, but can neither be promoted nor follow another primary.
//
// The lock is left alone, and reported, until writes depend on this replica. Then its holder's connection is ended.

// lockPlugin lists who holds which metadata lock. It comes with the server, which also starts without it.
const lockPlugin = "metadata_lock_info"

// locksEvery is how often a watch looks for locks.
const locksEvery = 500 * time.Millisecond

// thread is a row of SHOW PROCESSLIST, by the names of its columns.
type thread map[string]string

// threads needs neither the replication's locks nor, unlike the schema's PROCESSLIST, a temporary file.
func (c session) threads(ctx context.Context) ([]thread, error) {
	rows, err := c.rows(ctx, "SHOW PROCESSLIST")
	all := make([]thread, len(rows))
	for i, row := range rows {
		all[i] = row
	}
	return all, err
}

func (t thread) applies() bool { return t["Command"] == "Slave_SQL" || t["Command"] == "Slave_worker" }

func (t thread) isClient() bool {
	return t["User"] != "system user" && t["Command"] != "Daemon" && !strings.HasPrefix(t["Command"], "Binlog Dump")
}

// waitsForLock says whether the state is one such as "Waiting for backup lock". A wait for a row does not show there.
func (t thread) waitsForLock() bool {
	state := t["State"]
	return strings.HasPrefix(state, "Waiting for ") && (strings.HasSuffix(state, " lock") || state == "Waiting for table flush")
}

// Questions for the connections that hold some kind of lock.
const (
	metadataLocks = "SELECT DISTINCT THREAD_ID AS id FROM information_schema.METADATA_LOCK_INFO WHERE "
	backupLocks   = metadataLocks + "LOCK_TYPE = 'Backup lock'"
	tableLocks    = metadataLocks + "LOCK_TYPE NOT IN ('Backup lock', 'User lock')"
	sharedTables  = tableLocks + " AND (TABLE_SCHEMA, TABLE_NAME) IN (SELECT TABLE_SCHEMA, TABLE_NAME FROM information_schema.METADATA_LOCK_INFO WHERE TABLE_NAME <> '' AND THREAD_ID = %s)"
	// These keep everybody from writing, also after a promotion.
	readLocks = metadataLocks + "LOCK_MODE IN ('MDL_BACKUP_FTWRL1', 'MDL_BACKUP_FTWRL2', 'MDL_BACKUP_WAIT_COMMIT') OR " +
		"LOCK_TYPE = 'Table metadata lock' AND LOCK_MODE IN ('MDL_SHARED_READ_ONLY', 'MDL_SHARED_NO_WRITE', 'MDL_SHARED_NO_READ_WRITE')"
	rowWaits = "SELECT trx_mysql_thread_id AS id FROM information_schema.INNODB_TRX WHERE trx_state = 'LOCK WAIT'"
	rowLocks = "SELECT trx_mysql_thread_id AS id FROM information_schema.INNODB_TRX WHERE trx_rows_locked > 0"
)

// blockage is what keeps a replica from writing. The zero value is none.
type blockage struct {
	state   string   // for people
	holders []thread // empty if the server does not tell
}

// blockage looks for one. Where the server does not tell which lock is waited for, the holders are
// those of the narrowest kind of lock that some client has.
func (c session) blockage(ctx context.Context, all []thread) blockage {
	state, questions := "", []string{readLocks}
	if i := slices.IndexFunc(all, func(t thread) bool { return t.applies() && t.waitsForLock() }); i >= 0 {
		state, questions = all[i]["State"], append(questions, fmt.Sprintf(sharedTables, all[i]["Id"]), tableLocks)
		if state == "Waiting for backup lock" {
			questions = []string{backupLocks}
		}
	} else if c.rowsAwaited(ctx) && len(c.among(ctx, all, rowWaits, thread.applies)) > 0 {
		if holders := c.among(ctx, all, rowLocks, thread.isClient); len(holders) > 0 { // else parallel workers wait for each other
			return blockage{"Waiting for a row lock", holders}
		}
	}
	for _, question := range questions {
		if holders := c.among(ctx, all, question, thread.isClient); len(holders) > 0 {
			return blockage{cmp.Or(state, "a read lock"), holders}
		}
	}
	return blockage{state: state}
}

// rowsAwaited spares a busy server the question for all its transactions.
func (c session) rowsAwaited(ctx context.Context) bool {
	row, err := c.row(ctx, "SHOW GLOBAL STATUS LIKE 'Innodb_row_lock_current_waits'")
	return err == nil && row["Value"] != "0"
}

// among are the threads of a kind that the answer to a question names.
func (c session) among(ctx context.Context, all []thread, question string, kind func(thread) bool) []thread {
	rows, _ := c.rows(ctx, question) // a server without the plugin names nobody
	named := map[string]bool{}
	for _, row := range rows {
		named[row["id"]] = true
	}
	return slices.DeleteFunc(slices.Clone(all), func(t thread) bool { return !named[t["Id"]] || !kind(t) })
}

// String is the reason of a degraded replica, "" without a blockage.
func (b blockage) String() string {
	switch {
	case b.state == "":
		return ""
	case len(b.holders) == 0:
		return fmt.Sprintf("a client's lock is blocking replication (%s): see SHOW PROCESSLIST on this node", b.state)
	}
	first, more := b.holders[0], ""
	if len(b.holders) > 1 {
		more = fmt.Sprintf(" and %d more", len(b.holders)-1)
	}
	return fmt.Sprintf("connection %s of %s@%s%s is blocking replication (%s), possibly for a backup: let it finish, or run KILL %[1]s on this node",
		first["Id"], first["User"], first["Host"], more, b.state)
}

// release ends the connections that hold the lock; if they are not known, those of all clients.
func (c session) release(ctx context.Context, op operation, b blockage, why string) {
	if b.state == "" {
		return
	}
	if len(b.holders) == 0 {
		op.log.Warn("disconnecting all clients, because one of them holds a lock", "why", why, "lock", b.state)
		_ = c.sendAway(ctx) // the next look finds what is left
	}
	for _, t := range b.holders {
		op.log.Warn("closing a connection that holds a lock", "why", why, "lock", b.state, "connection", t["Id"], "user", t["User"], "host", t["Host"])
		_ = c.exec(ctx, "KILL HARD CONNECTION "+t["Id"]) // it may have gone by itself
	}
}

// releaseMeanwhile ends the holders of locks now, and those that come later until stop is called.
// It has a connection of its own, since the promotion's statements may wait for such a lock.
func (a *Agent) releaseMeanwhile(ctx context.Context, op operation) (stop func()) {
	c, err := a.local(ctx, op.s)
	if err != nil {
		op.log.Info("cannot check for blocking locks", "error", err)
		return func() {}
	}
	ctx, cancel := context.WithCancel(ctx)
	look := func(first bool) {
		all, _ := c.threads(ctx) // the promotion meets the same error
		// To disconnect all clients later would break off a statement of the promotion.
		if b := c.blockage(ctx, all); first || len(b.holders) > 0 {
			c.release(ctx, op, b, "this replica is being promoted")
		}
	}
	look(true)
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		for sleep.For(ctx, beatEvery) == nil { // InnoDB renews INNODB_TRX only after 100 ms without a question
			look(false)
		}
	}()
	return func() { cancel(); <-ended; c.close() }
}

// watchLocks notes a replica's blockage, and ends it if writes depend on this replica.
func (a *Agent) watchLocks(ctx context.Context, op operation, c session, rec Record) error {
	if time.Since(op.hold.locksSeen) < locksEvery {
		return nil
	}
	op.hold.locksSeen = time.Now()
	all, err := c.threads(ctx)
	if err != nil {
		return err
	}
	b := c.blockage(ctx, all)
	op.hold.view.locked.Is(b.String())
	if b.state == "" {
		op.hold.view.missed.Is("")
	} else if why := a.needed(ctx, op, c, rec, all); why != "" {
		c.release(ctx, op, b, why)
	}
	return nil
}

// needed says why writes depend on this replica's applying what it has, or is "".
func (a *Agent) needed(ctx context.Context, op operation, c session, rec Record, all []thread) string {
	fetched := slices.ContainsFunc(all, func(t thread) bool {
		return strings.HasPrefix(t["Info"], gtidWait) && t["User"] == op.s.replUser
	})
	if fetched && !a.stillPrimary(ctx, op, rec.Primary) {
		return "the next primary needs transactions that only this replica has"
	}
	why := ""
	if a.awaited(ctx, op, c, rec) {
		why = "the new primary has no other replica"
	}
	if op.hold.view.missed.Is(why); len(rec.With) == 1 {
		return why
	}
	return op.hold.view.missed.Lasts() // another one may be about to connect
}

// awaited says whether this replica has yet to follow a new primary, to which no replica is connected.
func (a *Agent) awaited(ctx context.Context, op operation, c session, rec Record) bool {
	n, known := replicated.Find(a.cfg.Cluster, rec.Primary)
	if !known || !slices.Contains(rec.With, a.instance(op).RunOn(op.Node)) {
		return false
	}
	if status, err := c.row(ctx, "SHOW SLAVE STATUS"); err != nil || status["Master_Host"] == n.Address {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	primary, err := op.s.remote(ctx, n)
	if err != nil {
		return false
	}
	defer primary.close()
	now, err := primary.semiSync(ctx)
	return err == nil && now["clients"] == "0"
}
