package engine

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/internal/logfile"
	"github.com/holdfast-ha/holdfast/agents/internal/replicated"
	"github.com/holdfast-ha/holdfast/internal/datagate"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/notify"
	"github.com/holdfast-ha/holdfast/internal/sleep"
)

const (
	roundEvery  = 250 * time.Millisecond // queries this node's server
	surveyEvery = 2 * time.Second        // queries the other servers
)

// watch maintains one process of a server.
type watch struct {
	*instance
	emit func(agents.Event)
	conn Conn

	surveying   bool
	surveyed    time.Time
	current     bool  // the server has caught up with a primary
	rejected    error // the last result of admit
	unreachable error // from the last survey
	idleEvents  error // likewise
	oldPassword error // likewise
	reported    string
	followed    bool            // this watch has set up the replication, which release 0.4 did otherwise
	job         *replicated.Job // the last one that a round has seen

	examined         string // the last errant transactions
	examinedHarmless bool
	sample           string // a progress that is not yet known to be durable
	sampled          time.Time
}

// Watch reports the exit of a server immediately, and maintains its replication.
func (a *Agent) Watch(ctx context.Context, req agents.Request, emit func(agents.Event)) error {
	s, problems := a.read(req.Params)
	if err := replicated.Watchable(a.cluster, problems); err != nil {
		return err
	}
	i := a.instance(req, s)
	i.latest.CompareAndSwap(nil, &i.s)
	for reported := -1; ctx.Err() == nil; {
		switch j, p := i.jobs.Current(), i.process(); {
		case j != nil && !j.Ended():
			select {
			case <-j.Done():
				emit(agents.NewEvent(req.Resource, "%v", cmp.Or[any](j.Err(), "the server has started")))
			case <-ctx.Done():
			}
		case p.Lives():
			i.witnessed.Store(true)
			(&watch{instance: a.instance(req, s), emit: emit, current: i.Flagged(i.Node, "serves")}).run(ctx, p)
		case p.PID != reported:
			reported = p.PID
			emit(agents.NewEvent(req.Resource, "the server has exited; see %s", cmp.Or(p.Log.Path, i.logFile())))
			limited, cancel := context.WithTimeout(ctx, time.Second)
			_ = i.unregister(limited) // a stop repeats this, but none follows in maintenance
			cancel()
			if left, err := i.family.Members(); err == nil && len(left) == 0 {
				i.seal()
			}
		default:
			_ = sleep.For(ctx, 50*time.Millisecond)
		}
	}
	return nil
}

// run returns when the process exits.
func (w *watch) run(ctx context.Context, p process) {
	ctx, cancel := context.WithCancel(ctx)
	var group sync.WaitGroup
	defer group.Wait()
	defer w.disconnect()
	group.Go(func() {
		defer cancel()
		for ctx.Err() == nil && p.Lives() {
			replicated.AwaitEnd(ctx, p.PID, time.Second)
		}
	})
	wake := make(chan struct{}, 1)
	group.Go(func() { w.wakeOnChange(ctx, wake) })
	for {
		select {
		case <-ctx.Done():
			return
		case <-wake:
		case <-time.After(roundEvery):
		}
		w.round(ctx)
		if kept := w.kept.Swap(nil); kept != nil {
			w.emit(agents.NewEvent(w.Resource, "%s", kept))
		}
		if now := cmp.Or(w.alone.Lasts(), w.trouble.Lasts()); now != w.reported { // asks for a monitor
			w.reported = now
			w.emit(agents.NewEvent(w.Resource, "%s", cmp.Or(now, "replication works again")))
		}
	}
}

// wakeOnChange begins a new round when the record, the primary or the set of servers changes.
func (w *watch) wakeOnChange(ctx context.Context, wake chan<- struct{}) {
	for last := ""; ctx.Err() == nil; {
		changed := w.cluster.Changed()
		rec, _ := w.record() // the round reports an error
		if now := fmt.Sprint(rec, w.Promoted(rec.Primary), w.Runs()); now != last {
			last = now
			w.interruptWatch()
			notify.Send(wake)
		}
		_ = notify.Wait(ctx, changed) // the loop ends with ctx
	}
}

func (w *watch) disconnect() {
	if w.conn != nil {
		w.conn.Close()
		w.conn = nil
	}
}

func (w *watch) round(ctx context.Context) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if j := w.jobs.Current(); j != nil && !j.Ended() {
		w.disconnect() // MySQL's shutdown waits for idle clients
		return
	} else if j != w.job {
		w.job, w.surveyed = j, time.Time{}
	}
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	remote, interrupt := context.WithCancel(ctx)
	defer interrupt()
	w.interrupt.Store(&interrupt)
	latest := *w.latest.Load()
	latest.Address = cmp.Or(w.address(w.Node), latest.Address) // it may change while the server runs
	if latest.Replication != w.s.Replication || latest.Password != w.s.Password || latest.Params[OldPassword] != w.s.Params[OldPassword] || latest.Address != w.s.Address {
		w.surveyed = time.Time{}
		w.disconnect()
	}
	w.s, w.surveying = latest, time.Since(w.surveyed) >= surveyEvery
	err := cmp.Or(w.maintain(ctx, remote), w.keepDiscovery())
	if errors.Is(remote.Err(), context.Canceled) { // the next round repeats the work
		return
	}
	if errors.Is(err, ErrPassword) && err.Error() != w.trouble.Now() { // a monitor reads the secret again
		w.emit(agents.NewEvent(w.Resource, "a login has failed"))
	}
	if err == nil {
		w.trouble.Is("")
	} else {
		w.trouble.Is(err.Error())
	}
}

