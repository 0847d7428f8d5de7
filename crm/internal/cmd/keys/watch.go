package keys

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"slices"
	"time"

	"github.com/spf13/cobra"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/internal/store/kv"
	"github.com/holdfast-ha/holdfast/internal/sleep"
)

func newWatch(app *console.App) *cobra.Command {
	var from int64
	var count uint
	cmd := &cobra.Command{
		Use:   "watch [PREFIX]",
		Short: "Watch the keys that begin with a prefix, and print each change",
		Long: `Print each change to the keys with a prefix, once and in order, until Ctrl-C. If the daemon
becomes unavailable, the watch waits for it and misses nothing. If the next change is no longer
in the history, as after a restore, the exit code is 113. With -o json each change is one line.`,
		Example:           "  crm kv watch /service/\n  crm kv watch /service/ --from 48000\n  crm kv watch /shop/ready --count 1",
		Args:              console.Takes(0, 1, "a prefix"),
		ValidArgsFunction: completeKey(app),
		RunE: func(cmd *cobra.Command, args []string) error {
			w := watcher{App: app, span: kv.Prefix(cmp.Or(args...)), next: from, left: count}
			if err := w.run(cmd.Context()); cmd.Context().Err() == nil && !errors.Is(err, errEnough) {
				return err
			}
			return nil
		},
	}
	cmd.Flags().Var(revisionFlag{&from}, "from", "begin with the changes of this revision")
	cmd.Flags().UintVar(&count, "count", 0, "exit after this many changes")
	cmd.Flags().Bool("prefix", true, "has no effect: the argument is always a prefix")
	_ = cmd.Flags().MarkHidden("prefix") // it exists; get and del need it, so people type it
	return cmd
}

// watcher is one watch, over as many connections as it takes.
type watcher struct {
	*console.App
	span kv.Span
	next int64 // the first revision that has not been printed
	left uint  // changes to print; 0 is no limit
	away bool  // the loss of the daemon has been told
}

// event is a change with -o json.
type event struct {
	Type string `json:"type"` // put or delete
	entry
}

var errEnough = errors.New("all requested changes were printed")

// run ends with an error only.
func (w *watcher) run(ctx context.Context) error {
	// A read finds the present revision, which this node's copy may lack, and words a refusal with its code.
	now, err := ranger(w.App)(ctx, &pb.RangeRequest{Key: w.span.Key, RangeEnd: w.span.End, CountOnly: true, Serializable: w.next > 0})
	if err != nil {
		return err
	}
	for w.next = cmp.Or(w.next, now.Header.Revision+1); ; {
		err := w.follow(ctx)
		if e, ok := errors.AsType[*api.Error](err); err != nil && !(ok && slices.Contains([]api.Kind{api.NotConnected, api.Unavailable}, e.Kind)) {
			return err
		}
		if !w.away && ctx.Err() == nil {
			w.away = true
			w.Note("The daemon does not answer. The watch will resume at revision %d.", w.next)
		}
		if sleep.For(ctx, time.Second) != nil {
			return ctx.Err()
		}
	}
}

// follow returns nil when the connection breaks.
func (w *watcher) follow(ctx context.Context) error {
	create := &pb.WatchCreateRequest{Key: w.span.Key, RangeEnd: w.span.End, StartRevision: w.next, ProgressNotify: true}
	body, err := post(ctx, w.App, "watch", &pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: create}})
	if err != nil {
		return err
	}
	defer body.Close()
	for in := json.NewDecoder(body); ; {
		var line struct{ Result json.RawMessage }
		if news := new(pb.WatchResponse); in.Decode(&line) != nil || lenient.Unmarshal(line.Result, news) != nil {
			return nil
		} else if err := w.take(news); err != nil {
			return err
		}
	}
}

func (w *watcher) take(news *pb.WatchResponse) error {
	switch w.away = false; {
	case news.CompactRevision != 0:
		return exit.Errorf(exit.NotApplicable, "the history begins at revision %d, so changes since revision %d are missing: read the keys again", news.CompactRevision, w.next)
	case news.Canceled:
		return exit.Errorf(exit.Failure, "the daemon canceled the watch: %s", news.CancelReason)
	case !news.Created && len(news.Events) == 0: // nothing has changed up to here
		w.next = max(w.next, news.GetHeader().GetRevision()+1)
	}
	for _, e := range news.Events {
		if err := w.print(e); err != nil {
			return err
		}
		if w.next = e.Kv.ModRevision + 1; w.left == 1 {
			return errEnough
		} else if w.left > 0 {
			w.left--
		}
	}
	return nil
}

func (w *watcher) print(e *mvccpb.Event) error {
	what, put := "delete", e.Type == mvccpb.Event_PUT
	if put {
		what = "put"
	}
	if w.Output == console.JSON {
		return w.PrintLine(event{what, entryOf(e.Kv, put)})
	}
	return w.PrintAsIs("%d %-6s %s\n", e.Kv.ModRevision, what, lineOf(e.Kv, put))
}
