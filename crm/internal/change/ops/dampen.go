package ops

import (
	"context"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/internal/notify"
)

// Limits of delayed writes.
const (
	maxDelayed     = 1000     // attributes that wait in one daemon
	maxDelayedSize = 64 << 10 // bytes of a name and its value
	maxDelay       = 24 * time.Hour
	delayedRetry   = time.Second // after a due write has failed for want of a majority
	agentWait      = time.Second // how long an agent waits for the log to take its value
)

// dampener holds changes of node attributes until their delay is over. They are in this daemon's
// memory only. The keys of both maps come from [Attribute.key].
type dampener struct {
	mu      sync.Mutex
	pending map[apitypes.Attribute]*delayedWrite
	writing map[apitypes.Attribute]chan struct{} // closed when the write under way has ended
	closed  bool
	overdue bool // an agent has waited in vain, and nothing has been written since
	work    sync.WaitGroup
}

// delayedWrite is the latest value of one attribute. Each has one goroutine, which cancel ends.
type delayedWrite struct {
	latest apitypes.Attribute
	by     string
	boot   uint64 // of the node: a value does not outlive it
	cancel context.CancelFunc
	hurry  chan struct{}   // ends the delay
	over   <-chan struct{} // closed when the value has been written or dropped
	err    error           // why the log has refused it
}

// isDue reports whether an attribute has a value that waits only for the log.
func (d *dampener) isDue(key apitypes.Attribute) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	w := d.pending[key]
	return w != nil && w.latest.DelayMS == atQuorum
}

// awaitWrite gives a due value a moment to reach the log. A leader can be gone long before this node
// notices, and a monitor may set many attributes, so after one vain wait the others return at once.
func (d *dampener) awaitWrite(ctx context.Context, key apitypes.Attribute, accepted *apitypes.Change) (*apitypes.Change, error) {
	d.mu.Lock()
	w, overdue := d.pending[key], d.overdue
	d.mu.Unlock()
	if w == nil || overdue {
		return accepted, nil
	}
	select {
	case <-w.over:
	case <-time.After(agentWait):
	case <-ctx.Done():
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.overdue = d.pending[key] == w; w.err != nil {
		return nil, w.err
	}
	return accepted, nil
}

// lock keeps the writes of one attribute in order, so that a due value cannot overtake a later one.
func (d *dampener) lock(ctx context.Context, key apitypes.Attribute) (unlock func(), err error) {
	ctx, cancel := context.WithTimeout(ctx, ChangeLimit)
	defer cancel()
	for {
		d.mu.Lock()
		other := d.writing[key]
		if other == nil {
			break
		}
		d.mu.Unlock()
		if err := notify.Wait(ctx, other); err != nil {
			return nil, err
		}
	}
	defer d.mu.Unlock()
	if d.writing == nil {
		d.writing = map[apitypes.Attribute]chan struct{}{}
	}
	ended := make(chan struct{})
	d.writing[key] = ended
	return func() {
		d.mu.Lock()
		defer d.mu.Unlock()
		delete(d.writing, key)
		close(ended)
	}, nil
}

// drop forgets the pending value of an attribute.
func (d *dampener) drop(key apitypes.Attribute) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.dropLocked(key)
}

func (d *dampener) dropLocked(key apitypes.Attribute) {
	if w := d.pending[key]; w != nil {
		w.cancel()
		delete(d.pending, key)
	}
}

// close forgets all pending values, and waits for their goroutines.
func (d *dampener) close() {
	d.mu.Lock()
	d.closed = true
	for key := range d.pending {
		d.dropLocked(key)
	}
	d.mu.Unlock()
	d.work.Wait()
}

// bootOf is 0 for a node that the cluster does not know.
func (s *Service) bootOf(node string) uint64 {
	if n := s.Backend.State().Nodes[node]; n != nil {
		return n.Boot
	}
	return 0
}

// latestAttribute is the pending value of an attribute, or else the current one.
func (s *Service) latestAttribute(a apitypes.Attribute) *string {
	s.delayed.mu.Lock()
	defer s.delayed.mu.Unlock()
	if w := s.delayed.pending[a.Key()]; w != nil && w.boot == s.bootOf(a.Node) {
		return w.latest.Value
	}
	return attribute(s.Backend.State(), a)
}

func checkDelay(a apitypes.Attribute) error {
	switch {
	case a.DelayMS == 0:
		return nil
	case a.DelayMS < 0 || a.DelayMS > maxDelay.Milliseconds():
		return apitypes.Errorf(apitypes.BadRequest, "a delay must be between 0 and %.0f hours", maxDelay.Hours())
	case a.Node == "" || a.Name == "" || a.Lasting || a.Utilization || a.Resource != "":
		return apitypes.Errorf(apitypes.BadRequest, "a delay can be used only with a transient (until reboot) node attribute; specify both the node and the attribute name")
	case a.Value != nil && len(a.Name)+len(*a.Value) > maxDelayedSize || len(a.Name) > maxDelayedSize:
		return apitypes.Errorf(apitypes.BadRequest, "a delayed attribute must not exceed %d bytes", maxDelayedSize)
	}
	return nil
}

