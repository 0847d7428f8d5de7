package hosts_test

import (
	"testing"

	"github.com/holdfast-ha/holdfast/crm/internal/sites/protocol"
)

// beforeTheDaemon makes a host run its argument once, at the next boot.
const beforeTheDaemon = `set -e
mkdir -p /etc/systemd/system/holdfast.service.d
printf '[Service]\nExecStartPre=+/bin/sh -ec "if [ -e /root/once ]; then sh -e /root/once; rm /root/once; fi"\n' >/etc/systemd/system/holdfast.service.d/once.conf
printf %s "$0" >/root/once`

const (
	saveMachine    = "tar -C /var/lib -cSf /root/machine.tar holdfast postgresql"
	restoreMachine = "find /var/lib/holdfast /var/lib/postgresql -mindepth 1 -delete; tar -C /var/lib -xf /root/machine.tar"
)

// rebootWith cuts a site's power, and runs a script on each node before its daemon starts.
func (c *cluster) rebootWith(script string) {
	c.t.Helper()
	for _, node := range c.nodes {
		mustExec(c.t, c.lab, node, "sh", "-c", beforeTheDaemon, script)
	}
	c.powerCut()
	c.powerOn()
}

// TestSiteHasOlderData: a site that was restored, or has lost its primary, does not overwrite the other site's data
// unless an operator forces it.
func TestSiteHasOlderData(t *testing.T) {
	alongside(t)
	p := newSitePair(t)
	a, b := p.primary, p.standby
	a.rebootWith(saveMachine)
	p.awaitWhole()

	t.Log("the primary site is restored")
	a.rebootWith(restoreMachine)
	a.awaitReport(protocol.NewerData)
	b.awaitReport(protocol.NewerData)
	a.awaitUnconfirmed()
	p.run(a, "site status")
	p.refused(a, "site takeover", string(protocol.NewerData))
	p.writer.acceptLoss()
	p.run(b, "site takeover")
	p.swap()
	p.awaitWhole()

	t.Log("the former primary site is restored")
	a.rebootWith(restoreMachine)
	p.awaitWhole()

	t.Log("the primary site has only an outdated replica")
	primary := b.promoted("db")
	outdated := map[string]string{"b1": "b2", "b2": "b1"}[primary]
	p.run(b, "node standby "+outdated)
	p.writer.awaitRow("b")
	p.run(b, "-F node standby "+primary)
	p.run(b, "--no-wait node online "+outdated)
	b.awaitReport(protocol.NewerData)
	p.run(a, "site takeover")
	p.run(b, "--no-wait node online "+primary)
	p.swap()
	p.awaitWhole()

	t.Log("the operator chooses the older data")
	a.rebootWith(restoreMachine)
	a.awaitReport(protocol.NewerData)
	p.writer.replicated = 0
	p.writer.acceptLoss()
	p.run(a, "-F site takeover")
	p.awaitWhole()
}
