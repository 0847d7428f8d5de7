package etcd_test

import (
	"bufio"
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
	"go.uber.org/zap"

	"github.com/holdfast-ha/holdfast/crm/internal/store/etcd"
	"github.com/holdfast-ha/holdfast/crm/internal/store/settings"
	"github.com/holdfast-ha/holdfast/internal/testenv"
)

// application has a watch, a lease and a lock below /USER/KIND/. It prints each watched value, and "keepalived"
// for each keepalive, and is interrupted when a process or channel ends.
type application struct {
	stop context.CancelFunc

	mu          sync.Mutex
	value       string
	renewals    int
	interrupted string
}

func (a *application) note(line string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if strings.HasPrefix(line, "ended") {
		a.interrupted += line + "; "
	} else if _, value, found := strings.Cut(line, "watch="); found {
		a.value = value
	} else if strings.Contains(line, "keepalived") {
		a.renewals++
	}
}

func (a *application) holds(condition func() bool) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return condition()
}

func (a *application) run(ctx context.Context, work *sync.WaitGroup, command ...string) {
	cmd := exec.CommandContext(ctx, command[0], command[1:]...)
	var errors strings.Builder
	out := must(cmd.StdoutPipe())
	cmd.Stderr = &errors
	check(cmd.Start())
	work.Go(func() {
		for lines := bufio.NewScanner(out); lines.Scan(); {
			a.note(lines.Text())
		}
		a.note(fmt.Sprint("ended: ", command[0], ": ", cmd.Wait(), errors.String()))
	})
}

const (
	applicationTTL = 10

	pythonApplication = `
import etcd3, os, sys, threading, time
threading.excepthook = lambda e: (print(e, file=sys.stderr, flush=True), os._exit(1))
address, user, password, prefix = sys.argv[1:]
c = etcd3.client(*address.split(":"), user=user, password=password)
c.call_credentials = c.watcher._credentials = None # gRPC refuses them without TLS; the token is also in the metadata
lease = c.lease(10)
assert c.transaction([c.transactions.create(prefix + "lock/") == 0], [c.transactions.put(prefix + "lock/", "", lease)], [])[0]
def renew():
    while lease.refresh()[0].TTL > 0:
        print("keepalived", flush=True)
        time.sleep(1)
    os._exit(1)
threading.Thread(target=renew, daemon=True).start()
for event in c.watch(prefix + "key")[0]:
    print(event.value.decode(), flush=True)
`
)

func startApplication(t *testing.T, work *sync.WaitGroup, kind, address, user, password string) *application {
	ctx, stop := context.WithCancel(t.Context())
	a, prefix := &application{stop: stop}, "/"+user+"/"+kind+"/"
	if kind == "python" {
		a.run(ctx, work, "/usr/bin/python3", "-c", pythonApplication, address, user, password, prefix)
		return a
	}
	c := must(clientv3.New(clientv3.Config{Context: ctx, Endpoints: []string{address}, Username: user, Password: password, Logger: zap.NewNop()}))
	context.AfterFunc(ctx, func() { c.Close() })
	lease := must(c.Grant(ctx, applicationTTL)).ID
	if kind == "etcdctl" {
		must(c.Put(ctx, prefix+"member", "", clientv3.WithLease(lease)))
		for _, command := range [][]string{{"watch", prefix + "key"}, {"lease", "keep-alive", fmt.Sprintf("%x", lease)}, {"lock", prefix + "lock"}} {
			a.run(ctx, work, append([]string{"etcdctl", "--endpoints", address, "--user", user + ":" + password, "--dial-timeout", "1m"}, command...)...)
		}
		return a
	}
	check(concurrency.NewMutex(must(concurrency.NewSession(c, concurrency.WithLease(lease))), prefix+"lock").Lock(ctx))
	events, renewals := c.Watch(ctx, prefix+"key"), must(c.KeepAlive(ctx, lease))
	work.Go(func() {
		for answer := range events {
			for _, e := range answer.Events {
				a.note(string(e.Kv.Value))
			}
		}
		a.note("ended: the watch")
	})
	work.Go(func() {
		for range renewals {
			a.note("keepalived")
		}
		a.note("ended: the lease")
	})
	return a
}

// accounts is a model of the store's users. A user's role has the user's name, and covers /USER/.
type accounts struct {
	enabled             bool
	passwords           map[string]string
	granted, permitting map[string]bool
}

func (m *accounts) entitles(user, password string) bool {
	return m.passwords[user] == password && (!m.enabled || m.granted[user] && m.permitting[user])
}

