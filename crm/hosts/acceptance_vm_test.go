package hosts_test

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/hosts"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/internal/testenv"
)

// buildGuest writes the guest's initramfs and the hosts' SSH key into $1. $0 is the lab's image.
const buildGuest = `set -e
mkdir "$1/root"; cp testdata/guest/init "$1"; cd "$1/root"
busybox cpio -i <"$0/initramfs"
find . -name '*.ko*' ! -name '*virtio*' ! -name '*failover*' -delete -o -name '*scsi*' -delete
find "$0/modules/" \( -name 'button.ko*' -o -name 'evdev.ko*' \) -exec cp {} . \;
cp ../init .
find . | busybox cpio -o -H newc >../initramfs
ssh-keygen -q -t ed25519 -N '' -f ../key
echo "* $(cat ../key.pub)" >../known_hosts`

// hypervisorUnit starts libvirt and SSH at boot, and makes the second link the guest's network.
const hypervisorUnit = `[Unit]
Wants=libvirtd.service ssh.service
After=libvirtd.service ssh.service
Before=holdfast.service
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=/bin/sh -ec "ip address flush eth1; ip link add br0 up type bridge; ip link set eth1 master br0; n=%H; ip address add 10.77.1.1$${n#n}/24 dev br0"
`

// qemuInContainer turns off the confinement of QEMU, which a host that is a container cannot provide.
const qemuInContainer = `user = "root"
group = "root"
security_driver = "none"
remember_owner = 0
namespaces = []
cgroup_controllers = []
`

// hypervisorFiles prepare a host as the template asks.
func hypervisorFiles(t *testing.T) []hosts.File {
	needFiles(t, map[string]string{
		"/etc/libvirt/qemu.conf": "libvirt-daemon-system", "/usr/bin/virsh": "libvirt-clients", "/usr/bin/qemu-system-x86_64": "qemu-system-x86",
		"/usr/sbin/sshd": "openssh-server", "/usr/bin/busybox": "busybox-static", "/usr/lib/ocf/resource.d/heartbeat/VirtualDomain": "resource-agents",
	})
	image, dir := filepath.Join(cmp.Or(os.Getenv("HOLDFAST_LAB_CACHE"), "/var/cache/holdfast/lab"), "default"), t.TempDir()
	if _, err := os.Stat(image + "/kernel"); err != nil {
		testenv.Missing(t, "needs the guest image (run 'crm lab image')")
	}
	if out, err := exec.Command("sh", "-c", buildGuest, image, dir).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	return []hosts.File{
		{Path: "/etc/guests/guest.xml", From: "testdata/guest/guest.xml"},
		{Path: "/etc/guests/kernel", From: image + "/kernel"},
		{Path: "/etc/guests/initramfs", From: dir + "/initramfs"},
		{Path: "/etc/ssh/key", From: dir + "/key", Mode: 0o600},
		{Path: "/etc/ssh/key.pub", From: dir + "/key.pub"},
		{Path: "/etc/ssh/ssh_known_hosts", From: dir + "/known_hosts"},
		{Path: "/etc/ssh/ssh_config", Data: []byte("IdentityFile /etc/ssh/key\nKexAlgorithms curve25519-sha256\n")},
		{Path: "/etc/ssh/sshd_config", Data: []byte("HostKey /etc/ssh/key\nAuthorizedKeysFile /etc/ssh/key.pub\n")},
		{Path: "/etc/libvirt/qemu.conf", Data: []byte(qemuInContainer)},
		{Path: "/etc/libvirt/libvirtd.conf", Data: []byte("host_uuid_source = \"machine-id\"\n")},
		{Path: "/etc/systemd/system/hypervisor.service", Data: []byte(hypervisorUnit)},
		{Path: "/etc/systemd/system/multi-user.target.d/hypervisor.conf", Data: []byte("[Unit]\nWants=hypervisor.service\n")},
	}
}

// guestCluster is a cluster with a libvirt guest, and one connection from the client to that guest.
type guestCluster struct {
	*cluster
	conn    net.Conn
	record  int           // the last one that the guest has acknowledged
	slowest time.Duration // of its replies
}

// TestVirtualMachine runs the template vm. One TCP connection survives all planned migrations. If a host
// dies during a migration, the guest ends up on exactly one host, with its data.
func TestVirtualMachine(t *testing.T) {
	g := &guestCluster{cluster: newClusterOver(t, hosts.Config{Count: 3, Links: 2, WithClient: true, Files: hypervisorFiles(t)}, 1)}
	g.seen.Stop() // both look for the web service
	g.asked.Stop()
	t.Cleanup(g.showLogs)
	g.configure("")
	g.follow("virtual-machines.md", "Setup", "192.0.2.130", "10.77.1.100 --var port=7", "crm apply", "crm apply --no-wait")
	g.connect()
	for range repetitions(1) {
		source, began := g.onlyHost(), time.Now()
		g.crm("node", "standby", source)
		g.await("the guest has left "+source, time.Minute, func(s *api.Status) bool {
			g.exchange()
			return g.settled(s) && slices.Contains(g.others(source), holder(s, "guest"))
		})
		t.Logf("a migration took %s; slowest reply so far: %s", ms(time.Since(began)), ms(g.slowest))
		g.crm("node", "online", source)
	}
	g.roll()
	g.nobodyFenced()

	for _, role := range []string{"source", "target"} {
		source, target := g.beginSlowMigration()
		victim, began := map[string]string{"source": source, "target": target}[role], time.Now()
		g.kill(victim)
		g.fencedFirst(victim, began)
		g.connect()
		t.Logf("the %s died: the guest has restarted after %s, on %s", role, ms(time.Since(began)), g.onlyHost())
		g.crm("node", "online", source)
	}
	if full() {
		g.sourceDiesBeforeItReports()
	}
}

