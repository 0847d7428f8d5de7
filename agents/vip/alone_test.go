package vip

import (
	"strings"
	"testing"

	"github.com/vishvananda/netlink"

	"github.com/holdfast-ha/holdfast/agents"
)

// In maintenance a person takes the address away, and it stays away: also afterwards, for the
// cluster decides then where it is to be.
func TestMovedAwayByHand(t *testing.T) {
	newSegment(t)
	a := newAgent(t)
	req := request(map[string]string{"ip": "10.77.0.73"})
	expectRun(t, a, req, agents.Start, "ok")
	cfg, _ := parse(req.Params)
	alone := true
	news := &listener{ip: cfg.ip, dirty: make(chan struct{}, 1), words: make(chan string, 1)}
	w := &watch{agent: a, claim: a.claim(cfg.ip), cfg: cfg, news: news, resource: req.Resource, alone: func() bool { return alone }}
	w.look(t.Context())
	link, _ := netlink.LinkByName("lan0")
	if err := changeAddress(netlink.AddrDel, link, "10.77.0.73/24"); err != nil {
		t.Fatal(err)
	}
	w.look(t.Context())
	if here(t, "lan0", "10.77.0.73") || w.removal != nil || len(w.told) != 0 {
		t.Fatalf("put back, or told of: %v, %v", w.removal, w.told)
	}
	alone = false
	w.look(t.Context())
	if here(t, "lan0", "10.77.0.73") || len(w.told) != 1 || !strings.Contains(w.told[0].Reason, "is not on this node") {
		t.Errorf("after the maintenance: %v", w.told)
	}
}

// An address that was stopped here once, and was brought up by hand since, is looked after.
func TestMovedHereByHand(t *testing.T) {
	newSegment(t)
	a := newAgent(t)
	req := request(map[string]string{"ip": "10.77.0.74"})
	expectRun(t, a, req, agents.Start, "ok")
	expectRun(t, a, req, agents.Stop, "ok")
	link, _ := netlink.LinkByName("lan0")
	if err := changeAddress(netlink.AddrAdd, link, "10.77.0.74/24"); err != nil {
		t.Fatal(err)
	}
	cfg, _ := parse(req.Params)
	news := &listener{ip: cfg.ip, dirty: make(chan struct{}, 1), words: make(chan string, 1)}
	w := &watch{agent: a, claim: a.claim(cfg.ip), cfg: cfg, news: news, resource: req.Resource}
	w.look(t.Context())
	if err := changeAddress(netlink.AddrDel, link, "10.77.0.74/24"); err != nil {
		t.Fatal(err)
	}
	w.look(t.Context())
	if !here(t, "lan0", "10.77.0.74") {
		t.Error("it is not put back")
	}
}

// The owner hears at once that another resource has taken its address along, and nothing of its own stop.
func TestStoppedByASecondOwner(t *testing.T) {
	newSegment(t)
	a := newAgent(t)
	req := request(map[string]string{"ip": "10.77.0.75"})
	cfg, _ := parse(req.Params)
	for stopper, events := range map[string]int{req.Resource: 0, "second": 1} {
		expectRun(t, a, req, agents.Start, "ok")
		news := &listener{ip: cfg.ip, dirty: make(chan struct{}, 1), words: make(chan string, 1)}
		w := &watch{agent: a, claim: a.claim(cfg.ip), cfg: cfg, news: news, resource: req.Resource}
		w.look(t.Context())
		stop := req
		stop.Resource = stopper
		expectRun(t, a, stop, agents.Stop, "ok")
		w.look(t.Context())
		w.look(t.Context())
		if len(w.told) != events || here(t, "lan0", "10.77.0.75") {
			t.Errorf("after the stop of %s: %v", stopper, w.told)
		}
	}
}