// postpone notes a value. The first change starts the delay; later ones only replace the value.
func (s *Service) postpone(a apitypes.Attribute, by string) (*apitypes.Change, error) {
	n, err := s.node(a.Node)
	if err != nil {
		return nil, err
	}
	d, key := &s.delayed, a.Key()
	d.mu.Lock()
	defer d.mu.Unlock()
	if w := d.pending[key]; w != nil && w.boot != n.Boot {
		d.dropLocked(key)
	}
	st := s.Backend.State()
	same := d.pending[key] == nil && d.writing[key] == nil && sameValue(attribute(st, a), a.Value)
	switch w := d.pending[key]; {
	case d.closed:
		return nil, apitypes.Errorf(apitypes.Unavailable, "the daemon is stopping")
	case w != nil:
		if w.latest, w.by = a, by; a.DelayMS == atQuorum && len(w.hurry) == 0 {
			w.hurry <- struct{}{}
		}
	case same && (a.DelayMS != atQuorum || len(d.pending) >= maxDelayed): // otherwise the write checks whether this node lags behind
	case len(d.pending) >= maxDelayed:
		return nil, apitypes.Errorf(apitypes.Unavailable, "%d delayed attribute changes are already pending on this node: try again later, or without a delay", maxDelayed)
	default:
		ctx, cancel := context.WithCancel(context.Background())
		w = &delayedWrite{latest: a, by: by, boot: n.Boot, cancel: cancel, hurry: make(chan struct{}, 1), over: ctx.Done()}
		if d.pending == nil {
			d.pending = map[apitypes.Attribute]*delayedWrite{}
		}
		d.pending[key] = w
		d.work.Go(func() { s.awaitDelay(ctx, key, w, a.Delay()) })
	}
	if same {
		return &apitypes.Change{Index: st.Index, Text: "nothing changes"}, nil
	}
	_, text := attributeCommand(a)
	if a.DelayMS != atQuorum {
		text += " after its delay"
	}
	return &apitypes.Change{Changed: true, Index: st.Index, Object: a.Node, Text: text}, nil
}

func (s *Service) awaitDelay(ctx context.Context, key apitypes.Attribute, w *delayedWrite, wait time.Duration) {
	for wait > 0 {
		select {
		case <-time.After(wait):
		case <-w.hurry:
		case <-ctx.Done():
			return
		}
		wait = s.writeDue(ctx, key, w)
	}
}

// writeDue brings a pending value to the log. It returns when to do so again, or 0 if all is done.
func (s *Service) writeDue(ctx context.Context, key apitypes.Attribute, w *delayedWrite) time.Duration {
	d := &s.delayed
	unlock, err := d.lock(ctx, key)
	if err != nil {
		return delayedRetry
	}
	defer unlock()
	d.mu.Lock()
	a, by := w.latest, w.by
	select {
	case <-w.hurry: // it was meant for this value
	default:
	}
	d.mu.Unlock()
	if ctx.Err() == nil && s.bootOf(a.Node) == w.boot {
		err = s.writeAttribute(ctx, a, by)
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	switch {
	case ctx.Err() != nil: // it was dropped
		return 0
	case err != nil && mayPass(err):
		return delayedRetry
	case err != nil:
		s.Log.Warn("a delayed change of an attribute failed", "node", a.Node, "attribute", a.Name, "error", err)
	}
	if d.overdue = false; !sameValue(w.latest.Value, a.Value) { // it changed again during the write
		return w.latest.Delay()
	}
	w.err = err
	d.dropLocked(key)
	return 0
}

// writeAttribute writes a value unless the log has it already.
//
// Invariant: this node's own value is proposed until the outcome is known. An abandoned proposal could still
// be applied, after a later value had been found to be current.
func (s *Service) writeAttribute(ctx context.Context, a apitypes.Attribute, by string) error {
	if err := s.CatchUp(ctx); err != nil || sameValue(attribute(s.Backend.State(), a), a.Value) {
		return err
	}
	cmd, text := attributeCommand(a)
	if cmd.By = by; a.Node != s.Backend.Self() { // that node may reboot meanwhile
		_, err := s.Propose(ctx, cmd, nil, a.Node, text)
		return err
	}
	out, err := s.Backend.Propose(ctx, cmd)
	switch {
	case err != nil:
		return err
	case out.Refused != nil:
		return apitypes.FromRefusal(out.Refused)
	}
	s.Log.Info("changed", "author", by, "what", text)
	return nil
}

// mayPass says whether the same change may succeed later.
func mayPass(err error) bool {
	kind := apitypes.AsError(err).Kind
	return kind == apitypes.NoQuorum || kind == apitypes.Unknown || kind == apitypes.Timeout || kind == apitypes.Unavailable
}
