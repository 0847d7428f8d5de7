package hosts_test

import (
	"context"
	"fmt"
	"net"
	"slices"
	"sync"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
	"go.uber.org/zap"
	"google.golang.org/grpc"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/hosts"
)

// TestElectionAndMutex lets a client on each of three hosts contend for clientv3's mutex and for its election.
// A host is killed while its clients hold both: in turn the cluster's leader and another one.
func TestElectionAndMutex(t *testing.T) {
	alongside(t)
	c := newCluster(t, 3)
	c.seen.Stop()
	c.asked.Stop()
	c.configure("", `options { fencing-action = "off" }`, `coordination { listen = ["127.0.0.1:2379"] }`)
	c.await("all vote", 40*time.Second, c.mayFail)

	ctx, cancel := context.WithCancel(t.Context())
	var contenders sync.WaitGroup
	defer contenders.Wait()
	defer cancel()
	contests := []*contest{
		{t: t, name: "/mutex", acquire: acquireMutex, wrote: map[string]time.Time{}},
		{t: t, name: "/election", acquire: acquireOffice, wrote: map[string]time.Time{}},
	}
	for _, host := range c.lab.Hosts() {
		client := c.etcdClient(ctx, host)
		for _, k := range contests {
			contenders.Go(func() { k.contend(ctx, host, client) })
		}
	}
	// in waits until something holds for both contests.
	in := func(what string, holds func(*contest) bool) {
		c.await(what, time.Minute, func(*api.Status) bool {
			return !slices.ContainsFunc(contests, func(k *contest) bool { return !holds(k) })
		})
	}

	for round := range repetitions(1) {
		victim, whole := c.await("all vote", time.Minute, c.mayFail).Cluster.Leader, time.Now()
		if round%2 == 1 {
			victim = c.others(victim)[0]
		}
		in("every host has its turn", func(k *contest) bool { return k.wroteSince(whole, c.lab.Hosts()) })
		release := make(chan struct{})
		for _, k := range contests {
			k.detain(victim, release)
		}
		in(victim+" holds", (*contest).isDetained)
		killed := time.Now()
		c.kill(victim)
		in("the others go on", func(k *contest) bool { return k.wroteSince(killed, c.others(victim)) })
		t.Logf("%s killed (the cluster's leader: %v): both others have had both after %s", victim, round%2 == 0, ms(time.Since(killed)))
		close(release)
		if full() {
			c.await(victim+" is fenced", time.Minute, func(s *api.Status) bool { return noticedBy(s, hostKilled, killed) })
			c.boot(victim)
			c.await(victim+" is back", time.Minute, c.settled)
			c.welcome(victim)
		}
	}
	cancel()
	contenders.Wait()
	for _, k := range contests {
		t.Logf("%s: %d holders, of which %d came in beside one whose session had ended", k.name, k.entered, k.overtook)
		if k.overtook == 0 {
			t.Errorf("%s: nobody took over from a killed holder", k.name)
		}
	}
}

// others are the hosts but one.
func (c *cluster) others(host string) []string {
	return slices.DeleteFunc(c.lab.Hosts(), func(name string) bool { return name == host })
}

// etcdClient connects as a program on that host does.
func (c *cluster) etcdClient(ctx context.Context, host string) *clientv3.Client {
	c.t.Helper()
	dial := func(ctx context.Context, address string) (conn net.Conn, err error) {
		inside := hosts.Inside(c.lab.Init(host), func() error {
			conn, err = (&net.Dialer{}).DialContext(ctx, "tcp", address)
			return err
		})
		return conn, inside
	}
	client, err := clientv3.New(clientv3.Config{
		Context: ctx, Endpoints: []string{"127.0.0.1:2379"}, Logger: zap.NewNop(), DialOptions: []grpc.DialOption{grpc.WithContextDialer(dial)},
	})
	c.must(err)
	c.t.Cleanup(func() { _ = client.Close() }) // it reports its own cancelled context
	return client
}

// holding is a lock or an office that a session has got.
type holding struct {
	key     string
	token   int64 // the key's create revision
	lease   clientv3.LeaseID
	release func(context.Context) error
}

