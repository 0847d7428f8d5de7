package alert

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/access/secretref"
	fenceagent "github.com/holdfast-ha/holdfast/fencing/agent"
	"github.com/holdfast-ha/holdfast/internal/plain"
	"github.com/holdfast-ha/holdfast/internal/program"
	"github.com/holdfast-ha/holdfast/internal/secretive"
	"github.com/holdfast-ha/holdfast/internal/sleep"
)

// Sender sends events from one node.
type Sender struct {
	Cluster string
	Node    string // the sender
	Version string

	// Number is a node's number, or 0 of one that is no member any more; nil: nobody knows them.
	Number func(node string) uint64

	// Secret gives the value of a secret of this node. It is asked when a message is
	// sent, and the values stand in no error.
	Secret func(name string) (string, error)
}

// Send tells one recipient of one event. What goes over the network is tried
// again for a while, because the network is what clusters lose; a script is
// called once.
func (s Sender) Send(ctx context.Context, c Call, e Event) error {
	err := s.Try(ctx, c, e)
	for pause := time.Second; err != nil && c.Alert.Kind != "script" && pause <= 25*time.Second; pause *= 5 {
		if sleep.For(ctx, pause) != nil {
			return err
		}
		err = s.Try(ctx, c, e)
	}
	return err
}

// Try tells one recipient once.
func (s Sender) Try(ctx context.Context, c Call, e Event) error {
	return s.attempt(ctx, c, func(ctx context.Context, c Call) error {
		switch c.Alert.Kind {
		case "script":
			return s.script(ctx, c, e)
		case "mail":
			return s.mail(ctx, c, e)
		case "webhook":
			return s.webhook(ctx, c, e)
		}
		return nil
	})
}

// attempt gives send a call with its secrets and its time limit, and keeps the secrets out of the error.
func (s Sender) attempt(ctx context.Context, c Call, send func(context.Context, Call) error) error {
	ctx, cancel := context.WithTimeout(ctx, c.Timeout)
	defer cancel()
	c, hidden, err := s.reveal(c)
	if err != nil {
		return err
	}
	err = send(ctx, c)
	if err != nil && ctx.Err() != nil {
		return fmt.Errorf("no answer within %v", c.Timeout)
	}
	if err != nil { // it may hold what a script or a server said
		return errors.New(plain.Line(fenceagent.Hide(hidden, err.Error()), maxError))
	}
	return nil
}

// maxError is how much of an error is kept.
const maxError = 500

// maxScriptOutput is far more than maxError, so that a long secret is still whole when it is masked.
const maxScriptOutput = 64 << 10

// script runs an alert agent, and kills its process group at the deadline.
func (s Sender) script(ctx context.Context, c Call, e Event) error {
	output := &program.Buffer{Head: maxScriptOutput}
	cmd := program.Command(ctx, c.Alert.Path)
	cmd.Env, cmd.Starter = s.environment(c, e), program.Ordinary().Start
	cmd.Stdout, cmd.Stderr, cmd.WaitDelay = output, output, time.Second
	err := cmd.Run()
	if err != nil && output.String() != "" {
		return fmt.Errorf("%w: %s", err, output)
	}
	return err
}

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
		return "", errors.New("secrets are not available on this node")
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
