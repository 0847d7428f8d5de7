package link

import (
	"context"
	"net"
	"strconv"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/sites/protocol"
	"github.com/holdfast-ha/holdfast/internal/sleep"
)

// headStart is how long the node that answered last is the only one to be asked.
const headStart = 300 * time.Millisecond

// clients keeps connections open between rounds.
type clients struct {
	mu   sync.Mutex
	open map[string]client
}

type client struct {
	*api.Client
	credential string
}

// get returns the client for a target, and replaces one that has another credential.
func (c *clients) get(target, credential string, connect func() (*api.Client, error)) (*api.Client, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if old, known := c.open[target]; known && old.credential == credential {
		return old.Client, nil
	} else if known {
		old.Close()
	}
	fresh, err := connect()
	if err != nil {
		return nil, err
	}
	if c.open == nil {
		c.open = map[string]client{}
	}
	c.open[target] = client{fresh, credential}
	return fresh, nil
}

func (c *clients) close() {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, open := range c.open {
		open.Close()
	}
	c.open = nil
}

// askMember calls a member of this cluster.
func askMember[T any](ctx context.Context, l *Link, node string, call func(*api.Client, context.Context) (*T, error)) (*T, error) {
	n := l.Node.State().Nodes[node]
	if n == nil {
		return nil, apitypes.Errorf(apitypes.NoSuch, "there is no node %s", node)
	}
	c, err := l.clients.get(node, strconv.FormatUint(n.Joined, 10), func() (*api.Client, error) { return l.Member(node) })
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, answerLimit/3)
	defer cancel()
	return call(c, ctx)
}

// remote returns the client for one node of the other site.
func (l *Link) remote(peer *protocol.Peer, node int) (*api.Client, error) {
	text, err := l.Secret(peer.Certificate)
	if err != nil {
		return nil, apitypes.Errorf(apitypes.NotConnected, "%v", err)
	}
	address := net.JoinHostPort(peer.Nodes[node%len(peer.Nodes)], strconv.Itoa(peer.Port))
	return l.clients.get(address, text, func() (*api.Client, error) {
		r, err := api.ParseRemote([]byte(text))
		if err != nil {
			return nil, apitypes.Errorf(apitypes.NotConnected, "secret %s: %v", peer.Certificate, err)
		}
		r.Servers = []string{address}
		return api.NewRemoteClient(r, answerLimit), nil
	})
}

// askSite returns the first report from any node of the other site, since some may be down or lack quorum. If there
// is none, it prefers an error that shows a node to be running.
func (l *Link) askSite(ctx context.Context, peer *protocol.Peer, q apitypes.SiteQuestion, limit time.Duration) (*apitypes.SiteReport, error) {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	type answer struct {
		node   int
		report *apitypes.SiteReport
		err    error
	}
	answers, first := make(chan answer, len(peer.Nodes)), int(l.preferred.Load())
	for node := range peer.Nodes {
		go func() {
			if node != first {
				_ = sleep.For(ctx, headStart)
			}
			var report *apitypes.SiteReport
			c, err := l.remote(peer, node)
			if err == nil {
				report, err = c.AskSite(ctx, q)
			}
			answers <- answer{node, report, err}
		}()
	}
	var failure error = apitypes.Errorf(apitypes.Timeout, "no node answered within %s", limit)
	for range peer.Nodes {
		a := <-answers
		if a.err == nil {
			l.preferred.Store(int64(a.node))
			return a.report, nil
		}
		if broke := apitypes.AsError(a.err).Kind == apitypes.Unknown; !broke && ctx.Err() == nil && !isRefusal(failure) {
			failure = a.err
		}
	}
	return nil, failure
}

// isRefusal reports whether an error was sent by a running daemon.
func isRefusal(err error) bool {
	kind := apitypes.AsError(err).Kind
	return kind != apitypes.NotConnected && kind != apitypes.Timeout
}
