package hosts_test

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"regexp"
	"strings"
	"time"
)

// kubeClient calls the Kubernetes API from the client's machine.
type kubeClient struct {
	*http.Client
	url string
}

// kubeVersion identifies one version of an object.
type kubeVersion struct {
	Name    string
	Version int64 `json:"resourceVersion,string"`
}

// kubeObject is an object, a list of objects, or an error status.
type kubeObject struct {
	Metadata kubeVersion
	Items    []kubeObject
	Code     int
	Message  string
}

// kubeClient uses the administrator's credentials, and drops a connection that is silent for longer than timeout.
func (c *cluster) kubeClient(address string, timeout time.Duration) kubeClient {
	config, err := c.lab.Read("n1", "/etc/kubernetes/super-admin.conf")
	c.must(err)
	pem := map[string][]byte{}
	for _, m := range regexp.MustCompile(`(\S+)-data: (\S+)`).FindAllStringSubmatch(string(config), -1) {
		pem[m[1]], err = base64.StdEncoding.DecodeString(m[2])
		c.must(err)
	}
	certificate, err := tls.X509KeyPair(pem["client-certificate"], pem["client-key"])
	c.must(err)
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(pem["certificate-authority"])
	transport := &http.Transport{
		TLSClientConfig:     &tls.Config{RootCAs: roots, Certificates: []tls.Certificate{certificate}, ServerName: "kubernetes"},
		TLSHandshakeTimeout: 10 * timeout,
		ForceAttemptHTTP2:   true,
		HTTP2:               &http.HTTP2Config{SendPingTimeout: time.Second, PingTimeout: timeout},
		DialContext: func(ctx context.Context, network, address string) (net.Conn, error) {
			ctx, cancel := context.WithTimeout(ctx, timeout)
			defer cancel()
			return fromClient(c.lab)(ctx, network, address)
		},
	}
	c.t.Cleanup(transport.CloseIdleConnections)
	return kubeClient{&http.Client{Transport: transport}, "https://" + address + ":6443"}
}

// open returns the body of a successful response.
func (k kubeClient) open(ctx context.Context, method, path, body string) (io.ReadCloser, error) {
	request, err := http.NewRequestWithContext(ctx, method, k.url+path, strings.NewReader(body))
	if err != nil {
		return nil, err
	}
	request.Header.Set("Content-Type", "application/json")
	response, err := k.Do(request)
	if err != nil {
		return nil, err
	}
	if response.StatusCode >= http.StatusMultipleChoices {
		defer response.Body.Close()
		text, _ := io.ReadAll(response.Body) // the status is reported in any case
		return nil, fmt.Errorf("%s %s: %s: %.300s", method, path, response.Status, text)
	}
	return response.Body, nil
}

func (k kubeClient) call(ctx context.Context, method, path, body string) (object kubeObject, err error) {
	response, err := k.open(ctx, method, path, body)
	if err != nil {
		return object, err
	}
	defer response.Close()
	err = json.NewDecoder(response).Decode(&object)
	return object, err
}

func (k kubeClient) ready(ctx context.Context) bool {
	response, err := k.open(ctx, "GET", "/readyz", "")
	return err == nil && response.Close() == nil
}

// watch reports the events after a version until the connection closes. It returns the server's error event, if there is one.
func (k kubeClient) watch(ctx context.Context, path string, after int64, report func(kubeVersion)) *kubeObject {
	response, err := k.open(ctx, "GET", fmt.Sprintf("%s?watch=true&resourceVersion=%d", path, after), "")
	if err != nil {
		return nil
	}
	defer response.Close()
	for events := json.NewDecoder(response); ; {
		var event struct {
			Type   string
			Object kubeObject
		}
		if events.Decode(&event) != nil {
			return nil
		}
		if event.Type == "ERROR" {
			return &event.Object
		}
		report(event.Object.Metadata)
	}
}
