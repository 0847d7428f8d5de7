package keys

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/protobuf/proto"

	"github.com/holdfast-ha/holdfast/crm/internal/cmd/clicodes"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/internal/store/kv"
	"github.com/holdfast-ha/holdfast/crm/internal/store/settings"
	"github.com/holdfast-ha/holdfast/internal/plain"
)

func newPut(app *console.App) *cobra.Command {
	var file string
	var expected int64
	cmd := &cobra.Command{
		Use:   "put KEY [VALUE]",
		Short: "Write a key",
		Long: `Write a key. The value is the second argument, or the exact bytes of --file. With
--if-revision the key is written only if it was last changed at that revision, which
'crm kv get KEY -o json' shows; otherwise the exit code is 103.`,
		Example:           "  crm kv put /shop/colour blue\n  crm kv put /shop/logo --file logo.png\n  crm kv put /shop/owner n1 --if-revision 0",
		Args:              console.Takes(1, 2, "a key and its value"),
		ValidArgsFunction: completeKey(app),
		RunE: func(cmd *cobra.Command, args []string) error {
			span, err := spanOf(args[0], false)
			if err != nil {
				return err
			}
			value, err := valueOf(cmd.Context(), app, args[1:], file)
			if err != nil {
				return err
			}
			r := kv.Single(&pb.PutRequest{Key: span.Key, Value: value})
			if cmd.Flags().Changed("if-revision") {
				r.Compare = []*pb.Compare{{Key: span.Key, Target: pb.Compare_MOD, TargetUnion: &pb.Compare_ModRevision{ModRevision: expected}}}
			}
			if err := checkSize(cmd.Context(), app, proto.Size(r)); err != nil {
				return err
			}
			answer, err := ask(cmd.Context(), app, "kv/txn", r, &pb.TxnResponse{})
			if err != nil {
				return err
			} else if !answer.Succeeded {
				return exit.Errorf(exit.Stale, "%.60q is not at revision %d, and was not written", span.Key, expected)
			}
			done := entryOf(&kv.Key{Key: span.Key, ModRevision: answer.Header.Revision}, false)
			return app.Show(done, func() string { return fmt.Sprintf("wrote %s at revision %d\n", plain.Word(span.Key), done.Revision) })
		},
	}
	cmd.Flags().StringVar(&file, "file", "", "take the value from this file, - for standard input")
	cmd.Flags().Var(revisionFlag{&expected}, "if-revision", "write only if the key was last changed at this revision; 0 means that the key must not exist")
	return cmd
}

// checkSize asks the daemon for its limit only if a request exceeds the default.
func checkSize(ctx context.Context, app *console.App, size int) error {
	if size <= settings.DefaultRequestLimit {
		return nil
	}
	s, err := app.API().Store(ctx)
	if err == nil && size > s.MaxRequestSize {
		return exit.Errorf(exit.Data, "the key and value need %d bytes, which exceeds the store's max-request-size", size)
	}
	return err
}

// valueOf gives up on a file that is a pipe when it is interrupted.
func valueOf(ctx context.Context, a *console.App, words []string, file string) ([]byte, error) {
	switch {
	case len(words) == 1 && file == "":
		return []byte(words[0]), nil
	case len(words) == 1 || file == "":
		return nil, exit.Errorf(exit.Usage, "crm kv put needs either a value or --file")
	}
	var value []byte
	read := make(chan error, 1)
	go func() {
		var err error
		value, err = a.ReadInput(file)
		read <- err
	}()
	select {
	case err := <-read:
		return value, err
	case <-ctx.Done():
		return nil, errors.New("interrupted: nothing was written")
	}
}

// deletion is the result of "del".
type deletion struct {
	Revision int64 `json:"revision"`
	Deleted  int64 `json:"deleted"`
}

func newDel(app *console.App) *cobra.Command {
	var prefix bool
	cmd := &cobra.Command{
		Use:   "del KEY",
		Short: "Delete a key, or all keys with a prefix",
		Long: `Delete a key. A missing key is not an error. With --prefix, all keys that begin with KEY are
deleted in one revision, after confirmation. The keys of guarded locks are kept.`,
		Example:           "  crm kv del /shop/colour\n  crm kv del /shop/ --prefix",
		Args:              console.Takes(1, 1, "a key"),
		ValidArgsFunction: completeKey(app),
		RunE: func(cmd *cobra.Command, args []string) error {
			span, err := spanOf(args[0], prefix)
			if err == nil && args[0] == "" && !app.Force { // as from a variable that is not set
				err = exit.Refuse(exit.Unsafe, clicodes.DeletesKeys, "the prefix is empty, so all keys would be deleted: use -F if you intend that")
			}
			if err != nil {
				return err
			}
			count := &pb.RangeRequest{Key: span.Key, RangeEnd: span.End, CountOnly: true}
			if prefix && !app.Yes {
				found, err := ranger(app)(cmd.Context(), count)
				if err != nil {
					return err
				} else if found.Count == 0 {
					return showDeletion(app, deletion{Revision: found.Header.Revision})
				}
				if err := app.Confirm(clicodes.DeletesKeys, fmt.Sprintf("Delete %s under %.40q?", plain.Count(int(found.Count), "key"), args[0])); err != nil {
					return err
				}
			}
			r := kv.Single(&pb.DeleteRangeRequest{Key: span.Key, RangeEnd: span.End})
			r.Success = append(r.Success, kv.Single(count).Success...)
			answer, err := ask(cmd.Context(), app, "kv/txn", r, &pb.TxnResponse{})
			if err != nil {
				return err
			}
			if left := answer.Responses[1].GetResponseRange().GetCount(); left > 0 && !prefix {
				return exit.Errorf(exit.NotApplicable, "%.60q is the key of a guarded lock ('crm lock'), and is deleted only when the command that holds the lock exits", span.Key)
			} else if left > 0 {
				app.Note("Not deleted: %s in use by 'crm lock'", plain.Count(int(left), "key"))
			}
			return showDeletion(app, deletion{answer.Header.Revision, answer.Responses[0].GetResponseDeleteRange().GetDeleted()})
		},
	}
	cmd.Flags().BoolVar(&prefix, "prefix", false, "delete all keys that begin with KEY")
	return cmd
}

func showDeletion(a *console.App, d deletion) error {
	return a.Show(d, func() string {
		if d.Deleted == 0 {
			return "there is no such key to delete: nothing changes\n"
		}
		return fmt.Sprintf("deleted %s at revision %d\n", plain.Count(int(d.Deleted), "key"), d.Revision)
	})
}
