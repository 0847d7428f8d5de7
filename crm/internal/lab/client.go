package lab

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/http"
	"net/url"
	"os"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/hosts"
	"github.com/holdfast-ha/holdfast/crm/internal/lab/records"
	"github.com/holdfast-ha/holdfast/crm/internal/lab/vm"
)

// Client speaks with the keeper of a lab.
type Client struct {
	place place
	http  *http.Client
}

// NewClient makes a client for a lab. It does not connect yet.
func NewClient(name string) (*Client, error) {
	p, err := placeOf(name)
	return newClient(p), err
}

func newClient(p place) *Client {
	return &Client{p, &http.Client{Transport: &http.Transport{DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, "unix", p.socket())
	}}}}
}

// Close gives the connections back.
func (c *Client) Close() { c.http.CloseIdleConnections() }

// Status is the lab as it is, with what the daemons on its hosts say.
func (c *Client) Status(ctx context.Context) (*Status, error) {
	s, err := c.Machines(ctx)
	if err == nil {
		s.askDaemons(ctx)
	}
	return s, err
}

// Machines returns the status without asking the daemons.
func (c *Client) Machines(ctx context.Context) (*Status, error) {
	return ask[Status](ctx, c, http.MethodGet, "status", struct{}{})
}

// Change does something to hosts, and returns the machines as they are then.
func (c *Client) Change(ctx context.Context, change Change) (*Status, error) {
	return ask[Status](ctx, c, http.MethodPost, "change", change)
}

// Records returns what the lab's observer has seen of the writers.
func (c *Client) Records(ctx context.Context) (*records.Report, error) {
	return ask[records.Report](ctx, c, http.MethodGet, "records", struct{}{})
}

// Host is a host that is on. For the name of a site, it is the result of [Client.Node].
func (c *Client) Host(ctx context.Context, name string) (*Host, error) {
	s, err := c.Machines(ctx)
	if err != nil {
		return nil, err
	}
	if s.isSite(name) {
		return c.Node(ctx, name)
	}
	i := slices.IndexFunc(s.Hosts, func(h Host) bool { return h.Name == name })
	if i < 0 {
		return nil, fail(api.NoSuch, "there is no host %q in lab %s: see 'crm lab status'", name, s.Name)
	}
	switch h := &s.Hosts[i]; {
	case !h.On:
		return nil, fail(api.NotApplicable, "%s is off: run 'crm lab boot %s' to switch it on", name, name)
	case h.responsive():
	case h.VM.State == vm.Paused:
		return nil, fail(api.NotApplicable, "%s is paused: run 'crm lab resume %s' first", name, name)
	default:
		return nil, fail(api.NotApplicable, "the kernel of %s has panicked: restart it with 'crm lab kill %s' and 'crm lab boot %s'", name, name, name)
	}
	return &s.Hosts[i], nil
}

// Node is a node that is on and, where there is a cluster, has a majority. The site is empty in a lab without sites.
func (c *Client) Node(ctx context.Context, site string) (*Host, error) {
	s, err := c.Status(ctx)
	if err != nil {
		return nil, err
	}
	if err := s.checkSite(site); err != nil {
		return nil, err
	}
	for _, view := range []string{"online, DC", "online", ""} {
		for i, h := range s.Hosts {
			if h.Site == site && h.responsive() && h.Name != hosts.Client && h.Name != Witness && (h.View == view || view == "") {
				return &s.Hosts[i], nil
			}
		}
	}
	if site != "" {
		return nil, fail(api.NotApplicable, "no node of site %s is running: see 'crm lab status', or run 'crm lab boot %s'", site, site)
	}
	if s.Accel != "" {
		return nil, fail(api.NotApplicable, "no node of lab %s is running: see 'crm lab status'", s.Name)
	}
	return nil, fail(api.NotApplicable, "all hosts of lab %s are off: run 'crm lab boot' to switch them on", s.Name)
}

// Hosts are the names of a lab's hosts and sites, for completion. Everybody may ask.
func Hosts(name string) []string {
	p, err := placeOf(name)
	if err != nil {
		return nil
	}
	words, err := os.ReadFile(p.words())
	if err != nil {
		return nil
	}
	return strings.Fields(string(words))
}

func ask[Answer any](ctx context.Context, c *Client, method, path string, question any) (*Answer, error) {
	body, err := json.Marshal(question)
	if err != nil {
		return nil, err
	}
	req, err := http.NewRequestWithContext(ctx, method, "http://lab/"+path, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	resp, err := c.http.Do(req)
	if err != nil {
		return nil, c.unreachable(ctx, err)
	}
	defer resp.Body.Close()
	read := json.NewDecoder(resp.Body)
	if resp.StatusCode != http.StatusOK {
		refused := &api.Error{}
		if err := read.Decode(refused); err != nil {
			return nil, fmt.Errorf("lab %s answered %s", c.place.name(), resp.Status)
		}
		return nil, refused
	}
	out := new(Answer)
	if err := read.Decode(out); err != nil {
		return nil, fmt.Errorf("cannot read the response of lab %s: %w", c.place.name(), err)
	}
	return out, nil
}

// unreachable says why nobody answered, and what to do.
func (c *Client) unreachable(ctx context.Context, err error) error {
	name := c.place.name()
	if wrapped, ok := errors.AsType[*url.Error](err); ok {
		err = wrapped.Err
	}
	switch {
	case ctx.Err() != nil:
		return fail(api.Unavailable, "interrupted")
	case errors.Is(err, fs.ErrPermission):
		return notRoot()
	case c.place.starting():
		return fail(api.NotConnected, "lab %s is still starting: wait until 'crm lab up' has finished", name)
	case !c.place.exists():
		if others, err := Names(); err == nil && len(others) > 0 {
			return fail(api.NotConnected, "there is no lab %s (existing labs: %s): choose one with --name, or create one with 'crm lab up'", name, list(others))
		}
		return fail(api.NotConnected, "there is no lab %s: create one with 'crm lab up%s'", name, named(name))
	}
	return fail(api.NotConnected, "lab %s has crashed (%v): run 'crm lab down%s' to clean up; its log is %s", name, err, named(name), c.place.log())
}

// fail makes an error that says how it differs from others.
func fail(k api.Kind, format string, args ...any) *api.Error {
	return &api.Error{Kind: k, Message: fmt.Sprintf(format, args...)}
}

// asError finds the kind of an error.
func asError(err error) *api.Error {
	if known, ok := errors.AsType[*api.Error](err); ok {
		return known
	}
	return fail(api.Internal, "%v", err)
}

func notRoot() error { return fail(api.Privilege, "labs require root: use sudo") }

// named is the flag that a command needs to mean a lab.
func named(lab string) string {
	if lab == DefaultName {
		return ""
	}
	return " --name " + lab
}
