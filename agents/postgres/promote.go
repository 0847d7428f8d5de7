package postgres

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/internal/replicated"
	"github.com/holdfast-ha/holdfast/internal/datagate"
	"github.com/holdfast-ha/holdfast/internal/sleep"
)

// promote makes a primary of the replica.
//
// Until the cluster's log names the primary, commits wait: synchronous_standby_names of a
// replica holds a name that nobody has. If the node dies before that, the record still
// tells the truth, and nothing that a client was told is lost.
func (a *Agent) promote(ctx context.Context, op operation) error {
	if a.cfg.Cluster == nil {
		return errors.New("this operation needs a running daemon")
	}
	if j := op.hold.jobs.Current(); j != nil {
		if err := j.Await(ctx); err != nil {
			return err
		}
	}
	r, err := look(op.s.data)
	if err != nil {
		return err
	}
	if r == nil {
		return replicated.Says(agents.NotRunning, "the server is not running")
	}
	op.hold.mu.Lock()
	defer op.hold.mu.Unlock()
	c, err := op.s.local(ctx, r)
	if err != nil {
		return err
	}
	defer c.close()
	launches := op.hold.started.Load()
	if err = a.promoteBy(ctx, op, c, r); err == nil || !c.IsClosed() || ctx.Err() != nil || op.hold.started.Load() != launches {
		return err
	}
	// A replica ends sessions that conflict with its recovery, and goes on with a promotion that was asked for.
	op.log.Warn("reconnecting to the server to continue the promotion", "error", err)
	again, err := op.s.local(ctx, r)
	if err != nil {
		return fmt.Errorf("the server exited or restarted during its promotion (%s): %s", inWords(err), whyEnded(a.serverLog(op)))
	}
	defer again.close()
	err = a.promoteBy(ctx, op, again, r)
	if refusal, ok := errors.AsType[*pgconn.PgError](err); ok && refusal.Code == notInRecovery { // the first request has just taken effect
		err = a.promoteBy(ctx, op, again, r)
	}
	return err
}

// notInRecovery is the SQLSTATE with which a primary refuses what only a replica can do.
const notInRecovery = "55000"

// promoteBy does what is left of a promotion.
func (a *Agent) promoteBy(ctx context.Context, op operation, c session, r *running) error {
	row, err := c.row(ctx, 3, "SELECT pg_is_in_recovery(), (SELECT system_identifier FROM pg_control_system()), "+governingConfig)
	if err != nil {
		return err
	}
	if row[2] != a.ownConfig(op.s) {
		return fmt.Errorf("server %d was started outside the cluster, with %s", r.pid, row[2])
	}
	op.hold.system.Store(&row[1])
	if row[0] == "t" {
		if err := a.qualify(ctx, op, c, r, row[1]); err != nil {
			return err
		}
		op.hold.view.usurper.Is("") // that was said of an earlier server, which somebody promoted by hand
		if done, err := a.promoteRestored(ctx, op, c, row[1]); done || err != nil {
			return err
		}
		if err := turn(ctx, op, c); err != nil {
			return err
		}
		if rec, err := a.record(op.s); err == nil && (rec.Primary == op.Node || rec.Primary == "") { // no failover
			if pending, _ := a.pendingLimit(ctx, op.s, r); pending != "" {
				op.log.Info("restarting the primary to apply a lowered setting, such as max_connections", "limit", pending)
				c.close()
				return a.restartAsPrimary(ctx, op)
			}
		} else if err == nil && rec.End == "" {
			if err := c.outrunConsumers(ctx, op.s); err != nil {
				return err
			}
		}
	}
	return a.settle(ctx, op, c, r)
}

