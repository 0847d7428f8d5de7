package remoteexec

import (
	"context"
	"errors"
	"io"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/holdfast-ha/holdfast/internal/plain"
)

// maxAtOnce keeps a script in a loop from using up the daemon's descriptors.
const maxAtOnce = 64

// Host does the errands of one node.
type Host struct {
	node, cluster string
	log           hclog.Logger

	life context.Context
	stop context.CancelCauseFunc

	mu    sync.Mutex // no errand begins while Close begins
	work  sync.WaitGroup
	slots chan struct{}
}

// NewHost makes the host of a node. cluster is the cluster's id.
func NewHost(node, cluster string, log hclog.Logger) *Host {
	h := &Host{node: node, cluster: cluster, log: log, slots: make(chan struct{}, maxAtOnce)}
	h.life, h.stop = context.WithCancelCause(context.Background())
	return h
}

// Close ends all errands, and waits for them while ctx lasts.
func (h *Host) Close(ctx context.Context) {
	h.mu.Lock()
	h.stop(Ended(Unknown, "the node's daemon stopped during the request"))
	h.mu.Unlock()
	select {
	case <-whenDone(h.work.Wait):
	case <-ctx.Done():
	}
}

func whenDone(wait func()) <-chan struct{} {
	done := make(chan struct{})
	go func() {
		defer close(done)
		wait()
	}()
	return done
}

// Do does an errand here, for the member via. content is that of a Put. tell gets the output, from several
// goroutines, and must not keep it. The end of ctx ends the errand.
func (h *Host) Do(ctx context.Context, e Errand, via string, content io.Reader, tell func(Progress)) Outcome {
	if err := h.enter(); err != nil {
		return Ended(Unreached, "%v", err)
	}
	defer h.leave()
	began, limit := time.Now(), e.Head().Timeout()
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	defer context.AfterFunc(h.life, func() { cancel(context.Cause(h.life)) })()
	defer time.AfterFunc(limit, func() { cancel(Ended(TimedOut, "it was killed after %v", limit)) }).Stop()

	log := h.log.With("author", plain.Line(e.Head().By, 200), "via", via)
	log.Info("remote request started", "what", plain.Escaped(e.String()))
	out := e.do(ctx, h, content, tell)
	out.TookMS = time.Since(began).Milliseconds()
	log.Info("remote request finished", "what", e.Summary(), "result", out.Result, "code", out.Code)
	return out
}

func (h *Host) enter() error {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.life.Err() != nil {
		return errors.New("its daemon is stopping")
	}
	select {
	case h.slots <- struct{}{}:
		h.work.Add(1)
		return nil
	default:
		return errors.New("it is busy with " + plain.Count(maxAtOnce, "other command"))
	}
}

func (h *Host) leave() {
	<-h.slots
	h.work.Done()
}

// BrokenOff is the outcome of an errand whose context has ended.
func BrokenOff(ctx context.Context) Outcome {
	if out, is := errors.AsType[Outcome](context.Cause(ctx)); is {
		return out
	}
	return Ended(Unknown, "it was interrupted")
}
