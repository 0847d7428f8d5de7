package api

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/state"
)

// Client asks the daemon behind a control socket. Every error that it returns
// is an *Error.
type Client struct {
	socket string
	advice string // where nobody answers
	http   *http.Client
	seen   func(answer any) // see OnAnswer

	hurried bool // see Hurry
	agent   bool // see ForAgent
}

// NewClient makes a client for a socket. It does not connect yet.
func NewClient(socket string) *Client {
	return &Client{socket: socket, advice: "no cluster runs on this machine (nobody answers at %s): 'systemctl start holdfast', or make one with 'crm cluster init' or 'crm cluster join'", http: &http.Client{Transport: &http.Transport{
		DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
			return (&net.Dialer{Timeout: 5 * time.Second}).DialContext(ctx, "unix", socket)
		},
		DisableCompression: true,
	}}}
}

// OfMember is for the socket of a machine that belongs to a cluster. If nobody answers there, the
// cluster may well run, and the advice is not to make another one.
func (c *Client) OfMember() *Client {
	c.advice = "the daemon of this node does not run (nobody answers at %s): 'systemctl start holdfast' starts it, and 'journalctl -u holdfast' says why it ended; the other nodes may be at work"
	return c
}

// Hurry says whether the caller waits for nothing but that a change is accepted.
func (c *Client) Hurry(on bool) { c.hurried = on }

// OnAnswer has fn look at every answer, and every error, before it is returned;
// it may change them.
func (c *Client) OnAnswer(fn func(answer any)) { c.seen = fn }

func (c *Client) answered(answer any) {
	if c.seen != nil {
		c.seen(answer)
	}
}

// NewNodeClient makes a client for another member, which dial connects to.
func NewNodeClient(node string, dial func(context.Context) (net.Conn, error)) *Client {
	return &Client{socket: node, advice: "nobody answers on node %s", http: &http.Client{Transport: &http.Transport{
		DialContext:        func(ctx context.Context, _, _ string) (net.Conn, error) { return dial(ctx) },
		DisableCompression: true,
	}}}
}

// Close gives the connections back.
func (c *Client) Close() { c.http.CloseIdleConnections() }

// Status is the whole status.
func (c *Client) Status(ctx context.Context) (*apitypes.Status, error) {
	return call[apitypes.Status](ctx, c, http.MethodGet, "status", nil)
}

// State is the replicated state as it is.
func (c *Client) State(ctx context.Context) (*state.State, error) {
	return call[state.State](ctx, c, http.MethodGet, "state", nil)
}

// Config is the configuration in force.
func (c *Client) Config(ctx context.Context) (*apitypes.Configuration, error) {
	return call[apitypes.Configuration](ctx, c, http.MethodGet, "config", nil)
}

// Versions lists the configurations that are kept, newest first.
func (c *Client) Versions(ctx context.Context) ([]apitypes.ConfigInfo, error) {
	list, err := call[[]apitypes.ConfigInfo](ctx, c, http.MethodGet, "config/versions", nil)
	if err != nil {
		return nil, err
	}
	return *list, nil
}

// Version is an earlier configuration.
func (c *Client) Version(ctx context.Context, n int64) (*apitypes.Configuration, error) {
	return call[apitypes.Configuration](ctx, c, http.MethodGet, "config/versions/"+strconv.FormatInt(n, 10), nil)
}

// Validate says what is wrong with a candidate. A wrong one is no error.
func (c *Client) Validate(ctx context.Context, cand apitypes.Candidate) (*apitypes.Verdict, error) {
	return call[apitypes.Verdict](ctx, c, http.MethodPost, "validate"+query(cand.CheckOptions), cand)
}

// Plan says what a candidate would change and do.
func (c *Client) Plan(ctx context.Context, cand apitypes.Candidate) (*apitypes.Plan, error) {
	return call[apitypes.Plan](ctx, c, http.MethodPost, "plan"+query(cand.CheckOptions), cand)
}

// Commit puts a candidate into force. Documents that it lacks are removed.
func (c *Client) Commit(ctx context.Context, cand apitypes.Candidate) (*apitypes.Change, error) {
	if cand.Documents == nil {
		cand.Documents = []state.Document{}
	}
	return call[apitypes.Change](ctx, c, http.MethodPost, "config"+query(cand.CheckOptions, "prune"), cand)
}

