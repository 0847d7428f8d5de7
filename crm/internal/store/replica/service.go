package replica

import (
	"cmp"
	"context"
	"errors"
	"sync"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/holdfast-ha/holdfast/crm/internal/store/kv"
	"github.com/holdfast-ha/holdfast/crm/internal/store/lane"
	"github.com/holdfast-ha/holdfast/crm/internal/store/settings"
	"github.com/holdfast-ha/holdfast/crm/internal/store/share"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/notify"
	"github.com/holdfast-ha/holdfast/membership"
	"github.com/holdfast-ha/holdfast/membership/core"
)

// Log is what a service needs of a [membership.Member].
type Log interface {
	ProposeData(context.Context, []byte) (membership.Outcome, error)
	Barrier(context.Context) error
	View() core.View
}

// Service serves the store on one node. Its errors are statuses of gRPC.
type Service struct {
	*Copy
	Log   Log
	state func() *state.State

	// ObserveRequest is called for each answered client request, and must not block. Set it before the first request.
	ObserveRequest func(protocol string, took time.Duration, failed bool)

	writes, reads chan struct{} // one value: something waits
	ended         chan struct{}

	writers, readers *group

	mu      sync.Mutex
	queue   lane.Queue[chan kv.Result]
	barrier *barrier // the next one, which has not begun

	timing sync.Mutex
	timers lane.Timers
}

// barrier serves all reads that came before it began.
type barrier struct {
	done  chan struct{}
	err   error
	reads int
}

// NewService answers once it runs.
func NewService(c *Copy, log Log, state func() *state.State) *Service {
	return &Service{
		Copy: c, Log: log, state: state, ObserveRequest: func(string, time.Duration, bool) {},
		writes: make(chan struct{}, 1), reads: make(chan struct{}, 1), ended: make(chan struct{}), writers: newGroup(), readers: newGroup(),
	}
}

// Settings are those in force.
func (s *Service) Settings() *settings.Coordination { return lane.Cluster{State: s.state()}.Settings() }

// Revocations counts the cluster's changes that may have taken access away. Read it before checking a credential.
func (s *Service) Revocations() uint64 { return s.state().Revocations }

// Run serves until ctx ends.
func (s *Service) Run(ctx context.Context) {
	defer close(s.ended)
	s.others.Store(new(func(b kv.Batch) {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.queue.Charge(time.Now(), b, s.Settings())
	}))
	var loops sync.WaitGroup
	loops.Go(func() { s.runWrites(ctx) })
	loops.Go(func() { s.runReads(ctx) })
	loops.Go(func() { s.runTimers(ctx) })
	loops.Wait()
}

// Do carries out an operation. A transaction must have passed [kv.Check].
func (s *Service) Do(ctx context.Context, op kv.Op) kv.Result { return s.Begin(op)(ctx) }

// Begin queues an operation, and returns the function that waits for its result.
func (s *Service) Begin(op kv.Op) func(context.Context) kv.Result {
	return s.BeginFor(share.Holder{}, op)
}

// BeginFor is like [Service.Begin], and charges the request to a tenant.
func (s *Service) BeginFor(holder share.Holder, op kv.Op) func(context.Context) kv.Result {
	answer := make(chan kv.Result, 1)
	r, err := lane.NewRequest(op, answer)
	r.Holder = cmp.Or(holder, r.Holder)
	if err == nil {
		err = r.CheckSpace(s.state(), s.Log.View().SelfName)
	}
	if err == nil {
		s.mu.Lock()
		err = s.queue.Add(time.Now(), r)
		s.mu.Unlock()
	}
	s.writers.arrive()
	if notify.Send(s.writes); err != nil {
		answer <- kv.Result{Err: err}
	}
	return func(ctx context.Context) kv.Result {
		select {
		case r := <-answer:
			return r
		case <-ctx.Done():
			return kv.Result{Err: status.FromContextError(ctx.Err()).Err()}
		case <-s.ended:
			return kv.Result{Err: rpctypes.ErrGRPCStopped}
		}
	}
}

