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
	"os"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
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
	return &Client{socket: socket, advice: "no cluster runs on this machine (no answer at %s): run 'systemctl start holdfast', or set one up with 'crm cluster init' or 'crm cluster join'", http: &http.Client{Transport: &http.Transport{
		DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
			return (&net.Dialer{Timeout: 5 * time.Second}).DialContext(ctx, "unix", socket)
		},
		DisableCompression: true,
	}}}
}

// OfMember is for the socket of a machine that belongs to a cluster. If nobody answers there, the
// cluster may well run, and the advice is not to make another one.
func (c *Client) OfMember() *Client {
	c.advice = "the daemon of this node is not running (no answer at %s): 'systemctl start holdfast' starts it, and 'journalctl -u holdfast' shows why it exited"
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
	return &Client{socket: node, advice: "no answer from node %s", http: &http.Client{Transport: &http.Transport{
		DialContext:        func(ctx context.Context, _, _ string) (net.Conn, error) { return dial(ctx) },
		DisableCompression: true,
	}}}
}

// Close gives the connections back.
func (c *Client) Close() { c.http.CloseIdleConnections() }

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
		return nil, apitypes.Errorf(Unavailable, "cannot read the daemon's response to %s: %v", path, err)
	}
	c.answered(out)
	return out, nil
}

// list is call for an answer that is a list.
func list[T any](ctx context.Context, c *Client, method, path string, body any) ([]T, error) {
	items, err := call[[]T](ctx, c, method, path, body)
	if err != nil {
		return nil, err
	}
	return *items, nil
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
			return apitypes.Errorf(Unavailable, "the stream from the daemon was interrupted: %v", err)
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
	return c.send(ctx, method, path, in)
}

// send makes a request, and turns a refusal into its error.
func (c *Client) send(ctx context.Context, method, path string, in io.Reader) (*http.Response, error) {
	root := "http://crm/v1/"
	if strings.HasPrefix(path, etcdPath) {
		root = "http://crm"
	}
	req, err := http.NewRequestWithContext(ctx, method, root+path, in)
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
		e = foreignError(path, resp, text)
	}
	c.answered(e)
	return nil, e
}

// asksOnly says whether a posted question leaves everything as it is.
func asksOnly(path string) bool {
	return readsKeys(path) || strings.Contains(path, "dry-run") || strings.HasPrefix(path, "checks/") || slices.Contains([]string{"plan", "validate", "check"}, strings.SplitN(path, "?", 2)[0])
}

// interrupted is what a person hears who does not wait for the answer. The daemon does not hear
// of it before it has passed a change on.
func interrupted(changes bool) *Error {
	if changes {
		return apitypes.Errorf(Unknown, "interrupted: changes that the daemon has already accepted will continue; see 'crm status'")
	}
	return apitypes.Errorf(Unknown, "interrupted")
}

// unreachable says why nobody answered, and what to do.
func (c *Client) unreachable(ctx context.Context, err error, changes bool) *Error {
	switch {
	case errors.Is(err, fs.ErrPermission):
		return apitypes.Errorf(Privilege, "the control socket %s is for root only unless enable-acl is true: run this as root, or ask root for a role (see 'crm access --help')", c.socket)
	case errors.Is(err, fs.ErrNotExist), errors.Is(err, syscall.ECONNREFUSED):
		if why, _ := os.ReadFile(apitypes.StartFailureFile(c.socket)); len(why) > 0 {
			return apitypes.Errorf(NotConnected, "the daemon of this node cannot start: %s", why)
		}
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
