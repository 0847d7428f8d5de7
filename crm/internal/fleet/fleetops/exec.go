package fleetops

import (
	"context"
	"errors"
	"io"
	"net"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/change/ops"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/groups"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/nodeset"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/remoteexec"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/internal/node/backend"
	"github.com/holdfast-ha/holdfast/crm/internal/node/handshake"
	"github.com/holdfast-ha/holdfast/crm/state"
)

const (
	recordLimit = 5 * time.Second                   // for the audit; an errand goes on without it
	answerLimit = remoteexec.Grace + 10*time.Second // after the deadline, for a node to end the errand and say so
)

const switchedOff = `the fleet block has run = "off"`

// AskMember gives an errand to the member at the other end of a connection, and tells the lines of its answer.
type AskMember func(ctx context.Context, conn net.Conn, e remoteexec.Errand, content io.Reader, tell func(remoteexec.Progress)) error

// Errands takes errands to the nodes, and does those for this one.
type Errands struct {
	*ops.Service
	host   *remoteexec.Host
	ask    AskMember
	dials  handshake.Limiter
	failed sync.Map // by author, the nodes on which their last errand has failed
}

// NewErrands also ends the commands that an earlier daemon has left.
func NewErrands(s *ops.Service, ask AskMember) *Errands {
	x := &Errands{Service: s, ask: ask, dials: handshake.NewLimiter(), host: remoteexec.NewHost(s.Backend.Self(), s.Backend.Cluster().ID, s.Log)}
	if isDaemon := backend.ServicesOf(s.Backend).Members != nil; isDaemon {
		x.host.EndOrphans()
	}
	return x
}

// Close ends the errands on this node, and waits for them while ctx lasts.
func (x *Errands) Close(ctx context.Context) { x.host.Close(ctx) }

// Spread takes a person's errand to its nodes. After an error nothing was told, and nothing done.
func (x *Errands) Spread(r *ops.Request, e remoteexec.Errand, content io.Reader, tell func(remoteexec.Progress) error) error {
	if err := e.Check(); err != nil {
		return apitypes.Errorf(apitypes.BadRequest, "%v", err)
	}
	from := groups.Source{State: x.Backend.State(), Cluster: x.Backend.Cluster()}
	if from.State.Config.Cluster.Fleet.Off {
		return apitypes.Errorf(apitypes.NotApplicable, "running commands and copying files is disabled: %s", switchedOff)
	}
	if failed, has := x.failed.Load(r.By); has {
		from.Failed = failed.([]string)
	}
	nodes, err := from.Resolve(e.Head().On)
	if err != nil {
		return err
	}
	e.Head().By = r.By
	first := remoteexec.Progress{Nodes: nodes}
	if err := x.note(r.Ctx, e, nodes, from.Cluster.Quorum); err != nil {
		first.Warning = "the command cannot be added to the audit log, and is recorded only in the journals of the nodes: " + err.Error()
	}
	t := &trip{Errands: x, errand: e, via: x.Backend.Self(), members: from.Cluster.Members, tell: tell}
	x.failed.Store(r.By, t.run(r.Ctx, first, content).Failed())
	return nil
}

// Serve is Spread for an errand that another member has brought. It is done on this node alone.
func (x *Errands) Serve(r *ops.Request, e remoteexec.Errand, content io.Reader, tell func(remoteexec.Progress) error) error {
	if err := e.Check(); err != nil {
		return apitypes.Errorf(apitypes.BadRequest, "%v", err)
	}
	ctx, cancel := context.WithCancelCause(r.Ctx)
	defer cancel(nil)
	go x.awaitLosses(ctx, map[string]context.CancelCauseFunc{r.By: cancel})
	t := &trip{Errands: x, errand: e, via: r.By, tell: tell}
	t.run(ctx, remoteexec.Progress{Nodes: []string{x.Backend.Self()}}, content)
	return nil
}

// note puts an errand into the cluster's audit.
func (x *Errands) note(ctx context.Context, e remoteexec.Errand, nodes []string, quorum bool) error {
	if !quorum {
		return errors.New("there is no quorum")
	}
	ctx, cancel := context.WithTimeout(ctx, recordLimit)
	defer cancel()
	switch out, err := x.Backend.Propose(ctx, state.Command{By: e.Head().By, RecordExec: &state.RecordExec{What: e.Summary(), Nodes: nodeset.Fold(nodes)}}); {
	case err != nil:
		return errors.New("a majority of the nodes is not responding")
	case out.Refused != nil:
		return errors.New("some members run an older version")
	}
	return nil
}

// awaitLosses calls a member's cancel function when that member is lost. A machine without power closes no connection.
func (x *Errands) awaitLosses(ctx context.Context, cancels map[string]context.CancelCauseFunc) {
	look := time.NewTicker(2 * time.Second)
	defer look.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-look.C:
			for _, m := range x.Backend.Cluster().Members {
				if cancel := cancels[m.Name]; cancel != nil && m.State == "lost" {
					cancel(remoteexec.Ended(remoteexec.Unknown, "%s was lost during the request", m.Name))
				}
			}
		}
	}
}

// trip is one errand on its way.
type trip struct {
	*Errands
	errand  remoteexec.Errand
	via     string // the member that the person has asked
	members []apitypes.Member

	mu     sync.Mutex
	tell   func(remoteexec.Progress) error
	cancel context.CancelFunc
	ended  remoteexec.Outcomes
}

