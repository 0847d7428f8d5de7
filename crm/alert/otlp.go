package alert

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"time"

	"github.com/holdfast-ha/holdfast/internal/sleep"
)

// Signal is a kind of OpenTelemetry's data. It is the last part of the path that takes it.
type Signal string

// The signals that an alert of the kind otlp can select.
const (
	Traces Signal = "traces"
	Logs   Signal = "logs"
)

// longestRetryAfter is how long a receiver may ask an export to wait.
const longestRetryAfter = time.Minute

// mayRetry are the answers after which OTLP/HTTP has a client try again. It forbids that after all others.
var mayRetry = []int{http.StatusTooManyRequests, http.StatusBadGateway, http.StatusServiceUnavailable, http.StatusGatewayTimeout}

// exports follows no redirect, which would carry the headers with their secrets to another host.
var exports = &http.Client{CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}

// exported is what an answer says about another try.
type exported struct {
	final bool
	wait  time.Duration
}

// Export posts a body of OTLP's JSON, and tries again for about 30 s where the protocol allows that.
func (s Sender) Export(ctx context.Context, c Call, signal Signal, body []byte) error {
	for pause := time.Second; ; pause *= 5 {
		answer, err := s.exportOnce(ctx, c, signal, body)
		if err == nil || answer.final || pause > 25*time.Second {
			return err
		}
		if sleep.For(ctx, max(answer.wait, pause-rand.N(pause/4))) != nil {
			return err
		}
	}
}

// TryExport posts a body of OTLP's JSON once.
func (s Sender) TryExport(ctx context.Context, c Call, signal Signal, body []byte) error {
	_, err := s.exportOnce(ctx, c, signal, body)
	return err
}

func (s Sender) exportOnce(ctx context.Context, c Call, signal Signal, body []byte) (answer exported, err error) {
	err = s.attempt(ctx, c, func(ctx context.Context, c Call) error {
		req, err := s.exportRequest(ctx, c, signal, body)
		if err != nil {
			answer.final = true
			return withoutAddress(err)
		}
		res, err := exports.Do(req)
		if err != nil {
			return fmt.Errorf("%s: %w", req.URL.Host, withoutAddress(err))
		}
		defer res.Body.Close()
		seconds, _ := strconv.ParseUint(res.Header.Get("Retry-After"), 10, 16)
		answer = exported{final: !slices.Contains(mayRetry, res.StatusCode), wait: min(time.Duration(seconds)*time.Second, longestRetryAfter)}
		if err := verdict(res); err != nil {
			return fmt.Errorf("%s %w", req.URL.Host, err)
		}
		return nil
	})
	return answer, err
}

func (s Sender) exportRequest(ctx context.Context, c Call, signal Signal, body []byte) (*http.Request, error) {
	base, err := url.Parse(c.Recipient)
	if err != nil {
		return nil, err
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, base.JoinPath("v1", string(signal)).String(), bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	req.Header.Set("User-Agent", "holdfast/"+s.Version)
	for name, value := range c.Params {
		req.Header.Set(name, value)
	}
	req.Header.Set("Content-Type", "application/json")
	return req, nil
}

// verdict reads an answer. A receiver says with "200 OK" too that it has rejected a part.
func verdict(res *http.Response) error {
	var said struct {
		Message        string
		PartialSuccess struct {
			RejectedSpans, RejectedLogRecords json.Number
			ErrorMessage                      string
		}
	}
	text, _ := io.ReadAll(io.LimitReader(res.Body, 64<<10))
	_ = json.Unmarshal(text, &said) // the status alone counts then
	part := said.PartialSuccess
	some := func(n json.Number) bool { return n != "" && n != "0" }
	switch {
	case res.StatusCode == http.StatusNotFound:
		return errors.New("answered " + res.Status + ": the collector may not accept this type of telemetry; also check that url is the base address, without /v1/traces")
	case res.StatusCode/100 != 2 && said.Message != "":
		return fmt.Errorf("answered %s: %s", res.Status, said.Message)
	case res.StatusCode/100 != 2:
		return errors.New("answered " + res.Status)
	case some(part.RejectedSpans) || some(part.RejectedLogRecords):
		return errors.New("rejected part of the data: " + part.ErrorMessage)
	}
	return nil
}
