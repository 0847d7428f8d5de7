package hosts_test

import (
	"context"
	"flag"
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/hosts"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/fencing/hostagent"
	"github.com/holdfast-ha/holdfast/internal/testcluster"
	"github.com/holdfast-ha/holdfast/internal/testenv"
	"github.com/holdfast-ha/holdfast/internal/times"
)

// These tests run whole clusters: hosts with a systemd each, the static binary
// as holdfast.service, a shared disk, nginx. What they assert is what the
// observer and the client saw. HOLDFAST_ACCEPTANCE=full repeats more often.

// repetitions is how often a failure is repeated.
func repetitions(usual int) int {
	if full() {
		return 10
	}
	return usual
}

// full says that the measuring is serious: more repetitions, and nothing else
// runs on this machine.
func full() bool { return testenv.Soak() }

// limit widens a duration for a busy machine. It is for checks that must hold in every run, such as that
// a service was not interrupted. A promised speed is checked with testenv.Within.
func limit(d time.Duration) time.Duration {
	if full() {
		return d
	}
	return 4 * d
}

// clustersAtOnce is how many tests run side by side unless -parallel is given. They mostly wait, so the
// number of processors is no measure.
const clustersAtOnce = "3"

// alongside lets a test run beside others, except in a full run. Tests that time a quick reaction do
// not call it.
func alongside(t *testing.T) {
	if !full() {
		t.Parallel()
	}
}

// programDir is where program has built it, "" if it was not asked to.
var programDir string

// program builds the static binary once.
var program = sync.OnceValues(func() (string, error) {
	var err error
	if programDir, err = os.MkdirTemp("", "hf-acceptance-"); err != nil {
		return "", err
	}
	path := filepath.Join(programDir, "crm")
	build := exec.Command("go", "build", "-trimpath", "-ldflags", "-s -w", "-o", path, "github.com/holdfast-ha/holdfast/crm")
	build.Env = append(os.Environ(), "CGO_ENABLED=0")
	if out, err := build.CombinedOutput(); err != nil {
		return "", fmt.Errorf("go build: %w: %s", err, out)
	}
	return path, nil
})

func TestMain(m *testing.M) {
	if err := flag.Set("test.parallel", clustersAtOnce); err != nil { // the command line is read later
		panic(err)
	}
	code := m.Run()
	if programDir != "" {
		_ = os.RemoveAll(programDir) // a temporary folder
	}
	os.Exit(code)
}

const nginxConf = `user www-data;
pid /run/nginx.pid;
worker_processes 1;
events {}
http {
	access_log off;
	error_log /dev/null;
	server {
		listen 80 default_server;
		root /srv/www;
	}
}
`

// service is the group that the tests fail over.
const service = `
resource "filesystem" "data" {
  device    = "/dev/shared"
  directory = "/srv/www"
  fstype    = "ext4"
  op "monitor" { interval = "20s" }
}
resource "vip" "address" {
  ip = "10.77.0.100/24"
  op "monitor" { interval = "10s" }
}
resource "systemd" "web" {
  unit = "nginx.service"
  op "monitor" { interval = "60s" }
}
`

// group is the service as a group.
func group() string {
	return "group \"service\" {\n" + strings.TrimSpace(service) + "\n}\n"
}

var (
	onAddress = hosts.Subject{Address: netip.MustParseAddr("10.77.0.100")}
	onMount   = hosts.Subject{Mount: "/srv/www"}
	onUnit    = hosts.Subject{Unit: "nginx.service"}
	wholeSet  = []hosts.Subject{onAddress, onMount, onUnit}
	webServer = netip.MustParseAddrPort("10.77.0.100:80")
)

// cluster is a running cluster on hosts.
type cluster struct {
	t      testing.TB
	name   string
	nodes  []string // all hosts of the lab, or those of one site
	lab    *hosts.Lab
	faulty *hostagent.Faulty
	device string // further lines of the fence block
	seen   *hosts.Observer
	asked  *hosts.Probe
}

