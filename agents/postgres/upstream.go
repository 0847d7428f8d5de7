package postgres

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/internal/replicated"
)

// A standby site is a cluster without a primary. Each of its replicas streams from the primary of another cluster,
// which it finds by asking that cluster's servers. Replication therefore does not depend on the other cluster's API.
//
// PostgreSQL resumes a broken stream by itself, and no setting binds a stream to the server that was compared. The agent
// withdraws the source within two beats of the watch, which is sooner than a restored cluster can promote a server.
//
// Invariant: a replica at a standby site has no promotion score and refuses a promotion, whatever record is stored.

// Upstream is the other site of a database. Site is "" if there is none.
type Upstream struct {
	Site    string
	Hosts   []string
	Follows bool        // this cluster is the standby site
	Managed func() bool // whether this node's server may be restarted now

	// Discard identifies the last takeover by the other site, or the end of the last drill, or is "". Each permits one
	// rewind of the data directories that have not streamed from the other site's primary since.
	Discard string
	// Drill is true while the primary of a drill may run. It archives nothing.
	Drill bool
	// Entitled is true if a switchover, a takeover or a drill permits a promotion. A manual grant of the ticket does not.
	Entitled bool
}

// FollowSites tells the agent how to look up a resource's upstream. Call it before the first operation.
func (a *Agent) FollowSites(upstream func(resource string) Upstream) { a.upstream = upstream }

// remotePrefix begins the application name of a replica at a standby site. A node name has no spaces, so the primary
// never waits for such a replica or admits it to the record, even if both sites use the same node names.
const remotePrefix = "standby site "

// searchLimit is how long a server at the other site has to answer.
const searchLimit = 2 * time.Second

// source is the result of a search for the other site's primary. If there is none, err says why, and Node is the most
// advanced replica, if any: a demoted primary may still have WAL that this site needs.
type source struct {
	Node
	peer peer
	err  error
	fits bool // it has all of this node's WAL
}

// sourceCache keeps the last search, so that a watch never waits for the other site.
type sourceCache struct {
	searching sync.Mutex
	last      atomic.Pointer[source]
}

func (c *sourceCache) get() source {
	return *cmp.Or(c.last.Load(), &source{err: errors.New("the other site has not answered yet")})
}

// findSource asks all servers of the other site concurrently, and returns when a primary answers.
func (a *Agent) findSource(ctx context.Context, op operation, up Upstream) source {
	ctx, cancel := context.WithTimeout(ctx, searchLimit)
	defer cancel()
	port := a.port(op.s)
	answers := make(chan source, len(up.Hosts))
	for _, host := range up.Hosts {
		go func() {
			p, err := op.s.ask(ctx, host, port)
			answers <- source{Node: Node{Name: host + " at site " + up.Site, Address: host}, peer: p, err: err}
		}()
	}
	best := source{err: fmt.Errorf("no primary answers at site %s", up.Site)}
	for range up.Hosts {
		switch s := <-answers; {
		case answered(s.err):
			best.err = primaryError{s.Name, s.err}
		case s.err != nil:
		case !s.peer.replica:
			return s
		case cmp.Or(cmp.Compare(s.peer.timeline, best.peer.timeline), cmp.Compare(s.peer.end, best.peer.end)) > 0:
			best.Node, best.peer = s.Node, s.peer
		}
	}
	return best
}

// PrimaryAmong returns a host on which a resource's database accepts writes. It is "" if none answers, or if the
// resource has not run on this node.
func (a *Agent) PrimaryAmong(ctx context.Context, resource string, hosts []string) string {
	if s := a.holds.Of(resource).latest.Load(); s != nil {
		if from := a.findSource(ctx, operation{s: *s}, Upstream{Hosts: hosts}); from.err == nil {
			return from.Address
		}
	}
	return ""
}

// refreshSource starts a search in the background, unless one is running.
func (a *Agent) refreshSource(ctx context.Context, op operation) {
	cache := &op.hold.source
	if !cache.searching.TryLock() {
		return
	}
	go func() {
		defer cache.searching.Unlock()
		a.updateSource(context.WithoutCancel(ctx), op)
	}()
}

// updateSource searches, and remembers the result.
func (a *Agent) updateSource(ctx context.Context, op operation) source {
	found, err := a.findSource(ctx, op, a.upstream(op.s.name)), error(nil)
	if found.Address != "" {
		found.fits, err = a.vet(ctx, op, found.Node, found.peer)
	} else {
		op.hold.vetting.forget() // a server that returns may have other data
	}
	if ctx.Err() != nil { // an incomplete search must not end a working stream
		return found
	}
	switch old := op.hold.source.get(); {
	case found.Address == "" || err != nil && found.Node == old.Node:
		// The present stream may still work, for example after a password has changed. A broken one must not be
		// resumed without a comparison, because the other site may return with older data.
		p, _ := a.Progress(op.s.name)
		found.Node, found.fits = old.Node, old.fits && p.Streaming
	case found.err == nil && (old.err != nil || old.Node != found.Node):
		op.hold.view.launched() // the silence so far says nothing about the data
	}
	op.hold.source.last.Store(&found)
	return found
}

// feedStartup keeps a starting replica connected to the current source. After a rewind it may need
// more WAL before it accepts connections, and until then no watch looks after it.
func (a *Agent) feedStartup(ctx context.Context, op operation, r *running) {
	if r == nil || op.Action == agents.Promote || !op.s.has("standby.signal") {
		return
	}
	if a.upstream(op.s.name).Follows {
		a.refreshSource(ctx, op)
	}
	if _, err := a.command(op.s, r, op.replicaOrders(a.leader(ctx, op, true))); err != nil {
		op.log.Debug("cannot point the starting server to its source", "error", err)
	}
}

// upstreamLeader is the connection string of the server to follow at the other site, or "".
func (a *Agent) upstreamLeader(op operation) string {
	from := op.hold.source.get()
	if !from.fits {
		return ""
	}
	if err := op.s.seal(a.upstream(op.s.name).Site); err != nil {
		op.log.Warn("cannot mark the data as that of a standby site", "error", err)
		return ""
	}
	return op.s.following(remotePrefix+op.Node, from.Address, a.port(op.s))
}

// watchUpstream keeps the source of a replica current. timeline is the one on which it streams, or 0. found reports
// whether the other site has a primary.
func (a *Agent) watchUpstream(ctx context.Context, op operation, timeline uint64, silence time.Duration) (found bool, err error) {
	from := op.hold.source.get()
	if from.err == nil && from.fits && timeline == from.peer.timeline {
		markMember(op, from.peer.system)
		return true, errors.Join(a.markFollowed(op), a.instance(op).NotDetached(ctx))
	}
	a.refreshSource(ctx, op)
	if silence < quietLimit {
		return from.err == nil, nil
	}
	if from.err != nil {
		op.hold.view.alone.Is(from.err.Error())
	}
	return from.err == nil, a.instance(op).Flag(ctx, "detached", true)
}

// diverged is a monitor's result for a replica that cannot follow the primary. At a standby site that is an ordinary
// consequence of a failover or takeover, and must not count towards a ban, so the agent restarts the server itself.
func (a *Agent) diverged(op operation, why string) error {
	if up := a.upstream(op.s.name); !up.Follows || op.s.returns == Manual || !up.Managed() {
		return errors.New(why)
	}
	a.restart(op, why)
	return replicated.Says(agents.Degraded, "%s", why)
}
