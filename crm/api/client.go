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
	"github.com/holdfast-ha/holdfast/agents/balance"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/change/precheck"
	"github.com/holdfast-ha/holdfast/crm/internal/node/nodelog"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/history"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/timeline"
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
func (c *Client) Status(ctx context.Context) (*Status, error) {
	return call[Status](ctx, c, http.MethodGet, "status", nil)
}

// State is the replicated state as it is.
func (c *Client) State(ctx context.Context) (*state.State, error) {
	return call[state.State](ctx, c, http.MethodGet, "state", nil)
}

// Config is the configuration in force.
func (c *Client) Config(ctx context.Context) (*Configuration, error) {
	return call[Configuration](ctx, c, http.MethodGet, "config", nil)
}

// Versions lists the configurations that are kept, newest first.
func (c *Client) Versions(ctx context.Context) ([]ConfigInfo, error) {
	list, err := call[[]ConfigInfo](ctx, c, http.MethodGet, "config/versions", nil)
	if err != nil {
		return nil, err
	}
	return *list, nil
}

// Version is an earlier configuration.
func (c *Client) Version(ctx context.Context, n int64) (*Configuration, error) {
	return call[Configuration](ctx, c, http.MethodGet, "config/versions/"+strconv.FormatInt(n, 10), nil)
}

// Validate says what is wrong with a candidate. A wrong one is no error.
func (c *Client) Validate(ctx context.Context, cand Candidate) (*Verdict, error) {
	return call[Verdict](ctx, c, http.MethodPost, "validate"+query(cand.CheckOptions), cand)
}

// Plan says what a candidate would change and do.
func (c *Client) Plan(ctx context.Context, cand Candidate) (*Plan, error) {
	return call[Plan](ctx, c, http.MethodPost, "plan"+query(cand.CheckOptions), cand)
}

// Commit puts a candidate into force. Documents that it lacks are removed.
func (c *Client) Commit(ctx context.Context, cand Candidate) (*Change, error) {
	if cand.Documents == nil {
		cand.Documents = []state.Document{}
	}
	return call[Change](ctx, c, http.MethodPost, "config"+query(cand.CheckOptions, "prune"), cand)
}

// Node changes what is wanted of a node; with dry only the plan is made.
func (c *Client) Node(ctx context.Context, node, verb string, req NodeRequest, dry bool) (*Change, error) {
	return call[Change](ctx, c, http.MethodPost, "nodes/"+url.PathEscape(node)+"/"+verb+dryQuery(dry), req)
}

// Resource changes what is wanted of a resource; with dry only the plan is made.
func (c *Client) Resource(ctx context.Context, name, verb string, req ResourceRequest, dry bool) (*Change, error) {
	return call[Change](ctx, c, http.MethodPost, "resources/"+url.PathEscape(name)+"/"+verb+dryQuery(dry), req)
}

// Maintenance has the whole cluster left alone, or takes that back; with dry only the plan
// is made.
func (c *Client) Maintenance(ctx context.Context, req MaintenanceRequest, dry bool) (*Change, error) {
	return call[Change](ctx, c, http.MethodPost, "cluster/maintenance"+dryQuery(dry), req)
}

func dryQuery(dry bool) string {
	if dry {
		return "?dry-run=1"
	}
	return ""
}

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

// Backup is what people have set in the cluster.
func (c *Client) Backup(ctx context.Context) (*Backup, error) {
	return call[Backup](ctx, c, http.MethodGet, "cluster/backup", nil)
}

// Restore puts a backup into force; with dry only the plan is made.
func (c *Client) Restore(ctx context.Context, b *Backup, dry bool) (*Change, error) {
	return call[Change](ctx, c, http.MethodPost, "cluster/restore"+dryQuery(dry), b)
}

// TestFencing asks every other member whether it could fence a node.
func (c *Client) TestFencing(ctx context.Context, node string) (*FenceTest, error) {
	return call[FenceTest](ctx, c, http.MethodPost, "fencing/"+url.PathEscape(node)+"/test", nil)
}

// CleanupFencing forgets the failed fencings of a node, or of all when it is
// empty.
func (c *Client) CleanupFencing(ctx context.Context, node string) (*Change, error) {
	if node == "" {
		node = "-"
	}
	return call[Change](ctx, c, http.MethodPost, "fencing/"+url.PathEscape(node)+"/cleanup", nil)
}

