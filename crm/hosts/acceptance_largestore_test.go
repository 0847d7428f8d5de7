package hosts_test

import (
	"context"
	"flag"
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/hosts"
	"github.com/holdfast-ha/holdfast/internal/testcluster"
)

var storeMiB = flag.Int("store-mib", 1024, "size of the store in TestALargeStoreDelaysNoFailover")

// TestALargeStoreDelaysNoFailover adds a member and kills the DC while clients overwrite a full store at full speed.
func TestALargeStoreDelaysNoFailover(t *testing.T) {
	onlyInAFullRun(t)
	disks := t.TempDir()
	c := newCluster(t, 3)
	for _, host := range c.lab.Hosts() {
		c.moveStateOutOfMemory(host, disks, 1024+9**storeMiB)
	}
	const block = "coordination {\n listen = [%q]\n quota = \"%dMiB\"\n}"
	c.configure("", group(), fmt.Sprintf(block, storeAddress, *storeMiB))
	var quiet, busy []time.Duration
	for range comparedRounds() {
		quiet = append(quiet, c.crashDC(c.serviceOnDC()))
	}
	c.serviceOnDC()
	mustExec(t, c.lab, "n3", "crm", "-y", "cluster", "leave")

	ctx, stop := context.WithCancel(t.Context())
	apps := &applications{c: c}
	defer apps.work.Wait()
	defer stop()
	apps.fillQuota(ctx)
	apps.overwrite(ctx)
	measured := apps.meter()

	began, term := time.Now(), apps.raftTerm(ctx)
	members := testcluster.OnHosts(c.name, c.lab, c.nodes, 1)
	joining, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	c.must(members.Add(joining, members.Nodes[2]))
	apps.awaitAllKeys(ctx, "n3")
	c.await("the new member votes", time.Minute, c.whole)
	elections := apps.raftTerm(ctx) - term
	if t.Logf("the new member caught up after %s, with %d elections", ms(time.Since(began)), elections); elections > 0 {
		t.Error("the new member caused an election")
	}

	peak, dc := 0, c.serviceOnDC()
	for range comparedRounds() {
		peak = max(peak, c.peakMiB())
		busy = append(busy, c.crashDC(dc))
		apps.awaitAllKeys(ctx, dc)
		dc = c.serviceOnDC()
	}
	peak = max(peak, c.peakMiB())
	writes, _ := measured()
	t.Logf("the peak memory of a daemon is %d MiB at %.0f writes a second: %.2f times the data", peak, writes, float64(peak)/float64(*storeMiB))
	// The limit is 2.5 times the data at 1 GiB, of which 512 MiB do not depend on the store's size.
	if limit := 512 + 2**storeMiB; peak >= limit {
		t.Errorf("the limit is %d MiB", limit)
	}
	c.compareOutages(quiet, busy)
}

// moveStateOutOfMemory puts a host's state directory on a disk of size MiB, whose image is in dir.
func (c *cluster) moveStateOutOfMemory(host, dir string, size int) {
	c.t.Helper()
	disk, err := c.lab.MakeDisk(hosts.DiskConfig{Path: "/dev/state-" + host, Size: size, Type: "ext4", ImageDir: dir})
	c.must(err)
	mustExec(c.t, c.lab, host, "sh", "-ec", `systemctl stop holdfast; mount "$1" /mnt; cp -a /var/lib/holdfast/. /mnt; umount /mnt
cat > /etc/systemd/system/state-disk.service <<END
[Unit]
Before=holdfast.service
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=mount $1 /var/lib/holdfast
[Install]
RequiredBy=holdfast.service
END
systemctl enable state-disk; systemctl start holdfast`, "sh", disk.Path)
	c.await("all vote", time.Minute, c.whole)
}

// overwrite starts 66 clients that write random keys until ctx ends.
func (a *applications) overwrite(ctx context.Context) {
	value := make([]byte, storeValue)
	for _, host := range a.c.lab.Hosts() {
		keys := pb.NewKVClient(a.dial(host))
		for range 22 {
			a.repeat(ctx, func(ctx context.Context) error {
				_, err := keys.Put(ctx, &pb.PutRequest{Key: storeKey(rand.N(a.keys)), Value: value})
				if err == nil {
					a.written.Add(1)
				}
				return err
			})
		}
	}
}

// awaitAllKeys waits until a linearizable read on a host counts every key.
func (a *applications) awaitAllKeys(ctx context.Context, host string) {
	keys := pb.NewKVClient(a.dial(host))
	a.c.await(host+" has the whole store", 2*time.Minute, func(*api.Status) bool {
		ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
		defer cancel()
		answer, err := keys.Range(ctx, &pb.RangeRequest{Key: storeKey(0), RangeEnd: storeKey(a.keys), CountOnly: true}, grpc.WaitForReady(true))
		return err == nil && answer.Count == int64(a.keys)
	})
}

func (a *applications) raftTerm(ctx context.Context) uint64 {
	answer, err := pb.NewMaintenanceClient(a.dial("n1")).Status(ctx, &pb.StatusRequest{})
	a.c.must(err)
	return answer.RaftTerm
}

// peakMiB is the highest resident memory that any running daemon has had.
func (c *cluster) peakMiB() (peak int) {
	for _, host := range c.lab.Hosts() {
		line := mustExec(c.t, c.lab, host, "sh", "-c", "grep VmHWM /proc/$(systemctl show -p MainPID --value holdfast)/status")
		kib, err := strconv.Atoi(strings.Fields(line)[1])
		c.must(err)
		peak = max(peak, kib>>10)
	}
	return peak
}
