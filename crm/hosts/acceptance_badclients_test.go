package hosts_test

import (
	"context"
	"net"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/hosts"
	"github.com/holdfast-ha/holdfast/crm/internal/store/zkwire"
)

// badClients are what each host's ZooKeeper port gets, and what its daemon says about them.
var badClients = []struct {
	count  int
	logged string
	sends  func() []byte
}{
	{1, "larger than the limit of 1 MiB", func() []byte { return append(greeting(), 0x7f, 0xff, 0xff, 0xff) }},
	{1, "does not speak ZooKeeper", func() []byte { return []byte("GET / HTTP/1.1\r\n\r\n") }},
	{2, "the store is full", func() []byte {
		anybody := []zkwire.ACL{{Perms: zkwire.MayAll, ID: zkwire.ID{Scheme: "world", Name: "anyone"}}}
		return pipeline(50, zkwire.Request{Type: zkwire.Create, Path: "/fill", Mode: zkwire.Sequential, Data: make([]byte, 500_000), ACL: anybody})
	}},
	{50, "this client uses the most", func() []byte { return pipeline(2000, zkwire.Request{Type: zkwire.GetData, Path: "/fill0000000000"}) }},
	{5000, "4096 connections", greeting},
}

func greeting() []byte {
	return zkwire.AppendFrame(nil, &zkwire.Handshake{Timeout: 40_000, Password: []byte{}})
}

func pipeline(count int, r zkwire.Request) []byte {
	frames := greeting()
	for range count {
		frames = zkwire.AppendFrame(frames, &r)
	}
	return frames
}

// misbehave has some clients send something and read nothing. They begin again when their sessions have expired.
func (a *applications) misbehave(ctx context.Context, host string, count int, sent []byte) {
	a.repeat(ctx, func(ctx context.Context) error {
		ctx, cancel := context.WithTimeout(ctx, 42*time.Second)
		defer cancel()
		err := hosts.Inside(a.c.lab.Init(host), func() error {
			for range count {
				conn, err := net.DialTimeout("tcp", "127.0.0.1:2181", 5*time.Second)
				if err != nil {
					return err
				}
				context.AfterFunc(ctx, func() { conn.Close() })
				a.work.Go(func() { _, _ = conn.Write(sent) }) // it may be closed for that
			}
			return nil
		})
		if err == nil {
			<-ctx.Done()
		}
		return err
	})
}

// TestBadClientsOfZooKeeperDelayNoFailover kills the DC while it runs the service: first without such clients, then with them.
func TestBadClientsOfZooKeeperDelayNoFailover(t *testing.T) {
	onlyInAFullRun(t)
	c := newCluster(t, 3)
	c.configure("", group(), "coordination {\n zookeeper { local = \"127.0.0.1:2181\" }\n}")
	var quiet, busy []time.Duration
	for range 3 {
		quiet = append(quiet, c.crashDC(c.serviceOnDC()))
	}
	c.serviceOnDC()
	ctx, stop := context.WithCancel(t.Context())
	apps := &applications{c: c}
	defer apps.work.Wait()
	defer stop()
	for _, bad := range badClients {
		since, sent := time.Now(), bad.sends()
		for _, host := range c.lab.Hosts() {
			apps.misbehave(ctx, host, bad.count, sent)
		}
		c.awaitLogged("n1", bad.logged, since)
		t.Logf("%q is logged after %s", bad.logged, ms(time.Since(since)))
	}
	for _, host := range c.lab.Hosts() {
		t.Log(host, mustExec(t, c.lab, host, "sh", "-c", "grep VmHWM /proc/$(systemctl show -p MainPID --value holdfast)/status"))
	}
	for range 3 {
		busy = append(busy, c.crashDC(c.serviceOnDC()))
	}
	c.compareOutages(quiet, busy)
}
