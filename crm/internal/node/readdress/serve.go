package readdress

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/netip"
	"strings"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/node/ownaddress"
	"github.com/holdfast-ha/holdfast/internal/secondaries"
	"github.com/holdfast-ha/holdfast/internal/sleep"
	"github.com/holdfast-ha/holdfast/membership"
	"github.com/holdfast-ha/holdfast/membership/core"
	"github.com/holdfast-ha/holdfast/membership/wire"
)

// protocol carries one question and its answer. It is separate from the API, which witnesses do not serve.
const protocol = "holdfast-addresses/1"

const (
	answerLimit  = 30 * time.Second
	routeLimit   = 4 * time.Second // covers two retransmissions of a SYN
	pollInterval = 20 * time.Millisecond
	maxMessage   = 64 << 10
)

// question asks a member to catch up with the log and to check something.
type question struct {
	Own      []string // addresses that the member's machine must have
	Keep     []string // addresses that must survive the deletion of others
	Revision uint64   // that the member must use for Changed
	Changed  []core.ID
	Try      []core.ID // peers whose planned routes must work
}

// Problem is a member's reason why new addresses would not work.
type Problem struct {
	Node    string
	Text    string
	Foreign bool // its machine does not have an address
}

func (p *Problem) Error() string { return p.Node + ": " + p.Text }

// Service is one member's part in changes of addresses.
type Service struct {
	Net    *wire.Net
	Member *membership.Member
}

// Serve answers other members until ctx ends or the network is closed.
func (s Service) Serve(ctx context.Context) {
	l := s.Net.Listener(protocol)
	defer context.AfterFunc(ctx, func() { l.Close() })()
	var calls sync.WaitGroup
	defer calls.Wait()
	for {
		conn, err := l.Accept()
		if err != nil {
			return
		}
		calls.Go(func() { s.serve(ctx, conn) })
	}
}

func (s Service) serve(ctx context.Context, conn net.Conn) {
	ctx, cancel := context.WithTimeout(ctx, answerLimit)
	defer cancel()
	context.AfterFunc(ctx, func() { conn.Close() })
	var q question
	if json.NewDecoder(io.LimitReader(conn, maxMessage)).Decode(&q) == nil { // the test of a route sends nothing
		_ = json.NewEncoder(conn).Encode(s.answer(ctx, q)) // the caller reports a missing answer
	}
}

func (s Service) answer(ctx context.Context, q question) *Problem {
	if missing := ownaddress.Missing(q.Own); len(missing) > 0 {
		return &Problem{Text: "the machine does not have the address " + strings.Join(missing, ", "), Foreign: true}
	}
	for _, address := range q.Keep {
		at, err := netip.ParseAddrPort(address)
		if err == nil {
			err = secondaries.Protect(at.Addr())
		}
		if err != nil {
			return &Problem{Text: err.Error()}
		}
	}
	err := s.catchUp(ctx, q)
	if self := s.Member.View().Self; err == nil {
		err = forAll(ctx, q.Try, func(ctx context.Context, id core.ID) error {
			if id == self {
				return nil
			}
			return s.Net.TrySpare(ctx, id, protocol, routeLimit)
		})
	}
	if err != nil {
		return &Problem{Text: err.Error()}
	}
	return nil
}

func (s Service) catchUp(ctx context.Context, q question) error {
	if len(q.Changed) == 0 {
		return s.Member.Barrier(ctx)
	}
	for {
		if done, err := s.Net.Uses(q.Revision, q.Changed); done || err != nil {
			return err
		}
		if sleep.For(ctx, pollInterval) != nil {
			return fmt.Errorf("the change has not taken effect: %w", ctx.Err())
		}
	}
}

// ask puts a question to a member, which may be this one.
func (s Service) ask(ctx context.Context, m core.Peer, q question) (err error) {
	ctx, cancel := context.WithTimeout(ctx, answerLimit)
	defer cancel()
	var problem *Problem
	if m.ID == s.Member.View().Self {
		problem = s.answer(ctx, q)
	} else if problem, err = s.call(ctx, m.ID, q); err != nil {
		return fmt.Errorf("%s did not answer: %w", m.Name, err)
	}
	if problem == nil {
		return nil
	}
	problem.Node = m.Name
	return problem
}

func (s Service) call(ctx context.Context, id core.ID, q question) (problem *Problem, err error) {
	conn, err := s.Net.Dial(ctx, id, protocol)
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { conn.Close() })()
	if err = json.NewEncoder(conn).Encode(q); err == nil {
		err = json.NewDecoder(io.LimitReader(conn, maxMessage)).Decode(&problem)
	}
	return problem, err
}

// concurrency keeps the handshakes of a large cluster from delaying its heartbeats.
const concurrency = 8

// forAll calls f for several items at a time, and stops at the first error.
func forAll[T any](ctx context.Context, items []T, f func(context.Context, T) error) error {
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	var calls sync.WaitGroup
	slots := make(chan struct{}, concurrency)
	for _, item := range items {
		if slots <- struct{}{}; ctx.Err() != nil {
			break
		}
		calls.Go(func() {
			if err := f(ctx, item); err != nil {
				fail(err)
			}
			<-slots
		})
	}
	calls.Wait()
	return context.Cause(ctx)
}