func (g *guestCluster) crm(args ...string) {
	g.t.Helper()
	mustExec(g.t, g.lab, "n1", append([]string{"crm", "-y", "--no-wait"}, args...)...)
}

// connect waits until the guest has booted, and replaces the connection.
func (g *guestCluster) connect() {
	g.t.Helper()
	g.await("the guest accepts a connection", 2*time.Minute, func(s *api.Status) bool {
		if !g.settled(s) {
			return false
		}
		ctx, cancel := context.WithTimeout(g.t.Context(), time.Second)
		defer cancel()
		conn, err := fromClient(g.lab)(ctx, "tcp", "10.77.1.100:7")
		if err == nil {
			g.conn = conn
			g.t.Cleanup(func() { conn.Close() })
		}
		return err == nil
	})
	g.exchange()
}

// exchange writes the next record, and checks that the guest's disk held the previous one.
func (g *guestCluster) exchange() {
	g.t.Helper()
	began := time.Now()
	g.must(g.conn.SetDeadline(began.Add(testenv.Hang)))
	_, err := fmt.Fprintf(g.conn, "%08d\n", g.record+1)
	g.must(err)
	previous, err := bufio.NewReader(g.conn).ReadString('\n')
	if g.must(err); g.record > 0 && previous != fmt.Sprintf("%08d\n", g.record) {
		g.t.Fatalf("the disk holds %q, want record %d", previous, g.record)
	}
	g.record, g.slowest = g.record+1, max(g.slowest, time.Since(began))
}

// onlyHost returns the guest's host, and checks that QEMU runs there and nowhere else.
func (g *guestCluster) onlyHost() string {
	g.t.Helper()
	host := holder(g.await("all nodes vote", time.Minute, g.whole), "guest")
	var found []string
	for _, name := range g.lab.Hosts() {
		for range strings.Lines(mustExec(g.t, g.lab, name, "sh", "-c", "pgrep -f '[-]name guest=' || true")) {
			found = append(found, name)
		}
	}
	if !slices.Equal(found, []string{host}) {
		g.t.Fatalf("QEMU runs on %v, and the status shows the guest on %q", found, host)
	}
	return host
}

// roll drains each node in turn, with a command that fails if the guest is still there.
func (g *guestCluster) roll() {
	g.crm("roll", "--drain", "--settle", "0", "--", "! pgrep -f '[-]name guest='")
	g.awaitRoll("the roll is done", func(r *apitypes.RollStatus) bool {
		g.exchange()
		return r.State == apitypes.RollDone
	})
}

func (g *guestCluster) hasDomain(host, state string) bool {
	return mustExec(g.t, g.lab, host, "virsh", "list", "--name", "--state-"+state) == "guest"
}

// beginSlowMigration puts the guest's host into standby, and returns while memory is being copied at 1 MiB/s.
func (g *guestCluster) beginSlowMigration() (source, target string) {
	source = g.onlyHost()
	mustExec(g.t, g.lab, source, "virsh", "migrate-setspeed", "guest", "1")
	g.crm("node", "standby", source)
	g.until("memory is being copied", func() bool {
		g.exchange()
		out, _ := g.lab.Exec(g.t.Context(), source, "virsh", "domjobinfo", "guest")
		return strings.Contains(out, "Memory processed")
	})
	for _, name := range g.others(source) {
		if g.hasDomain(name, "paused") {
			return source, name
		}
	}
	g.t.Fatal("no host receives the guest")
	return "", ""
}

// sourceDiesBeforeItReports lets the guest arrive while the agent is suspended, and then asks for the third
// host. The cluster must find the guest on the target and migrate it, instead of starting a second copy.
func (g *guestCluster) sourceDiesBeforeItReports() {
	source, target := g.beginSlowMigration()
	mustExec(g.t, g.lab, source, "sh", "-ec", "kill -STOP $(ps -o ppid= -p $(pgrep -f '^virsh.* migrate ')); virsh migrate-setspeed guest 1000")
	g.until("the guest has arrived", func() bool { return g.hasDomain(target, "running") })
	third := slices.DeleteFunc(g.others(source), func(name string) bool { return name == target })[0]
	g.crm("resource", "move", "guest", third)
	began := time.Now()
	g.kill(source)
	g.fencedFirst(source, began)
	if host := g.onlyHost(); host != third {
		g.t.Errorf("the guest runs on %s, want %s", host, third)
	}
	g.exchange()
}

func (g *guestCluster) showLogs() {
	if !g.t.Failed() {
		return
	}
	for _, name := range g.lab.Hosts() {
		out, _ := g.lab.Exec(context.Background(), name, "sh", "-c", "journalctl -n 20 -u libvirtd -u ssh -u hypervisor; tail /var/log/libvirt/qemu/*.log")
		g.t.Logf("%s:\n%s", name, out)
	}
}

// guestDisk is a client's connection to the guest, which stores one row.
type guestDisk struct{ net.Conn }

func connectGuest(ctx context.Context, dial dialer) (rows, error) {
	conn, err := dial(ctx, "tcp", "10.77.1.100:7")
	return guestDisk{conn}, err
}

func (g guestDisk) add(ctx context.Context, id int) error {
	deadline, _ := ctx.Deadline()
	_ = g.SetDeadline(deadline) // the read fails on a closed connection
	fmt.Fprintf(g, "%08d\n", id%1e8)
	_, err := bufio.NewReader(g).ReadString('\n')
	return err
}

func (g guestDisk) all(context.Context) ([]string, error) { return nil, errors.ErrUnsupported }

func (g guestDisk) close(context.Context) { g.Close() }
