package redfish

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"time"
)

// largest is how much of an answer is read; a system's description has some
// ten thousand bytes.
const largest = 1 << 20

// client talks to one controller.
type client struct {
	http           *http.Client
	base           *url.URL
	root           string // where the service begins
	user, password string

	token   string // of a session, where the controller refuses basic authentication
	session string // its address, by which it is ended
}

func newClient(address string, insecure bool, limit time.Duration) *client {
	base := &url.URL{Scheme: "https", Host: address}
	return &client{base: base, http: &http.Client{
		Timeout: limit,
		// No proxy: a fence device is reached directly or not at all.
		Transport: &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: insecure, CipherSuites: ciphers()}},
		CheckRedirect: func(req *http.Request, via []*http.Request) error {
			if req.URL.Scheme != base.Scheme || req.URL.Host != base.Host || len(via) > 3 {
				return errors.New("refusing to follow a redirect, because the password must not be sent elsewhere")
			}
			return nil
		},
	}}
}

// ciphers are the usual ones, and those with RSA key exchange, which is all that older controllers
// know. crypto/tls takes them only when they are named.
func ciphers() []uint16 {
	ids := []uint16{tls.TLS_RSA_WITH_AES_128_GCM_SHA256, tls.TLS_RSA_WITH_AES_256_GCM_SHA384, tls.TLS_RSA_WITH_AES_128_CBC_SHA, tls.TLS_RSA_WITH_AES_256_CBC_SHA}
	for _, c := range tls.CipherSuites() {
		ids = append(ids, c.ID)
	}
	return ids
}

// do sends a request and reads the JSON of its answer into out, unless that is
// nil. A controller that refuses basic authentication is asked for a session.
func (c *client) do(ctx context.Context, method, path string, in, out any) error {
	res, err := c.send(ctx, method, path, in)
	if err == nil && res.StatusCode == http.StatusUnauthorized && c.token == "" {
		drop(res)
		if err := c.login(ctx); err != nil {
			return err
		}
		res, err = c.send(ctx, method, path, in)
	}
	if err != nil {
		return c.plain(err)
	}
	defer drop(res)
	if res.StatusCode >= 300 {
		return fmt.Errorf("%s answers %s %s with %s", c.base.Host, method, path, explain(res.StatusCode))
	}
	if out == nil {
		return nil
	}
	text, err := io.ReadAll(io.LimitReader(res.Body, largest+1))
	switch {
	case err != nil:
		return c.plain(err)
	case len(text) > largest:
		return fmt.Errorf("the answer of %s to %s is larger than %d KiB", c.base.Host, path, largest>>10)
	}
	if err := json.Unmarshal(text, out); err != nil {
		return fmt.Errorf("the answer of %s to %s is not a valid Redfish response: %w", c.base.Host, path, err)
	}
	return nil
}

func (c *client) send(ctx context.Context, method, path string, in any) (*http.Response, error) {
	target, err := c.base.Parse(path)
	if err != nil || target.Scheme != c.base.Scheme || target.Host != c.base.Host {
		return nil, fmt.Errorf("%q is not an address on %s", path, c.base.Host)
	}
	var body io.Reader
	if in != nil {
		text, err := json.Marshal(in)
		if err != nil {
			return nil, err
		}
		body = bytes.NewReader(text)
	}
	req, err := http.NewRequestWithContext(ctx, method, target.String(), body)
	if err != nil {
		return nil, err
	}
	req.Header.Set("Accept", "application/json")
	req.Header.Set("OData-Version", "4.0")
	if in != nil {
		req.Header.Set("Content-Type", "application/json")
	}
	if c.token != "" {
		req.Header.Set("X-Auth-Token", c.token)
	} else if c.user != "" {
		req.SetBasicAuth(c.user, c.password)
	}
	return c.http.Do(req)
}

// login opens a session.
func (c *client) login(ctx context.Context) error {
	res, err := c.send(ctx, http.MethodPost, strings.TrimSuffix(c.root, "/")+"/SessionService/Sessions",
		map[string]string{"UserName": c.user, "Password": c.password})
	if err != nil {
		return c.plain(err)
	}
	defer drop(res)
	c.token = res.Header.Get("X-Auth-Token")
	if res.StatusCode >= 300 || c.token == "" {
		c.token = ""
		return fmt.Errorf("%s rejected the login: check username and password", c.base.Host)
	}
	c.session = res.Header.Get("Location")
	return nil
}

// close ends the session, if there is one. The controller has only a few; one
// that cannot be ended runs out by itself.
func (c *client) close() {
	if c.session != "" {
		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		defer cancel()
		if res, err := c.send(ctx, http.MethodDelete, c.session, nil); err == nil {
			drop(res)
		}
	}
	c.http.CloseIdleConnections()
}

// drop reads a little of what is left, so that the connection can be used again.
func drop(res *http.Response) {
	_, _ = io.CopyN(io.Discard, res.Body, 4096)
	_ = res.Body.Close()
}

// plain says what went wrong without the URL that Go puts before it.
func (c *client) plain(err error) error {
	var wrapped *url.Error
	var untrusted *tls.CertificateVerificationError
	switch {
	case errors.As(err, &untrusted):
		return fmt.Errorf("the certificate of %s is not trusted (%w): install its CA certificate on this node, or set ssl_insecure = true",
			c.base.Host, untrusted.Err)
	case errors.As(err, &wrapped) && wrapped.Timeout():
		return fmt.Errorf("no answer from %s", c.base.Host)
	case errors.As(err, &wrapped):
		return fmt.Errorf("%s: %w", c.base.Host, wrapped.Err)
	}
	return err
}

func explain(status int) string {
	text := fmt.Sprintf("%d %s", status, http.StatusText(status))
	switch status {
	case http.StatusUnauthorized:
		text += ": check username and password"
	case http.StatusForbidden:
		text += ": the user does not have permission for this operation"
	}
	return text
}
