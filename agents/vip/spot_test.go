package vip

import (
	"errors"
	"testing"
	"time"

	"github.com/vishvananda/netlink"

	"github.com/holdfast-ha/holdfast/agents"
)

// starting begins a start, and returns once it waits.
func starting(t *testing.T, a *Agent, req agents.Request) <-chan string {
	t.Helper()
	done := make(chan string, 1)
	go func() { done <- run(a, req, agents.Start).String() }()
	select {
	case r := <-done:
		t.Fatalf("the start did not wait: %s", r)
	case <-time.After(50 * time.Millisecond):
	}
	return done
}

// The switch restarts: the link is away for a moment, and the start waits for it.
func TestStartAwaitsTheLink(t *testing.T) {
	s := newSegment(t)
	a := newAgent(t)
	req := request(map[string]string{"ip": "10.77.0.40"})
	req.Timeout = time.Minute
	s.farLink(netlink.LinkSetDown)
	done := starting(t, a, req)
	s.farLink(netlink.LinkSetUp)
	if got := <-done; got != "ok" {
		t.Error(got)
	}
	expectRun(t, a, req, agents.Stop, "ok")
}

// The host's network restarts: its interface is made anew, as VLANs and bonds are. An interface that
// was here before is awaited; one that never was is not.
func TestStartAwaitsTheInterface(t *testing.T) {
	newSegment(t)
	a := newAgent(t)
	add := func() {
		t.Helper()
		if err := netlink.LinkAdd(&netlink.Veth{LinkAttrs: netlink.LinkAttrs{Name: "svc0"}, PeerName: "port0"}); err != nil {
			t.Fatal(err)
		}
		if err := errors.Join(setUp("port0"), setUp("svc0", "10.79.0.1/24")); err != nil {
			t.Fatal(err)
		}
	}
	remove := func() {
		t.Helper()
		link, err := netlink.LinkByName("svc0")
		if err == nil {
			err = netlink.LinkDel(link)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	for _, params := range []map[string]string{{"ip": "10.79.0.40", "interface": "svc0"}, {"ip": "10.79.0.41"}} {
		req := request(params)
		req.Timeout = time.Minute
		if r := run(a, req, agents.Start); r.Code != agents.ErrInstalled || r.Finished.Sub(r.Started) > 10*time.Second {
			t.Errorf("an interface that was never here: %s after %s", r, r.Finished.Sub(r.Started))
		}
		add()
		expectRun(t, a, req, agents.Monitor, "not running") // the probe: it knows the place from now on
		remove()
		done := starting(t, a, req)
		add()
		if got := <-done; got != "ok" {
			t.Error(got)
		}
		expectRun(t, a, req, agents.Stop, "ok")
		remove()
	}
}

// The link is away for longer than a start waits. When it is back, this node can
// have the address again; and it is not told so of a failure of another kind.
func TestAwait(t *testing.T) {
	s := newSegment(t)
	a := newAgent(t)
	req := request(map[string]string{"ip": "10.77.0.42", "link-wait": "50ms"})
	await := func() <-chan bool {
		told := make(chan bool, 1)
		go func() { told <- a.Await(t.Context(), req) }()
		return told
	}
	s.farLink(netlink.LinkSetDown)
	if r := run(a, req, agents.Start); r.String() != "error: interface lan0 has no carrier" || !r.Lacks {
		t.Errorf("without a carrier: %s, and it is taken for a lack: %t", r, r.Lacks)
	}
	told := await()
	s.farLink(netlink.LinkSetUp)
	if !<-told {
		t.Error("the link is back, and nobody was told")
	}
	s.farLink(func(far netlink.Link) error { return changeAddress(netlink.AddrAdd, far, "10.77.0.42/24") })
	if r := run(a, req, agents.Start); r.Code != agents.ErrGeneric || r.Lacks {
		t.Errorf("beside a rival: %s, and it is taken for a lack: %t", r, r.Lacks)
	}
}

// A node that boots without its carrier must not take the address from one that has it.
func TestABackupSaysThatItsLinkIsDown(t *testing.T) {
	s := newSegment(t)
	a := newAgent(t)
	backup := false
	a.StandsBy(func(string) bool { return backup })
	req := request(map[string]string{"ip": "10.77.0.40"})
	probed := func(when string, want agents.Code) {
		t.Helper()
		if r := run(a, req, agents.Monitor); r.Code != want || r.Lacks != (want == agents.ErrInstalled) {
			t.Errorf("%s: %s", when, r)
		}
	}
	backup = true
	probed("with the link", agents.NotRunning)
	s.farLink(netlink.LinkSetDown)
	probed("without it", agents.ErrInstalled)
	backup = false
	probed("while no node has the address", agents.NotRunning)
	backup, req.Params["link-wait"] = true, "10s"
	probed("with link-wait", agents.NotRunning)
}
