package zookeeper_test

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"log"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/holdfast-ha/holdfast/crm/internal/store/kv"
	"github.com/holdfast-ha/holdfast/crm/internal/store/settings"
	"github.com/holdfast-ha/holdfast/crm/internal/store/transfer"
	"github.com/holdfast-ha/holdfast/crm/internal/store/zkwire"
	"github.com/holdfast-ha/holdfast/crm/internal/store/znode"
	"github.com/holdfast-ha/holdfast/internal/testenv"
)

const password = "sécret"

func readSecret(name string) (string, error) {
	if name != "zk" {
		return "", os.ErrNotExist
	}
	return password, nil
}

func withUsers(required bool) settings.Coordination {
	users := map[string]string{"ann": "secret:zk", "bob": "secret:zk", "eve": "secret:missing"}
	return settings.Coordination{ZooKeeper: &settings.ZooKeeper{SASL: &settings.SASL{Users: users, Required: required}}}
}

func saslLibrary(t *testing.T, address, user string) *zk.Conn {
	conn, _, err := zk.Connect([]string{address}, 40*time.Second, zk.WithLogger(log.New(io.Discard, "", 0)), zk.WithMaxConnBufferSize(4<<20),
		zk.WithDialer(func(network, address string, _ time.Duration) (net.Conn, error) {
			c, err := net.Dial(network, address)
			return &transfer.SASLConn{Conn: c, User: user, Password: password, Failed: func(error) {}}, err
		}))
	check(err)
	t.Cleanup(conn.Close)
	return conn
}

func TestSASLMatchesZooKeeper(t *testing.T) {
	t.Parallel()
	if _, err := exec.LookPath("javac"); err != nil {
		testenv.Missing(t, "the JDK is not installed")
	}
	jaas := "-Djava.security.auth.login.config=" + must(filepath.Abs("testdata/jaas.conf"))
	peer := startPeer(t, jaas, "-Dzookeeper.authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider",
		"-Dzookeeper.sessionRequireClientSASLAuth=true", "-Djute.maxbuffer=3000000")
	c := withUsers(true)
	c.MaxRequestSize = 3 << 20
	own, _ := alone(t, c)
	withoutUsers, _ := alone(t, settings.Coordination{})
	got := must(exec.CommandContext(t.Context(), "java", "-cp", *peerJars, "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", jaas, "testdata/Login.java", peer, own, withoutUsers).Output())
	want := strings.Repeat("Ann sasl:ann INVALIDACL\nBob NOAUTH\nWrong AuthFailed\nUnknown AuthFailed\n", 2) + "Ann AuthFailed\nBob AuthFailed\nWrong AuthFailed\nUnknown AuthFailed\n"
	if string(got) != want {
		t.Errorf("the Java client reports\n%s\nwant\n%s", got, want)
	}
	for _, address := range []string{peer, own} {
		anonymous := dial(address, zkwire.Handshake{})
		if got := anonymous.ask(zkwire.Request{Type: zkwire.Create, Path: "/a", ACL: anybody}); got[0].Err != zkwire.SASLRequired || anonymous.closed() != 0 {
			t.Errorf("a client without SASL gets %+v", got)
		}
		anonymous.Close()
	}

	// A large znode that only a SASL user can read is imported, and remains protected.
	source, data := saslLibrary(t, peer, "ann"), bytes.Repeat([]byte("x"), 2<<20)
	must(source.Set("/private", data, -1))
	address, store := alone(t, c)
	must(must(transfer.FetchTree(source, "/", func(int) {})).Load(t.Context(), loadInto(store), kv.Add, func(int) {}))
	ann := saslLibrary(t, address, "ann")
	if got, _, err := ann.Get("/private"); !bytes.Equal(got, data) {
		t.Errorf("the owner reads %d bytes: %v", len(got), err)
	}
	must(ann.Set("/private", data, -1))
	if _, _, err := saslLibrary(t, address, "bob").Get("/private"); !errors.Is(err, zk.ErrNoAuth) {
		t.Errorf("another user gets %v", err)
	}
}

func TestSASLWithKazoo(t *testing.T) {
	t.Parallel()
	if exec.Command("/usr/bin/python3", "-c", "import kazoo, puresasl").Run() != nil {
		testenv.Missing(t, "python3-kazoo or python3-pure-sasl is not installed")
	}
	address, _ := alone(t, withUsers(true))
	got, err := exec.CommandContext(t.Context(), "/usr/bin/python3", "-c", fmt.Sprintf(`
from kazoo.client import KazooClient
from kazoo.security import CREATOR_ALL_ACL
zk = KazooClient(%q, timeout=40, sasl_options=dict(mechanism="DIGEST-MD5", username="ann", password=%+q))
zk.start(60)
print(*zk.get_acls(zk.create("/a", acl=CREATOR_ALL_ACL))[0][0].id)
zk.stop()`, address, password)).CombinedOutput()
	if string(got) != "sasl ann\n" {
		t.Errorf("%v: %s", err, got)
	}
}

func TestRefusedSASLLogins(t *testing.T) {
	t.Parallel()
	address, store := alone(t, withUsers(false))
	challenge := func(c *raw) zkwire.DigestToken {
		return must(zkwire.ParseDigestToken(c.ask(zkwire.Request{Type: zkwire.SASL})[0].Data))
	}
	respond := func(to zkwire.DigestToken, user, password string) []byte {
		response, _ := to.Respond(user, password, "c")
		return response
	}
	other := dial(address, zkwire.Handshake{})
	defer other.Close()
	for name, token := range map[string]func(*raw) []byte{
		"Kerberos":         func(*raw) []byte { return []byte("\x60\x82\x02\x00") },
		"no challenge":     func(*raw) []byte { return respond(nil, "ann", password) },
		"a replay":         func(c *raw) []byte { challenge(c); return respond(challenge(other), "ann", password) },
		"a wrong password": func(c *raw) []byte { return respond(challenge(c), "ann", "") },
		"an unknown user":  func(c *raw) []byte { return respond(challenge(c), "nobody", password) },
		"a missing secret": func(c *raw) []byte { return respond(challenge(c), "eve", "") },
	} {
		c := dial(address, zkwire.Handshake{})
		login := zkwire.Request{Type: zkwire.SASL, Data: token(c)}
		c.send(login, zkwire.Request{Type: zkwire.Create, Path: "/a", ACL: anybody})
		if got := c.receive(login); got[0].Err != zkwire.AuthFailed || c.closed() != 0 || store.Store().Tree.Len() != 0 {
			t.Errorf("%s: %+v", name, got)
		}
		c.Close()
	}
}

func TestSASLACLsNeedTheExtendedFormat(t *testing.T) {
	session := znode.Session{ID: 1}
	tree := znode.New().Apply(&znode.Op{Kind: znode.Open, Session: session}, znode.Env{}).Tree
	create := zkwire.Append(nil, &zkwire.Request{Type: zkwire.Create, Path: "/a", ACL: []zkwire.ACL{{ID: zkwire.ID{Scheme: "sasl", Name: "ann"}}}})
	for extended, want := range map[bool]zkwire.Code{false: zkwire.InvalidACL, true: zkwire.OK} {
		if got := tree.Apply(&znode.Op{Kind: znode.Write, Session: session, Frame: create}, znode.Env{Room: 1000, SASL: extended}).Reply.Err; got != want {
			t.Errorf("extended format %v: %d", extended, got)
		}
	}
}