// settle leads until a new primary has nothing left to do. A server with an error in its
// configuration takes no new settings and never gets there. It is the recorded primary all the same, and its commits
// wait, so the promotion ends: a monitor names the error, and the watch goes on when it is corrected.
func (a *Agent) settle(ctx context.Context, op operation, c session, r *running) error {
	if err := a.makeRole(ctx, op, c); err != nil {
		return err
	}
	for began := time.Now(); ; {
		more, err := a.lead(ctx, op, c, r)
		if err != nil || !more {
			return err
		}
		if time.Since(began) > settled {
			if why := c.configError(ctx); why != "" {
				if err := a.instance(op).Score(ctx, replicated.PrimaryScore); err != nil { // lead has not got that far
					return err
				}
				return replicated.Says(agents.OK, "%s", why)
			}
		}
		if err := sleep.For(ctx, 2*time.Millisecond); err != nil { // the server takes a signal
			return err
		}
	}
}

// turn ends the recovery. The server first replays all that it has received.
func turn(ctx context.Context, op operation, c session) error {
	if _, err := c.rows(ctx, "SELECT pg_promote(false)"); err != nil {
		return err
	}
	for looked := time.Now(); ; {
		row, err := c.row(ctx, 1, "SELECT pg_is_in_recovery()")
		if err != nil || row[0] == "f" {
			return err
		}
		if time.Since(looked) > 50*time.Millisecond {
			c.resolve(ctx, op, c.conflict(ctx), "this replica is being promoted")
			looked = time.Now()
		}
		if err := sleep.For(ctx, 3*time.Millisecond); err != nil {
			return fmt.Errorf("the recovery has not finished: %w", err)
		}
	}
}

// qualify makes sure that this replica may become primary, and has all that any other has.
func (a *Agent) qualify(ctx context.Context, op operation, c session, r *running, system string) error {
	rec, err := a.record(op.s)
	if err != nil {
		return err
	}
	if rec.standby {
		return fmt.Errorf("this cluster is a standby of %s: use 'crm site switchover'", rec.Primary)
	}
	if rec.Primary != "" && !rec.allows(op.Node) {
		_ = a.instance(op).Score(ctx, "")
		return fmt.Errorf("this replica may lack transactions committed on %s; %s", rec.Primary, others(rec))
	}
	if why := a.instance(op).NotFirst(); rec.Primary == "" && why != "" {
		_ = a.instance(op).Score(ctx, "")
		return errors.New(why)
	}
	if rec.Primary == op.Node || rec.End == "" { // only the end of the log can prove that a replica has made up for it
		if err := a.refuseVoid(ctx, op, c, rec); err != nil {
			return err
		}
	}
	if err := a.gather(ctx, op, c, r, rec, system); err != nil {
		return err
	}
	return a.refuseVoid(ctx, op, c, rec)
}

// gather fetches missing WAL from the other replicas, as far as time allows.
func (a *Agent) gather(ctx context.Context, op operation, c session, r *running, rec Record, system string) error {
	mine, err := c.position(ctx)
	if err != nil {
		return err
	}
	var ended position
	if rec.End != "" && rec.Primary != op.Node {
		if ended, err = parsePosition(rec.End); err != nil {
			return err
		}
	}
	limit := time.Now().Add(min(op.Timeout/4, 5*time.Second))
	if rec.Primary == "" {
		limit = time.Now().Add(op.Timeout / 2) // nothing proves that this node has all
	}
	for {
		ahead, err := a.ahead(ctx, op, rec, system, mine)
		if err != nil {
			return err
		}
		if ahead.end > mine {
			op.log.Info("another replica is ahead; catching up with it before promotion", "node", ahead.Name, "position", mine.String(), "node_position", ahead.end.String())
			got, err := a.catchUp(ctx, op, c, r, ahead, limit)
			wentBack := rec.Primary == op.Node && rec.End == "" && slices.Contains(rec.May, ahead.Name)
			if err == nil && !got && (rec.Primary == "" || wentBack) {
				err = fmt.Errorf("%s is ahead of this replica, which did not catch up in time", ahead.Name)
			}
			return err
		}
		if mine > ended || time.Now().After(limit) {
			return nil
		}
		if err := sleep.For(ctx, 50*time.Millisecond); err != nil { // the former primary comes back as a replica
			return err
		}
	}
}

func others(rec Record) string {
	if len(rec.May) == 0 {
		return "only that node may become primary again"
	}
	return fmt.Sprintf("%s has all commits", rec.May[0])
}

