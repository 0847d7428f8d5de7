package etcd_test

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/status"

	"github.com/holdfast-ha/holdfast/crm/internal/fault"
	"github.com/holdfast-ha/holdfast/crm/internal/store/etcd"
	"github.com/holdfast-ha/holdfast/crm/internal/store/replica"
	"github.com/holdfast-ha/holdfast/crm/internal/store/settings"
	"github.com/holdfast-ha/holdfast/crm/internal/store/storetest"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/membership/core"
)

// siteCertificate returns a certificate that is valid for a day. Without an issuer, it is a CA.
func siteCertificate(name string, issuer *tls.Certificate) *tls.Certificate {
	key := must(ecdsa.GenerateKey(elliptic.P256(), rand.Reader))
	template := &x509.Certificate{
		Subject: pkix.Name{CommonName: name}, DNSNames: []string{name}, IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)},
		NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(24 * time.Hour), IsCA: issuer == nil, BasicConstraintsValid: true,
	}
	if issuer == nil {
		template.NotAfter = time.Now().AddDate(1, 0, 0)
		issuer = &tls.Certificate{Leaf: template, PrivateKey: key}
	}
	der := must(x509.CreateCertificate(rand.Reader, template, issuer.Leaf, key.Public(), issuer.PrivateKey))
	return &tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key, Leaf: must(x509.ParseCertificate(der))}
}

func writePEM(path, kind string, der []byte) {
	check(os.WriteFile(path, pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der}), 0o600))
}

func installPair(e settings.EtcdPorts, pair *tls.Certificate) {
	writePEM(e.CertFile, "CERTIFICATE", pair.Leaf.Raw)
	writePEM(e.KeyFile, "PRIVATE KEY", must(x509.MarshalPKCS8PrivateKey(pair.PrivateKey)))
}

func newSite(t *testing.T) (e settings.EtcdPorts, ca *tls.Certificate) {
	dir, ca := t.TempDir(), siteCertificate("ca", nil)
	e = settings.EtcdPorts{CertFile: filepath.Join(dir, "cert"), KeyFile: filepath.Join(dir, "key"), ClientCAFile: filepath.Join(dir, "ca")}
	installPair(e, siteCertificate("*.example.com", ca))
	writePEM(e.ClientCAFile, "CERTIFICATE", ca.Leaf.Raw)
	return e, ca
}

func clientTLS12(ca, own *tls.Certificate) *tls.Config {
	config := &tls.Config{RootCAs: x509.NewCertPool(), MaxVersion: tls.VersionTLS12}
	if config.RootCAs.AddCert(ca.Leaf); own != nil {
		config.Certificates = []tls.Certificate{*own}
	}
	return config
}

func openPort(t *testing.T, store *replica.Service, port settings.Service) (address string) {
	l := must(net.Listen("tcp", "127.0.0.1:0"))
	var work sync.WaitGroup
	work.Go(func() { etcd.NewServer(store).ServePort(t.Context(), l, port) })
	t.Cleanup(work.Wait)
	return l.Addr().String()
}

// dialPort returns a client that does not retry. config is nil for plain HTTP.
func dialPort(t *testing.T, address string, config *tls.Config) *grpc.ClientConn {
	security := insecure.NewCredentials()
	if config != nil {
		security = credentials.NewTLS(config)
	}
	conn := must(grpc.NewClient(address, grpc.WithTransportCredentials(security), grpc.WithNoProxy()))
	t.Cleanup(func() { conn.Close() })
	return conn
}

func putCode(ctx context.Context, conn *grpc.ClientConn, key string) codes.Code {
	_, err := pb.NewKVClient(conn).Put(ctx, &pb.PutRequest{Key: []byte(key)})
	return status.Code(err)
}

// expectDisconnect checks that a change closes an open watch.
func expectDisconnect(t *testing.T, conn *grpc.ClientConn, change func()) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	stream := must(pb.NewWatchClient(conn).Watch(ctx))
	check(stream.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: &pb.WatchCreateRequest{Key: []byte("/app/quiet")}}}))
	must(stream.Recv())
	change()
	answer, err := stream.Recv()
	if answer.GetCanceled() {
		answer, err = stream.Recv()
	}
	if status.Code(err) != codes.Unavailable {
		t.Errorf("the watch got %v, %v", answer, err)
	}
}

func stateWithPorts(e settings.EtcdPorts, listen ...string) *state.State {
	s := state.New()
	s.Config.Cluster.Coordination = &settings.Coordination{Etcd: &e, Listen: listen}
	return s
}

