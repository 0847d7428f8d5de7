package main

import (
	"bytes"
	"context"
	_ "embed"
	"errors"
	"fmt"
	"net/netip"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/hosts"
	"github.com/holdfast-ha/holdfast/internal/sleep"
)

//go:embed cib.xml
var cib []byte

// corosyncConf gives n2 by its host name. The token is long, because the hosts share a few processors.
func corosyncConf(nodes int) []byte {
	text := "totem {\nversion: 2\ncluster_name: shop\ncrypto_cipher: none\ncrypto_hash: none\ntoken: 10000\n}\n" +
		"logging {\nto_syslog: yes\n}\nquorum {\nprovider: corosync_votequorum\n"
	if nodes == 2 {
		text += "two_node: 1\n"
	}
	text += "}\nnodelist {\n"
	for i, address := range []string{"10.77.0.11", "n2", "10.77.0.13"}[:nodes] {
		text += fmt.Sprintf("node {\nname: n%d\nnodeid: %[1]d\nring0_addr: %s\n}\n", i+1, address)
	}
	return []byte(text + "}\n")
}

var service = netip.MustParseAddrPort("10.77.0.100:80")

// bed is two or three hosts with Pacemaker.
type bed struct{ lab *hosts.Lab }

func newBed(ctx context.Context, nodes int) (*bed, error) {
	lab, err := hosts.New(ctx, hosts.Config{Count: nodes, WithSystemd: true, Files: []hosts.File{
		{Path: "/usr/sbin/fence_hosts", Link: "/usr/local/bin/crm"},
		{Path: "/etc/corosync/corosync.conf", Data: corosyncConf(nodes)},
		{Path: "/root/cib.xml", Data: bytes.Replace(cib, []byte("n1 n2 n3"), []byte("n1 n2 n3")[:3*nodes-1], 1)},
	}})
	if err != nil {
		return nil, err
	}
	_, err = lab.NewDisk("shared", 32, hosts.File{Path: "/index.html", Data: []byte("hello\n")})
	if err = errors.Join(err, lab.ServeFencing(hosts.FenceSocket, lab.Power())); err != nil {
		return nil, errors.Join(err, lab.Close())
	}
	return &bed{lab}, nil
}

const boot = `sed -i 's/^bind .*/bind 0.0.0.0/; s/^protected-mode .*/protected-mode no/' /etc/redis/redis.conf
install -o hacluster -g haclient -m 600 /root/cib.xml /var/lib/pacemaker/cib/cib.xml
systemctl -q enable corosync pacemaker
systemctl start corosync`

// start brings Pacemaker up. The web group may run only where the until-reboot attribute uplink is set,
// and needs a ticket.
func (b *bed) start(ctx context.Context) error {
	fmt.Println("starting Pacemaker")
	all := b.lab.Hosts()
	for _, host := range b.lab.Hosts() {
		if _, err := b.sh(ctx, host, boot); err != nil {
			return err
		}
	}
	for _, host := range b.lab.Hosts() { // Pacemaker fences the nodes that Corosync does not have yet
		if err := b.await(ctx, host, fmt.Sprintf("corosync-quorumtool -s | grep -q 'Total votes: *%d' && systemctl start pacemaker", len(all))); err != nil {
			return err
		}
	}
	if err := b.await(ctx, "n1", "crm_mon -1 | grep -qF 'Online: [ "+strings.Join(all, " ")+" ]'"); err != nil {
		return err
	}
	if _, err := b.sh(ctx, "n1", "for n in n2 "+strings.Join(all, " ")+"; do crm_attribute -N $n -l reboot -n uplink -v 1; done; crm_ticket -t site --grant --force"); err != nil {
		return err
	}
	return b.await(ctx, "n1", `crm_resource --wait && crm_mon -1 >/tmp/mon && grep -q 'nginx.*Started n2' /tmp/mon &&
test $(grep -c '\* Promoted: ' /tmp/mon) = 2 && test $(grep -c Unpromoted: /tmp/mon) = 2`)
}

func (b *bed) sh(ctx context.Context, host, script string) (string, error) {
	return b.lab.Exec(ctx, host, "bash", "-ec", script)
}

// await repeats a script until it succeeds.
func (b *bed) await(ctx context.Context, host, script string) error {
	ctx, cancel := context.WithTimeout(ctx, 3*time.Minute)
	defer cancel()
	for {
		_, err := b.sh(ctx, host, script)
		if err == nil {
			return nil
		}
		if sleep.For(ctx, time.Second) != nil {
			return err
		}
	}
}

// processes describes the services of n1 and n2 so that a restart or a change of role shows. The
// stories reboot n3.
func (b *bed) processes(ctx context.Context) (string, error) {
	var all strings.Builder
	for _, host := range []string{"n1", "n2"} {
		out, err := b.sh(ctx, host, `echo $(hostname) nginx=$(systemctl show --value -p MainPID nginx) \
$(redis-cli info | tr -d '\r' | grep -E '^(run_id|role):') $(stat -c %y /run/Stateful-state.state) $(cat /run/Stateful-state.state)`)
		if err != nil {
			return "", err
		}
		all.WriteString(out)
	}
	return all.String(), nil
}

// watch plays a story under the client, and fails if a service noticed.
func (b *bed) watch(ctx context.Context, story func(context.Context, *bed) error) error {
	before, err := b.processes(ctx)
	if err != nil {
		return err
	}
	observer := b.lab.Observe(hosts.Subject{Address: service.Addr()}, hosts.Subject{Mount: "/var/www/html"}, hosts.Subject{Unit: "nginx.service"})
	defer observer.Stop()
	began := time.Now()
	client := b.lab.ProbeHTTP(service)
	defer client.Stop()
	if err := story(ctx, b); err != nil {
		return err
	}
	client.Stop()
	answered, lost := len(client.Answers()), client.Unanswered()
	after, err := b.processes(ctx)
	fmt.Printf("%d requests in %.0f s, %d unanswered\n%s", answered+lost, time.Since(began).Seconds(), lost, after)
	switch {
	case err != nil:
		return err
	case after != before:
		return fmt.Errorf("services were restarted, or changed their roles; before:\n%s", before)
	case len(observer.Spans()) != 3:
		return fmt.Errorf("address, mount and unit did not stay where they were:\n%s", observer)
	case lost > 0 || answered == 0:
		return fmt.Errorf("%d requests were not answered", lost)
	}
	return client.Err()
}

func (b *bed) diagnose(ctx context.Context) error {
	for _, host := range b.lab.Hosts() {
		out, err := b.sh(ctx, host, "timeout 5 crm_mon -1rA || true; crm status || true; journalctl -n 25 --no-pager -u pacemaker -u holdfast")
		if err != nil {
			return err
		}
		fmt.Printf("--- %s\n%s", host, out)
	}
	return nil
}