// newCluster boots hosts and forms a cluster with the commands that an
// administrator would use.
func newCluster(t testing.TB, count int, files ...hosts.File) *cluster {
	t.Helper()
	return newClusterOn(t, hosts.Config{Count: count, Links: 1, Files: files})
}

func newClusterOn(t testing.TB, cfg hosts.Config) *cluster {
	t.Helper()
	return newClusterOver(t, cfg, cfg.Links)
}

// newClusterOver forms a cluster that uses only the first links.
func newClusterOver(t testing.TB, cfg hosts.Config, links int) *cluster {
	t.Helper()
	c := bootHosts(t, cfg)
	c.form(links)
	c.startObservers()
	return c
}

// bootHosts boots hosts that have the program, a shared disk and a power switch.
func bootHosts(t testing.TB, cfg hosts.Config) *cluster {
	t.Helper()
	if reasons := hosts.Missing(true); len(reasons) > 0 {
		testenv.Missing(t, "%s", strings.Join(reasons, "; "))
	}
	for tool, from := range map[string]string{"nginx": "nginx-light", "mkfs.ext4": "e2fsprogs"} {
		if _, err := exec.LookPath(tool); err != nil {
			testenv.Missing(t, "needs %s (package %s)", tool, from)
		}
	}
	if _, err := os.Stat("/dev/loop-control"); err != nil {
		testenv.Missing(t, "needs loop devices: %v", err)
	}
	if testing.Short() {
		t.Skip("left out: boots hosts (-short)")
	}
	binary, err := program()
	if err != nil {
		t.Fatal(err)
	}
	device := fenceTime(500 * time.Millisecond)
	if slices.ContainsFunc(cfg.Files, func(f hosts.File) bool { return f.Path == "/usr/local/bin/crm" }) {
		device = "" // the hosts run a release, which may not know the attribute
	}
	cfg.WithSystemd = true
	cfg.Files = append([]hosts.File{{Path: "/usr/local/bin/crm", Mode: 0o755, From: binary}}, cfg.Files...) // a test may replace it
	cfg.Files = append(cfg.Files,
		hosts.File{Path: "/usr/lib/holdfast/fence/fence_hosts", Link: "/usr/local/bin/crm"},
		hosts.File{Path: "/etc/nginx/nginx.conf", Data: []byte(nginxConf)},
		hosts.File{Path: "/srv/www/.keep"},
	)
	c := &cluster{t: t, name: "test", device: device, lab: newLab(t, cfg)}
	c.nodes = c.lab.Hosts()
	if _, err := c.lab.NewDisk("shared", 16, hosts.File{Path: "/index.html", Data: []byte("from the shared disk\n")}); err != nil {
		t.Fatal(err)
	}
	c.faulty = &hostagent.Faulty{Power: c.lab.Power()}
	if err := c.lab.ServeFencing(hosts.FenceSocket, c.faulty); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.explain)
	return c
}

// form creates the cluster on its first node, and joins the others.
func (c *cluster) form(links int) {
	t := c.t
	t.Helper()
	began := time.Now()
	ctx, cancel := context.WithTimeout(t.Context(), time.Duration(len(c.nodes))*time.Minute)
	defer cancel()
	c.must(testcluster.OnHosts(c.name, c.lab, c.nodes, links).Form(ctx))
	c.await("every node is a member", 20*time.Second, c.settled)
	t.Logf("a cluster of %d after %v", len(c.nodes), time.Since(began).Round(time.Millisecond))
}

func (c *cluster) startObservers() {
	c.seen = c.lab.Observe(wholeSet...)
	c.t.Cleanup(c.seen.Stop)
	c.asked = c.lab.ProbeHTTP(webServer)
	c.t.Cleanup(c.asked.Stop)
}