// run visits all nodes at the same time.
func (t *trip) run(ctx context.Context, first remoteexec.Progress, content io.Reader) remoteexec.Outcomes {
	ctx, t.cancel = context.WithCancel(ctx)
	defer t.cancel()
	t.pass(first)
	var visits sync.WaitGroup
	var outlets []outlet
	others := map[string]context.CancelCauseFunc{}
	for _, node := range first.Nodes {
		ctx, cancel := context.WithCancelCause(ctx)
		if node != t.Backend.Self() {
			others[node] = cancel
		}
		var share io.Reader
		if content != nil {
			share, outlets = addOutlet(ctx, outlets, cancel)
		}
		visits.Go(func() {
			defer cancel(nil)
			out := t.visit(ctx, node, share, cancel)
			out.Node = node
			t.pass(remoteexec.Progress{Node: node, Outcome: &out})
		})
	}
	if len(others) > 0 {
		go t.awaitLosses(ctx, others)
	}
	if content != nil {
		distribute(content, outlets)
	}
	visits.Wait()
	return t.ended
}

// pass tells one line. Nothing of a node follows its outcome, and nothing goes on without a listener.
func (t *trip) pass(p remoteexec.Progress) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if slices.ContainsFunc(t.ended, func(o remoteexec.Outcome) bool { return o.Node == p.Node }) {
		return
	}
	if p.Outcome != nil {
		t.ended = append(t.ended, *p.Outcome)
	}
	if t.tell(p) != nil {
		t.cancel()
	}
}

// visit returns soon after the deadline, even if the node's disk or daemon hangs.
func (t *trip) visit(ctx context.Context, node string, content io.Reader, cancel context.CancelCauseFunc) remoteexec.Outcome {
	var conn net.Conn
	if node != t.Backend.Self() { // the wait for a connection does not count against the timeout
		var err error
		if conn, err = t.dial(ctx, node); err != nil {
			return remoteexec.Ended(remoteexec.Unreached, "%v", err)
		}
		defer conn.Close()
	}
	limit := t.errand.Head().Timeout()
	defer time.AfterFunc(limit+answerLimit, func() { cancel(remoteexec.Ended(remoteexec.TimedOut, "it has not answered within %v", limit)) }).Stop()
	tell := func(p remoteexec.Progress) {
		t.pass(remoteexec.Progress{Node: node, Stdout: p.Stdout, Stderr: p.Stderr})
	}
	if conn != nil {
		return t.elsewhere(ctx, conn, content, tell)
	}
	if t.Backend.State().Config.Cluster.Fleet.Off {
		return remoteexec.Ended(remoteexec.Failed, switchedOff)
	}
	done := make(chan remoteexec.Outcome, 1)
	go func() { done <- t.host.Do(ctx, t.errand, t.via, content, tell) }()
	select {
	case out := <-done:
		return out
	case <-ctx.Done():
		return remoteexec.BrokenOff(ctx)
	}
}

// elsewhere asks another member.
//
// Invariant: only connecting is retried. The errand is sent once, so it is done at most once.
func (t *trip) elsewhere(ctx context.Context, conn net.Conn, content io.Reader, tell func(remoteexec.Progress)) remoteexec.Outcome {
	var out *remoteexec.Outcome
	err := t.ask(ctx, conn, t.errand, content, func(p remoteexec.Progress) {
		if p.Outcome != nil {
			out = p.Outcome
		} else if p.Node != "" {
			tell(p)
		}
	})
	refusal, _ := errors.AsType[*apitypes.Error](err)
	switch {
	case out != nil:
		return *out
	case ctx.Err() != nil:
		return remoteexec.BrokenOff(ctx)
	case refusal != nil && refusal.Kind == apitypes.NoSuch:
		return remoteexec.Ended(remoteexec.Unreached, "it runs an older version of Holdfast, which cannot do this")
	case refusal != nil && (refusal.Kind == apitypes.Privilege || refusal.Kind == apitypes.BadRequest):
		return remoteexec.Ended(remoteexec.Unreached, "the node refused the request: %v", refusal)
	}
	return remoteexec.Ended(remoteexec.Unknown, "the connection to the node broke")
}

func (t *trip) dial(ctx context.Context, node string) (net.Conn, error) {
	members := backend.ServicesOf(t.Backend).Members
	switch m := apitypes.MemberNamed(t.members, node); {
	case members == nil:
		return nil, errors.New("this daemon cannot query other members")
	case m.State == "lost" && m.LastHeard.IsZero():
		return nil, errors.New("it is lost")
	case m.State == "lost":
		return nil, errors.New("lost since " + m.LastHeard.Format(lookup.TimeFormat))
	}
	open := func(ctx context.Context) (net.Conn, error) { return members.DialMember(ctx, node) }
	switch conn, err := t.dials.DialRetrying(ctx, open); {
	case errors.Is(err, syscall.ECONNREFUSED):
		return nil, errors.New("its daemon is not running")
	case errors.Is(err, context.DeadlineExceeded), err != nil && ctx.Err() != nil:
		return nil, errors.New("it does not answer")
	default:
		return conn, err
	}
}
