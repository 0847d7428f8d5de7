package signin

import (
	"crypto/x509"
	"encoding/pem"
	"net"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/membership/identity"
)

// observer is n1 with new keys, and without that of the authority.
func (c *testCluster) observer(file string) *Server {
	dir, cfg := c.t.TempDir(), c.n1.cfg
	if err := must(cfg.Identity.Rekey(time.Now())).Save(dir); err != nil {
		c.t.Fatal(err)
	}
	authority := filepath.Join(dir, "identity", "ca.pem")
	certificate, _ := pem.Decode(must(os.ReadFile(authority)))
	if err := os.WriteFile(authority, pem.EncodeToMemory(certificate), 0o600); err != nil {
		c.t.Fatal(err)
	}
	cfg.Identity, cfg.ObtainedFile = must(identity.Load(dir)), file
	return must(New(cfg))
}

func TestAnObserverObtainsCertificatesForItsOwnHosts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(25 * 365 * 24 * time.Hour) // the authority is valid from 2020 on
		c, file := newCluster(t), filepath.Join(t.TempDir(), "obtained")
		o := c.observer(file)
		obtain := func(why string) {
			t.Helper()
			if !o.NeedsCertificates() {
				t.Fatalf("it does not ask %s", why)
			}
			asks, signs := net.Pipe()
			defer asks.Close()
			go func() { _ = c.n2.Certify(signs, "n1"); signs.Close() }()
			if err := o.Obtain(asks); err != nil || o.NeedsCertificates() {
				t.Fatalf("it is not content %s (%v)", why, err)
			}
		}
		obtain("at first")
		c.state.Config.Cluster.RemoteNames = []string{"ha.example.com"}
		obtain("for a new name")
		time.Sleep(serverLifetime - renewBefore + time.Hour)
		obtain("before they expire")

		roots := x509.NewCertPool()
		roots.AppendCertsFromPEM(must(c.n2.Authority()))
		for asked, host := range map[string]string{"": "192.0.2.1", "ha.example.com": "ha.example.com", api.ServerName: api.ServerName} {
			own, voters := shown(o, asked), shown(c.n2, asked)
			if _, err := own.Verify(x509.VerifyOptions{Roots: roots, DNSName: host}); err != nil {
				t.Errorf("%s: %v", host, err)
			}
			if own.SerialNumber.Cmp(voters.SerialNumber) == 0 || string(own.RawSubjectPublicKeyInfo) == string(voters.RawSubjectPublicKeyInfo) {
				t.Errorf("%s: it shares the key or the serial number with the voters", host)
			}
		}
		if _, err := o.ownCertificate("2001:db8::2"); err == nil {
			t.Error("it has a certificate for another node's address")
		}
		if must(New(o.cfg)).NeedsCertificates() || !c.observer(file).NeedsCertificates() {
			t.Error("the file must serve the next daemon, and none with other keys")
		}
	})
}