func (c session) position(ctx context.Context) (position, error) {
	row, err := c.row(ctx, 1, "SELECT "+ownEnd)
	if err != nil {
		return 0, err
	}
	return parsePosition(row[0])
}

// front is a peer and its WAL position.
type front struct {
	Node
	end  position
	fits bool // it is proved to have all local WAL
}

// ahead finds the replica that is furthest ahead. Before the first primary, no other node may have another database.
func (a *Agent) ahead(ctx context.Context, op operation, rec Record, system string, mine position) (front, error) {
	short, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	type told struct {
		node Node
		peer peer
		err  error
	}
	answers := make(chan told)
	asked := 0
	port := a.port(op.s)
	for _, n := range a.cfg.Cluster.Nodes() {
		if n.Name == op.Node || !n.Online || n.Address == "" {
			continue
		}
		asked++
		go func() {
			p, err := op.s.ask(short, n.Address, port)
			answers <- told{n, p, err}
		}()
	}
	best, first := front{end: mine}, a.instance(op).Chosen(op.s.first)
	var no error
	for range asked {
		t := <-answers
		switch {
		case t.err != nil && rec.Primary == "" && first == "" && answered(t.err):
			no = fmt.Errorf("%s has a server that may hold a different database (%s): to use the data on %s, set first = %q",
				t.node.Name, inWords(t.err), op.Node, op.Node)
		case t.err != nil:
		case t.peer.system != system:
			if rec.Primary == "" && first == "" {
				no = fmt.Errorf("%s and %s have different databases: choose the one to keep, for example with first = %q", op.Node, t.node.Name, op.Node)
			}
		case !t.peer.replica:
			no = fmt.Errorf("the server on %s is still a primary", t.node.Name)
		case a.cfg.Cluster.Attribute(t.node.Name, op.s.name+datagate.HeldSuffix) != "": // its WAL has diverged
		case t.peer.end > best.end:
			limited, cancel := context.WithTimeout(ctx, compareEvery)
			if fits, err := a.vet(limited, op, t.node, t.peer); fits || err != nil {
				best = front{t.node, t.peer.end, fits}
			}
			cancel()
		}
	}
	return best, no
}

// catchUp takes from another replica what this one lacks.
func (a *Agent) catchUp(ctx context.Context, op operation, c session, r *running, from front, limit time.Time) (got bool, err error) {
	if !from.fits {
		return false, nil
	}
	if _, err := a.command(op.s, r, orders{follow: op.s.following(op.Node, from.Address, a.port(op.s)), waits: nobody}); err != nil {
		return false, err
	}
	for time.Now().Before(limit) {
		mine, err := c.position(ctx)
		if err != nil || mine >= from.end {
			return err == nil, err
		}
		if err := sleep.For(ctx, 5*time.Millisecond); err != nil {
			return false, err
		}
	}
	op.log.Warn("this replica did not catch up with a more advanced replica in time", "node", from.Name)
	return false, nil
}

// refuses returns why a primary will not send the WAL at a position, or "". Segments are multiples of 1 MB.
func (c session) refuses(ctx context.Context, from position, timeline uint64) string {
	c.Frontend().SendQuery(&pgproto3.Query{String: fmt.Sprintf("START_REPLICATION %s TIMELINE %d", from&^(1<<20-1), timeline)})
	if err := c.Frontend().Flush(); err != nil {
		return ""
	}
	for {
		msg, err := c.ReceiveMessage(ctx)
		if err != nil {
			return ""
		}
		switch m := msg.(type) {
		case *pgproto3.ErrorResponse:
			if m.Code == undefinedFile {
				return m.Message
			}
			return ""
		case *pgproto3.CopyData:
			return ""
		}
	}
}

// passing reports whether a failed connection is temporary (cannot_connect_now), or the server has gone.
func passing(err error) bool {
	var e *pgconn.PgError
	return !errors.As(err, &e) || e.Code == "57P03"
}

// answered reports whether a server has answered with a lasting error.
func answered(err error) bool {
	var e *pgconn.PgError
	return errors.As(err, &e) && e.Code != "57P03"
}