func TestThePlainPortFollowsAllow(t *testing.T) {
	t.Parallel()
	var current atomic.Pointer[state.State]
	current.Store(stateWithPorts(settings.EtcdPorts{Allow: []string{"127.0.0.0/8"}}))
	address, others := openPort(t, storetest.Alone(t, current.Load), settings.EtcdPlain), settings.EtcdPorts{Allow: []string{"192.0.2.0/24"}}
	expectDisconnect(t, dialPort(t, address, nil), func() { current.Store(stateWithPorts(others)) })
	if code := putCode(t.Context(), dialPort(t, address, nil), "a"); code != codes.Unavailable {
		t.Errorf("a client outside the allowed networks got %v", code)
	}
	current.Store(stateWithPorts(others, address))
	expectDisconnect(t, dialPort(t, address, nil), func() { current.Store(stateWithPorts(others)) })
}

func TestTheTLSPortVerifiesTheSitesClients(t *testing.T) {
	t.Parallel()
	e, ca := newSite(t)
	store := storetest.AloneWith(t, settings.Coordination{Etcd: &e, Spaces: []settings.Space{{Prefix: "/app/", Clients: []string{"app"}}, {Prefix: "/other/", Clients: []string{"other"}}}})
	address, app, otherCA := openPort(t, store, settings.EtcdTLS), siteCertificate("app", ca), siteCertificate("ca", nil)
	for i, c := range []struct {
		cert *tls.Certificate
		key  string
		want codes.Code
	}{{app, "/app/a", codes.OK}, {app, "/other/a", codes.PermissionDenied}, {nil, "a", codes.Unavailable}, {siteCertificate("app", otherCA), "/app/a", codes.Unavailable}} {
		if got := putCode(t.Context(), dialPort(t, address, clientTLS12(ca, c.cert)), c.key); got != c.want {
			t.Errorf("client %d got %v, want %v", i, got, c.want)
		}
	}
	for major := 1; major <= 2; major++ {
		web := http.Client{Transport: &http.Transport{TLSClientConfig: clientTLS12(ca, app), ForceAttemptHTTP2: major == 2}}
		answer := must(web.Post("https://"+address+"/v3/kv/range", "", strings.NewReader(`{"key": "L2FwcC9h"}`)))
		if text := string(must(io.ReadAll(answer.Body))); answer.Body.Close() != nil || answer.ProtoMajor != major || !strings.Contains(text, `"count":"1"`) {
			t.Errorf("JSON over HTTP/%d: %s %s", major, answer.Proto, text)
		}
	}
	both := clientTLS12(ca, app)
	both.NextProtos = []string{"h2", "http/1.1"}
	expectDisconnect(t, dialPort(t, address, both), func() {
		installPair(e, siteCertificate("renewed", otherCA))
		writePEM(e.ClientCAFile, "CERTIFICATE", otherCA.Leaf.Raw)
	})
}

func TestAnUnrestrictedTLSPortNeedsPasswords(t *testing.T) {
	t.Parallel()
	e, ca := newSite(t)
	e.ClientCAFile = ""
	ctx, n := t.Context(), newCluster(t, 1, settings.Coordination{Etcd: &e})[0]
	n.Await(func(v core.View) bool { return v.Format >= settings.ExtendedFormat })
	address, local := openPort(t, n.Service, settings.EtcdTLS), connect(t, n.Address)
	unverified := dialPort(t, address, clientTLS12(ca, siteCertificate("root", ca)))
	if code := putCode(ctx, unverified, "a"); code != codes.Unauthenticated {
		t.Errorf("without authentication, a client got %v", code)
	}
	must(local.UserAdd(ctx, "root", "secret"))
	must(local.UserGrantRole(ctx, "root", "root"))
	must(local.AuthEnable(ctx))
	root := must(clientv3.New(clientv3.Config{Endpoints: []string{"https://" + address}, TLS: clientTLS12(ca, nil), Username: "root", Password: "secret", Logger: zap.NewNop()}))
	defer root.Close()
	must(root.Put(ctx, "a", ""))
	if putCode(ctx, unverified, "a") == codes.OK {
		t.Error("the name in an unverified certificate was accepted")
	}
	expectDisconnect(t, root.ActiveConnection(), func() { must(root.AuthDisable(ctx)) })
}

