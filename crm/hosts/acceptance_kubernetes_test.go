package hosts_test

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/hosts"
	"github.com/holdfast-ha/holdfast/fencing/hostagent"
	"github.com/holdfast-ha/holdfast/internal/testenv"
	"github.com/holdfast-ha/holdfast/internal/times"
)

const (
	kubeAddress    = "10.77.0.100"
	kubeObjects    = 5000
	kubeConfigMaps = "/api/v1/namespaces/default/configmaps"

	// No kubelet runs, so the pods tolerate a node that is not ready.
	kubeNode       = `{"metadata": {"name": "worker"}, "status": {"capacity": {"pods": "10", "cpu": "1", "memory": "1Gi"}}}`
	kubeDeployment = `{"metadata": {"name": "shop"}, "spec": {"replicas": 3, "selector": {"matchLabels": {"app": "shop"}}, "template": {
		"metadata": {"labels": {"app": "shop"}},
		"spec": {"tolerations": [{"operator": "Exists"}], "containers": [{"name": "shop", "image": "shop"}]}}}}`
)

// TestKubernetes runs the manual's control plane, and kills each node up to five times under a writer and a watcher.
// A final failure has a slow fence device.
//
// The watcher never lists again, and any error event fails the test, including 410 Gone. A restarted API server rightly returns
// 410 for a version from before its start, so the next node is killed only after the watcher has received a later version.
func TestKubernetes(t *testing.T) {
	onlyLong(t)
	c := kubeCluster(t)
	load := c.startKubeLoad()
	c.logStoreUsage()
	lose := func(host string, fencing time.Duration) {
		active := holder(c.awaitKubernetes(), "api_ip")
		load.awaitEvent()
		killed := time.Now()
		c.kill(host)
		c.faulty.SetFault(host, hostagent.Fault{Late: hostagent.Span(fencing)})
		c.await(host+" is fenced", time.Minute, func(s *api.Status) bool { return noticedBy(s, hostKilled, killed) })
		load.awaitEvent()
		t.Logf("%s killed, with the address on %s: no write for %s", host, active, ms(load.outage(killed)))
		c.faulty.SetFault(host, hostagent.Fault{})
		c.boot(host)
	}
	for i := range 2 * min(rounds(), 5) {
		lose(c.lab.Hosts()[(i+1)/2%2], 0) // n1, n2, n2, n1, n1: each node is killed both with and without the address
	}
	lose("n1", 15*time.Second) // longer than the store's request timeout
	c.awaitKubernetes()
	load.verify()
	c.kubeReconciles()
	c.until("Kubernetes has compacted the store", func() bool {
		revision, err := c.lab.Exec(t.Context(), "n1", "crm", "kv", "get", "compact_rev_key")
		return err == nil && revision != "0"
	})
	c.logStoreUsage()
	_, err := c.kubeClient(kubeAddress, time.Minute).call(t.Context(), "POST", kubeConfigMaps, configMap("largest", 0, 1<<20))
	c.must(err)
}

// kubeCluster follows the manual, but compacts more often so that compactions occur between the failures.
func kubeCluster(t *testing.T) *cluster {
	dir := testenv.Conda(t, "kubernetes-1.34")
	var programs []hosts.File
	for _, name := range []string{"kubeadm", "kube-apiserver", "kube-controller-manager", "kube-scheduler"} {
		programs = append(programs, hosts.File{Path: "/usr/local/bin/" + name, Link: dir + "/bin/" + name})
	}
	c := newClusterOn(t, hosts.Config{Count: 2, Links: 1, WithClient: true, Files: programs})
	c.seen.Stop()
	c.asked.Stop()
	setup, blocks := c.transcripts("kubernetes.md", "## Setup")
	c.play(setup)
	for path := range strings.FieldsSeq(mustExec(t, c.lab, "n1", "find", "/etc/kubernetes", "-type", "f")) {
		data, err := c.lab.Read("n1", path)
		c.must(err)
		c.must(c.lab.Install("n2", hosts.File{Path: path, Mode: 0o600, Data: data}))
	}
	c.configure("", `options { fencing-action = "off" }`, strings.Replace(blocks[1][2], "--etcd-servers", "--etcd-compaction-interval=30s --etcd-servers", 1))
	c.awaitKubernetes()
	return c
}

