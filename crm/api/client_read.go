package api

import (
	"context"
	"net/http"
	"net/url"
	"strconv"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/history"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/timeline"
	"github.com/holdfast-ha/holdfast/crm/state"
)

// Status is the whole status.
func (c *Client) Status(ctx context.Context) (*Status, error) {
	return call[Status](ctx, c, http.MethodGet, "status", nil)
}

// Watch calls tell with the status on each change, until ctx or the daemon ends
// or tell returns an error. index is what the caller has seen; 0: nothing.
func (c *Client) Watch(ctx context.Context, index uint64, tell func(*Status) error) error {
	return each(ctx, c, "watch?index="+strconv.FormatUint(index, 10), tell)
}

// State is the replicated state as it is.
func (c *Client) State(ctx context.Context) (*state.State, error) {
	return call[state.State](ctx, c, http.MethodGet, "state", nil)
}

// asAllowed is the query parameter by which a caller takes the state without what they may not see.
const asAllowed = "as-allowed"

// StateAsAllowed is [Client.State] for who may configure. Who may only look gets it without
// configuration texts, and with the values of all parameters hidden.
func (c *Client) StateAsAllowed(ctx context.Context) (*state.State, error) {
	return call[state.State](ctx, c, http.MethodGet, "state?"+asAllowed+"=1", nil)
}

// Config is the configuration in force.
func (c *Client) Config(ctx context.Context) (*Configuration, error) {
	return call[Configuration](ctx, c, http.MethodGet, "config", nil)
}

// Versions lists the configurations that are kept, newest first.
func (c *Client) Versions(ctx context.Context) ([]ConfigInfo, error) {
	return list[ConfigInfo](ctx, c, http.MethodGet, "config/versions", nil)
}

// Version is an earlier configuration.
func (c *Client) Version(ctx context.Context, n int64) (*Configuration, error) {
	return call[Configuration](ctx, c, http.MethodGet, "config/versions/"+strconv.FormatInt(n, 10), nil)
}

// Drafts are the configurations in preparation, ordered by name.
func (c *Client) Drafts(ctx context.Context) ([]state.Draft, error) {
	return list[state.Draft](ctx, c, http.MethodGet, "drafts", nil)
}

// Backup is what people have set in the cluster.
func (c *Client) Backup(ctx context.Context) (*Backup, error) {
	return call[Backup](ctx, c, http.MethodGet, "cluster/backup", nil)
}

// BackupWithSecrets is [Client.Backup] with the unencrypted values of the secrets.
func (c *Client) BackupWithSecrets(ctx context.Context) (*Backup, error) {
	return call[Backup](ctx, c, http.MethodGet, "cluster/backup-with-secrets", nil)
}

// History is what happened, the oldest first.
func (c *Client) History(ctx context.Context, q HistoryQuery) ([]history.Event, error) {
	return list[history.Event](ctx, c, http.MethodGet, "history?"+q.Encode(), nil)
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

// Explain says why a resource is where it is. Without a node it is about all.
func (c *Client) Explain(ctx context.Context, resource, node string) (*Explanation, error) {
	q := url.Values{"resource": {resource}, "node": {node}}
	return call[Explanation](ctx, c, http.MethodGet, "explain?"+q.Encode(), nil)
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

// LatestAttribute is like [Client.Attribute], but also sees a change whose delay is not over, if
// this daemon holds it.
func (c *Client) LatestAttribute(ctx context.Context, node, name string) (*Attribute, error) {
	q := url.Values{"node": {node}, "name": {name}, "latest": {"yes"}}
	return call[Attribute](ctx, c, http.MethodGet, "attribute?"+q.Encode(), nil)
}

// VirtualServers describes the virtual servers in a resource, or all for "".
func (c *Client) VirtualServers(ctx context.Context, resource string) ([]VirtualServer, error) {
	return list[VirtualServer](ctx, c, http.MethodGet, "virtual-servers?"+url.Values{"resource": {resource}}.Encode(), nil)
}

// RunChecks runs the health checks of a resource once.
func (c *Client) RunChecks(ctx context.Context, resource string) ([]CheckResult, error) {
	return list[CheckResult](ctx, c, http.MethodPost, "checks/"+url.PathEscape(resource), nil)
}

// TestAlerts sends a test to the recipients of an alert, or of all.
func (c *Client) TestAlerts(ctx context.Context, alert string) ([]AlertTest, error) {
	return list[AlertTest](ctx, c, http.MethodPost, "alerts/test", AlertTestRequest{Alert: alert})
}

// Agents lists the agents of the daemon's node.
func (c *Client) Agents(ctx context.Context) ([]string, error) {
	return list[string](ctx, c, http.MethodGet, "agents", nil)
}

// Agent describes one agent.
func (c *Client) Agent(ctx context.Context, name string) (*agents.Metadata, error) {
	return call[agents.Metadata](ctx, c, http.MethodGet, "agents/"+url.PathEscape(name), nil)
}

// Names are the words for completion.
func (c *Client) Names(ctx context.Context) (*Names, error) {
	return call[Names](ctx, c, http.MethodGet, "names", nil)
}
