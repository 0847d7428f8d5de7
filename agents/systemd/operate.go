package systemd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/godbus/dbus/v5"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/internal/outcome"
)

// start brings the unit up.
func (a *Agent) start(ctx context.Context, name string) agents.Result {
	u, now, err := a.find(ctx, name)
	if err != nil {
		return lost(ctx, "start of "+name, err)
	}
	s := snapshot{Active: now.Active}
	if now.Load != "loaded" || !now.idle() {
		if s, err = a.look(ctx, u); err != nil {
			return lost(ctx, "start of "+name, err)
		}
		if s.up() && !mainGone(s) {
			return a.started(ctx, u, s)
		}
		if err := unusable(u, s); err != nil {
			return refused(err)
		}
	}
	switch why, err := a.secondCopy(ctx, u); {
	case err != nil:
		return lost(ctx, "start of "+name, err)
	case why != "":
		return outcome.Of(agents.ErrGeneric, "%s", why)
	}
	if s.down() && !s.between() {
		if r := a.endLeftovers(ctx, u); !succeeded(r) {
			return r
		}
	}
	result, err := a.insist(ctx, u, "StartUnit", replacing, snapshot.up)
	if err != nil {
		return a.gaveUp(ctx, "start", u, err)
	}
	// A unit that systemd restarts by itself is "activating" for a while.
	s, err = a.await(ctx, u, func(s snapshot) bool { return !s.moving() })
	if err != nil {
		return a.gaveUp(ctx, "start", u, err)
	}
	if s.up() {
		return a.started(ctx, u, s)
	}
	why := notStarted(u, s, result)
	if s.failure() != "" {
		why += a.lastWords(ctx, s)
	}
	return outcome.Of(agents.ErrGeneric, "%s", why)
}

// started is the result of a start after which the unit is up. Only a monitor says "degraded".
func (a *Agent) started(ctx context.Context, u unit, s snapshot) agents.Result {
	r := a.byParts(ctx, u, s, outcome.OK())
	r.Code = r.Code.Healthy()
	return r
}

// lastWords ends the reason of a failure with what the unit wrote last, if anything.
func (a *Agent) lastWords(ctx context.Context, s snapshot) string {
	if a.cfg.Words == nil || s.Invocation == "" {
		return ""
	}
	if words := a.cfg.Words(ctx, s.Invocation); words != "" {
		return "; output: " + words
	}
	return ""
}

// notStarted says why a unit is down after its start job.
func notStarted(u unit, s snapshot, result string) string {
	why := s.failure()
	switch {
	case why != "":
	case !s.Condition:
		why = "a Condition…= or Assert…= of the unit is not met"
	case jobFailure("start", result) != "":
		why = jobFailure("start", result)
	default:
		why = "it exited immediately; a Type=oneshot service needs RemainAfterExit=yes"
	}
	return fmt.Sprintf("%s did not start: %s; it is %s", u.name, why, s)
}

// stop takes the unit down, and its parts.
func (a *Agent) stop(ctx context.Context, name string) agents.Result {
	u, now, err := a.find(ctx, name)
	if err != nil {
		return lost(ctx, "stop of "+name, err)
	}
	if r := a.stopUnit(ctx, u, now); !succeeded(r) {
		return r
	}
	return a.stopParts(ctx, u)
}

func (a *Agent) stopUnit(ctx context.Context, u unit, now sight) agents.Result {
	// A job may wait that would bring a stopped unit up, such as a start that was given up
	// half way. Stopping cancels it.
	if now.idle() {
		return a.endLeftovers(ctx, u)
	}
	result, err := a.insist(ctx, u, "StopUnit", a.stopMode(ctx), snapshot.down)
	if err != nil {
		return a.gaveUp(ctx, "stop", u, err)
	}
	// However the job ended, the unit's state is what counts.
	s, err := a.await(ctx, u, func(s snapshot) bool { return s.down() || s.up() && result != "" })
	if err != nil {
		return a.gaveUp(ctx, "stop", u, err)
	}
	if s.down() {
		return a.endLeftovers(ctx, u)
	}
	why := jobFailure("stop", result)
	if why == "" {
		why = "the unit was started again, possibly by a manual systemctl command or as a dependency of another unit"
	}
	return outcome.Of(agents.ErrGeneric, "%s did not stop: %s; it is %s", u.name, why, s)
}

// insist runs a job, and again when it ended unheard without its effect.
func (a *Agent) insist(ctx context.Context, u unit, method, mode string, reached func(snapshot) bool) (string, error) {
	for {
		result, err := a.runJob(ctx, u, method, mode)
		if !errors.Is(err, errUnheard) {
			return result, err
		}
		s, err := a.look(ctx, u)
		if err != nil || reached(s) {
			return "done", err
		}
	}
}

