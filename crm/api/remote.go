package api

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptrace"
	"strings"
	"sync/atomic"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
)

// ServerName is the TLS server name that a remote client asks for. Every node has a certificate
// for it, so any address or tunnel works, and a node that joined later.
const ServerName = "crm.holdfast"

const (
	dialLimit   = 5 * time.Second        // for one node, with the handshake
	dialStagger = 250 * time.Millisecond // head start of a node before the next is tried as well
	readTries   = 3
)

// NewRemoteClient makes a client for a cluster on the network. It stays with one node, and
// goes on with the next when that one has been silent for timeout. It does not connect yet.
func NewRemoteClient(r *Remote, timeout time.Duration) *Client {
	roots := x509.NewCertPool()
	roots.AddCert(r.Authority)
	t := &remoteTransport{servers: r.Servers, tls: &tls.Config{
		MinVersion: tls.VersionTLS13, ServerName: ServerName, RootCAs: roots, NextProtos: []string{"h2"},
		GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return &r.Certificate, nil },
	}}
	t.Transport = &http.Transport{
		DialTLSContext: t.dial, ForceAttemptHTTP2: true, DisableCompression: true,
		HTTP2: &http.HTTP2Config{SendPingTimeout: timeout / 3, PingTimeout: timeout - timeout/3},
	}
	return &Client{socket: strings.Join(r.Servers, ", "), advice: "no answer at %s", http: &http.Client{Transport: t}}
}

// NewFailingClient makes a client that answers every call with an error: that of its set-up.
func NewFailingClient(e *Error) *Client {
	return &Client{http: &http.Client{Transport: failingTransport{e}}}
}

type failingTransport struct{ err *Error }

// RoundTrip implements http.RoundTripper.
func (f failingTransport) RoundTrip(req *http.Request) (*http.Response, error) {
	return errorResponse(req, f.err), nil
}

// Transport carries requests for http://crm/… to the client's daemon, as a proxy needs it.
func (c *Client) Transport() http.RoundTripper { return c.http.Transport }

// remoteTransport sends requests to whichever node answers.
type remoteTransport struct {
	*http.Transport
	servers []string
	tls     *tls.Config
	first   atomic.Int64 // index of the node that answered last
}

// RoundTrip repeats a request whose connection broke only if it changes nothing.
//
// Invariant: a change that may have reached a node is not sent again.
func (t *remoteTransport) RoundTrip(req *http.Request) (*http.Response, error) {
	changes := mayChange(req)
	for try := 1; ; try++ {
		var connected atomic.Bool
		out := req.Clone(httptrace.WithClientTrace(req.Context(), &httptrace.ClientTrace{GotConn: func(httptrace.GotConnInfo) { connected.Store(true) }}))
		out.URL.Scheme, out.URL.Host, out.Host = "https", ServerName, ServerName
		if try > 1 && req.GetBody != nil {
			out.Body, _ = req.GetBody() // from memory
		}
		resp, err := t.Transport.RoundTrip(out)
		switch {
		case err == nil:
			resp.Body = remoteBody{resp.Body}
			return resp, nil
		case req.Context().Err() != nil:
			return nil, err
		case !connected.Load():
			return errorResponse(req, apitypes.Errorf(NotConnected, "no node answers: %v", err)), nil
		case changes:
			return errorResponse(req, apitypes.Errorf(Unknown, "the connection to the node broke, and the change may have been applied: check 'crm status' before trying again (%v)", err)), nil
		case try == readTries || req.Body != nil && req.GetBody == nil:
			return errorResponse(req, apitypes.Errorf(Unavailable, "the connection to the node broke: %v", err)), nil
		}
		t.first.Add(1)
	}
}

// mayChange errs on the safe side: only reads, dry runs, plans and validations change nothing.
func mayChange(req *http.Request) bool {
	path, isAPI := strings.CutPrefix(req.URL.Path, "/v1/")
	return req.Method != http.MethodGet && req.Method != http.MethodHead && !readsKeys(req.URL.Path) && (!isAPI || !dryRun(req) && path != "plan" && path != "validate")
}

// remoteBody reports a lost node as the control socket reports a daemon that ended, so that
// a watch begins again.
type remoteBody struct{ io.ReadCloser }

// Read implements io.Reader.
func (b remoteBody) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p)
	if err != nil && err != io.EOF {
		err = io.ErrUnexpectedEOF
	}
	return n, err
}

// errorResponse is an error as a daemon would send it, so that its kind reaches the caller.
func errorResponse(req *http.Request, e *Error) *http.Response {
	text, _ := json.Marshal(e) // strings alone
	return &http.Response{
		Status: "502 Bad Gateway", StatusCode: http.StatusBadGateway, ProtoMajor: 1, ProtoMinor: 1, Request: req,
		Header: http.Header{"Content-Type": {"application/json"}}, Body: io.NopCloser(bytes.NewReader(text)), ContentLength: int64(len(text)),
	}
}

type dialed struct {
	conn   net.Conn
	server int
	err    error
}

// dial returns the first connection whose handshake succeeds. Each node has a head start over
// the next; a failure passes the turn at once.
func (t *remoteTransport) dial(ctx context.Context, _, _ string) (net.Conn, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	results, first := make(chan dialed), int(t.first.Load())
	var failures []string
	for started := 0; len(failures) < len(t.servers); {
		var next <-chan time.Time
		if started < len(t.servers) {
			go t.dialOne(ctx, (first+started)%len(t.servers), results)
			started++
			next = time.After(dialStagger)
		}
		select {
		case r := <-results:
			if r.err == nil {
				t.first.Store(int64(r.server))
				return r.conn, nil
			}
			failures = append(failures, t.servers[r.server]+": "+explainDial(r.err))
		case <-next:
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
	if len(failures) > 4 {
		failures = append(failures[:3], fmt.Sprintf("and %d more", len(failures)-3))
	}
	return nil, errors.New(strings.Join(failures, "; "))
}

func (t *remoteTransport) dialOne(ctx context.Context, server int, results chan<- dialed) {
	conn, err := (&tls.Dialer{NetDialer: &net.Dialer{Timeout: dialLimit}, Config: t.tls}).DialContext(ctx, "tcp", t.servers[server])
	select {
	case results <- dialed{conn, server, err}:
	case <-ctx.Done():
		if err == nil {
			conn.Close()
		}
	}
}

func explainDial(err error) string {
	var op *net.OpError
	switch {
	case errors.As(err, new(x509.UnknownAuthorityError)):
		return "the node and the certificate belong to different clusters"
	case errors.As(err, &op) && op.Op == "remote error":
		return "the node does not accept remote clients over HTTPS: it is starting, runs an older version, or has remote-access = false"
	case op != nil:
		return op.Err.Error()
	}
	return err.Error()
}
