package api

import (
	"fmt"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/agents/balance"
	"github.com/holdfast-ha/holdfast/crm/internal/change/precheck"
)

// withImportedBalancer has a virtual server that follows an address with a preferred node, as keepalived's does.
func withImportedBalancer(t *testing.T) (*fakeDaemon, *Client) {
	f := newFakeDaemon(t, "n1", "n2")
	c := serve(t, balancing{f})
	if _, err := c.Commit(t.Context(), document(`options { fencing-enabled = false }
resource "vip" "ip" {
  ip      = "10.0.0.100"
  prefers = { n1 = 100 }
}
resource "virtual_server" "lb" {
  listen = "tcp:80"
  with   = [ip]
  address = "10.0.0.100"
  server "a" { address = "10.0.1.1" }
}
`)); err != nil {
		t.Fatal(err)
	}
	return f, c
}

func TestAnAddressDoesNotLeaveItsUnmanagedBalancerSilently(t *testing.T) {
	const parted = "lb is unreachable, because it is on n1 while its address 10.0.0.100 is on n2"
	_, c := withImportedBalancer(t)
	if _, err := c.Resource(t.Context(), "lb", "unmanage", ResourceRequest{}, false); err != nil {
		t.Fatal(err)
	}
	_, standby := c.Node(t.Context(), "n1", "standby", NodeRequest{}, false)
	_, ban := c.Resource(t.Context(), "ip", "ban", ResourceRequest{Node: "n1"}, false)
	for _, err := range []error{standby, ban} {
		wantWords(t, "the refusal", fmt.Sprint(err), parted, "-F")
	}
	if _, err := c.Resource(t.Context(), "ip", "ban", ResourceRequest{Node: "n1", Force: true}, false); err != nil {
		t.Fatal(err)
	}
	if st, err := c.Status(t.Context()); err != nil || st.Health != Failed || !strings.Contains(st.Simple(), parted) {
		t.Errorf("%+v, %v", st, err)
	}
}

func TestAReturnToADirectorThatWouldNotServeNeedsForce(t *testing.T) {
	for away, back := range map[string]string{"standby": "online", "ban": "clear"} {
		f, c := withImportedBalancer(t)
		do := func(verb string, force bool) (err error) {
			if away == "standby" {
				_, err = c.Node(t.Context(), "n1", verb, NodeRequest{Force: force}, false)
			} else {
				_, err = c.Resource(t.Context(), "ip", verb, ResourceRequest{Node: "n1", Force: force}, false)
			}
			return err
		}
		if err := do(away, false); err != nil {
			t.Fatal(err)
		}
		f.says = func(string, precheck.Question) (precheck.Answer, error) {
			return precheck.Answer{Objections: []balance.Objection{{Text: "it drops", Stops: []string{"lb"}, Certain: true}}}, nil
		}
		wantWords(t, back, fmt.Sprint(do(back, false)), "lb would not work on n1", "-F")
		if err := do(back, true); err != nil || f.mustPlace(t, "lb") != "n1" {
			t.Errorf("%s with force: %v", back, err)
		}
	}
}

func TestABalancerIsLeftAloneWithItsAddress(t *testing.T) {
	for hold, release := range map[string]string{"maintenance": "maintenance", "unmanage": "manage"} {
		f, c := withImportedBalancer(t)
		_, held := c.Resource(t.Context(), "ip", hold, ResourceRequest{}, false)
		_, standby := c.Node(t.Context(), "n1", "standby", NodeRequest{}, false)
		if held != nil || standby != nil || f.mustPlace(t, "lb") != "n1" {
			t.Fatalf("after %s it has not stayed: %v, %v", hold, held, standby)
		}
		_, err := c.Resource(t.Context(), "ip", release, ResourceRequest{Off: release == hold}, false)
		if err != nil || f.mustPlace(t, "lb") != "n2" || f.mustPlace(t, "ip") != "n2" {
			t.Errorf("after the end of %s they have not moved: %v", hold, err)
		}
	}
}

func TestAStoppedWayBackIsTold(t *testing.T) {
	f := newFakeDaemon(t, "n1", "n2")
	c := serve(t, balancing{f})
	if _, err := c.Commit(t.Context(), document(`options { fencing-enabled = false }
group "g" {
  resource "virtual_server" "lb" {
    address = "10.0.0.100"
    listen  = "tcp:80"
    return  = "route"
    server "a" { address = "10.0.1.1" }
  }
  resource "vip" "ip" { ip = "10.0.0.100" }
  resource "vip" "gateway" { ip = "10.0.1.100" }
}`)); err != nil {
		t.Fatal(err)
	}
	stop, err := c.Resource(t.Context(), "gateway", "stop", ResourceRequest{}, false)
	wantWords(t, "the stop", fmt.Sprint(stop, err), "lb runs without gateway")
	ban, err := c.Resource(t.Context(), "g", "ban", ResourceRequest{Node: f.mustPlace(t, "lb")}, false)
	wantWords(t, "the ban", fmt.Sprint(ban, err), "lb runs without gateway")
}

func TestAPlanTellsOfTheWayToTheServers(t *testing.T) {
	const text = `options { fencing-enabled = false }
group "g" {
  resource "virtual_server" "lb" {
    address = "10.0.0.100"
    listen  = "tcp:80"
    server "a" { address = "10.0.1.1" }
  }
  resource "vip" "gateway" { ip = "10.0.1.100/24" }
}`
	c := serve(t, balancing{newFakeDaemon(t, "n1", "n2")})
	if _, err := c.Commit(t.Context(), document(text)); err != nil {
		t.Fatal(err)
	}
	for address, want := range map[string]string{"10.0.1.100": "NO CLIENT IS SERVED", "10.0.1.101/24": "may be reset or hang"} {
		plan, err := c.Plan(t.Context(), document(strings.Replace(text, "10.0.1.100/24", address, 1)))
		if err != nil {
			t.Fatal(err)
		}
		wantWords(t, address, fmt.Sprint(plan.Resets), want)
	}
}