// monitor looks. A unit on its way up or down is awaited until the deadline.
func (a *Agent) monitor(ctx context.Context, name string) agents.Result {
	u, now, err := a.find(ctx, name)
	if err != nil {
		return lost(ctx, "monitor of "+name, err)
	}
	await := a.await
	if (snapshot{Active: now.Active}).moving() {
		await = a.awaitChange
	}
	s, err := await(ctx, u, func(s snapshot) bool { return !s.moving() })
	if err != nil {
		return a.gaveUp(ctx, "monitor", u, err)
	}
	if mainGone(s) || s.between() {
		s = a.settle(ctx, u, s)
	}
	switch {
	case s.up() && mainGone(s):
		return outcome.Of(agents.NotRunning, "main process %d of %s is gone, though systemd still reports %s", s.MainPID, u.name, s)
	case s.up() && slices.Contains(triggerSuffixes, suffixOf(u.id)):
		return a.byTriggered(ctx, u)
	case s.up():
		return a.byParts(ctx, u, s, outcome.OK())
	case s.Load == "not-found":
		return refused(unusable(u, s))
	}
	why := s.failure()
	if s.Result == "exit-code" { // a program that gives up says why; one that is killed does not, and is restarted sooner
		why += a.lastWords(ctx, s)
	}
	return a.byParts(ctx, u, s, a.notRunning(ctx, u, s, why))
}

// mainGone says that the main process has ended and systemd did not notice yet.
func mainGone(s snapshot) bool { return s.up() && s.MainPID > 0 && processGone(s.MainPID) }

// settle gives systemd a moment to notice that a main process has ended, so
// that the answer can say why, and to start what somebody restarts.
func (a *Agent) settle(ctx context.Context, u unit, before snapshot) snapshot {
	ctx, cancel := context.WithTimeout(ctx, 500*time.Millisecond)
	defer cancel()
	s, err := a.await(ctx, u, func(s snapshot) bool { return !s.moving() && !mainGone(s) && !s.between() })
	if err != nil {
		return before
	}
	return s
}

// reload asks the service to read its configuration again.
func (a *Agent) reload(ctx context.Context, name string) agents.Result {
	u, _, err := a.find(ctx, name)
	if err != nil {
		return lost(ctx, "reload of "+name, err)
	}
	can := false
	err = a.getAll(ctx, u.path, []property{{unitIface, "CanReload", &can}})
	if err != nil {
		return lost(ctx, "reload of "+name, err)
	}
	if !can {
		return agents.Result{
			Status: agents.NotSupported, Code: agents.ErrUnsupported,
			Reason: fmt.Sprintf("%s cannot reload: it has no ExecReload=", u.name),
		}
	}
	result, err := a.runJob(ctx, u, "ReloadUnit", replacing)
	if err != nil {
		return a.gaveUp(ctx, "reload", u, err)
	}
	if why := jobFailure("reload", result); why != "" {
		if s, err := a.await(ctx, u, func(snapshot) bool { return true }); err == nil {
			why += a.lastWords(ctx, s)
		}
		return outcome.Of(agents.ErrGeneric, "%s was not reloaded: %s", u.name, why)
	}
	return outcome.OK()
}

// refused is the result for a unit that cannot be used on this node.
func refused(err error) agents.Result {
	if _, ok := errors.AsType[*missingUnit](err); ok {
		return agents.Result{Status: agents.NotInstalled, Code: agents.ErrInstalled, Reason: err.Error(), Lasting: true}
	}
	r := outcome.Of(agents.ErrInstalled, "%v", err)
	r.Lasting = true
	return r
}

// gaveUp is the result when an operation ended without an answer: mostly at
// the deadline, where it says what the unit is doing now.
func (a *Agent) gaveUp(ctx context.Context, verb string, u unit, err error) agents.Result {
	if ctx.Err() == nil {
		if e, ok := errors.AsType[dbus.Error](err); ok && e.Name == busName+".NoSuchUnit" {
			return refused(&missingUnit{u.name, "is not installed on this node"})
		}
		return agents.Result{Status: agents.Failed, Code: agents.ErrGeneric, Reason: fmt.Sprintf("%s of %s: %v", verb, u.name, err)}
	}
	now := "systemd does not answer"
	short, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Second)
	defer cancel()
	if s, err := a.look(short, u); err == nil {
		now = "it is " + s.String()
	}
	if verb != "monitor" {
		now += "; its job was cancelled"
	}
	return outcome.Cancelled("%s of %s did not finish in time; %s", verb, u.name, now)
}