// Node changes what is wanted of a node; with dry only the plan is made.
func (c *Client) Node(ctx context.Context, node, verb string, req apitypes.NodeRequest, dry bool) (*apitypes.Change, error) {
	return call[apitypes.Change](ctx, c, http.MethodPost, "nodes/"+url.PathEscape(node)+"/"+verb+dryQuery(dry), req)
}

// Resource changes what is wanted of a resource; with dry only the plan is made.
func (c *Client) Resource(ctx context.Context, name, verb string, req apitypes.ResourceRequest, dry bool) (*apitypes.Change, error) {
	return call[apitypes.Change](ctx, c, http.MethodPost, "resources/"+url.PathEscape(name)+"/"+verb+dryQuery(dry), req)
}

// Maintenance has the whole cluster left alone, or takes that back; with dry only the plan
// is made.
func (c *Client) Maintenance(ctx context.Context, req apitypes.MaintenanceRequest, dry bool) (*apitypes.Change, error) {
	return call[apitypes.Change](ctx, c, http.MethodPost, "cluster/maintenance"+dryQuery(dry), req)
}

func dryQuery(dry bool) string {
	if dry {
		return "?dry-run=1"
	}
	return ""
}

// Cluster is the membership as the daemon sees it.
func (c *Client) Cluster(ctx context.Context) (*apitypes.Cluster, error) {
	return call[apitypes.Cluster](ctx, c, http.MethodGet, "cluster", nil)
}

// Token makes a join token.
func (c *Client) Token(ctx context.Context, ttl time.Duration) (*apitypes.Token, error) {
	return call[apitypes.Token](ctx, c, http.MethodPost, "cluster/token", apitypes.TokenRequest{TTL: int64(ttl / time.Second)})
}

// Leave takes the daemon's node out of its cluster.
func (c *Client) Leave(ctx context.Context) (*apitypes.Change, error) {
	return call[apitypes.Change](ctx, c, http.MethodPost, "cluster/leave", struct{}{})
}

// GiveUp ends the membership of the daemon's node without a majority.
func (c *Client) GiveUp(ctx context.Context) (*apitypes.Change, error) {
	return call[apitypes.Change](ctx, c, http.MethodPost, "cluster/leave?force=1", struct{}{})
}

// Rekey gives the daemon's node new keys.
func (c *Client) Rekey(ctx context.Context) (*apitypes.Change, error) {
	return call[apitypes.Change](ctx, c, http.MethodPost, "cluster/rekey", struct{}{})
}

// Remove takes a member that is down out of the cluster.
func (c *Client) Remove(ctx context.Context, node string) (*apitypes.Change, error) {
	return call[apitypes.Change](ctx, c, http.MethodPost, "cluster/remove", apitypes.RemoveRequest{Node: node})
}

// Recover makes the daemon's node a majority by itself; with dry it only says what may be
// lost.
func (c *Client) Recover(ctx context.Context, req apitypes.RecoverRequest, dry bool) (*apitypes.Recovery, error) {
	return call[apitypes.Recovery](ctx, c, http.MethodPost, "cluster/recover"+dryQuery(dry), req)
}

// Backup is what people have set in the cluster.
func (c *Client) Backup(ctx context.Context) (*apitypes.Backup, error) {
	return call[apitypes.Backup](ctx, c, http.MethodGet, "cluster/backup", nil)
}

// Restore puts a backup into force; with dry only the plan is made.
func (c *Client) Restore(ctx context.Context, b *apitypes.Backup, dry bool) (*apitypes.Change, error) {
	return call[apitypes.Change](ctx, c, http.MethodPost, "cluster/restore"+dryQuery(dry), b)
}

// TestFencing asks every other member whether it could fence a node.
func (c *Client) TestFencing(ctx context.Context, node string) (*apitypes.FenceTest, error) {
	return call[apitypes.FenceTest](ctx, c, http.MethodPost, "fencing/"+url.PathEscape(node)+"/test", nil)
}

