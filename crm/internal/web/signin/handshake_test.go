package signin

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"net"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
)

type dialledConn struct{ net.Conn }

func (dialledConn) LocalAddr() net.Addr { return &net.TCPAddr{IP: net.IPv4(192, 0, 2, 1), Port: 7413} }

func shown(d *Server, serverName string) *x509.Certificate {
	config := must(d.TLS(&tls.ClientHelloInfo{ServerName: serverName, Conn: dialledConn{}}))
	return must(x509.ParseCertificate(config.Certificates[0].Certificate[0]))
}

func TestTheAuthorityVouchesForTheClusterAlone(t *testing.T) {
	c := newCluster(t)
	c.state.Config.Cluster.RemoteNames = []string{"ha.example.com", "192.0.2.100"}
	text := must(c.n1.Authority())
	if !bytes.Equal(text, must(c.n2.Authority())) {
		t.Error("two nodes print different authorities")
	}
	synctest.Test(t, func(t *testing.T) {
		first := shown(c.n1, "ha.example.com")
		if time.Sleep(time.Hour); !first.Equal(shown(c.n2, "ha.example.com")) {
			t.Error("a service address has another certificate on another node")
		}
		if time.Sleep(serverLifetime); !shown(c.n1, "ha.example.com").NotAfter.After(time.Now()) {
			t.Error("the certificate was not renewed")
		}
	})
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(text)
	for host, want := range map[string]bool{
		"192.0.2.1": true, "2001:db8::2": true, "192.0.2.100": true, "ha.example.com": true, api.ServerName: true,
		"192.0.2.2": false, "192.0.2.9": false, "2001:db8::3": false, "example.com": false, "www.example.com": false, "n1": false,
	} {
		cert := must(x509.ParseCertificate(must(c.n2.ownCertificate(host)).Certificate[0]))
		if _, err := cert.Verify(x509.VerifyOptions{Roots: roots, DNSName: host}); (err == nil) != want {
			t.Errorf("%s: %v", host, err)
		}
	}
	for asked, want := range map[string]string{"": "192.0.2.1", "HA.example.com": "ha.example.com", "www.example.com": "192.0.2.1"} {
		if err := shown(c.n1, asked).VerifyHostname(want); err != nil {
			t.Errorf("asked for %q: %v", asked, err)
		}
	}
}

func TestASiteReplacesTheCertificateWhileTheNodeRuns(t *testing.T) {
	d, site := newCluster(t).n1, must(newCluster(t).n1.ownCertificate("n1.example.com"))
	write := func(name string, text []byte) {
		if err := os.WriteFile(filepath.Join(d.site.dir, name), text, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	isSites := func(name string) bool { return bytes.Equal(shown(d, name).Raw, site.Certificate[0]) }
	write(siteCertificateFile, append([]byte("\ufeff"), bytes.ReplaceAll(certificatePEM(site.Certificate[0]), []byte("\n"), []byte("\r\n"))...))
	if isSites("n1.example.com") {
		t.Error("it is used without its key")
	}
	write(siteKeyFile, pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: must(x509.MarshalPKCS8PrivateKey(site.PrivateKey))}))
	if !isSites("n1.example.com") || isSites("") || isSites(api.ServerName) {
		t.Error("it must be shown for its own name, and only for that")
	}
	if write(siteKeyFile, []byte("half written")); !isSites("n1.example.com") {
		t.Error("a renewal under way took it out of use")
	}
}