// Attribute asks for an attribute; its Value is nil when it is not set.
func (c *Client) Attribute(ctx context.Context, a Attribute) (*Attribute, error) {
	q := url.Values{"node": {a.Node}, "name": {a.Name}, "resource": {a.Resource}}
	if a.Lasting {
		q.Set("lasting", "yes")
	}
	if a.Utilization {
		q.Set("utilization", "yes")
	}
	return call[Attribute](ctx, c, http.MethodGet, "attribute?"+q.Encode(), nil)
}

// SetAttribute sets an attribute, or removes it when its Value is nil.
func (c *Client) SetAttribute(ctx context.Context, a Attribute) (*Change, error) {
	return call[Change](ctx, c, http.MethodPost, "attribute", a)
}

// TestAlerts sends a test to the recipients of an alert, or of all.
func (c *Client) TestAlerts(ctx context.Context, alert string) ([]AlertTest, error) {
	list, err := call[[]AlertTest](ctx, c, http.MethodPost, "alerts/test", AlertTestRequest{Alert: alert})
	if err != nil {
		return nil, err
	}
	return *list, nil
}

// FenceLevels is how the daemon's node would fence another one.
func (c *Client) FenceLevels(ctx context.Context, node string) (*FenceLevels, error) {
	return call[FenceLevels](ctx, c, http.MethodGet, "fencing/"+url.PathEscape(node)+"/levels", nil)
}