func (s *Service) runWrites(ctx context.Context) {
	var yield lane.Yield
	for ctx.Err() == nil {
		s.mu.Lock()
		turn := s.queue.Next(time.Now(), s.Settings())
		s.mu.Unlock()
		for _, r := range turn.Refused {
			r.Caller <- kv.Result{Err: r.Err}
		}
		if turn.Batch != nil {
			began := time.Now()
			s.send(ctx, turn)
			if pause := yield.Pause(time.Now(), s.state(), len(turn.Sent)); pause > 0 {
				time.Sleep(pause)
			} else if len(turn.Batch) < largeBatch && !turn.Full {
				s.writers.await(len(turn.Sent), time.Since(began))
			}
			continue
		}
		var again <-chan time.Time
		if turn.Wait > 0 {
			again = time.After(turn.Wait)
		}
		select {
		case <-s.writes:
		case <-again:
		case <-ctx.Done():
		}
	}
}

// send brings a batch to the log, and answers its callers once this node has applied it.
func (s *Service) send(ctx context.Context, turn lane.Turn[chan kv.Result]) {
	ctx, cancel := context.WithTimeout(ctx, lane.Timeout)
	defer cancel()
	var results []kv.Result
	err := s.Err()
	if err == nil {
		var out membership.Outcome
		if out, err = s.Log.ProposeData(ctx, turn.Batch); err == nil {
			if results = Results(out.Value); results == nil {
				err = core.ErrOutcomeUnknown
			}
		}
	}
	// Members save the commit index of data only with their next entry. Without that entry, a member
	// that restarts without quorum would enforce the previous permissions.
	if err == nil && turn.ChangesAccess() {
		_, err = s.Log.ProposeData(ctx, kv.EncodeBatch(time.Now().UnixMilli()))
	}
	for i, r := range turn.Sent {
		if err != nil {
			r.Caller <- kv.Result{Err: statusOf(err)}
		} else {
			r.Caller <- results[i]
		}
	}
}

// statusOf words an error of the log as etcd does, since its clients go by the words.
func statusOf(err error) error {
	switch _, isStatus := status.FromError(err); {
	case isStatus:
		return err
	case errors.Is(err, core.ErrNoQuorum):
		return rpctypes.ErrGRPCNoLeader
	case errors.Is(err, core.ErrLaneClosed):
		return status.Error(codes.FailedPrecondition, err.Error())
	}
	return rpctypes.ErrGRPCTimeout // the outcome is unknown
}

// Latest returns a store that has every write that was acknowledged anywhere before the call.
func (s *Service) Latest(ctx context.Context) (*kv.Store, error) {
	s.mu.Lock()
	if s.barrier == nil {
		s.barrier = &barrier{done: make(chan struct{})}
		notify.Send(s.reads)
	}
	b := s.barrier
	b.reads++
	s.mu.Unlock()
	s.readers.arrive()
	select {
	case <-b.done:
		return s.Store(), statusOf(b.err)
	case <-ctx.Done():
		return nil, status.FromContextError(ctx.Err()).Err()
	case <-s.ended:
		return nil, rpctypes.ErrGRPCStopped
	}
}

func (s *Service) runReads(ctx context.Context) {
	for notify.Wait(ctx, s.reads) == nil {
		s.mu.Lock()
		b := s.barrier
		s.barrier = nil
		s.mu.Unlock()
		began := time.Now()
		wait, cancel := context.WithTimeout(ctx, lane.Timeout)
		if b.err = s.Log.Barrier(wait); b.err == nil {
			b.err = s.CatchUp(wait)
		}
		cancel()
		close(b.done)
		s.readers.await(b.reads, time.Since(began))
	}
}

// runTimers ticks while there are sessions.
func (s *Service) runTimers(ctx context.Context) {
	for ctx.Err() == nil {
		changed, tick := s.Changed(), (<-chan time.Time)(nil)
		if store := s.Store(); lane.Timed(store) {
			s.expire(store)
			changed, tick = nil, time.After(lane.TimerTick)
		}
		select {
		case <-changed:
		case <-tick:
		case <-ctx.Done():
		}
	}
}

func (s *Service) expire(store *kv.Store) {
	v := s.Log.View()
	if !v.Quorum {
		v.Term = 0
	}
	s.timing.Lock()
	due := s.timers.Tick(time.Now(), v.Term, store)
	s.timing.Unlock()
	for i := 0; v.Leading && i < len(due); i++ {
		s.Begin(due[i]) // one that gets lost is due again
	}
}

// Left is the whole seconds that a session lasts at least.
func (s *Service) Left(session *kv.Session) int64 {
	s.timing.Lock()
	defer s.timing.Unlock()
	return s.timers.Left(session)
}
