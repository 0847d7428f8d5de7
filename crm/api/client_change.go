package api

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"net/url"
	"strconv"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/state"
)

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

// SetDraft creates, replaces or deletes a draft. The index of the change is its new revision.
func (c *Client) SetDraft(ctx context.Context, set state.SetDraft) (*Change, error) {
	return call[Change](ctx, c, http.MethodPost, "drafts", set)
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

// SetServer carries out the verb drain, ready or weight on a server of a virtual server.
func (c *Client) SetServer(ctx context.Context, resource, server, verb string, req ServerRequest) (*Change, error) {
	return call[Change](ctx, c, http.MethodPost, "virtual-servers/"+url.PathEscape(resource)+"/"+url.PathEscape(server)+"/"+verb, req)
}

// SetAttribute sets an attribute, or removes it when its Value is nil.
func (c *Client) SetAttribute(ctx context.Context, a Attribute) (*Change, error) {
	return call[Change](ctx, c, http.MethodPost, "attribute", a)
}

// Restore puts a backup into force; with dry only the plan is made.
func (c *Client) Restore(ctx context.Context, b *Backup, dry bool) (*Change, error) {
	return call[Change](ctx, c, http.MethodPost, "cluster/restore"+dryQuery(dry), b)
}

// CleanupFencing forgets the failed fencings of a node, or of all when it is
// empty.
func (c *Client) CleanupFencing(ctx context.Context, node string) (*Change, error) {
	node = cmp.Or(node, "-")
	return call[Change](ctx, c, http.MethodPost, "fencing/"+url.PathEscape(node)+"/cleanup", nil)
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
		err = apitypes.Errorf(Unavailable, "the daemon exited while the change was in progress: see 'crm status'")
	}
	return final, err
}