// awaitKubernetes waits until the control plane would survive the loss of either host.
func (c *cluster) awaitKubernetes() *api.Status {
	c.t.Helper()
	for _, host := range c.lab.Hosts() {
		k := c.kubeClient(c.lab.Address(host, 0).String(), 10*time.Second)
		c.await("the API server on "+host+" is ready", 5*time.Minute, func(s *api.Status) bool { return !c.endQuarantine(s) && k.ready(c.t.Context()) })
		k.CloseIdleConnections()
	}
	return c.await("either host may fail", time.Minute, c.mayFail)
}

// kubeReconciles checks that the controller manager creates the pods of a deployment, and that the scheduler binds them.
func (c *cluster) kubeReconciles() {
	k := c.kubeClient(kubeAddress, time.Minute)
	for path, body := range map[string]string{"/api/v1/nodes": kubeNode, "/apis/apps/v1/namespaces/default/deployments": kubeDeployment} {
		_, err := k.call(c.t.Context(), "POST", path, body)
		c.must(err)
	}
	c.until("the deployment has three scheduled pods", func() bool {
		pods, err := k.call(c.t.Context(), "GET", "/api/v1/pods?fieldSelector=spec.nodeName=worker", "")
		return err == nil && len(pods.Items) == 3
	})
}

func (c *cluster) logStoreUsage() {
	for _, host := range c.lab.Hosts() {
		c.t.Logf("the store and the daemon's memory on %s:\n%s\n%s", host, mustExec(c.t, c.lab, host, "crm", "kv", "status"),
			mustExec(c.t, c.lab, host, "grep", "-E", "VmHWM|VmRSS|RssAnon", "/proc/"+c.unit(host, "holdfast", "MainPID")+"/status"))
	}
}

func configMap(name string, serial, size int) string {
	return fmt.Sprintf(`{"metadata": {"name": %q, "labels": {"serial": "%d"}}, "data": {"text": %q}}`, name, serial, strings.Repeat("x", size))
}

// kubeLoad is a writer and a watcher of ConfigMaps.
type kubeLoad struct {
	c          *cluster
	stopWriter context.CancelFunc

	mu      sync.Mutex
	written []kubeWrite   // acknowledged
	events  []kubeVersion // preceded by the objects of the initial list
	version int64         // from which the watcher resumes
	err     error         // why the watcher has stopped
}

type kubeWrite struct {
	kubeVersion
	at time.Time
}

// startKubeLoad creates the objects, and then starts the writer and the watcher.
func (c *cluster) startKubeLoad() *kubeLoad {
	ctx, stop := context.WithCancel(c.t.Context())
	l, k, began := &kubeLoad{c: c, stopWriter: stop}, c.kubeClient(kubeAddress, time.Minute), time.Now()
	var workers sync.WaitGroup
	errs := make([]error, 16)
	for w := range errs {
		workers.Go(func() {
			for i := w; i < kubeObjects && errs[w] == nil; i += len(errs) {
				errs[w] = l.write(ctx, k, "POST", "", configMap(fmt.Sprint("old-", i), 0, 2048))
			}
		})
	}
	workers.Wait()
	c.must(errors.Join(errs...))
	c.t.Logf("%d objects created in %s", kubeObjects, ms(time.Since(began)))
	list, err := k.call(ctx, "GET", kubeConfigMaps, "")
	c.must(err)
	l.version = list.Metadata.Version
	for _, item := range list.Items {
		l.events = append(l.events, item.Metadata)
	}
	quick := c.kubeClient(kubeAddress, time.Second)
	workers.Go(func() { l.keepWriting(ctx, quick) })
	workers.Go(func() { l.keepWatching(c.t.Context(), quick) })
	c.t.Cleanup(workers.Wait)
	return l
}

func (l *kubeLoad) write(ctx context.Context, k kubeClient, method, path, body string) error {
	object, err := k.call(ctx, method, kubeConfigMaps+path, body)
	if err == nil {
		l.mu.Lock()
		defer l.mu.Unlock()
		l.written = append(l.written, kubeWrite{object.Metadata, time.Now()})
	}
	return err
}

