package api

import (
	"fmt"
	"sync/atomic"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/internal/change/precheck"
)

// The second command is made while the nodes are asked about the first.
func TestCommandsThatOverlapLeaveAServer(t *testing.T) {
	drain := func(c *Client, name string) (*Change, error) {
		return c.SetServer(t.Context(), "lb", name, "drain", ServerRequest{})
	}
	ban := func(c *Client, name string) (*Change, error) {
		return c.Resource(t.Context(), "app", "ban", ResourceRequest{Node: name}, false)
	}
	for name, x := range map[string]struct {
		servers, first, second, want string
		do                           func(*Client, string) (*Change, error)
	}{
		"drains":         {twoServers, "a", "b", "the last server", drain},
		"a third server": {twoServers + "\n" + `server "c" { address = "10.0.1.3:80" }`, "a", "b", "<nil>", drain},
		"bans":           {"servers = app", "n1", "n2", "left without a working server", ban},
	} {
		f, c, _ := withBalancer(t, x.servers)
		var overtaken atomic.Bool
		f.says = func(string, precheck.Question) (precheck.Answer, error) {
			if !overtaken.Swap(true) {
				f.mu.Unlock() // the fake holds it while it asks
				defer f.mu.Lock()
				if _, err := x.do(c, x.second); err != nil {
					t.Error(name, err)
				}
			}
			return precheck.Answer{}, nil
		}
		_, err := x.do(c, x.first)
		if wantWords(t, name, fmt.Sprint(err), x.want); !overtaken.Load() {
			t.Errorf("%s: no node was asked", name)
		}
	}
}
