package check

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"os"
	"slices"
	"strconv"

	"github.com/holdfast-ha/holdfast/internal/plain"
)

// url is for people. It leaves the query out, which may hold a token.
func (c Check) url(t Target) string {
	u, _ := url.ParseRequestURI(c.path) // New has checked it
	u.Scheme, u.Host, u.RawQuery = "http", t.address(), ""
	if c.tls {
		u.Scheme = "https"
	}
	return u.String()
}

// askHTTP sends one GET on a connection of its own. It uses no proxy and follows no redirect:
// the verdict is on this very server.
func (c Check) askHTTP(ctx context.Context, t Target) (string, error) {
	secure, err := c.tlsConfig(t)
	if err != nil {
		return "", unable{err}
	}
	return converse(ctx, "tcp", t, func(conn net.Conn) (string, error) {
		if secure != nil {
			conn = tls.Client(conn, secure)
		}
		u, _ := url.ParseRequestURI(c.path)
		req := &http.Request{
			Method: http.MethodGet, URL: u, Host: cmp.Or(c.virtualHost, t.address()), Close: true,
			Header: http.Header{"User-Agent": {"holdfast-check"}},
		}
		if err := req.Write(conn); err != nil {
			return "", certificateHint(err)
		}
		answer := bufio.NewReader(io.LimitReader(conn, 4*MaxBody)) // with headers and chunk sizes
		res, err := http.ReadResponse(answer, req)
		for err == nil && res.StatusCode < http.StatusOK { // interim answers: RFC 9110, section 15.2
			res, err = http.ReadResponse(answer, req)
		}
		if err != nil {
			return "", err
		}
		return c.judge(res)
	})
}

func (c Check) judge(res *http.Response) (string, error) {
	code := strconv.Itoa(res.StatusCode)
	if !slices.ContainsFunc(c.status, func(s span) bool { return s.from <= res.StatusCode && res.StatusCode <= s.to }) {
		return "", errors.New(code + excerpt(res))
	}
	if c.body == "" {
		return code, nil
	}
	var body []byte
	limited, chunk := io.LimitReader(res.Body, MaxBody), make([]byte, 4096)
	for {
		n, err := limited.Read(chunk)
		body = append(body, chunk[:n]...)
		switch {
		case bytes.Contains(body[max(0, len(body)-n-len(c.body)):], []byte(c.body)):
			return code, nil
		case len(body) == MaxBody:
			return "", fmt.Errorf("%s, but %q is not in the first %d KiB of the body", code, c.body, MaxBody>>10)
		case err == io.EOF:
			return "", fmt.Errorf("%s, but %q is not in the body %q", code, c.body, plain.Line(string(body), 80))
		case err != nil:
			return "", err
		}
	}
}

// excerpt is the beginning of a short answer that is no web page; there a health endpoint says
// what is wrong.
func excerpt(res *http.Response) string {
	if res.ContentLength <= 0 || res.ContentLength > 1024 {
		return ""
	}
	body, _ := io.ReadAll(res.Body) // the status is the answer, with or without a body
	if text := plain.Line(string(body), 80); text != "" && text[0] != '<' {
		return " " + strconv.Quote(text)
	}
	return ""
}

// tlsConfig is nil without TLS. It reads ca-file each time, so a renewed one counts at once.
func (c Check) tlsConfig(t Target) (*tls.Config, error) {
	if !c.tls {
		return nil, nil
	}
	name := cmp.Or((&url.URL{Host: c.virtualHost}).Hostname(), t.Host)
	cfg := &tls.Config{ServerName: name, InsecureSkipVerify: c.insecure}
	if c.caFile == "" {
		return cfg, nil
	}
	pem, err := os.ReadFile(c.caFile)
	if err != nil {
		return nil, fmt.Errorf("ca-file: %v", err)
	}
	if cfg.RootCAs = x509.NewCertPool(); !cfg.RootCAs.AppendCertsFromPEM(bytes.TrimPrefix(pem, []byte("\ufeff"))) {
		return nil, fmt.Errorf("ca-file %s holds no certificate in PEM form", c.caFile)
	}
	return cfg, nil
}

// certificateHint adds to a failed handshake the argument that would mend it.
func certificateHint(err error) error {
	var name x509.HostnameError
	var authority x509.UnknownAuthorityError
	switch {
	case errors.As(err, &name):
		return fmt.Errorf("%v; set host to a name in the certificate", name)
	case errors.As(err, &authority):
		return errors.New("the certificate is signed by an unknown CA; set ca-file to the CA certificate")
	case errors.As(err, &tls.RecordHeaderError{}):
		return errNoTLS
	}
	return err
}
