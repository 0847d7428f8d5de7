package process

import (
	"context"
	"fmt"
	"io/fs"
	"net"
	"net/http"
	"net/http/httptrace"
	"os"
	"strings"
	"time"
)

// askWithin bounds one question; a service that takes longer is asked again.
const askWithin = 2 * time.Second

// askReady asks once whether the service serves; nil is yes. before is what was at the path
// when the process was started: a file that is still the same was left by an earlier run.
// from is the process that answered, if it was asked over a connection.
func askReady(ctx context.Context, ready string, before fs.FileInfo) (from answerer, err error) {
	ctx, cancel := context.WithTimeout(ctx, askWithin)
	defer cancel()
	if address, ok := strings.CutPrefix(ready, "tcp:"); ok {
		return dial(ctx, "tcp", address)
	}
	if strings.HasPrefix(ready, "http://") {
		return get(ctx, ready)
	}
	if ready == "" {
		return from, nil
	}
	info, err := os.Stat(ready)
	switch {
	case err != nil:
		return from, err
	case info.Mode()&fs.ModeSocket != 0:
		return dial(ctx, "unix", ready)
	case before != nil && os.SameFile(before, info) && before.ModTime().Equal(info.ModTime()):
		return from, fmt.Errorf("%s is left over from an earlier run", ready)
	}
	return from, nil
}

func dial(ctx context.Context, network, address string) (answerer, error) {
	var d net.Dialer
	c, err := d.DialContext(ctx, network, address)
	if err != nil {
		return answerer{}, err
	}
	return answererOf(c), c.Close()
}

// get uses a connection of its own, and counts a redirection as an answer.
func get(ctx context.Context, url string) (from answerer, err error) {
	trace := &httptrace.ClientTrace{GotConn: func(i httptrace.GotConnInfo) { from = answererOf(i.Conn) }}
	req, err := http.NewRequestWithContext(httptrace.WithClientTrace(ctx, trace), http.MethodGet, url, nil)
	if err != nil {
		return from, err
	}
	client := http.Client{
		Transport:     &http.Transport{DisableKeepAlives: true},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
	res, err := client.Do(req)
	if err != nil {
		return from, err
	}
	defer res.Body.Close()
	if res.StatusCode < 200 || res.StatusCode > 399 {
		return from, fmt.Errorf("%s answers %s", url, res.Status)
	}
	return from, nil
}
