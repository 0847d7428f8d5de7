package main

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

// result is the outcome of one round.
type result struct {
	values []float64 // one for the cluster, or one for each member
	p99    float64   // the 99th percentile of the latency in milliseconds, if there is one
}

// measure is one row of the table.
type measure struct {
	name   string
	digits int
	once   bool // a second round would not begin as the first
	take   func(context.Context, *cluster) (result, error)
}

const clients = 64

var value = strings.Repeat("v", 256)

// latency is the median time of something, in milliseconds.
func latency(times int, do func() error) (result, error) {
	var took []float64
	for range times {
		begun := time.Now()
		if err := do(); err != nil {
			return result{}, err
		}
		took = append(took, 1000*time.Since(begun).Seconds())
	}
	return result{[]float64{percentile(took, 50)}, percentile(took, 99)}, nil
}

// request is the nth of a measure, from one of 64 clients.
type request func(ctx context.Context, c *cluster, client int, n int64) error

func oneWriter(write request) func(context.Context, *cluster) (result, error) {
	return func(ctx context.Context, c *cluster) (result, error) {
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

func perSecond(do request) func(context.Context, *cluster) (result, error) {
	return func(ctx context.Context, c *cluster) (result, error) {
		const count = 20_000
		begun, took := time.Now(), make([]float64, count)
		err := together(ctx, c, count, func(ctx context.Context, c *cluster, client int, n int64) error {
			defer func(sent time.Time) { took[n-1] = 1000 * time.Since(sent).Seconds() }(time.Now())
			return do(ctx, c, client, n)
		})
		return result{[]float64{count / time.Since(begun).Seconds()}, percentile(took, 99)}, err
	}
}

// memory is that of each member, after some more requests.
func memory(count int64, fill request) func(context.Context, *cluster) (result, error) {
	return func(ctx context.Context, c *cluster) (r result, err error) {
		err = together(ctx, c, count, fill)
		for _, s := range c.servers {
			var size, resident float64
			text, unread := os.ReadFile(fmt.Sprintf("/proc/%d/statm", s.Process.Pid))
			_, unparsed := fmt.Sscan(string(text), &size, &resident)
			r.values, err = append(r.values, resident*float64(os.Getpagesize())/(1<<20)), cmp.Or(err, unread, unparsed)
		}
		return r, err
	}
}

// onFollower returns the same measure with clients that are connected to a follower.
func onFollower(m measure) measure {
	return measure{"on a follower: " + m.name, m.digits, m.once, func(ctx context.Context, c *cluster) (result, error) { return m.take(ctx, c.follower) }}
}

func percentile(values []float64, percent int) float64 {
	slices.Sort(values)
	return values[len(values)*percent/100]
}