// Explain says why a resource is where it is. Without a node it is about all.
func (c *Client) Explain(ctx context.Context, resource, node string) (*Explanation, error) {
	q := url.Values{"resource": {resource}, "node": {node}}
	return call[Explanation](ctx, c, http.MethodGet, "explain?"+q.Encode(), nil)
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
func (c *Client) Names(ctx context.Context) (*Names, error) {
	return call[Names](ctx, c, http.MethodGet, "names", nil)
}

// Watch calls tell with the status on each change, until ctx or the daemon ends
// or tell returns an error. index is what the caller has seen; 0: nothing.
func (c *Client) Watch(ctx context.Context, index uint64, tell func(*Status) error) error {
	return each(ctx, c, "watch?index="+strconv.FormatUint(index, 10), tell)
}

// Wait calls tell with what becomes of a change, and returns the verdict.
func (c *Client) Wait(ctx context.Context, change *Change, limit time.Duration, tell func(*Event)) (*Final, error) {
	q := url.Values{"index": {strconv.FormatUint(change.Index, 10)}, "object": {change.Object}}
	if limit > 0 {
		q.Set("timeout", limit.String())
	}
	var final *Final
	err := each(ctx, c, "wait?"+q.Encode(), func(e *Event) error {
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
		err = apitypes.Errorf(Unavailable, "the daemon ended while the change was under way: see 'crm status'")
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
		return nil, apitypes.Errorf(Unavailable, "the daemon's answer to %s can not be read: %v", path, err)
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
			return apitypes.Errorf(Unavailable, "the daemon's stream broke: %v", err)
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
			return nil, apitypes.Errorf(Internal, "%v", err)
		}
		in = bytes.NewReader(b)
	}
	req, err := http.NewRequestWithContext(ctx, method, "http://crm/v1/"+path, in)
	if err != nil {
		return nil, apitypes.Errorf(BadRequest, "%v", err)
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
	e := &Error{}
	text, _ := io.ReadAll(io.LimitReader(resp.Body, maxBody))
	if json.Unmarshal(text, e) != nil || e.Kind == "" {
		e = apitypes.Errorf(Internal, "the daemon answered %s: %s", resp.Status, strings.TrimSpace(string(text)))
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
func interrupted(changes bool) *Error {
	if changes {
		return apitypes.Errorf(Unknown, "interrupted: what the daemon has accepted goes on; see 'crm status'")
	}
	return apitypes.Errorf(Unknown, "interrupted")
}

// unreachable says why nobody answered, and what to do.
func (c *Client) unreachable(ctx context.Context, err error, changes bool) *Error {
	switch {
	case errors.Is(err, fs.ErrPermission):
		return apitypes.Errorf(Privilege, "the control socket %s is for root until enable-acl is true: run this as root, or ask root for a role (see 'crm access --help')", c.socket)
	case errors.Is(err, fs.ErrNotExist), errors.Is(err, syscall.ECONNREFUSED):
		return apitypes.Errorf(NotConnected, c.advice, c.socket)
	case errors.Is(ctx.Err(), context.Canceled):
		return interrupted(changes)
	case ctx.Err() != nil:
		return apitypes.Errorf(Timeout, "%v", ctx.Err())
	}
	return apitypes.Errorf(NotConnected, "%v", fmt.Errorf("the daemon at %s: %w", c.socket, err))
}

// ForAgent says whether the caller is a resource agent.
func (c *Client) ForAgent(is bool) { c.agent = is }

// LatestAttribute is like [Client.Attribute], but also sees a change whose delay is not over, if
// this daemon holds it.
func (c *Client) LatestAttribute(ctx context.Context, node, name string) (*Attribute, error) {
	q := url.Values{"node": {node}, "name": {name}, "latest": {"yes"}}
	return call[Attribute](ctx, c, http.MethodGet, "attribute?"+q.Encode(), nil)
}

// SetServer carries out the verb drain, ready or weight on a server of a virtual server.
func (c *Client) SetServer(ctx context.Context, resource, server, verb string, req ServerRequest) (*Change, error) {
	return call[Change](ctx, c, http.MethodPost, "virtual-servers/"+url.PathEscape(resource)+"/"+url.PathEscape(server)+"/"+verb, req)
}

// Authority is the certificate that browsers and curl should trust.
func (c *Client) Authority(ctx context.Context) (*Authority, error) {
	return call[Authority](ctx, c, http.MethodGet, "access/authority", nil)
}

// SignIn begins a session. It needs no quorum.
func (c *Client) SignIn(ctx context.Context, req LinkRequest) (*SignIn, error) {
	return call[SignIn](ctx, c, http.MethodPost, "access/link", req)
}

// SignOut ends sessions, and the links that lead to them.
func (c *Client) SignOut(ctx context.Context, req SignOutRequest) (*Change, error) {
	return call[Change](ctx, c, http.MethodPost, "access/sign-out", req)
}

// IssueCertificate has a key signed and registered.
func (c *Client) IssueCertificate(ctx context.Context, req CertificateRequest) (*IssuedCertificate, error) {
	return call[IssuedCertificate](ctx, c, http.MethodPost, "access/certificates", req)
}

// Certificates lists the client certificates, by name and expiry.
func (c *Client) Certificates(ctx context.Context) ([]CertificateInfo, error) {
	list, err := call[[]CertificateInfo](ctx, c, http.MethodGet, "access/certificates", nil)
	if err != nil {
		return nil, err
	}
	return *list, nil
}

// Revoke revokes the certificate with an id, or all of a name.
func (c *Client) Revoke(ctx context.Context, which string) (*Change, error) {
	return call[Change](ctx, c, http.MethodPost, "access/revoke", RevokeRequest{Certificate: which})
}

func query(o CheckOptions, flags ...string) string {
	q := url.Values{}
	for _, name := range flags {
		q.Set(name, "yes")
	}
	for name, on := range map[string]bool{"force": o.Force, "unasked": o.Unasked, "all": o.All} {
		if on {
			q.Set(name, "yes")
		}
	}
	if len(q) == 0 {
		return ""
	}
	return "?" + q.Encode()
}

// Check asks the node behind the client whether it could run resources. It has that long.
func (c *Client) Check(ctx context.Context, questions []precheck.Question, limit time.Duration) ([]precheck.Answer, error) {
	list, err := call[[]precheck.Answer](ctx, c, http.MethodPost, "check", CheckRequest{Questions: questions, LimitMS: limit.Milliseconds()})
	if err != nil {
		return nil, err
	}
	return *list, nil
}

// Ailments is what is wrong with the node that answers (see [Cluster.Ailments]).
func (c *Client) Ailments(ctx context.Context) ([]string, error) { return c.texts(ctx, "ailments") }

// AllAilments is Ailments of all members, each with the member's name, the loops of orders, and the degraded resources.
func (c *Client) AllAilments(ctx context.Context) ([]string, error) {
	return c.texts(ctx, "cluster/ailments")
}

func (c *Client) texts(ctx context.Context, path string) ([]string, error) {
	list, err := call[[]string](ctx, c, http.MethodGet, path, nil)
	if err != nil {
		return nil, err
	}
	return *list, nil
}

// Drafts are the configurations in preparation, ordered by name.
func (c *Client) Drafts(ctx context.Context) ([]state.Draft, error) {
	list, err := call[[]state.Draft](ctx, c, http.MethodGet, "drafts", nil)
	if err != nil {
		return nil, err
	}
	return *list, nil
}

// SetDraft creates, replaces or deletes a draft. The index of the change is its new revision.
func (c *Client) SetDraft(ctx context.Context, set state.SetDraft) (*Change, error) {
	return call[Change](ctx, c, http.MethodPost, "drafts", set)
}

// RunChecks runs the health checks of a resource once.
func (c *Client) RunChecks(ctx context.Context, resource string) ([]CheckResult, error) {
	list, err := call[[]CheckResult](ctx, c, http.MethodPost, "checks/"+url.PathEscape(resource), nil)
	if err != nil {
		return nil, err
	}
	return *list, nil
}

// VirtualServers describes the virtual servers in a resource, or all for "".
func (c *Client) VirtualServers(ctx context.Context, resource string) ([]VirtualServer, error) {
	list, err := call[[]VirtualServer](ctx, c, http.MethodGet, "virtual-servers?"+url.Values{"resource": {resource}}.Encode(), nil)
	if err != nil {
		return nil, err
	}
	return *list, nil
}

// Directed asks the node behind the client about a virtual server that it runs.
func (c *Client) Directed(ctx context.Context, resource string, index uint64) (*balance.Status, error) {
	return call[balance.Status](ctx, c, http.MethodGet, "virtual-servers/"+url.PathEscape(resource)+"/local?index="+strconv.FormatUint(index, 10), nil)
}

// Whoami is who the daemon takes the caller for, and what they may do.
func (c *Client) Whoami(ctx context.Context) (*Rights, error) {
	return call[Rights](ctx, c, http.MethodGet, "whoami", nil)
}

// Access says who may do what by the acl blocks and by valid certificates.
func (c *Client) Access(ctx context.Context) (*AccessList, error) {
	return call[AccessList](ctx, c, http.MethodGet, "access", nil)
}

// Refusals are those of the node behind the client.
func (c *Client) Refusals(ctx context.Context) ([]Refusal, error) {
	list, err := call[[]Refusal](ctx, c, http.MethodGet, "refusals", nil)
	if err != nil {
		return nil, err
	}
	return *list, nil
}

// AllRefusals are those of all members.
func (c *Client) AllRefusals(ctx context.Context) (*Refusals, error) {
	return call[Refusals](ctx, c, http.MethodGet, "cluster/refusals", nil)
}

// Report is the report of the node behind the client.
func (c *Client) Report(ctx context.Context, p nodelog.Period) (*NodeReport, error) {
	return call[NodeReport](ctx, c, http.MethodGet, "report?"+ReportQuery{Period: p}.Encode(), nil)
}

// Reports has one report for each member that was asked for, also for those that are silent.
func (c *Client) Reports(ctx context.Context, q ReportQuery) ([]NodeReport, error) {
	list, err := call[[]NodeReport](ctx, c, http.MethodGet, "cluster/report?"+q.Encode(), nil)
	if err != nil {
		return nil, err
	}
	return *list, nil
}

// History is what happened, the oldest first.
func (c *Client) History(ctx context.Context, q HistoryQuery) ([]history.Event, error) {
	list, err := call[[]history.Event](ctx, c, http.MethodGet, "history?"+q.Encode(), nil)
	if err != nil {
		return nil, err
	}
	return *list, nil
}

// Events calls tell with each event and notice, until ctx or the daemon ends or tell returns an
// error. To go on after a break, call it again with the last cursor. A daemon that is silent for
// three times as long as it may be counts as a break.
func (c *Client) Events(ctx context.Context, q EventsQuery, tell func(*News) error) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	silence := time.AfterFunc(3*timeline.Alive, cancel)
	defer silence.Stop()
	v := url.Values{"after": {q.After}, "node": {q.Node}, "resource": {q.Resource}}
	return each(ctx, c, "events?"+v.Encode(), func(n *News) error {
		silence.Stop() // a slow reader is no silent daemon
		defer silence.Reset(3 * timeline.Alive)
		return tell(n)
	})
}

// asAllowed is the query parameter by which a caller takes the state without what they may not see.
const asAllowed = "as-allowed"

// StateAsAllowed is [Client.State] for who may configure. Who may only look gets it without
// configuration texts, and with the values of all parameters hidden.
func (c *Client) StateAsAllowed(ctx context.Context) (*state.State, error) {
	return call[state.State](ctx, c, http.MethodGet, "state?"+asAllowed+"=1", nil)
}
