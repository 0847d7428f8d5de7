package api

import (
	"context"
	"net/http"
	"net/url"
	"strconv"
	"time"

	"github.com/holdfast-ha/holdfast/agents/balance"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/change/precheck"
	"github.com/holdfast-ha/holdfast/crm/internal/node/nodelog"
)

// Cluster is the membership as the daemon sees it.
func (c *Client) Cluster(ctx context.Context) (*Cluster, error) {
	return call[Cluster](ctx, c, http.MethodGet, "cluster", nil)
}

// Token makes a join token.
func (c *Client) Token(ctx context.Context, ttl time.Duration) (*Token, error) {
	return call[Token](ctx, c, http.MethodPost, "cluster/token", TokenRequest{TTL: int64(ttl / time.Second)})
}

// Leave takes the daemon's node out of its cluster.
func (c *Client) Leave(ctx context.Context) (*Change, error) {
	return call[Change](ctx, c, http.MethodPost, "cluster/leave", struct{}{})
}

// GiveUp ends the membership of the daemon's node without a majority.
func (c *Client) GiveUp(ctx context.Context) (*Change, error) {
	return call[Change](ctx, c, http.MethodPost, "cluster/leave?force=1", struct{}{})
}

// Rekey gives the daemon's node new keys.
func (c *Client) Rekey(ctx context.Context) (*Change, error) {
	return call[Change](ctx, c, http.MethodPost, "cluster/rekey", struct{}{})
}

// Remove takes a member that is down out of the cluster.
func (c *Client) Remove(ctx context.Context, node string) (*Change, error) {
	return call[Change](ctx, c, http.MethodPost, "cluster/remove", RemoveRequest{Node: node})
}

// Recover makes the daemon's node a majority by itself; with dry it only says what may be
// lost.
func (c *Client) Recover(ctx context.Context, req RecoverRequest, dry bool) (*Recovery, error) {
	return call[Recovery](ctx, c, http.MethodPost, "cluster/recover"+dryQuery(dry), req)
}

// TestFencing asks every other member whether it could fence a node.
func (c *Client) TestFencing(ctx context.Context, node string) (*FenceTest, error) {
	return call[FenceTest](ctx, c, http.MethodPost, "fencing/"+url.PathEscape(node)+"/test", nil)
}

// FenceLevels is how the daemon's node would fence another one.
func (c *Client) FenceLevels(ctx context.Context, node string) (*FenceLevels, error) {
	return call[FenceLevels](ctx, c, http.MethodGet, "fencing/"+url.PathEscape(node)+"/levels", nil)
}

// Check asks the node behind the client whether it could run resources. It has that long.
func (c *Client) Check(ctx context.Context, questions []precheck.Question, limit time.Duration) ([]precheck.Answer, error) {
	return c.CheckOn(ctx, "", questions, limit)
}

// CheckOn is [Client.Check] on another member, to which the node behind the client forwards the questions.
func (c *Client) CheckOn(ctx context.Context, node string, questions []precheck.Question, limit time.Duration) ([]precheck.Answer, error) {
	return list[precheck.Answer](ctx, c, http.MethodPost, "check", CheckRequest{Questions: questions, LimitMS: limit.Milliseconds(), Node: node})
}

// Directed asks the node behind the client about a virtual server that it runs.
func (c *Client) Directed(ctx context.Context, resource string, index uint64) (*balance.Status, error) {
	return call[balance.Status](ctx, c, http.MethodGet, "virtual-servers/"+url.PathEscape(resource)+"/local?index="+strconv.FormatUint(index, 10), nil)
}

// Lags asks the node behind the client how far the replicas of its primary lag.
func (c *Client) Lags(ctx context.Context, resource string) (apitypes.Lags, error) {
	lags, err := call[apitypes.Lags](ctx, c, http.MethodGet, "databases/"+url.PathEscape(resource)+"/lags", nil)
	if err != nil {
		return nil, err
	}
	return *lags, nil
}

// Ailments is what is wrong with the node that answers (see [Cluster.Ailments]).
func (c *Client) Ailments(ctx context.Context) ([]string, error) {
	return list[string](ctx, c, http.MethodGet, "ailments", nil)
}

// AllAilments is Ailments of all members, each with the member's name, the loops of orders, and the degraded resources.
func (c *Client) AllAilments(ctx context.Context) ([]string, error) {
	return list[string](ctx, c, http.MethodGet, "cluster/ailments", nil)
}

// Report is the report of the node behind the client.
func (c *Client) Report(ctx context.Context, p nodelog.Period) (*NodeReport, error) {
	return call[NodeReport](ctx, c, http.MethodGet, "report?"+ReportQuery{Period: p}.Encode(), nil)
}

// Reports has one report for each member that was asked for, also for those that are silent.
func (c *Client) Reports(ctx context.Context, q ReportQuery) ([]NodeReport, error) {
	return list[NodeReport](ctx, c, http.MethodGet, "cluster/report?"+q.Encode(), nil)
}
