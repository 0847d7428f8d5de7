package main

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

// measure is one row of the table.
type measure struct {
	name   string
	digits int
	once   bool // a second round would not begin as the first
	take   func(context.Context, *cluster) (float64, error)
}

const clients = 64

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

// request is the nth of a measure, from one of 64 clients.
type request func(ctx context.Context, c *cluster, client int, n int64) error

func oneWriter(write request) func(context.Context, *cluster) (float64, error) {
	return func(ctx context.Context, c *cluster) (float64, error) {
		return latency(1000, func() error { return write(ctx, c, 0, 0) })
	}
}

// together has 64 clients make a number of requests.
func together(ctx context.Context, c *cluster, count int64, do request) error {
	var made atomic.Int64
	var all sync.WaitGroup
	errs := make([]error, clients)
	for i := range errs {
		all.Go(func() {
			for n := made.Add(1); n <= count && errs[i] == nil; n = made.Add(1) {
				errs[i] = do(ctx, c, i, n)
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

// memory is that of the largest member, after some more requests.
func memory(count int64, fill request) func(context.Context, *cluster) (float64, error) {
	return func(ctx context.Context, c *cluster) (most float64, err error) {
		err = together(ctx, c, count, fill)
		for _, s := range c.servers {
			var size, resident float64
			text, unread := os.ReadFile(fmt.Sprintf("/proc/%d/statm", s.Process.Pid))
			_, unparsed := fmt.Sscan(string(text), &size, &resident)
			most, err = max(most, resident*float64(os.Getpagesize())/(1<<20)), cmp.Or(err, unread, unparsed)
		}
		return most, err
	}
}
