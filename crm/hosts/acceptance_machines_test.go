package hosts_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/hosts"
	"github.com/holdfast-ha/holdfast/fencing/hostagent"
	"github.com/holdfast-ha/holdfast/internal/testenv"
	"github.com/holdfast-ha/holdfast/policy"
)

// After a short outage of the network, an address does not wait for the slow stop of an unrelated unit on its node.
func TestASlowStopDelaysNoOtherRecovery(t *testing.T) {
	alongside(t)
	c := newCluster(t, 3, hosts.File{Path: "/etc/systemd/system/slow.service", Data: []byte("[Service]\nExecStart=/bin/sleep infinity\nExecStop=/bin/sleep 60\n")})
	c.configure("", `resource "systemd" "slow" {
  unit    = "slow.service"
  prefers = { n1 = 50 }
  op "stop" { timeout = "100s" }
}
resource "vip" "address" {
  ip      = "10.77.0.100/24"
  prefers = { n1 = 50 }
}`)
	c.awaitHolder(onAddress)
	c.await("all is quiet", 20*time.Second, c.settled)
	cut := time.Now()
	if err := errors.Join(c.lab.Cut("n1"), c.lab.Cut("n2")); err != nil {
		t.Fatal(err)
	}
	if !testenv.PollFor(testenv.Hang, func() bool { return len(c.seen.Holders(onAddress)) == 0 && time.Since(cut) >= 6*time.Second }) {
		t.Fatal("the address stays without quorum")
	}
	if err := c.lab.SetCuts(); err != nil {
		t.Fatal(err)
	}
	healed := time.Now()
	t.Logf("the address is on %s after %s", c.awaitHolder(onAddress), ms(time.Since(healed)))
	testenv.Within(t, "the address is back", time.Since(healed), 3*time.Second)
	if state := mustExec(t, c.lab, "n1", "systemctl", "show", "--value", "-p", "ActiveState", "slow"); state != "deactivating" {
		t.Errorf("the address came back only when the unit was %s", state)
	}
}

// A copy of a node's state starts on another host, with the node's address.
func TestACopiedStateDoesNotStart(t *testing.T) {
	alongside(t)
	c := newCluster(t, 3)
	before := c.await("all is quiet", 20*time.Second, c.settled)
	// tar exits with status 1 if the running daemon appends to its log meanwhile.
	c.script("n2", "tar -czf /root/state.tar.gz --exclude=reserve -C /var/lib/holdfast identity membership || [ $? = 1 ]")
	archive, err := c.lab.Read("n2", "/root/state.tar.gz")
	if err := errors.Join(err, c.lab.Install("n3", hosts.File{Path: "/root/state.tar.gz", Data: archive})); err != nil {
		t.Fatal(err)
	}
	out := mustExec(t, c.lab, "n3", "sh", "-c", fmt.Sprintf(`systemctl stop holdfast; rm -rf /var/lib/holdfast/* /run/holdfast/*
		tar -xf /root/state.tar.gz -C /var/lib/holdfast; ip address add %s/32 dev lo
		timeout 10 crm agent 2>/dev/null; crm status 2>&1; true`, c.lab.Address("n2", 0)))
	if !strings.Contains(out, "cannot start: this node's state was copied from another machine") {
		t.Errorf("the status on the copy:\n%s", out)
	}
	c.await("n2 is undisturbed", 20*time.Second, func(s *api.Status) bool {
		return s.Nodes[1].Online && s.Cluster.Members[1].Boot == before.Cluster.Members[1].Boot
	})
}

// A firewall that rejects connections to a dead node does not make that node count as on.
func TestARejectingFirewallIsNoSignOfLife(t *testing.T) {
	alongside(t)
	c := newCluster(t, 3)
	c.await("all vote", 20*time.Second, c.whole)
	if err := errors.Join(c.lab.Kill("n2"), c.lab.Kill("n3")); err != nil {
		t.Fatal(err)
	}
	mustExec(t, c.lab, "n1", "nft", "table inet test { chain out { type filter hook output priority 0; tcp dport 7413 reject; }; }")
	var out string
	var err error
	if !testenv.PollFor(testenv.Hang, func() bool { // a recovery is refused while the last heartbeats are recent
		out, err = c.lab.Exec(t.Context(), "n1", "crm", "-y", "cluster", "recover", "--from-minority", "--off", "n2,n3")
		return err == nil
	}) {
		t.Errorf("%v\n%s", err, out)
	}
}

// The only voter boots, and its fence device cannot tell whether the stopped peer is off.
func TestAnOnlyVoterWaitsForAConfirmation(t *testing.T) {
	alongside(t)
	c := newCluster(t, 2)
	c.configure("", `options { dc-deadtime = "1s" }`, group())
	c.awaitOn(time.Now(), 30*time.Second)
	c.await("both may take over", 40*time.Second, c.readyToTakeOver)
	mustExec(t, c.lab, "n2", "systemctl", "stop", "holdfast")
	c.faulty.SetFault("n2", hostagent.Fault{Refuse: true})
	if err := errors.Join(c.lab.Kill("n2"), c.lab.Kill("n1"), c.lab.Boot(t.Context(), "n1")); err != nil {
		t.Fatal(err)
	}
	n1 := c.client("n1")
	defer n1.Close()
	if !testenv.Poll(func() bool {
		s, err := n1.Status(t.Context())
		return err == nil && !s.Cluster.Quorum && strings.Contains(strings.Join(s.Reasons, "\n"), "fencing of n2 failed")
	}) {
		t.Fatal("n1 does not report the failed fencing")
	}
	mustExec(t, c.lab, "n1", "crm", "-y", "node", "confirm-off", "n2", "--typed", "n2")
	c.awaitOn(time.Now(), 30*time.Second)
	c.await("the confirmation is recorded", 10*time.Second, func(s *api.Status) bool { return len(s.FenceLog) == 1 })
}

// The primary's node is fenced and comes back, while a notification delays the next promotion.
func TestNoPrimaryIsCritical(t *testing.T) {
	alongside(t)
	agent := strings.Replace(leaderAgent, "stop)", `notify) [ $OCF_RESKEY_CRM_meta_notify_operation != demote ] || sleep 600 ;;
stop)`, 1)
	c := newCluster(t, 3, hosts.File{Path: "/usr/lib/ocf/resource.d/test/leader", Mode: 0o755, Data: []byte(agent)})
	c.configure("", `resource "ocf:test:leader" "db" {
  op "notify" { timeout = "10m" }
  promotable { notify = true }
}`)
	promoted := func(p policy.Placement) bool { return p.Role == policy.RolePromoted }
	s := c.await("a primary", time.Minute, func(s *api.Status) bool { return c.settled(s) && slices.ContainsFunc(s.Placement, promoted) })
	primary := s.Placement[slices.IndexFunc(s.Placement, promoted)].Node
	if err := c.lab.Kill(primary); err != nil {
		t.Fatal(err)
	}
	s = c.await("its node is back", time.Minute, func(s *api.Status) bool { return len(s.FenceLog) > 0 && nodeOf(s, primary).Online })
	if slices.ContainsFunc(s.Placement, promoted) || s.Health != api.Failed {
		t.Errorf("the health is %s (%q) with %+v", s.Health, s.Reasons, s.Placement)
	}
}
