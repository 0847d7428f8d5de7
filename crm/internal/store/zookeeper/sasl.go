package zookeeper

import (
	"crypto/rand"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/access/secretref"
	"github.com/holdfast-ha/holdfast/crm/internal/store/zkserve"
	"github.com/holdfast-ha/holdfast/crm/internal/store/zkwire"
	"github.com/holdfast-ha/holdfast/internal/sleep"
)

// A SASL exchange reads a secret from disk and may be delayed, so it runs in the connection's reader, outside the core's lock.

// authenticate evaluates a frame if it is a SASL request, and leaves the outcome for the core.
func (c *conn) authenticate(frame []byte) {
	if !zkwire.HasType(frame, zkwire.SASL) {
		return
	}
	step, err := c.saslStep(frame)
	c.do(func(time.Time) {
		if c.c.SASL = step; err != nil {
			c.note(c.c, "a SASL login failed", "error", err)
			why := "the user or the mechanism is unknown" // the name may be a misplaced password
			if c.store.Settings().SASL().Users[step.User] != "" {
				why = err.Error()
			}
			c.Audit.Refused(c.c.Author(), "ZooKeeper SASL login", why)
		}
	})
}

func (c *conn) saslStep(frame []byte) (step zkserve.SASLStep, err error) {
	var r zkwire.Request
	users, nonce := c.store.Settings().SASL().Users, c.nonce
	c.nonce = ""
	switch err := zkwire.Decode(frame, &r); {
	case err != nil:
		return step, err
	case len(users) == 0:
		return step, errors.New("the zookeeper block has no users")
	case nonce == "" && len(r.Data) > 0:
		return step, errors.New("the client uses a mechanism other than DIGEST-MD5; Kerberos is not supported")
	case nonce == "":
		c.nonce = rand.Text()
		return zkserve.SASLStep{Token: zkwire.DigestChallenge(c.nonce)}, nil
	}
	response, err := zkwire.ParseDigestToken(r.Data)
	if err != nil {
		return step, err
	}
	confirmation, err := c.verify(response, nonce, users)
	if !c.awaitLoginTurn(response.User(), err != nil) {
		return step, errors.New("the connection was closed while its login was delayed after earlier failures")
	}
	return zkserve.SASLStep{Token: confirmation, User: response.User()}, err
}

func (s *Server) verify(response zkwire.DigestToken, nonce string, users map[string]string) (confirmation []byte, err error) {
	_, secret, known := secretref.Parse(users[response.User()])
	if !known {
		return nil, fmt.Errorf("the user %.64q does not exist", response.User())
	}
	password, err := s.Secret(secret)
	if err != nil {
		return nil, err
	}
	if confirmation = response.Verify(nonce, password); confirmation == nil {
		return nil, fmt.Errorf("the password for the user %q is wrong", response.User())
	}
	return confirmation, nil
}

// awaitLoginTurn delays the outcome of a login, whatever it is, after repeated failures. It returns false if the connection closes.
// Refusing the login instead would stop clients with the correct password, because they never retry after AuthFailed.
func (c *conn) awaitLoginTurn(user string, failed bool) bool {
	source := loginSource{address: c.c.Address.Addr()}
	if c.store.Settings().SASL().Users[user] != "" {
		source.user = user
	}
	for !c.logins.admit(time.Now(), source, failed) {
		if sleep.For(c.life, loginInterval) != nil {
			return false
		}
	}
	return true
}

const (
	loginBurst      = 10          // failures before a source is delayed
	loginInterval   = time.Second // between further failures
	maxLoginSources = 1024        // additional sources share one limit
)

// loginSource includes the user, so that a misconfigured application does not delay the others on its machine.
type loginSource struct {
	address netip.Addr
	user    string // empty for all unknown users
}

// loginLimiter limits the rate of failed logins.
type loginLimiter struct {
	mu     sync.Mutex
	expiry map[loginSource]time.Time // when all failures of a source are forgotten
}

// admit reports whether a login may be answered now, and if so records its failure.
func (l *loginLimiter) admit(now time.Time, source loginSource, failed bool) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	maps.DeleteFunc(l.expiry, func(_ loginSource, at time.Time) bool { return !at.After(now) })
	if _, known := l.expiry[source]; !known && len(l.expiry) >= maxLoginSources {
		source = loginSource{}
	}
	penalty := max(0, l.expiry[source].Sub(now)) + loginInterval
	if penalty > loginBurst*loginInterval {
		return false
	}
	if failed {
		l.expiry[source] = now.Add(penalty)
	}
	return true
}