// explain prints what one needs to understand a failed test.
func (c *cluster) explain() {
	if !c.t.Failed() {
		return
	}
	if c.seen != nil {
		c.t.Logf("seen:\n%v", c.seen)
	}
	for _, name := range c.lab.Hosts() {
		if !c.lab.On(name) {
			c.t.Logf("%s is off", name)
			continue
		}
		ctx, cancel := context.WithTimeout(context.Background(), 20*time.Second)
		out, _ := c.lab.Exec(ctx, name, "sh", "-c", "crm status; journalctl --no-pager -o short-precise -u holdfast -n 120; df -h /; tail -n 30 /var/log/postgresql/*.log /var/log/mysql/*.log /var/log/redis/*.log /var/log/holdfast/*/*.log")
		cancel()
		c.t.Logf("%s:\n%s", name, out)
	}
}

// client asks a host's daemon from outside.
func (c *cluster) client(host string) *api.Client {
	return api.NewClient(c.lab.Path(host, "/run/holdfast/crm.sock"))
}

// catchesUp says that a status still has its own node's former daemon as a member. It does not go by
// the finding, which the releases lack.
func catchesUp(s *api.Status) bool {
	self := nodeOf(s, s.Cluster.Self)
	later := func(m api.Member) bool { return m.Name == self.Name && m.Incarnation > self.Incarnation }
	return self.Phase == "member" && slices.ContainsFunc(s.Cluster.Members, later)
}

// status asks a host that is on, has quorum and has caught up.
func (c *cluster) status(ctx context.Context) (*api.Status, error) {
	var last error
	for _, name := range c.nodes {
		if !c.lab.On(name) {
			continue
		}
		client := c.client(name)
		one, cancel := context.WithTimeout(ctx, time.Second)
		s, err := client.Status(one)
		cancel()
		client.Close()
		if err == nil && s.Cluster.Quorum && !catchesUp(s) {
			return s, nil
		}
		last = err
	}
	return nil, fmt.Errorf("no host has quorum: %v", last)
}

// await returns the first status that satisfies ok. The limit applies on an idle machine.
func (c *cluster) await(what string, limit time.Duration, ok func(*api.Status) bool) (s *api.Status) {
	c.t.Helper()
	var err error
	began := time.Now()
	if !testenv.PollFor(max(limit, testenv.Hang), func() bool {
		s, err = c.status(context.Background())
		return err == nil && ok(s)
	}) {
		c.t.Fatalf("still waiting after %v: %s (%v)", time.Since(began).Round(time.Second), what, err)
	}
	testenv.Within(c.t, what, time.Since(began), limit)
	return s
}

// settled says that all nodes are members and nothing is left to do.
func (c *cluster) settled(s *api.Status) bool {
	members := 0
	for _, n := range s.Nodes {
		if n.Phase == "member" && n.Membership == "up" {
			members++
		}
	}
	return members == len(c.nodes) && len(s.Pending) == 0 && len(s.Next) == 0 && len(s.Fencing) == 0
}

// whole says that all is quiet and every host votes: one that was fenced needs ten
// seconds for that.
func (c *cluster) whole(s *api.Status) bool {
	return c.settled(s) && s.Cluster.Voters == len(c.nodes)
}

// configure replaces the configuration.
func (c *cluster) configure(clusterBody string, parts ...string) {
	c.t.Helper()
	c.configureOn(c.nodes[0], clusterBody, parts...)
}

// configureOn replaces the configuration through one host's daemon.
func (c *cluster) configureOn(host, clusterBody string, parts ...string) {
	c.t.Helper()
	c.must(c.commit(host, clusterBody, parts...))
}

// fenceTime declares the time that a fence device needs.
func fenceTime(d time.Duration) string {
	return fmt.Sprintf("meta { fence-time = \"%dms\" }", d.Milliseconds())
}

// document is a configuration with a fence device for all hosts.
func (c *cluster) document(clusterBody string, parts ...string) string {
	return fmt.Sprintf(`cluster %q { %s }
fence "fence_hosts" "power" {
  targets = [%s]
  socket  = %q
  op "monitor" { interval = "20s" }
  %s
}
defaults "resource" { resource-stickiness = 100 }
%s`, c.name, clusterBody, strings.Join(c.nodes, ", "), hosts.FenceSocket, c.device, strings.Join(parts, "\n"))
}

