package engine_test

import (
	"maps"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/internal/redis"
	"github.com/holdfast-ha/holdfast/internal/testenv"
)

// cli runs a command of the Redis client on a server, and returns the output.
func (s server) cli(args string) string {
	out, _ := exec.Command("redis-cli", strings.Fields("--no-auth-warning -h 127.0.0."+s.req.Node[1:]+" -p "+s.req.Params["port"]+" "+args)...).CombinedOutput()
	return strings.TrimSpace(string(out))
}

// refuses validates some changed parameters as a rollout would.
func (s server) refuses(want string, changes map[string]string) {
	s.Helper()
	s.req.Params = maps.Clone(s.req.Params)
	maps.Copy(s.req.Params, changes)
	if result := s.try(agents.ValidateAll); (result.Code == agents.OK) != (want == "") || !strings.Contains(result.Reason, want) {
		s.Errorf("%v: %v, want %q", changes, result, want)
	}
}

func certificate(t *testing.T, s *site) (directives string) {
	must(t, exec.Command("sh", "-ec", `cd $0; openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=redis -keyout key -out crt; chmod 644 key`, s.dir).Run())
	return "tls-replication yes\ntls-cert-file " + s.dir + "/crt\ntls-key-file " + s.dir + "/key\ntls-ca-cert-file " + s.dir + "/crt\n"
}

func TestAHardenedRedisFailsOver(t *testing.T) {
	s := newSite(t, redis.Dialect{})
	tls, sentinel := certificate(t, s), testenv.Port(t)
	n1, n2 := s.pair(t, func(n server) {
		acl := n.req.Params["data"] + ".acl"
		must(t, os.WriteFile(acl, []byte("user default off\nuser manager on >secret ~* &* +@all\nuser app on >pw ~* +@all -@dangerous\n"), 0o644))
		n.req.Params["acl-user"], n.req.Params["sentinel-name"], n.req.Params["sentinel-port"] = "manager", "shop", sentinel
		n.req.Params["settings"] = tls + "port 0\ntls-port " + n.req.Params["port"] + "\naclfile " + acl +
			"\nrename-command CONFIG hidden\nrename-command FLUSHALL \"\"\nunixsocket " + n.req.Params["data"] + ".run/socket"
	})
	login := "--tls --cacert " + s.dir + "/crt --cert " + s.dir + "/crt --key " + s.dir + "/key --user "
	n1.do(agents.Start, agents.Promote)
	n2.do(agents.Start)
	s.awaitScore(n2)
	if plain, set := n1.cli("--user app -a pw PING"), n1.cli(login+"app -a pw SET key value"); plain == "PONG" || set != "OK" {
		t.Fatalf("without TLS: %s; with TLS: %s", plain, set)
	}

	n1.cli(login + "manager -a secret ACL SETUSER late on")
	n1.awaitReason(`the user "late" could not log in after a failover to n2`)
	if saved := n1.cli(login + "manager -a secret ACL SAVE"); saved != "OK" {
		t.Fatal(saved)
	}
	n1.do(agents.Demote, agents.Stop)
	n2.do(agents.Promote)
	if got := n2.cli(login + "app -a pw GET key"); got != "value" {
		t.Error("the new primary answers", got)
	}
	ask := "manager -a secret -p " + sentinel + " SENTINEL get-master-addr-by-name shop"
	if plain, secure := n2.cli("--user "+ask), n2.cli(login+ask); plain == secure || secure != "127.0.0.2\n"+n2.req.Params["port"] {
		t.Errorf("the sentinel answers %q without TLS, and %q with TLS", plain, secure)
	}
	n1.do(agents.Start)
	if users := n1.cli(login + "manager -a secret ACL USERS"); !strings.Contains(users, "late") || strings.Contains(users, "holdfast-") {
		t.Error("after a restart the users are", users)
	}
}

func TestRedisRefusesWhatARolloutCouldNotFinish(t *testing.T) {
	s := newSite(t, redis.Dialect{})
	n1, _ := s.pair(t)
	n1.do(agents.Start, agents.Promote)
	tls, port := certificate(t, s), testenv.Port(t)
	n1.refuses("", map[string]string{"settings": "rename-command CONFIG hidden"})
	n1.refuses("set the parameter port to "+port, map[string]string{"settings": tls + "port 0\ntls-port " + port})
	n1.refuses("stop the resource first", map[string]string{"settings": tls + "port 0\ntls-port " + port, "port": port})
	must(t, os.WriteFile(s.dir+"/acl", []byte("\r\nuser manager on >secret ~* &* +@all\r\n"), 0o644))
	n1.refuses("'user default off'", map[string]string{"settings": "aclfile " + s.dir + "/acl", "acl-user": "manager"})
	n1.req.Resource = "second"
	n1.refuses("the resource db uses port", map[string]string{"data": s.dir + "/second"})
	n1.refuses("", nil) // a renamed resource
}

func TestRedisAcceptsTwoPasswordsDuringARotation(t *testing.T) {
	m := machines(t, redis.Dialect{}, 1)[0]
	change := func(password, old string) {
		m.req.Params = maps.Clone(m.req.Params)
		m.req.Params["password"], m.req.Params["old-password"] = password, old
		m.do(agents.Reload)
	}
	accepts := func(password string) bool { return m.cli("AUTH "+password) == "OK" }
	change("new", "secret")
	m.await("the new password works", func() bool {
		if !accepts("secret") {
			t.Fatal("the old password was rejected")
		}
		return accepts("new")
	})
	change("new", "")
	m.await("only the new password works", func() bool { return !accepts("secret") && accepts("new") })
}

func TestRedisReportsAnUntrustedCertificateWithoutFailing(t *testing.T) {
	s := newSite(t, redis.Dialect{})
	tls, port := certificate(t, s), testenv.Port(t)
	n1, _ := s.pair(t, func(n server) { n.req.Params["settings"] = tls + "tls-port " + port })
	n1.do(agents.Start, agents.Promote)
	certificate(t, s) // the server keeps the first one
	if result := n1.try(agents.Monitor); result.Code != agents.DegradedMaster || !strings.Contains(result.Reason, "certificate") {
		t.Error(result)
	}
}
