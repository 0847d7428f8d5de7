package keys

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"slices"
	"strconv"

	"github.com/spf13/cobra"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/internal/fault"
	"github.com/holdfast-ha/holdfast/crm/internal/store/kv"
	"github.com/holdfast-ha/holdfast/crm/internal/store/transfer"
	"github.com/holdfast-ha/holdfast/internal/bytesize"
	"github.com/holdfast-ha/holdfast/internal/plain"
)

// KV is "crm kv".
func KV(app *console.App) *cobra.Command {
	return console.Noun("kv", "Read, write and watch keys in the key-value store", newGet(app), newPut(app), newDel(app), newWatch(app), newStatus(app), newImport(app))
}

func newStatus(app *console.App) *cobra.Command {
	return &cobra.Command{
		Use:               "status",
		Short:             "Show the store's revision, size and clients",
		Long:              "Show the store's revision, size and clients, as seen by the responding node. This works without quorum.",
		Example:           "  crm kv status\n  crm kv status -o json",
		Args:              console.NoArguments,
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE: func(cmd *cobra.Command, _ []string) error {
			s, err := app.API().Store(cmd.Context())
			if err != nil {
				return err
			}
			together := ","
			if s.Tree != nil {
				together = "; with the znodes"
			}
			rows := [][]string{
				{"revision", fmt.Sprintf("%d, with history since revision %d", s.Revision, s.Oldest)},
				{"keys", fmt.Sprintf("%d%s %s", s.Keys, together, fill(s.Bytes, s.Quota))},
				{"leases", strconv.Itoa(s.Sessions)},
				{"watches", fmt.Sprintf("%d on this node", s.Watches)},
			}
			if t := s.Tree; t != nil {
				rows = append(rows, []string{"zookeeper", fmt.Sprintf("%s of %s, %s; on this node %s, watches: %d",
					plain.Count(t.Znodes, "znode"), bytesize.About(t.Bytes), plain.Count(t.Sessions, "session"), plain.Count(t.Connections, "connection"), t.Watches)})
			}
			for _, space := range s.Spaces {
				rows = append(rows, []string{"space " + plain.Word([]byte(space.Prefix)), fill(space.Bytes, space.Quota)})
			}
			if err := app.ShowAsIs(s, func() string { return console.Table(rows) }); err != nil || s.Broken == "" {
				return err
			}
			return exit.Refuse(exit.Unavailable, fault.StoreBroken, "%s", s.Broken)
		},
	}
}

func fill(bytes, quota int64) string {
	if quota == 0 {
		return bytesize.About(bytes)
	}
	return fmt.Sprintf("%s of %s (%d%%)", bytesize.About(bytes), bytesize.About(quota), 100*bytes/quota)
}

var lenient = protojson.UnmarshalOptions{DiscardUnknown: true}

// post sends a request of etcd's API to the daemon.
func post(ctx context.Context, a *console.App, method string, request proto.Message) (io.ReadCloser, error) {
	text, err := protojson.Marshal(request)
	if err != nil {
		return nil, err
	}
	return a.API().Etcd(ctx, method, text)
}

// ask is post for a method with one answer.
func ask[T proto.Message](ctx context.Context, a *console.App, method string, request proto.Message, answer T) (T, error) {
	body, err := post(ctx, a, method, request)
	if err != nil {
		return answer, err
	}
	defer body.Close()
	text, err := io.ReadAll(body)
	if err == nil {
		err = lenient.Unmarshal(text, answer)
	}
	if err != nil {
		return answer, exit.Errorf(exit.Unavailable, "cannot read the response of the daemon: %w", err)
	}
	return answer, nil
}

func ranger(a *console.App) transfer.Ranger {
	return func(ctx context.Context, r *pb.RangeRequest) (*pb.RangeResponse, error) {
		return ask(ctx, a, "kv/range", r, &pb.RangeResponse{})
	}
}

// spanOf is the keys that an argument stands for.
func spanOf(key string, prefix bool) (kv.Span, error) {
	switch {
	case prefix:
		return kv.Prefix(key), nil
	case key == "":
		return kv.Span{}, exit.Errorf(exit.Usage, "the key is empty")
	}
	return kv.Span{Key: []byte(key)}, nil
}

// mostCompletions bounds the requests for one TAB.
const mostCompletions = 200

// completeKey offers keys as a shell offers files: up to the next slash.
func completeKey(a *console.App) console.Completer {
	return console.CompleteOne(func(cmd *cobra.Command, _ []string, begun string) (words []string, how cobra.ShellCompDirective) {
		ctx, cancel := context.WithTimeout(console.ContextOf(cmd), console.CompletionLimit)
		defer cancel()
		span, how := kv.Prefix(begun), console.WordsOnly
		for range mostCompletions {
			page, err := ranger(a)(ctx, &pb.RangeRequest{Key: span.Key, RangeEnd: span.End, Limit: 1, KeysOnly: true, Serializable: true})
			if err != nil || len(page.Kvs) == 0 {
				break
			}
			word := page.Kvs[0].Key
			span.Key = append(slices.Clip(word), 0)
			if i := bytes.IndexByte(word[len(begun):], '/'); i >= 0 {
				word, how = word[:len(begun)+i+1], how|cobra.ShellCompDirectiveNoSpace
				span.Key = kv.Prefix(string(word)).End
			}
			if plain.Word(word) == string(word) {
				words = append(words, string(word))
			}
		}
		return words, how
	})
}
