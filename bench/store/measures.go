package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

// measure is one row of the table.
type measure struct {
	name   string
	digits int
	once   bool // a second round would not begin as the first
	take   func(context.Context, *cluster) (float64, error)
}

var measures = []measure{
	{"one writer, median in ms", 2, false, oneWriter},
	{"64 writers, per second", 0, false, perSecond(func(ctx context.Context, c *clientv3.Client, n int64) error {
		_, err := c.Put(ctx, fmt.Sprint("key", n%1000), value)
		return err
	})},
	{"64 linearizable readers, per second", 0, false, perSecond(func(ctx context.Context, c *clientv3.Client, n int64) error {
		_, err := c.Get(ctx, fmt.Sprint("key", n%1000))
		return err
	})},
	{"a write reaches 1,000 watchers, median in ms", 1, false, watchers},
	{"a member with 50,000 values of 1 KiB, resident MiB", 0, true, memory},
}

var value = strings.Repeat("v", 256)

// latency is the median time of something, in milliseconds.
func latency(times int, do func() error) (float64, error) {
	var took []float64
	for range times {
		begun := time.Now()
		if err := do(); err != nil {
			return 0, err
		}
		took = append(took, 1000*time.Since(begun).Seconds())
	}
	return median(took), nil
}

func oneWriter(ctx context.Context, c *cluster) (float64, error) {
	return latency(500, func() error {
		_, err := c.clients[0].Put(ctx, "one", value)
		return err
	})
}

type request func(ctx context.Context, c *clientv3.Client, n int64) error

// together has 64 clients make a number of requests.
func together(ctx context.Context, c *cluster, count int64, do request) error {
	var made atomic.Int64
	var all sync.WaitGroup
	errs := make([]error, 64)
	for i := range errs {
		all.Go(func() {
			for n := made.Add(1); n <= count && errs[i] == nil; n = made.Add(1) {
				errs[i] = do(ctx, c.clients[i%connections], n)
			}
		})
	}
	all.Wait()
	return cmp.Or(errs...)
}

func perSecond(do request) func(context.Context, *cluster) (float64, error) {
	return func(ctx context.Context, c *cluster) (float64, error) {
		const count = 20_000
		begun := time.Now()
		err := together(ctx, c, count, do)
		return count / time.Since(begun).Seconds(), err
	}
}

// watchers gives each watch a stream of its own, as separate programs have.
func watchers(ctx context.Context, c *cluster) (float64, error) {
	var all []clientv3.WatchChan
	for i := range 1000 {
		w := clientv3.NewWatcher(c.clients[i%connections])
		defer w.Close()
		news := w.Watch(ctx, "watched", clientv3.WithCreatedNotify())
		<-news
		all = append(all, news)
	}
	return latency(50, func() error {
		if _, err := c.clients[0].Put(ctx, "watched", value); err != nil {
			return err
		}
		for _, news := range all {
			if answer := <-news; len(answer.Events) != 1 {
				return errors.Join(errors.New("a watch has missed the write"), answer.Err())
			}
		}
		return nil
	})
}

// memory is that of the largest member.
func memory(ctx context.Context, c *cluster) (most float64, err error) {
	err = together(ctx, c, 50_000, func(ctx context.Context, c *clientv3.Client, n int64) error {
		_, err := c.Put(ctx, fmt.Sprint("full", n), strings.Repeat(value, 4))
		return err
	})
	for _, s := range c.servers {
		var size, resident float64
		text, unread := os.ReadFile(fmt.Sprintf("/proc/%d/statm", s.Process.Pid))
		_, unparsed := fmt.Sscan(string(text), &size, &resident)
		most, err = max(most, resident*float64(os.Getpagesize())/(1<<20)), cmp.Or(err, unread, unparsed)
	}
	return most, err
}