func (c *cluster) commit(host, clusterBody string, parts ...string) error {
	text := c.document(clusterBody, parts...)
	ctx, cancel := context.WithTimeout(context.Background(), 20*time.Second)
	defer cancel()
	client := c.client(host)
	defer client.Close()
	now, err := client.Config(ctx)
	if err == nil {
		_, err = client.Commit(ctx, api.Candidate{Base: now.Version, Documents: []state.Document{{Name: "test.hcl", Text: text}}})
	}
	return err
}

// awaitOn waits until one host has all of the service and answers; it is not
// one of the others.
func (c *cluster) awaitOn(since time.Time, limit time.Duration, others ...string) string {
	c.t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), testenv.Hang)
	defer cancel()
	began := time.Now()
	var holder string
	_, err := c.seen.Await(ctx, func([]hosts.Span) bool {
		holder = ""
		for _, s := range wholeSet {
			on := c.seen.Holders(s)
			if len(on) != 1 || slices.Contains(others, on[0]) || holder != "" && holder != on[0] {
				return false
			}
			holder = on[0]
		}
		return true
	})
	if err != nil {
		c.t.Fatal(err)
	}
	answer, err := c.asked.AwaitAnswer(ctx, times.Later(since, time.Now()))
	if err != nil {
		c.t.Fatal(err)
	}
	if answer.Text != "from the shared disk" {
		c.t.Fatalf("the service says %q", answer.Text)
	}
	testenv.Within(c.t, "the service answers on "+holder, time.Since(began), limit)
	return holder
}

// awaitHolder waits until exactly one host is seen with a subject, and it is not one
// of the others. A client may have its answer before the observer's next look.
func (c *cluster) awaitHolder(subject hosts.Subject, others ...string) string {
	c.t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), testenv.Hang)
	defer cancel()
	var on []string
	if _, err := c.seen.Await(ctx, func([]hosts.Span) bool {
		on = c.seen.Holders(subject)
		return len(on) == 1 && !slices.Contains(others, on[0])
	}); err != nil {
		c.t.Fatal(err)
	}
	return on[0]
}

// neverTwo fails the test if the observer saw anything on two hosts.
func (c *cluster) neverTwo() {
	c.t.Helper()
	for _, o := range c.seen.Overlaps() {
		c.t.Errorf("seen on two hosts: %v", o)
	}
	if err := c.seen.Err(2 * time.Second); err != nil {
		c.t.Error(err)
	}
	if err := c.asked.Err(); err != nil {
		c.t.Error(err)
	}
}

// fencedFirst checks that a fencing of the target was confirmed before anything
// was seen to start elsewhere after a time.
func (c *cluster) fencedFirst(target string, since time.Time) api.FenceRecord {
	c.t.Helper()
	s := c.await("the fencing of "+target+" is on record", 10*time.Second, func(s *api.Status) bool {
		return slices.ContainsFunc(s.FenceLog, func(f api.FenceRecord) bool { return f.Target == target && f.OK && f.Ended.After(since) })
	})
	i := slices.IndexFunc(s.FenceLog, func(f api.FenceRecord) bool { return f.Target == target && f.OK && f.Ended.After(since) })
	record := s.FenceLog[i]
	for _, span := range c.seen.Spans() {
		if span.Host != target && span.First.After(since) && span.First.Before(record.Ended.Add(-time.Millisecond)) {
			c.t.Errorf("%v was seen on %s at %v, before the fencing of %s was confirmed at %v", span.Subject, span.Host,
				span.First.Format(time.StampMilli), target, record.Ended.Format(time.StampMilli))
		}
	}
	return record
}

// outage is the longest pause in the answers after a time.
func (c *cluster) outage(since time.Time) time.Duration {
	if out := c.asked.Outages(since, 0); len(out) > 0 {
		return out[0].For()
	}
	return 0
}

// median of durations, which it sorts.
func median(list []time.Duration) time.Duration {
	if len(list) == 0 {
		return 0
	}
	slices.Sort(list)
	return list[len(list)/2]
}

func ms(d time.Duration) string { return fmt.Sprintf("%d ms", d.Milliseconds()) }
