package etcd

import (
	"context"
	"fmt"
	"slices"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/holdfast-ha/holdfast/crm/internal/store/kv"
)

const (
	maxStreams = 10_000 // on one connection; further calls wait
	noWatch    = -1     // the id in an answer that is for no single watch

	// progressEvery is well below the usual intervals of compaction, so that a quiet watch can resume on another node.
	progressEvery = 30 * time.Second
	// leaderEvery is how often a stream that asks for it looks for a leader. It ends after two misses.
	leaderEvery = time.Second
)

// watchStream is the watches of one stream. A client that does not read blocks only this goroutine.
type watchStream struct {
	*Server
	stream  pb.Watch_WatchServer
	watches map[int64]*watch
	nextID  int64

	notifier chan struct{} // one value: due is not empty
	due      []*watch      // under the lock of the store's watches
	spare    []*watch      // the array for the next value of due
}

type watch struct {
	kv.Watch
	id, start          int64
	progress, fragment bool
	removed            bool
	unchecked          bool // authentication was disabled at its last check
}

// Watch serves a stream of watches.
func (s *Server) Watch(stream pb.Watch_WatchServer) (err error) {
	ctx, cancel := context.WithCancel(stream.Context())
	defer cancel()
	ws := &watchStream{Server: s, stream: stream, watches: map[int64]*watch{}, notifier: make(chan struct{}, 1)}
	defer func() {
		for _, w := range ws.watches {
			ws.remove(w)
		}
	}()
	requests, ended := receive(ctx, stream.Recv, 0, func(r *pb.WatchRequest) *pb.WatchRequest { return r })
	// A timer's own channel would be put on the runtime's heap and taken off again for each event.
	progress := make(chan struct{}, 1)
	timer := time.AfterFunc(progressEvery, func() { progress <- struct{}{} })
	defer timer.Stop()
	leader, checkLeader := s.leaderChecks(ctx)
	// Some clients do not look at the end of a watch, only at that of its stream.
	for err == nil && (requests != nil || len(ws.watches) > 0) {
		select {
		case r, more := <-requests:
			if more {
				err = ws.request(r)
			} else {
				requests, err = nil, ended()
			}
		case <-ws.notifier:
			_, err = ws.deliver()
		case <-progress:
			err = ws.tellProgress(false)
			timer.Reset(progressEvery)
		case <-leader:
			err = checkLeader()
		case <-ctx.Done():
			err = status.FromContextError(ctx.Err()).Err()
		}
	}
	return err
}

func (ws *watchStream) request(r *pb.WatchRequest) error {
	switch {
	case r.GetCreateRequest() != nil:
		return ws.create(r.GetCreateRequest())
	case r.GetProgressRequest() != nil:
		return ws.tellProgress(true)
	case r.GetCancelRequest() != nil:
		if w := ws.watches[r.GetCancelRequest().WatchId]; w != nil {
			return ws.end(w, &pb.WatchResponse{})
		}
	}
	return nil
}

func (ws *watchStream) create(r *pb.WatchCreateRequest) error {
	w := &watch{id: r.WatchId, start: r.StartRevision, progress: r.ProgressNotify, fragment: r.Fragment, Watch: kv.Watch{
		Span: kv.Span{Key: r.Key, End: r.RangeEnd}, From: r.StartRevision, Previous: r.PrevKv,
		NoPuts: slices.Contains(r.Filters, pb.WatchCreateRequest_NOPUT), NoDeletions: slices.Contains(r.Filters, pb.WatchCreateRequest_NODELETE),
	}}
	if len(r.Key) == 0 {
		w.Span.Key = []byte{0}
	}
	w.Wake = func() {
		if ws.due = append(ws.due, w); len(ws.notifier) == 0 { // only the holder of the lock sends
			ws.notifier <- struct{}{}
		}
	}
	a, denied := ws.authorize(ws.stream.Context(), mayRead(w.Span))
	revision, refusal := ws.store.Store().Revision, ws.refusal(w, denied)
	w.unchecked = denied == nil && !a.store.Auth().Enabled
	w.Holder = ws.holderAt(a.holder(ws.stream.Context()), w.Span.Key)
	if refusal == "" {
		w.From = ws.resume(w)
	}
	limit := ws.store.Settings().WatchLimit()
	ws.store.Watches(func(all *kv.Watches) {
		if usage := all.Held().Of(w.Holder, limit); refusal == "" && !usage.Fits(w.Weight()) {
			refusal = fmt.Sprintf("the limit of %d watches for %s on this node is reached: cancel watches, or raise max-watches", usage.Allowed(), w.Holder)
		} else if refusal == "" {
			revision = all.Add(&w.Watch)
			w.Wake()
		}
	})
	if refusal != "" {
		return ws.stream.Send(&pb.WatchResponse{Header: ws.header(revision), WatchId: noWatch, Created: true, Canceled: true, CancelReason: refusal})
	}
	if w.id == 0 {
		for ws.watches[ws.nextID] != nil {
			ws.nextID++
		}
		w.id, ws.nextID = ws.nextID, ws.nextID+1
	}
	ws.watches[w.id] = w
	return ws.stream.Send(&pb.WatchResponse{Header: ws.header(revision), WatchId: w.id, Created: true})
}

