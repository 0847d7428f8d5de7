package signin

import (
	"context"
	"errors"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/access/accounts"
)

func (c *testCluster) accountIs(err error, groups ...string) {
	c.n1.makers.groupsOf = func(context.Context, string) ([]string, error) { return groups, err }
}

func (c *testCluster) tokenOfAlice() (string, error) {
	text, err := c.n1.SignSession(api.Person{Name: "alice", User: "alice", Groups: []string{"oncall"}}, api.Credential{Who: "alice", Expires: time.Now().Add(time.Hour)})
	return "Authorization: Bearer " + text, err
}

func (c *testCluster) checkAccounts(rounds int) {
	for range rounds {
		c.n1.checkAccounts(c.t.Context())
	}
}

func TestASessionEndsOnEveryNodeWithItsMakersGroupOrAccount(t *testing.T) {
	for says, lookup := range map[string]error{"not in the group oncall": nil, "no account alice": accounts.ErrNoUser} {
		c := newCluster(t)
		c.accountIs(nil, "users", "oncall")
		token := must(c.tokenOfAlice())
		c.n1.makers = openMakers(c.n1.makers.file, c.n1.cfg.Log) // a restart
		c.accountIs(lookup, "users")
		c.checkAccounts(missesToEnd)
		expect(t, ask(c.n2, "GET /v1/status", token), http.StatusUnauthorized, "revoked by a sign-out")
		if _, err := c.tokenOfAlice(); err == nil || !strings.Contains(err.Error(), says) {
			t.Errorf("an old login asks for a token: %v", err)
		}
		if audit := c.State().Audit; len(audit) != 1 || !strings.Contains(audit[0].By, says) || len(c.n1.makers.list()) > 0 {
			t.Errorf("%+v, %+v", audit, c.n1.makers.list())
		}
	}
}

func TestASessionOutlastsADirectoryServiceThatStartsOrHangs(t *testing.T) {
	c := newCluster(t)
	c.accountIs(nil, "oncall")
	token := must(c.tokenOfAlice())
	for range 2 {
		c.accountIs(accounts.ErrNoUser)
		c.checkAccounts(missesToEnd - 1)
		c.accountIs(errors.New("no answer"))
		c.checkAccounts(missesToEnd)
		c.accountIs(nil, "oncall")
		c.checkAccounts(1)
	}
	expect(t, ask(c.n1, "GET /v1/status", token), http.StatusOK, "hello alice")
}

func TestWithoutQuorumASessionEndsWhereItWasMade(t *testing.T) {
	c := newCluster(t)
	c.accountIs(nil, "oncall")
	token := must(c.tokenOfAlice())
	c.quorum = false
	c.accountIs(nil)
	c.checkAccounts(missesToEnd)
	expect(t, ask(c.n1, "GET /v1/status", token), http.StatusUnauthorized, "revoked by a sign-out")
	c.quorum = true
	c.checkAccounts(1)
	expect(t, ask(c.n2, "GET /v1/status", token), http.StatusUnauthorized, "revoked by a sign-out")
}