func TestCertificateRenewal(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		e, ca := newSite(t)
		s := etcd.NewServer(storetest.AloneWith(t, settings.Coordination{Etcd: &e}))
		expired := siteCertificate("n1", ca) // by the time it is installed
		after := func(d time.Duration) fault.List { return s.CertificateFaults(<-time.After(d)) }
		if got := after(21 * time.Hour); len(got) != 1 || got[0].Code != fault.CredentialExpiring {
			t.Errorf("three hours before the expiry: %v", got)
		}
		renewed := siteCertificate("n1", ca)
		writePEM(e.CertFile, "CERTIFICATE", renewed.Leaf.Raw)
		if got := after(time.Second); len(got.Of(fault.StoreCertificate)) != 1 || len(got.Of(fault.CredentialExpiring)) != 1 {
			t.Errorf("with a key that does not match, the old pair must stay: %v", got)
		}
		installPair(e, renewed)
		if got := after(time.Second); len(got) != 0 {
			t.Errorf("after the renewal: %v", got)
		}
		installPair(e, expired)
		if got := after(4 * time.Hour); len(got) != 1 || got[0].Code != fault.StoreCertificate {
			t.Errorf("an expired certificate must not replace a valid one: %v", got)
		}
	})
}

func TestACABundleLoadsWholeOrNotAtAll(t *testing.T) {
	e, _ := newSite(t)
	ca := string(must(os.ReadFile(e.ClientCAFile)))
	for bundle, faults := range map[string]int{"\ufeff" + ca + "\ufeff" + ca: 0, ca + ca[:100]: 1, ca[:len(ca)-1] + ca + ca: 1} {
		check(os.WriteFile(e.ClientCAFile, []byte(bundle), 0o600))
		if got := etcd.NewServer(storetest.AloneWith(t, settings.Coordination{Etcd: &e})).CertificateFaults(time.Now()); len(got) != faults {
			t.Errorf("%q gives %v", bundle, got)
		}
	}
}

// twoLinks is the log of n1 in a cluster with two links.
type twoLinks struct {
	replica.Log
	second string // n1's address on the second link
}

func (l twoLinks) View() core.View {
	return core.View{Self: 1, SelfName: "n1", Quorum: true, Members: []core.MemberView{
		{ID: 1, Name: "n1", State: core.Up, Addresses: []string{"192.0.2.1:7413", l.second + ":7413"}},
		{ID: 2, Name: "n2", State: core.Up, Addresses: []string{"192.0.2.2:7413", "127.0.0.2:7413"}},
	}}
}

func TestTheMemberListFitsTheConnection(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		port                          settings.Service
		second, host, advertise, want string
	}{
		"a link":              {settings.EtcdPlain, "127.0.0.1", "", "", "http://127.0.0.1:P http://127.0.0.2:P"},
		"a floating address":  {settings.EtcdPlain, "127.0.0.9", "", "", "http://127.0.0.1:P http://192.0.2.2:P"},
		"a node name":         {settings.EtcdPlain, "127.0.0.1", "n1.lan:80", "", "http://n1.lan:80 http://n2.lan:P"},
		"advertise":           {settings.EtcdPlain, "127.0.0.1", "", "n2=2001:db8::2", "http://[2001:db8::2]:P"},
		"certified addresses": {settings.EtcdTLS, "127.0.0.1", "", "", "https://127.0.0.2:P"},
		"certified names":     {settings.EtcdTLS, "127.0.0.9", "", "", "https://n2.example.com:P"},
		"a forwarder":         {settings.Etcd, "127.0.0.1", "proxy:12379", "", "http://proxy:12379 http://192.0.2.2:2379"},
	} {
		e, ca := newSite(t)
		e.Port, e.Allow, e.Advertise = 2379, []string{"0.0.0.0/0"}, strings.Fields(c.advertise)
		s := stateWithPorts(e)
		address := openPort(t, replica.NewService(replica.NewCopy(hclog.NewNullLogger()), twoLinks{second: c.second}, func() *state.State { return s }), c.port)
		scheme, _, _ := strings.Cut(c.want, ":")
		request := must(http.NewRequest(http.MethodPost, scheme+"://"+address+"/v3/cluster/member/list", nil))
		request.Host = c.host
		answer := must((&http.Transport{TLSClientConfig: clientTLS12(ca, siteCertificate("app", ca))}).RoundTrip(request))
		got := string(must(io.ReadAll(answer.Body)))
		check(answer.Body.Close())
		for url := range strings.FieldsSeq(strings.ReplaceAll(c.want, "P", request.URL.Port())) {
			if !strings.Contains(got, fmt.Sprintf(`"clientURLs":[%q]`, url)) {
				t.Errorf("%s: %s lacks %s", name, got, url)
			}
		}
	}
}
