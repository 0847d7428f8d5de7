package alert

import (
	"errors"
	"net/url"

	"github.com/holdfast-ha/holdfast/crm/internal/access/secretref"
	"github.com/holdfast-ha/holdfast/internal/plain"
	"github.com/holdfast-ha/holdfast/internal/secretive"
)

// reveal puts this node's secrets into a call, and lists what an error about it
// must not say.
func (s Sender) reveal(c Call) (Call, []string, error) {
	var hidden []string
	var missing error
	open := func(value string, secret bool) string {
		text, name, isRef := secretref.Parse(value)
		if isRef {
			var err error
			if text, err = s.secret(name); err != nil {
				missing = errors.Join(missing, err)
			}
		}
		if (isRef || secret) && text != "" {
			hidden = append(hidden, text)
		}
		hidden = append(hidden, secretive.Inside(text)...)
		return text
	}
	c.Alert.Secret = open(c.Alert.Secret, true)
	if c.Alert.Posts() {
		c.Recipient = open(c.Recipient, true)
	}
	params := make(map[string]string, len(c.Params))
	for name, value := range c.Params {
		params[name] = open(value, secretive.Name(name) || c.Alert.Kind == "otlp")
	}
	c.Params = params
	return c, hidden, missing
}

func (s Sender) secret(name string) (string, error) {
	if s.Secret == nil {
		return "", errors.New("this node has no secrets")
	}
	return s.Secret(name)
}

// Whom names the recipient of a call, for logs and for people. Of a webhook that is the
// host alone: with most chat services, anyone with the full URL may post there.
func (s Sender) Whom(c Call) string {
	if !c.Alert.Posts() {
		return plain.OneLine(c.Recipient)
	}
	text, name, isRef := secretref.Parse(c.Recipient)
	if isRef {
		var err error
		if text, err = s.secret(name); err != nil {
			return "secret " + name
		}
	}
	if u, err := url.Parse(text); err == nil && u.Host != "" {
		return u.Host
	}
	return "an address without a host"
}
