package api

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"sync/atomic"
	"testing"
	"time"
)

// remoteNodes starts a node for each handler, behind an address that accepts and says nothing.
func remoteNodes(t *testing.T, handlers ...http.HandlerFunc) *Client {
	key, _ := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	template := &x509.Certificate{DNSNames: []string{ServerName}, NotAfter: time.Now().Add(time.Hour)}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		t.Fatal(err)
	}
	silent, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { silent.Close() })
	r := &Remote{Servers: []string{silent.Addr().String()}}
	r.Authority, _ = x509.ParseCertificate(der)
	for _, h := range handlers {
		s := httptest.NewUnstartedServer(h)
		s.EnableHTTP2, s.TLS = true, &tls.Config{Certificates: []tls.Certificate{{Certificate: [][]byte{der}, PrivateKey: key}}}
		s.StartTLS()
		t.Cleanup(s.Close)
		r.Servers = append(r.Servers, s.Listener.Addr().String())
	}
	c := NewRemoteClient(r, time.Minute)
	t.Cleanup(c.Close)
	return c
}

func TestARemoteClientRepeatsQuestionsAndNoChanges(t *testing.T) {
	var requests atomic.Int32
	breaksOnce := func(w http.ResponseWriter, _ *http.Request) {
		if requests.Add(1) == 1 {
			panic(http.ErrAbortHandler)
		}
		io.WriteString(w, "{}")
	}
	c := remoteNodes(t, breaksOnce, breaksOnce)
	for _, try := range []struct {
		name string
		call func() error
		want Kind
		sent int32
	}{
		{"status", func() error { _, err := c.Status(t.Context()); return err }, "", 2},
		{"a dry run", func() error { _, err := c.Node(t.Context(), "n1", "fence", NodeRequest{}, true); return err }, "", 2},
		{"a change", func() error { _, err := c.Node(t.Context(), "n1", "fence", NodeRequest{}, false); return err }, Unknown, 1},
		{"a change of a node named like the flag", func() error { _, err := c.Node(t.Context(), "dry-run", "fence", NodeRequest{}, false); return err }, Unknown, 1},
	} {
		requests.Store(0)
		e := &Error{}
		if err := try.call(); err != nil && !errors.As(err, &e) || e.Kind != try.want || requests.Load() != try.sent {
			t.Errorf("%s: %v (%s) after %d requests", try.name, err, e.Kind, requests.Load())
		}
	}
}

func TestServersAsPeopleWriteThem(t *testing.T) {
	got, err := ParseServers("n1, 10.0.0.2:99,https://[fd00::3]/,fd00::4,")
	if want := []string{"n1:7413", "10.0.0.2:99", "[fd00::3]:7413", "[fd00::4]:7413"}; err != nil || !slices.Equal(got, want) {
		t.Errorf("%v %v", got, err)
	}
	for _, wrong := range []string{"n1:", "n1:70000", "http://n1", ":7413", "n1/ui"} {
		if got, err := ParseServers(wrong); err == nil {
			t.Errorf("%s: %v", wrong, got)
		}
	}
}