// CleanupFencing forgets the failed fencings of a node, or of all when it is
// empty.
func (c *Client) CleanupFencing(ctx context.Context, node string) (*apitypes.Change, error) {
	if node == "" {
		node = "-"
	}
	return call[apitypes.Change](ctx, c, http.MethodPost, "fencing/"+url.PathEscape(node)+"/cleanup", nil)
}

// Attribute asks for an attribute; its Value is nil when it is not set.
func (c *Client) Attribute(ctx context.Context, a apitypes.Attribute) (*apitypes.Attribute, error) {
	q := url.Values{"node": {a.Node}, "name": {a.Name}, "resource": {a.Resource}}
	if a.Lasting {
		q.Set("lasting", "yes")
	}
	if a.Utilization {
		q.Set("utilization", "yes")
	}
	return call[apitypes.Attribute](ctx, c, http.MethodGet, "attribute?"+q.Encode(), nil)
}

// SetAttribute sets an attribute, or removes it when its Value is nil.
func (c *Client) SetAttribute(ctx context.Context, a apitypes.Attribute) (*apitypes.Change, error) {
	return call[apitypes.Change](ctx, c, http.MethodPost, "attribute", a)
}

// TestAlerts sends a test to the recipients of an alert, or of all.
func (c *Client) TestAlerts(ctx context.Context, alert string) ([]apitypes.AlertTest, error) {
	list, err := call[[]apitypes.AlertTest](ctx, c, http.MethodPost, "alerts/test", apitypes.AlertTestRequest{Alert: alert})
	if err != nil {
		return nil, err
	}
	return *list, nil
}

// FenceLevels is how the daemon's node would fence another one.
func (c *Client) FenceLevels(ctx context.Context, node string) (*apitypes.FenceLevels, error) {
	return call[apitypes.FenceLevels](ctx, c, http.MethodGet, "fencing/"+url.PathEscape(node)+"/levels", nil)
}

// Explain says why a resource is where it is. Without a node it is about all.
func (c *Client) Explain(ctx context.Context, resource, node string) (*apitypes.Explanation, error) {
	q := url.Values{"resource": {resource}, "node": {node}}
	return call[apitypes.Explanation](ctx, c, http.MethodGet, "explain?"+q.Encode(), nil)
}

// Agents lists the agents of the daemon's node.
func (c *Client) Agents(ctx context.Context) ([]string, error) {
	list, err := call[[]string](ctx, c, http.MethodGet, "agents", nil)
	if err != nil {
		return nil, err
	}
	return *list, nil
}

// Agent describes one agent.
func (c *Client) Agent(ctx context.Context, name string) (*agents.Metadata, error) {
	return call[agents.Metadata](ctx, c, http.MethodGet, "agents/"+url.PathEscape(name), nil)
}

// Names are the words for completion.
func (c *Client) Names(ctx context.Context) (*apitypes.Names, error) {
	return call[apitypes.Names](ctx, c, http.MethodGet, "names", nil)
}

// Watch calls tell with the status on each change, until ctx or the daemon ends
// or tell returns an error. index is what the caller has seen; 0: nothing.
func (c *Client) Watch(ctx context.Context, index uint64, tell func(*apitypes.Status) error) error {
	return each(ctx, c, "watch?index="+strconv.FormatUint(index, 10), tell)
}

// Wait calls tell with what becomes of a change, and returns the verdict.
func (c *Client) Wait(ctx context.Context, change *apitypes.Change, limit time.Duration, tell func(*apitypes.Event)) (*apitypes.Final, error) {
	q := url.Values{"index": {strconv.FormatUint(change.Index, 10)}, "object": {change.Object}}
	if limit > 0 {
		q.Set("timeout", limit.String())
	}
	var final *apitypes.Final
	err := each(ctx, c, "wait?"+q.Encode(), func(e *apitypes.Event) error {
		if e.Final != nil {
			final = e.Final
		}
		tell(e)
		return nil
	})
	if err == nil && final == nil && errors.Is(ctx.Err(), context.Canceled) {
		return nil, interrupted(true)
	}
	if err == nil && final == nil {
		err = apitypes.Errorf(apitypes.Unavailable, "the daemon ended while the change was under way: see 'crm status'")
	}
	return final, err
}