// resume returns the revision to which a watch that is not idle can skip. The search runs outside the lock of the watches, which writes need.
func (ws *watchStream) resume(w *watch) int64 {
	from := w.From
	if ws.store.Store().FarBehind(from) {
		_ = ws.scans.run(ws.stream.Context(), w.Holder, func() { from = ws.store.Store().Resume(w.Span, from) }) // fails only if the stream is closed
	}
	return from
}

// refusal says why a watch is not made, or "".
func (ws *watchStream) refusal(w *watch, denied error) string {
	switch {
	case ws.store.Err() != nil:
		return ws.store.Err().Error()
	case denied != nil:
		return denied.Error()
	case !w.Span.Has(w.Span.Key):
		return "mvcc: watcher range is empty"
	case w.From < 0:
		return rpctypes.ErrCompacted.Error()
	case w.id != 0 && ws.watches[w.id] != nil:
		return "mvcc: duplicate watch ID provided on the WatchStream"
	}
	return ""
}

func (ws *watchStream) remove(w *watch) {
	ws.store.Watches(func(all *kv.Watches) { all.Remove(&w.Watch) })
	delete(ws.watches, w.id)
	w.removed = true
}

func (ws *watchStream) end(w *watch, last *pb.WatchResponse) error {
	ws.remove(w)
	last.Header, last.WatchId, last.Canceled = ws.header(ws.store.Store().Revision), w.id, true
	return ws.stream.Send(last)
}

// deliver sends the news of the watches that are due. It returns a revision up to which every watch
// has now been sent all, or 0 if one is still behind.
func (ws *watchStream) deliver() (revision int64, err error) {
	var due []*watch
	var news kv.News
	next := func(all *kv.Watches, w *watch) {
		if news = all.Next(&w.Watch); news.More {
			w.Wake()
			revision = 0
		}
	}
	ws.store.Watches(func(all *kv.Watches) {
		due, ws.due, revision = ws.due, ws.spare[:0], ws.store.Store().Revision
		if len(due) > 0 && !due[0].removed { // most streams have one watch, and all streams compete for the lock
			next(all, due[0])
		}
	})
	ws.spare = due
	for i, w := range due {
		if w.removed {
			continue
		}
		if i > 0 {
			ws.store.Watches(func(all *kv.Watches) { next(all, w) })
		}
		if news.Compacted != 0 {
			if from := ws.resume(w); from > w.From {
				ws.store.Watches(func(*kv.Watches) {
					w.From, revision = from, 0
					w.Wake()
				})
				continue
			}
		}
		if err := ws.send(w, news); err != nil {
			return 0, err
		}
	}
	return revision, nil
}

func (ws *watchStream) send(w *watch, news kv.News) error {
	store := ws.store.Store()
	switch _, denied := ws.enforce(ws.stream.Context(), store, false, mayRead(w.Span)); {
	case w.unchecked && (denied == rpctypes.ErrGRPCUserEmpty || denied == rpctypes.ErrGRPCInvalidAuthToken):
		// The client may have a password but no token. Clients log in when they reopen the stream, and miss no event.
		return status.Error(codes.Unavailable, "authentication was enabled: "+status.Convert(denied).Message())
	case news.Compacted != 0:
		return ws.end(w, &pb.WatchResponse{CompactRevision: news.Compacted})
	case denied != nil: // the spaces, users or roles have changed
		return ws.end(w, &pb.WatchResponse{CancelReason: denied.Error()})
	}
	w.unchecked = !store.Auth().Enabled
	for events := news.Events; len(events) > 0; {
		n := len(events)
		if w.fragment {
			n = fragment(events, int64(ws.store.Settings().RequestLimit()))
		}
		if err := ws.stream.Send(&pb.WatchResponse{Header: ws.header(news.Revision), WatchId: w.id, Events: events[:n], Fragment: n < len(events)}); err != nil {
			return err
		}
		events = events[n:]
	}
	return nil
}

// fragment is how many events go into one message, for a client that takes them in pieces.
func fragment(events []*mvccpb.Event, limit int64) int {
	var bytes int64
	for i, e := range events {
		if bytes += kv.Size(e.Kv) + kv.Size(e.PrevKv) + int64(len(e.Kv.Key)); i > 0 && bytes > limit {
			return i
		}
	}
	return len(events)
}

// tellProgress tells the whole stream, or each watch that has asked for it, how far it has come.
//
// Invariant: no event up to that revision follows, since a client resumes behind it.
func (ws *watchStream) tellProgress(whole bool) (err error) {
	var revision int64
	for revision == 0 && err == nil {
		revision, err = ws.deliver()
	}
	for _, w := range ws.watches {
		if !whole && w.progress && w.start <= revision+1 && err == nil {
			err = ws.stream.Send(&pb.WatchResponse{Header: ws.header(revision), WatchId: w.id})
		}
		if whole && w.start > revision+1 { // its client would resume before the start that it asked for
			return err
		}
	}
	if whole && err == nil {
		err = ws.stream.Send(&pb.WatchResponse{Header: ws.header(revision), WatchId: noWatch})
	}
	return err
}
