package transfer

import (
	"context"
	"slices"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/protobuf/proto"

	"github.com/holdfast-ha/holdfast/crm/internal/store/kv"
)

// Ranger answers a range request of etcd's API.
type Ranger func(context.Context, *pb.RangeRequest) (*pb.RangeResponse, error)

// A request can only limit the number of keys, so that follows from the sizes in the page before.
const (
	firstPage = 32
	mostKeys  = 4096
	pageBytes = 4 << 20
)

// Pages reads a range in pages. All are of one revision, which it returns.
func (ask Ranger) Pages(ctx context.Context, r *pb.RangeRequest, take func(*kv.Key) error) (revision int64, err error) {
	r = proto.CloneOf(r)
	for r.Limit = firstPage; ; {
		page, err := ask(ctx, r)
		if err != nil {
			return 0, err
		}
		if r.Revision == 0 {
			r.Revision = page.GetHeader().GetRevision()
		}
		for _, k := range page.Kvs {
			if err := take(k); err != nil {
				return 0, err
			}
		}
		n := len(page.Kvs)
		if !page.More || n == 0 {
			return r.Revision, nil
		}
		r.Key = append(slices.Clip(page.Kvs[n-1].Key), 0)
		r.Limit = min(mostKeys, 4*r.Limit, 1+int64(pageBytes*n/proto.Size(page)))
	}
}

// Fetch is the stream of the keys with a prefix. It counts the leased ones as it is gone through.
func (ask Ranger) Fetch(ctx context.Context, prefix string) (*Stream, error) {
	span, now := kv.Prefix(prefix), time.Now()
	count, err := ask(ctx, &pb.RangeRequest{Key: span.Key, RangeEnd: span.End, CountOnly: true})
	if err != nil {
		return nil, err
	}
	s := &Stream{Head: Head{Source: kv.Source{Revision: count.GetHeader().GetRevision(), At: now.UnixMilli()}, Keys: int(count.Count)}}
	s.Each = func(take func(kv.Saved) error) error {
		_, err := ask.Pages(ctx, &pb.RangeRequest{Key: span.Key, RangeEnd: span.End, Revision: s.Revision}, func(k *kv.Key) error {
			return s.offer(k, take)
		})
		return err
	}
	return s, nil
}
