package mariadb

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"math/big"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/internal/testenv"
)

// The stories share one pair. The first server demands TLS, with a certificate for a host name.
// The second has no TLS, and its socket in its data folder, as on Red Hat.
func TestAPairOfUnlikeServers(t *testing.T) {
	t.Parallel()
	servers, all := newServers(t, 2)
	one, two := servers[0], servers[1]
	file := certificate(t, one.req.Params["config"]+".pem")
	addOptions(t, one.req, "ssl_cert = "+file, "ssl_key = "+file, "require_secure_transport = ON")
	addOptions(t, two.req, "skip-ssl")
	two.req.Params["socket"] = filepath.Join(two.dataFolder(), "mysql.sock")
	for _, in := range servers {
		in.does(t, in.req, agents.Start, agents.OK, "")
	}
	one.logIn(t, "")
	one.sql(t, "CREATE USER replicator@'%' IDENTIFIED BY 'right'", "GRANT ALL ON *.* TO replicator@'%'", "CREATE DATABASE app", "CREATE TABLE app.t (id int)")
	one.does(t, one.req, agents.Promote, agents.OK, "")
	one.watch()
	two.watch()
	two.comesTo(t, two.req, agents.Degraded, "the server runs without TLS, but the server on n1 uses TLS")
	two.logIn(t, "")
	two.catchesUp(t, one)
	if info, err := os.Stat(two.dataFolder()); err != nil || info.Mode()&0o001 == 0 {
		t.Errorf("local clients do not get to the socket: %v, %v", info, err)
	}
	checkOwnFiles(t, two.dataFolder())

	testenv.Await(t, "the replica may take over", func() bool { return strings.Contains(all.Attribute("", "mariadb-"+one.req.Resource), `"whole":true`) })
	one.does(t, one.req, agents.Demote, agents.OK, "")
	two.does(t, two.req, agents.Promote, agents.OK, "")
	one.logIn(t, "")
	one.catchesUp(t, two)

	for _, story := range []struct {
		name string
		run  func(t *testing.T, primary, replica *instance, all *members)
	}{
		{"a replica purges its binary logs", aReplicaPurgesItsLogs},
		{"the account lacks a privilege", anyRefusalIsNamed},
		{"the primary has unfinished work", unfinishedWorkIsNamed},
		{"the system tables are of an earlier series", systemTablesAreUpgraded},
		{"a backup is restored", aBackupIsRestored},
	} {
		t.Log(story.name)
		story.run(t, two, one, all)
	}
}

func (in *instance) dataFolder() string { return in.req.Params["data"] }

// catchesUp waits until a new commit of the primary has arrived.
func (in *instance) catchesUp(t *testing.T, primary *instance) {
	t.Helper()
	primary.sql(t, "INSERT INTO app.t VALUES (1)")
	const position = "SELECT @@gtid_binlog_pos"
	testenv.Await(t, in.req.Node+" has the last commit", func() bool { return in.answers(t, position) == primary.answers(t, position) })
}

// certificate writes a self-signed one for a host name, with its key.
func certificate(t *testing.T, file string) string {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	own := &x509.Certificate{SerialNumber: big.NewInt(1), DNSNames: []string{"db.example.org"}, NotAfter: time.Now().Add(time.Hour)}
	cert, err1 := x509.CreateCertificate(rand.Reader, own, own, &key.PublicKey, key)
	secret, err2 := x509.MarshalPKCS8PrivateKey(key)
	text := append(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: cert}), pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: secret})...)
	if err := errors.Join(err1, err2, os.WriteFile(file, text, 0o644)); err != nil {
		t.Fatal(err)
	}
	return file
}

// Whatever error keeps a server from asking another one would fail a promotion, so the status has it.
func anyRefusalIsNamed(t *testing.T, primary, replica *instance, _ *members) {
	primary.sql(t, "REVOKE SLAVE MONITOR, SUPER ON *.* FROM replicator@'%'")
	primary.comesTo(t, primary.req, agents.DegradedMaster, "a failover may not be possible: the server on "+replica.req.Node+": Error 1227")
	primary.sql(t, "GRANT ALL ON *.* TO replicator@'%'")
	primary.comesTo(t, primary.req, agents.RunningMaster, "")
	replica.comesTo(t, replica.req, agents.OK, "")
}

func TestThePrimaryIsVerifiedOnRequest(t *testing.T) {
	for value, want := range map[string]string{"": "VERIFY_SERVER_CERT=0", "true": "VERIFY_SERVER_CERT=1"} {
		if s, _ := read(map[string]string{"verify-primary": value}); !strings.HasSuffix(s.following(), want) {
			t.Errorf("verify-primary = %q: %s", value, s.following())
		}
	}
}