// change makes a random change. Most changes of a user take nothing away.
func (m *accounts) change(ctx context.Context, admin *clientv3.Client, random *rand.Rand, user string) (what string, err error) {
	keys, exists := "/"+user+"/", m.passwords[user] != ""
	switch n := random.IntN(24); {
	case !exists:
		m.passwords[user] = "first"
		_, err = admin.UserAdd(ctx, user, "first")
		return "add", err
	case n < 3 && m.enabled:
		m.enabled = false
		_, err = admin.AuthDisable(ctx)
		return "disable", err
	case n < 7:
		m.enabled = true
		_, err = admin.AuthEnable(ctx)
		return "enable", err
	case n == 7:
		m.passwords[user], m.granted[user] = "", false
		_, err = admin.UserDelete(ctx, user)
		return "delete", err
	case n == 8:
		m.passwords[user] += "x"
		fallthrough
	case n < 12:
		_, err = admin.UserChangePassword(ctx, user, m.passwords[user])
		return "password " + m.passwords[user], err
	case n == 12 && m.granted[user]:
		m.granted[user] = false
		_, err = admin.UserRevokeRole(ctx, user, user)
		return "revoke role", err
	case n == 13 && m.permitting[user]:
		m.permitting[user] = false
		_, err = admin.RoleRevokePermission(ctx, user, keys, clientv3.GetPrefixRangeEnd(keys))
		return "revoke permission", err
	case n < 18:
		m.granted[user] = true
		_, err = admin.UserGrantRole(ctx, user, user)
		return "grant role", err
	case n < 22:
		m.permitting[user] = true
		_, err = admin.RoleGrantPermission(ctx, user, keys, clientv3.GetPrefixRangeEnd(keys), clientv3.PermissionType(clientv3.PermReadWrite))
		return "grant permission", err
	}
	must(admin.RoleAdd(ctx, "passing"))
	must(admin.UserGrantRole(ctx, user, "passing"))
	_, err = admin.RoleDelete(ctx, "passing")
	return "another role comes and goes", err
}

func TestSecurityChangesDisturbOnlyThoseWhoLoseAccess(t *testing.T) {
	if testing.Short() {
		t.Skip("starts about a hundred client programs (-short)")
	}
	if _, err := exec.LookPath("etcdctl"); err != nil || exec.Command("/usr/bin/python3", "-c", "import etcd3").Run() != nil {
		testenv.Missing(t, "needs etcdctl and python3-etcd3")
	}
	var work sync.WaitGroup
	t.Cleanup(work.Wait)
	ctx, nodes, random := t.Context(), newCluster(t, 2, settings.Coordination{}), rand.New(rand.NewPCG(80, 1))
	admin, users := connect(t, addressFor(t, nodes[0], etcd.Caller{})), []string{"ann", "bob"}
	m := &accounts{passwords: map[string]string{}, granted: map[string]bool{}, permitting: map[string]bool{}}
	must(admin.UserAdd(ctx, "root", "root"))
	must(admin.UserGrantRole(ctx, "root", "root"))
	for _, user := range users {
		must(admin.RoleAdd(ctx, user))
	}
	running, started, survived, cut := map[string]map[string]*application{}, map[string]string{}, 0, 0
	for step := range 200 {
		user := users[random.IntN(len(users))]
		what := fmt.Sprint("step ", step, ", ", user, ": ", must(m.change(ctx, admin, random, user)))
		for _, user := range users {
			if apps := running[user]; apps != nil && !m.entitles(user, started[user]) {
				for kind, a := range apps {
					if m.enabled { // otherwise the store is still open to the client
						must(admin.Put(ctx, "/"+user+"/"+kind+"/key", "watch=secret"))
						testenv.Await(t, what+" interrupts "+kind, func() bool { return a.holds(func() bool { return a.interrupted != "" }) })
						cut++
					}
					if a.stop(); a.holds(func() bool { return a.value == "secret" }) {
						t.Errorf("%s: %s has seen a later value", what, kind)
					}
				}
				delete(running, user)
				must(admin.Delete(ctx, "/"+user+"/", clientv3.WithPrefix()))
			} else if password := m.passwords[user]; apps == nil && password != "" && m.entitles(user, password) {
				running[user], started[user] = map[string]*application{}, password
				for _, kind := range []string{"go", "etcdctl", "python"} {
					running[user][kind] = startApplication(t, &work, kind, nodes[1].Address, user, password)
				}
			}
			for _, kind := range slices.Sorted(maps.Keys(running[user])) {
				requireService(t, admin, running[user][kind], "/"+user+"/"+kind+"/", what, step%20 == 19)
				survived++
			}
		}
	}
	if t.Logf("applications were served after %d changes, and cut off by %d", survived, cut); survived < 300 || cut < 9 {
		t.Error("the sequence is too one-sided")
	}
}

// requireService waits until an application holds its lock and receives an event, and optionally until it renews its lease.
func requireService(t *testing.T, admin *clientv3.Client, a *application, prefix, step string, renewal bool) {
	renewals := 0
	a.holds(func() bool { renewals = a.renewals; return true })
	testenv.Await(t, step+" keeps "+prefix, func() bool {
		must(admin.Put(t.Context(), prefix+"key", "watch="+step)) // repeated, because a new application may not be watching yet
		locked := must(admin.Get(t.Context(), prefix+"lock/", clientv3.WithPrefix())).Count == 1
		return a.holds(func() bool {
			if a.interrupted != "" {
				t.Fatalf("%s has interrupted %s: %s", step, prefix, a.interrupted)
			}
			return locked && a.value == step && (!renewal || a.renewals > renewals)
		})
	})
}