// keepWriting alternates between creating an object and updating one.
func (l *kubeLoad) keepWriting(ctx context.Context, k kubeClient) {
	for i, tick := 1, time.Tick(100*time.Millisecond); ctx.Err() == nil; i++ {
		method, path, name := "POST", "", fmt.Sprint("new-", i)
		if i%2 == 0 {
			name = fmt.Sprint("old-", i%kubeObjects)
			method, path = "PUT", "/"+name
		}
		_ = l.write(ctx, k, method, path, configMap(name, i, 2048)) // failures show as an outage
		<-tick
	}
}

func (l *kubeLoad) keepWatching(ctx context.Context, k kubeClient) {
	for tick := time.Tick(200 * time.Millisecond); ctx.Err() == nil && l.err == nil; <-tick {
		status := k.watch(ctx, kubeConfigMaps, l.version, func(event kubeVersion) {
			l.mu.Lock()
			defer l.mu.Unlock()
			if event.Version <= l.version {
				l.err = fmt.Errorf("the watcher received %v after version %d", event, l.version)
			}
			l.events, l.version = append(l.events, event), event.Version
		})
		if status != nil {
			l.mu.Lock()
			l.err = fmt.Errorf("the watch failed after version %d with status %d: %s", l.version, status.Code, status.Message)
			l.mu.Unlock()
		}
	}
}

// await evaluates the condition under the lock.
func (l *kubeLoad) await(what string, holds func() bool) {
	testenv.Await(l.c.t, what, func() bool {
		l.mu.Lock()
		defer l.mu.Unlock()
		l.c.must(l.err)
		return holds()
	})
}

// awaitEvent waits until the watcher has received a write that was sent after this call.
func (l *kubeLoad) awaitEvent() {
	l.mu.Lock()
	next := len(l.written) + 1 // one write may be in flight
	l.mu.Unlock()
	l.await("a write is acknowledged", func() bool { return len(l.written) > next })
	l.await("the watcher receives the write", func() bool { return l.version >= l.written[next].Version })
}

// outage returns the longest time without an acknowledged write.
func (l *kubeLoad) outage(since time.Time) (longest time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, w := range l.written {
		longest, since = max(longest, w.at.Sub(since)), times.Later(since, w.at)
	}
	return longest
}

// verify checks that every acknowledged write was an event, and that the events add up to each API server's list.
// Both servers have restarted, so they have read their objects from the store.
func (l *kubeLoad) verify() {
	c := l.c
	l.stopWriter()
	l.await("the watcher receives the last write", func() bool { return l.version >= l.written[len(l.written)-1].Version })
	for _, host := range c.lab.Hosts() {
		list, err := c.kubeClient(c.lab.Address(host, 0).String(), time.Minute).call(c.t.Context(), "GET", kubeConfigMaps, "")
		c.must(err)
		listed, newest := map[string]int64{}, int64(0)
		for _, item := range list.Items {
			listed[item.Metadata.Name], newest = item.Metadata.Version, max(newest, item.Metadata.Version)
		}
		l.await("the watcher reaches the list of "+host, func() bool { return l.version >= newest })
		l.compare(host, listed, list.Metadata.Version)
	}
}

func (l *kubeLoad) compare(host string, listed map[string]int64, version int64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	received, replayed := map[kubeVersion]bool{}, map[string]int64{}
	for _, event := range l.events {
		if received[event] = true; event.Version <= version {
			replayed[event.Name] = event.Version
		}
	}
	for _, w := range l.written {
		if listed[w.Name] < w.Version || !received[w.kubeVersion] {
			l.c.t.Fatalf("%v was acknowledged; %s lists version %d; received by the watcher: %v", w.kubeVersion, host, listed[w.Name], received[w.kubeVersion])
		}
	}
	if !maps.Equal(replayed, listed) {
		l.c.t.Fatalf("the watcher's %d objects differ from the %d that %s lists", len(replayed), len(listed), host)
	}
	l.c.t.Logf("%s lists %d objects, with all %d acknowledged writes", host, len(listed), len(l.written))
}
