package alert

import (
	"bytes"
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
)

// hooks follows an answer that the address has changed only where the event is posted again there
// (307, 308). After a 301, 302 or 303 the event would be left out (RFC 9110, 15.4), and "ok" mean nothing.
var hooks = &http.Client{CheckRedirect: func(req *http.Request, via []*http.Request) error {
	if req.Method != http.MethodPost || len(via) >= 10 {
		return http.ErrUseLastResponse
	}
	return nil
}}

// webhook posts the event as JSON. With a secret, the header Holdfast-Signature carries the
// body's HMAC-SHA256, so that the receiver can authenticate the sender.
func (s Sender) webhook(ctx context.Context, c Call, e Event) error {
	body, err := json.Marshal(struct {
		Cluster string `json:"cluster"`
		Sender  string `json:"sender"`
		Alert   string `json:"alert"`
		Event
	}{s.Cluster, s.Node, c.Alert.Name, e})
	if err != nil {
		return err
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, c.Recipient, bytes.NewReader(body))
	if err != nil {
		return withoutAddress(err)
	}
	req.Header.Set("Content-Type", "application/json")
	req.Header.Set("User-Agent", "holdfast/"+s.Version)
	if c.Alert.Secret != "" {
		mac := hmac.New(sha256.New, []byte(c.Alert.Secret))
		mac.Write(body)
		req.Header.Set("Holdfast-Signature", "sha256="+hex.EncodeToString(mac.Sum(nil)))
	}
	res, err := hooks.Do(req)
	if err != nil {
		return fmt.Errorf("%s: %w", req.URL.Host, withoutAddress(err))
	}
	defer res.Body.Close()
	_, _ = io.Copy(io.Discard, io.LimitReader(res.Body, 64<<10)) // so that the connection can be used again
	if res.StatusCode/100 == 3 {
		return fmt.Errorf("%s answered %s: the webhook has moved to another address", req.URL.Host, res.Status)
	}
	if res.StatusCode/100 != 2 {
		return fmt.Errorf("%s answered %s", req.URL.Host, res.Status)
	}
	return nil
}

// withoutAddress is the cause of an error that quotes a whole address.
func withoutAddress(err error) error {
	if whole, ok := errors.AsType[*url.Error](err); ok {
		return whole.Err
	}
	return err
}
