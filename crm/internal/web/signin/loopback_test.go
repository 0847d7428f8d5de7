package signin

import (
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"
)

// echo stands for the daemon, and tells which secrets reach it.
type echo struct{}

func (echo) RoundTrip(r *http.Request) (*http.Response, error) {
	text := r.URL.String() + " [" + r.Header.Get("Cookie") + r.Header.Get("Authorization") + "]"
	return &http.Response{StatusCode: 200, Header: http.Header{}, Body: io.NopCloser(strings.NewReader(text))}, nil
}

func TestLoopbackIsForTheHolderOfItsLink(t *testing.T) {
	l := must(net.Listen("tcp", "127.0.0.1:0"))
	b := NewLoopback(l, echo{}, time.Hour, testPage)
	ended := make(chan error, 1)
	go func() { ended <- b.Run(t.Context()) }()
	link, _, _ := b.SignIn()
	origin := "http://" + l.Addr().String()

	expect(t, ask(b, "GET "+origin+"/v1/status"), 401, "open the link")
	expect(t, ask(b, "GET "+origin+"/ui/assets/../../v1/status"), 401, "open the link")
	expect(t, ask(b, "GET "+link+"x"), 401, "link is wrong")
	cookie := ask(b, "GET "+link).Result().Cookies()[0]
	expect(t, ask(b, "GET "+origin+"/ui/nodes?x=1", cookie), 200, "http://crm/ui/nodes?x=1 []")
	expect(t, ask(b, "GET "+origin+"/ui/session", cookie), 200, `"origins":[]`)
	expect(t, ask(b, "GET http://rebound.example:8413/", cookie), 403, "only requests addressed to localhost")
	expect(t, ask(b, "POST "+origin+"/ui/do", cookie, "Sec-Fetch-Site: same-site"), 403, "another site")
	expect(t, ask(b, "POST "+origin+"/v1/access/link", cookie), 403, "cannot manage")
	expect(t, ask(b, "POST "+origin+"/ui/sign-out", cookie), 200, "signed out")
	if err := <-ended; err != nil {
		t.Error(err)
	}
}