func (w *watch) maintain(ctx, remote context.Context) error {
	rec, err := w.record()
	if err != nil {
		return err
	}
	before := w.progress(State{})
	own, err := w.state(ctx)
	if err != nil {
		if w.trouble.Now() == "" && ctx.Err() == nil {
			w.emit(agents.NewEvent(w.Resource, "the server does not answer"))
		}
		if w.disconnect(); rec.Primary != w.Node || errors.Is(err, ErrScript) || !errors.Is(err, ErrBusy) && !errors.Is(err, ErrPassword) {
			_ = w.Serves(ctx, false) // replicas do not count as detached from a hung primary
		}
		return err
	}
	if w.surveying { // a new password begins a survey
		w.oldPassword = w.keepPassword(ctx)
	}
	switch err = w.noteOwnWrites(rec, own, before); {
	case err != nil:
	case !own.Writable:
		err = w.follow(ctx, remote, rec, own)
	case rec.Primary == w.Node:
		w.current, w.rejected = true, nil
		err = errors.Join(w.lead(ctx, remote, w.conn, rec, own), w.register(ctx), w.Score(ctx, replicated.PrimaryScore), w.Serves(ctx, true), w.NotDetached(ctx))
		if w.generation(rec).Number == 0 { // release 0.4 has promoted this server
			err = errors.Join(err, w.beginGeneration(ctx, rec, own, w.RunOn(w.Node)))
		}
		err = errors.Join(err, w.Gate(ctx, datagate.Comparison{}), w.announce(ctx, own), w.adoptErrant(remote, w.conn, own))
	default: // the monitor reports the role, and the cluster demotes the server
		err = errors.Join(errors.New("this server accepts writes, but the cluster has not designated it as the primary"), w.Score(ctx, ""))
	}
	if w.surveying {
		w.survey(ctx, remote, own)
		err = cmp.Or(err, w.conn.Enforce(ctx, own), w.tune(ctx, w.conn), w.ReportKept(remote, time.Now()))
		w.idleEvents = w.runEvents(remote, rec, own)
	}
	return cmp.Or(w.oldPassword, err, w.unreachable, w.idleEvents)
}

// runEvents passes the statuses of scheduled events from one primary to the next.
func (w *watch) runEvents(ctx context.Context, rec record, own State) error {
	scheduler, has := w.conn.(Scheduler)
	if !has || !own.Writable || rec.Primary != w.Node {
		return nil
	}
	name := "events-" + w.product.Name + "-" + w.Name
	statuses, err := scheduler.RunEvents(ctx, w.cluster.Attribute("", name))
	if statuses == "" {
		return err
	}
	return cmp.Or(err, replicated.Mention(ctx, w.cluster, "", name, statuses))
}

// state queries the server.
func (w *watch) state(ctx context.Context) (own State, err error) {
	ctx, cancel := context.WithTimeout(ctx, replicated.ReachWithin)
	defer cancel()
	if w.conn != nil {
		if own, err = w.conn.State(ctx); err == nil {
			return own, nil
		}
		w.disconnect() // a demotion disconnects all clients
	}
	w.conn, own, err = w.local(ctx)
	return own, err
}

// keepPassword applies a changed password.
func (w *watch) keepPassword(ctx context.Context) error {
	p, old := w.process(), w.s.Params[OldPassword]
	if p.Password == w.s.Password && p.OldPassword == old || w.s.Password == "" {
		return nil
	}
	if err := w.conn.SetPassword(ctx, w.s.Password); err != nil {
		return err
	}
	if p.Password != w.s.Password {
		p.Previous = p.Password
	}
	p.Password, p.OldPassword = w.s.Password, old
	return w.save(p)
}

// survey checks that the other servers would answer in a failover. A primary also measures their lag.
func (w *watch) survey(ctx, remote context.Context, own State) {
	peers, err := w.askAll(remote, lists.Map(w.Runs(), replicated.NodeOf), nil)
	if remote.Err() != nil {
		return
	}
	w.surveyed, w.unreachable = time.Now(), err
	lags := map[string]replicated.Lag{}
	for _, p := range peers {
		if p.ID == own.ID {
			w.unreachable = w.duplicate(p)
		}
		if own.Writable && p.Linked && p.Source == w.s.Address {
			if at := slices.IndexFunc(own.Users, func(user string) bool { return !slices.Contains(p.Users, user) }); at >= 0 {
				w.unreachable = cmp.Or(w.unreachable, fmt.Errorf("the user %q could not log in after a failover to %s: users are not replicated, so add it there", own.Users[at], p.node))
			}
			if lag, known := w.conn.Lag(ctx, p.State); known {
				lags[p.node] = lag
			}
		}
	}
	w.lags.Note(lags, time.Now())
	_ = logfile.Trim(w.logFile()) // the next survey tries again
}
