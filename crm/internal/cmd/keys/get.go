package keys

import (
	"cmp"
	"context"
	"errors"
	"strconv"

	"github.com/spf13/cobra"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/internal/store/kv"
	"github.com/holdfast-ha/holdfast/internal/plain"
)

func newGet(app *console.App) *cobra.Command {
	var prefix, keysOnly, local bool
	var revision int64
	cmd := &cobra.Command{
		Use:   "get KEY",
		Short: "Print the value of a key, or list keys",
		Long: `Print the value of a key. A pipe or a file receives the exact bytes, with no newline added.
If there is no such key, the exit code is 105.

With --prefix, list the keys that begin with KEY, one per line and all at the same revision.
Unprintable data is quoted and escaped.`,
		Example:           "  crm kv get /shop/colour\n  crm kv get /shop/ --prefix\n  crm kv get --prefix --keys-only",
		Args:              console.Takes(0, 1, "a key"),
		ValidArgsFunction: completeKey(app),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := console.Takes(1, 1, "a key, or --prefix")(cmd, args); err != nil && !prefix {
				return err
			}
			span, err := spanOf(cmp.Or(args...), prefix)
			if err != nil {
				return err
			}
			r := &pb.RangeRequest{Key: span.Key, RangeEnd: span.End, KeysOnly: keysOnly, Serializable: local, Revision: revision}
			if prefix {
				return listKeys(cmd.Context(), app, r)
			}
			return showKey(cmd.Context(), app, r)
		},
	}
	cmd.Flags().BoolVar(&prefix, "prefix", false, "list all keys that begin with KEY")
	cmd.Flags().BoolVar(&keysOnly, "keys-only", false, "leave the values out")
	cmd.Flags().BoolVar(&local, "local", false, localHelp)
	cmd.Flags().Var(revisionFlag{&revision}, "revision", "read as of this past revision")
	return cmd
}

func showKey(ctx context.Context, a *console.App, r *pb.RangeRequest) error {
	answer, err := ranger(a)(ctx, r)
	if err != nil {
		return err
	} else if len(answer.Kvs) == 0 {
		return exit.Errorf(exit.NoSuchObject, "there is no key %.60q; --prefix lists the keys with that prefix", r.Key)
	}
	k := answer.Kvs[0]
	return a.ShowAsIs(entryOf(k, !r.KeysOnly), func() string {
		switch {
		case r.KeysOnly:
			return lineOf(k, false) + "\n"
		case a.Terminal:
			return console.WithEnd(plain.Exact(k.Value, " \t\n"))
		}
		return string(k.Value)
	})
}

// listing is the result of "get --prefix". A watch from the next revision on misses nothing.
type listing struct {
	Revision int64   `json:"revision"`
	Keys     []entry `json:"keys"`
}

func listKeys(ctx context.Context, a *console.App, r *pb.RangeRequest) (err error) {
	var all listing
	all.Revision, err = ranger(a).Pages(ctx, r, func(k *kv.Key) error {
		if a.Output == console.JSON {
			all.Keys = append(all.Keys, entryOf(k, !r.KeysOnly))
			return nil
		}
		return a.PrintAsIs("%s\n", lineOf(k, !r.KeysOnly))
	})
	if err != nil || a.Output != console.JSON {
		return err
	}
	return a.PrintJSON(all)
}

// revisionFlag refuses a negative number, which etcd's API would take for the present.
type revisionFlag struct{ to *int64 }

func (f revisionFlag) String() string { return strconv.FormatInt(*f.to, 10) }

func (revisionFlag) Type() string { return "revision" }

func (f revisionFlag) Set(text string) error {
	n, err := strconv.ParseUint(text, 10, 63)
	if *f.to = int64(n); err != nil {
		return errors.New("a revision must be a non-negative integer")
	}
	return nil
}
