package engine

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/internal/replicated"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/sleep"
	"github.com/holdfast-ha/holdfast/internal/times"
)

// takeoverTime is how long a crashed primary leaves the promotion to its replicas. They may all be banned.
const takeoverTime = 10 * time.Second

func (i *instance) validate(ctx context.Context) (err error) {
	s := i.s
	if i.cluster != nil && i.req.Action == agents.ValidateAll {
		if err := replicated.CheckFirst(i.cluster, s.first); err != nil {
			return err
		}
	}
	if s.Owner, err = replicated.OwnerOf(s.user); err == nil && s.Config != "" {
		_, err = os.Stat(s.Config)
	}
	if err != nil {
		return replicated.Says(agents.ErrInstalled, "%v", err)
	}
	ports, sockets := i.neighbours()
	if other := ports[s.Port]; other != "" {
		return replicated.Says(agents.ErrInstalled, "the resource %s uses port %s: set the parameter port to another one", other, s.Port)
	}
	p := i.process()
	s.Sockets, s.Login, s.Rolling = sockets, p.Login, p.Lives() && !i.req.Routine
	version, err := i.dialect.Inspect(ctx, s)
	switch why := i.product.Versions.Refuses(version, s.untested); {
	case ctx.Err() != nil:
		return ctx.Err()
	case err != nil && version == "": // a mount may bring the program
		return replicated.Says(agents.ErrInstalled, "%v", err)
	case why != "":
		return replicated.Unstartable(why)
	case err != nil:
		return replicated.Unstartable(err.Error())
	case s.Password == "":
		return replicated.Says(agents.ErrInstalled, `parameter %[1]s is missing: write %[1]s = secret("NAME")`, i.product.Password)
	}
	switch f, err := i.findForeign(ctx); {
	case f != nil:
		f.Close()
	case err != nil && i.req.Action == agents.ValidateAll && !i.req.Routine: // no node may adopt its server unless all can
		return replicated.Says(agents.ErrConfigured, "%v", err)
	case err != nil:
		return replicated.Unstartable(err.Error())
	}
	return nil
}

// start launches a read-only server. It returns early if the launch has to wait, so that no promotion waits for it.
func (i *instance) start(ctx context.Context) error {
	if i.process().Lives() {
		return nil
	}
	i.TellData(ctx)
	j := i.jobs.Begin(i.Log, func(ctx context.Context, j *replicated.Job) error {
		i.hung.Store(false)
		i.trouble.Is("")
		if err := errors.Join(i.family.Kill(ctx), i.unregister(ctx)); err != nil {
			return err
		}
		if err := replicated.PutBack(i.Data); err != nil {
			return err
		}
		if err := i.ObeyChoice(ctx, j, i.s.user); err != nil {
			return err
		}
		if err := i.RebuildIfAsked(ctx, j, func() bool { return i.primaryAnswers(ctx) }); err != nil {
			return err
		}
		if err := i.awaitTakeover(ctx, j); err != nil {
			return err
		}
		if err := i.validate(ctx); err != nil {
			return err
		}
		if err := i.launch(ctx); err != nil {
			return err
		}
		return i.testifyAtStart(ctx)
	})
	select {
	case <-j.Done():
		i.jobs.Drop() // later monitors report the process
		return j.Err()
	case <-j.Long():
		return replicated.Remarks(j.Doing())
	case <-ctx.Done():
		return fmt.Errorf("the server does not answer yet: see %s", i.logFile())
	}
}

func (i *instance) primaryAnswers(ctx context.Context) bool {
	rec, err := i.record()
	return err == nil && i.Promoted(rec.Primary) && i.ask(ctx, rec.Primary, nil).Writable
}

// testifyAtStart does not leave the evidence to the watch, because the last primary may be promoted as soon as all
// instances have started.
func (i *instance) testifyAtStart(ctx context.Context) error {
	rec, err := i.record()
	if err != nil {
		return nil // the watch reports it
	}
	if c, own, err := i.local(ctx); err == nil {
		defer c.Close()
		err = i.testify(ctx, rec, own)
		if err == nil && rec.Primary == i.Node && i.replicasLag(rec) && i.replaced(rec, own) == nil {
			_ = i.Score(ctx, restartedScore) // before a replica's promotion begins; the watch repeats it
		}
		return err
	}
	return nil // a monitor reports it
}

// replicasLag reports whether each replica that could take over would first have to apply a long backlog.
func (i *instance) replicasLag(rec record) bool {
	scores := lists.Map(i.recorded(rec), func(node string) string { return i.cluster.Attribute(node, "master-"+i.Resource) })
	return slices.Contains(scores, laggingScore) && !slices.ContainsFunc(scores, func(s string) bool { return s != "" && s != laggingScore })
}