func acquireMutex(ctx context.Context, s *concurrency.Session, name string) (holding, error) {
	m := concurrency.NewMutex(s, name)
	if err := m.Lock(ctx); err != nil {
		return holding{}, err
	}
	owner := m.IsOwner()
	return holding{m.Key(), owner.GetCompare().GetCreateRevision(), s.Lease(), m.Unlock}, nil
}

// acquireOffice proclaims, because Campaign also returns for a session that has ended while it waited.
func acquireOffice(ctx context.Context, s *concurrency.Session, name string) (holding, error) {
	e := concurrency.NewElection(s, name)
	if err := e.Campaign(ctx, "candidate"); err != nil {
		return holding{}, err
	}
	err := e.Proclaim(ctx, "leader")
	return holding{e.Key(), e.Rev(), s.Lease(), e.Resign}, err
}

// contest is what the contenders for one name did, kept outside of the cluster.
type contest struct {
	t       *testing.T
	name    string
	acquire func(context.Context, *concurrency.Session, string) (holding, error)

	mu                sync.Mutex
	inside            []*holding
	entered, overtook int
	wrote             map[string]time.Time // when each host last began a write that succeeded
	victim            string               // its next holder stays inside until release is closed
	release           chan struct{}
	detained          bool
}

// contend takes turns until ctx ends. After any error it leaves its session to expire, and begins another one.
func (k *contest) contend(ctx context.Context, host string, client *clientv3.Client) {
	for tick := time.Tick(50 * time.Millisecond); ctx.Err() == nil; <-tick {
		s, err := concurrency.NewSession(client, concurrency.WithTTL(5), concurrency.WithContext(ctx))
		if err != nil {
			continue
		}
		for k.turn(ctx, host, s) == nil {
			<-tick
		}
		s.Orphan()
	}
}

// turn gets in, writes its token if it still holds, and leaves.
func (k *contest) turn(ctx context.Context, host string, s *concurrency.Session) error {
	h, err := k.acquire(ctx, s, k.name)
	if err != nil {
		return err
	}
	earlier, release := k.enter(host, &h)
	for _, old := range earlier {
		if left, err := s.Client().TimeToLive(ctx, old.lease); err == nil && left.TTL >= 0 {
			k.t.Errorf("%s has two holders, and the session of the token %d lives", k.name, old.token)
		}
	}
	if release != nil {
		select {
		case <-release:
		case <-ctx.Done():
		}
	}
	began, token := time.Now(), fmt.Sprintf("%020d", h.token)
	answer, err := s.Client().Txn(ctx).If(clientv3.Compare(clientv3.CreateRevision(h.key), "=", h.token)).
		Then(clientv3.OpPut("/token"+k.name, token, clientv3.WithPrevKV())).Commit()
	wrote := err == nil && answer.Succeeded
	if wrote {
		if last := string(answer.Responses[0].GetResponsePut().GetPrevKv().GetValue()); last >= token {
			k.t.Errorf("%s: the token %s follows %s", k.name, token, last)
		}
	}
	k.mu.Lock()
	k.inside = slices.DeleteFunc(k.inside, func(other *holding) bool { return other == &h })
	if wrote {
		k.wrote[host] = began
	}
	k.mu.Unlock()
	if err != nil {
		return err
	}
	return h.release(ctx)
}

// enter notes a holder. Of it and each one that is still inside, it returns the one with the lower token.
func (k *contest) enter(host string, h *holding) (earlier []*holding, release chan struct{}) {
	k.mu.Lock()
	defer k.mu.Unlock()
	for _, other := range k.inside {
		if other.token > h.token {
			other = h
		}
		earlier = append(earlier, other)
	}
	k.inside, k.entered, k.overtook = append(k.inside, h), k.entered+1, k.overtook+min(len(earlier), 1)
	if host == k.victim {
		k.victim, k.detained, release = "", true, k.release
	}
	return earlier, release
}

func (k *contest) detain(host string, release chan struct{}) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.victim, k.release, k.detained = host, release, false
}

func (k *contest) isDetained() bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.detained
}

func (k *contest) wroteSince(since time.Time, names []string) bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	return !slices.ContainsFunc(names, func(host string) bool { return k.wrote[host].Before(since) })
}