// call asks one question.
func call[T any](ctx context.Context, c *Client, method, path string, body any) (*T, error) {
	resp, err := c.do(ctx, method, path, body)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	out := new(T)
	if err := json.NewDecoder(resp.Body).Decode(out); errors.Is(ctx.Err(), context.Canceled) {
		return nil, interrupted(method != http.MethodGet && !asksOnly(path))
	} else if err != nil {
		return nil, apitypes.Errorf(apitypes.Unavailable, "the daemon's answer to %s can not be read: %v", path, err)
	}
	c.answered(out)
	return out, nil
}

// each reads a stream of answers.
func each[T any](ctx context.Context, c *Client, path string, tell func(*T) error) error {
	resp, err := c.do(ctx, http.MethodGet, path, nil)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	d := json.NewDecoder(resp.Body)
	for {
		item := new(T)
		if err := d.Decode(item); err != nil {
			if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) || ctx.Err() != nil {
				return nil
			}
			return apitypes.Errorf(apitypes.Unavailable, "the daemon's stream broke: %v", err)
		}
		c.answered(item)
		if err := tell(item); err != nil {
			return err
		}
	}
}

func (c *Client) do(ctx context.Context, method, path string, body any) (*http.Response, error) {
	var in io.Reader
	if body != nil {
		b, err := json.Marshal(body)
		if err != nil {
			return nil, apitypes.Errorf(apitypes.Internal, "%v", err)
		}
		in = bytes.NewReader(b)
	}
	req, err := http.NewRequestWithContext(ctx, method, "http://crm/v1/"+path, in)
	if err != nil {
		return nil, apitypes.Errorf(apitypes.BadRequest, "%v", err)
	}
	if c.agent {
		req.Header.Set(agentHeader, "1")
	}
	if c.hurried {
		req.Header.Set("Prefer", RespondAsync)
	}
	if ctx.Value(strictKey{}) != nil {
		req.Header.Add("Prefer", strictHandling)
	}
	resp, err := c.http.Do(req)
	if err != nil {
		return nil, c.unreachable(ctx, err, method != http.MethodGet && !asksOnly(path))
	}
	if resp.StatusCode == http.StatusOK {
		return resp, nil
	}
	defer resp.Body.Close()
	e := &apitypes.Error{}
	text, _ := io.ReadAll(io.LimitReader(resp.Body, maxBody))
	if json.Unmarshal(text, e) != nil || e.Kind == "" {
		e = apitypes.Errorf(apitypes.Internal, "the daemon answered %s: %s", resp.Status, strings.TrimSpace(string(text)))
	}
	c.answered(e)
	return nil, e
}

// asksOnly says whether a posted question leaves everything as it is.
func asksOnly(path string) bool {
	return strings.Contains(path, "dry-run") || strings.HasPrefix(path, "checks/") || slices.Contains([]string{"plan", "validate", "check"}, strings.SplitN(path, "?", 2)[0])
}

// interrupted is what a person hears who does not wait for the answer. The daemon does not hear
// of it before it has passed a change on.
func interrupted(changes bool) *apitypes.Error {
	if changes {
		return apitypes.Errorf(apitypes.Unknown, "interrupted: what the daemon has accepted goes on; see 'crm status'")
	}
	return apitypes.Errorf(apitypes.Unknown, "interrupted")
}

// unreachable says why nobody answered, and what to do.
func (c *Client) unreachable(ctx context.Context, err error, changes bool) *apitypes.Error {
	switch {
	case errors.Is(err, fs.ErrPermission):
		return apitypes.Errorf(apitypes.Privilege, "the control socket %s is for root until enable-acl is true: run this as root, or ask root for a role (see 'crm access --help')", c.socket)
	case errors.Is(err, fs.ErrNotExist), errors.Is(err, syscall.ECONNREFUSED):
		return apitypes.Errorf(apitypes.NotConnected, c.advice, c.socket)
	case errors.Is(ctx.Err(), context.Canceled):
		return interrupted(changes)
	case ctx.Err() != nil:
		return apitypes.Errorf(apitypes.Timeout, "%v", ctx.Err())
	}
	return apitypes.Errorf(apitypes.NotConnected, "%v", fmt.Errorf("the daemon at %s: %w", c.socket, err))
}