// awaitTakeover delays the launch of the last primary while a replica takes over, or while its data is missing.
func (i *instance) awaitTakeover(ctx context.Context, j *replicated.Job) error {
	for began := time.Now(); ; {
		switch rec, err := i.record(); {
		case err != nil || rec.Primary != i.Node:
			return err
		case i.Replaceable(rec) && time.Since(began) < takeoverTime && !i.replicasLag(rec):
			j.Now(true, "the former primary is waiting for a replica to take over")
		case !i.HasData(i.Data):
			j.Now(true, "%v", i.lostData())
		default:
			return nil
		}
		if err := sleep.For(ctx, 100*time.Millisecond); err != nil {
			return err
		}
	}
}

func (i *instance) stop(ctx context.Context) error {
	defer i.lock()()
	i.jobs.Drop()
	_ = i.serveDiscovery("") // only listening can fail
	i.noteLastWrites(ctx)
	if err := i.terminate(ctx, i.StopGrace(i.req.Timeout)); err != nil {
		return err
	}
	i.copyError.Store(nil)
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	_ = i.unregister(ctx) // fails without quorum; the next start repeats it
	return nil
}

func (i *instance) monitor(ctx context.Context) error {
	i.TellData(ctx)
	if j := i.jobs.Current(); j != nil && !j.Ended() {
		return replicated.Says(agents.Degraded, "%s", j.Doing())
	} else if j != nil && j.Err() != nil {
		return j.Err()
	}
	if err := i.adopt(ctx); err != nil {
		return fmt.Errorf("cannot adopt the running server: %w", err)
	}
	if !i.process().Lives() {
		return replicated.NoServer(i.req, i.family)
	}
	limit := min(i.s.responseTimeout, i.req.Timeout*9/10)
	limited, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	began := time.Now()
	c, own, err := i.outlastScript(ctx, limited)
	if err == nil || time.Since(began) > limit*9/10 { // a cancelled monitor shows nothing
		i.hung.Store(err != nil)
	}
	trouble := i.trouble.Lasts()
	switch j := i.jobs.Current(); {
	case err == nil:
		defer c.Close()
	case j != nil && !j.Ended(): // the watch has just stopped the server for a copy
		return replicated.Says(agents.Degraded, "%s", j.Doing())
	case i.hung.Load():
		return fmt.Errorf("the server has not answered for %v (parameter response-timeout)", limit)
	case errors.Is(err, ErrBusy) || errors.Is(err, ErrPassword):
		own.Writable, trouble = i.cluster.Attribute(i.Node, "master-"+i.Resource) == replicated.PrimaryScore, "the agent cannot query the server: "+err.Error()
		if err == ErrPassword {
			trouble += "; if its account was changed or removed, " + i.HowToRestart()
		}
	default:
		return err
	}
	healthy, degraded := agents.OK, agents.Degraded
	if own.Writable {
		why, local := refusesWrites(ctx, c, err)
		if err := i.Commits(ctx, cmp.Or(i.alone.Lasts(), why), local, func() string { return i.tryCommit(ctx) }); err != nil {
			return err
		}
		trouble = cmp.Or(trouble, i.trial.Late.String())
		healthy, degraded = agents.RunningMaster, agents.DegradedMaster
	}
	if trouble != "" {
		return replicated.Says(degraded, "%s", trouble)
	}
	return replicated.Says(healthy, "")
}

// outlastScript is [instance.local], but treats the refusal during a script as no answer until limited ends.
func (i *instance) outlastScript(ctx, limited context.Context) (Conn, State, error) {
	c, own, err := i.local(limited)
	if !errors.Is(err, ErrScript) {
		return c, own, err
	}
	for errors.Is(err, ErrScript) && sleep.For(limited, 100*time.Millisecond) == nil {
		c, own, err = i.local(limited)
	}
	if err == nil || limited.Err() == nil && !times.Expired(limited) {
		return c, own, err
	}
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	if c, _, err = i.dial(ctx, ""); err != nil {
		return nil, own, err
	}
	if c.(Scripted).KillScript(ctx) != nil { // the script has written data, or has just ended
		own, err = c.State(ctx)
	} else {
		i.Log.Warn("killed a script that has blocked the server for longer than response-timeout")
		err = Await(ctx, c, func(s State) bool { own = s; return true })
	}
	if err != nil {
		c.Close()
		return nil, own, err
	}
	return c, own, nil
}

// refusesWrites returns the arguments of [replicated.Instance.Commits].
func refusesWrites(ctx context.Context, c Conn, login error) (why string, local error) {
	if errors.Is(login, ErrCrowded) {
		return login.Error(), nil
	} else if login != nil {
		return "", nil
	}
	limited, cancel := context.WithTimeout(ctx, replicated.WriteWithin)
	defer cancel()
	isLocal, err := c.TryWrite(limited)
	if err == nil || ctx.Err() != nil {
		return "", nil
	}
	if err = fmt.Errorf("the server does not accept writes: %w", err); isLocal {
		return "", err
	}
	return err.Error(), nil
}
