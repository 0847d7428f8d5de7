package cli

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log"
	"maps"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/holdfast-ha/holdfast/crm/hosts"
	access "github.com/holdfast-ha/holdfast/crm/internal/access/ports"
	"github.com/holdfast-ha/holdfast/crm/internal/access/rights"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/store/auth"
	"github.com/holdfast-ha/holdfast/crm/internal/store/settings"
	"github.com/holdfast-ha/holdfast/crm/internal/store/transfer"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/testenv"
)

// listeners has each source file that accepts connections, with its ports in the table or the reason why it has none.
var listeners = map[string]string{
	"agents/internal/mysql/relay.go":               "a loopback relay to a database, which checks its own passwords",
	"agents/internal/redis/discovery.go":           "Sentinel's port takes the database's password, and no credential of the cluster",
	"agents/internal/replicated/engine/process.go": "accepts no connections",
	"crm/api/socket.go":                            "the control socket identifies Unix users",
	"crm/daemon/daemon.go":                         "API, Dashboard, Sites",
	"crm/daemon/etcdports.go":                      "etcd",
	"crm/daemon/figures.go":                        "only for members",
	"crm/daemon/httpports.go":                      "Metrics, Health",
	"crm/daemon/listeners.go":                      "etcd, ZooKeeper",
	"crm/daemon/observer.go":                       "only for members",
	"crm/daemon/remoteaccess.go":                   "API, Dashboard, Sites",
	"crm/daemon/store.go":                          "etcd, ZooKeeper, DNS",
	"crm/internal/cmd/inspect/metrics.go":          "a command, which has the rights of its user",
	"crm/internal/cmd/setup/dashboard.go":          "a command, which has the rights of its user",
	"crm/internal/cmd/try/labprobe.go":             "a command for lab hosts",
	"crm/internal/node/ownaddress/ownaddress.go":   "accepts no connections",
	"crm/internal/store/dns/listen.go":             "DNS",
	"internal/tcpreset/tickle.go":                  "accepts no connections",
	"membership/wire/bind.go":                      "the cluster's port",
	"membership/wire/visitors.go":                  "API, Dashboard, Sites",
}

func TestEveryListenerIsAccountedFor(t *testing.T) {
	opens, missing := regexp.MustCompile(`(net|onfig|Config\{.*\}\)|tls)\.Listen\w*\(|net\.Listener\(|\.ListenForVisitors\(|listenFloating\(`), maps.Clone(listeners)
	forTests := regexp.MustCompile(`^(\.git|bench|crm/(hosts|demo|internal/lab)|internal/test)|(testdata|fake|storetest)$`)
	err := filepath.WalkDir("../..", func(path string, entry fs.DirEntry, err error) error {
		name := strings.TrimPrefix(path, "../../")
		if err == nil && entry.IsDir() && forTests.MatchString(name) {
			return filepath.SkipDir
		}
		if text, _ := os.ReadFile(path); strings.HasSuffix(name, ".go") && !strings.HasSuffix(name, "_test.go") && opens.Match(text) {
			if delete(missing, name); listeners[name] == "" {
				t.Errorf("%s opens a listener: add its port to TestReferenceOfPorts, and the file to listeners", name)
			}
		}
		return err
	})
	if err != nil || len(missing) > 0 {
		t.Errorf("these files open no listener: %v (%v)", missing, err)
	}
}

// A new kind of credential needs a field in one of the types through which the ports learn about a caller.
func TestEveryKindOfCredentialIsAccountedFor(t *testing.T) {
	for kind, want := range map[reflect.Type]string{
		reflect.TypeFor[apitypes.Credential](): "Who Session Certificate Expires",
		reflect.TypeFor[access.Holder]():       "Name Certificate Administrator HasRole Site",
		reflect.TypeFor[auth.Credentials]():    "Origin Name Token",
		reflect.TypeFor[settings.SASL]():       "Users Required",
	} {
		names := lists.Map(reflect.VisibleFields(kind), func(f reflect.StructField) string { return f.Name })
		if got := strings.Join(names, " "); got != want {
			t.Errorf("%s has the fields %s: give each new kind of credential a row in portsLab.visitors, and then list its field here", kind, got)
		}
	}
}

const portsConfig = `
options {
  fencing-enabled = false
  enable-acl      = true
}
cluster "lab" {
  health-port  = {health}
  metrics-port = {metrics}
}
resource "process" "shop" {
  command = "sleep 100000"
  meta { target-role = "Stopped" }
}
acl_role "shop-team" { operate = [shop] }
coordination {
  dns = ["{host}:{dns}"]
  space "/app/" { clients = ["tenant"] }
  etcd {
    port           = {etcd}
    allow          = ["127.0.0.0/8"]
    tls-port       = {etcd-tls}
    client-ca-file = "{dir}/own.pem"
  }
  zookeeper {
    port           = {zk}
    tls-port       = {zk-tls}
    client-ca-file = "{dir}/own.pem"
    clients        = [{clients}]
    user "{sasl}" { password = secret("sasl") }
  }
}
`

// portsLab is a cluster of two daemons with every port open. Commands go to n1, and clients connect to n2.
type portsLab struct {
	t      *testing.T
	dir    string
	values map[string]string
}

func (l *portsLab) fill(text string) string {
	for name, value := range l.values {
		text = strings.ReplaceAll(text, "{"+name+"}", value)
	}
	return text
}

func (l *portsLab) command(line string) *exec.Cmd {
	cmd := exec.CommandContext(l.t.Context(), "sh", "-ec", l.fill(line))
	cmd.Dir, cmd.Env = l.dir, append(os.Environ(), "HOLDFAST_SOCKET="+l.dir+"/r1/crm.sock", "ETCDCTL_ENDPOINTS=unix://"+l.dir+"/r1/crm.sock", "ETCDCTL_COMMAND_TIMEOUT=1m")
	return cmd
}

func (l *portsLab) sh(line string) string {
	l.t.Helper()
	var stderr strings.Builder
	cmd := l.command(line)
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		l.t.Fatalf("%s: %v: %s%s", line, err, out, &stderr)
	}
	return strings.TrimSpace(string(out))
}

func (l *portsLab) apply(name, value string) {
	l.values[name] = value
	l.sh("cat >ports.hcl <<'END'" + l.fill(portsConfig) + "END\ncrm -y -F --no-wait apply ports.hcl")
}

func newPortsLab(t *testing.T) *portsLab {
	for _, program := range []string{"etcdctl", "openssl"} {
		if _, err := exec.LookPath(program); err != nil {
			testenv.Missing(t, "needs %s", program)
		}
	}
	dir, err := os.MkdirTemp("", "crm") // the path of a socket must be short
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	l := &portsLab{t, dir, map[string]string{"dir": dir, "sasl": "kafka"}}
	for name := range strings.FieldsSeq("health metrics dns etcd etcd-tls zk zk-tls") {
		l.values[name] = testenv.Port(t)
	}
	for i, form := range []string{"init lab", "join $(crm cluster token)"} {
		address, err := hosts.LoopbackAddress()
		if err != nil {
			t.Fatal(err)
		}
		l.values["host"], l.values["cluster"], _ = net.SplitHostPort(address)
		l.sh(fmt.Sprintf("crm cluster %s --name n%d --state-dir {dir}/n%[2]d --address %s", form, i+1, address))
		daemon := l.command(fmt.Sprintf("exec crm agent --state-dir {dir}/n%d --run-dir {dir}/r%[1]d --socket {dir}/r%[1]d/crm.sock", i+1))
		if err := daemon.Start(); err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = daemon.Wait() }) // the test's context kills it
		testenv.Await(t, "the node is online", func() bool {
			return l.command(fmt.Sprintf("crm -o json status | grep -c '\"online\": true' | grep -x %d", i+1)).Run() == nil
		})
	}
	l.sh(`openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /O=Example/CN=own -keyout own.key -out own.crt; cat own.crt own.key >own.pem
		echo secret | crm secret set sasl
		etcdctl user add root:secret; etcdctl user add app:secret; etcdctl user add own --no-password
		etcdctl role add app; etcdctl role grant-permission app --prefix readwrite /app/
		etcdctl user grant-role app app; etcdctl user grant-role own app; etcdctl auth enable`)
	l.apply("clients", `"tenant", "own"`)
	for port := range strings.FieldsSeq("health metrics dns etcd etcd-tls zk zk-tls") {
		testenv.Await(t, port+" is open", func() bool {
			conn, err := net.Dial("tcp", l.fill("{host}:{"+port+"}"))
			return err == nil && conn.Close() == nil
		})
	}
	return l
}

// visitor presents one credential at every port. It keeps its connections, so that a revocation must reach those too.
type visitor struct {
	*portsLab
	name, revoke string
	tls          *tls.Config
	token, sasl  string

	web      *http.Client
	sessions map[string]*zk.Conn
}

func (l *portsLab) visitor(name, pem, revoke string) *visitor {
	v := &visitor{portsLab: l, name: name, revoke: revoke, tls: &tls.Config{InsecureSkipVerify: true}, sessions: map[string]*zk.Conn{}}
	if pem != "" {
		pair, err := tls.LoadX509KeyPair(filepath.Join(l.dir, pem), filepath.Join(l.dir, pem))
		if err != nil {
			l.t.Fatal(err)
		}
		v.tls.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return &pair, nil }
	}
	v.web = &http.Client{Transport: &http.Transport{TLSClientConfig: v.tls}}
	l.t.Cleanup(v.web.CloseIdleConnections)
	return v
}

// request returns the status and the body of the answer, or 0 if the connection is refused. A body makes it a POST.
func (v *visitor) request(url, body string) (int, string) {
	method := http.MethodGet
	if body != "" {
		method = http.MethodPost
	}
	r, _ := http.NewRequestWithContext(v.t.Context(), method, v.fill(url), strings.NewReader(body))
	if r.Header.Set("Content-Type", "application/json"); v.token != "" {
		r.Header.Set("Authorization", "Bearer "+v.token)
	}
	answer, err := v.web.Do(r)
	if err != nil {
		return 0, err.Error()
	}
	defer answer.Body.Close()
	text, _ := io.ReadAll(answer.Body)
	return answer.StatusCode, string(text)
}

func (v *visitor) may(url, body string) bool {
	status, _ := v.request(url, body)
	return status == http.StatusOK
}

func (v *visitor) put(origin, value string) bool {
	return v.may(origin+"/v3/kv/put", `{"key": "L2FwcC9r", "value": "`+base64.StdEncoding.EncodeToString([]byte(value))+`"}`) // /app/k
}

func (v *visitor) etcd(origin string) [3]bool {
	return [3]bool{v.may(origin+"/v3/kv/range", `{"key": "L2FwcC9r"}`), v.put(origin, "1"), v.may(origin+"/v3/auth/user/list", "{}")}
}

// session returns nil if the port refuses the visitor. The session does not reconnect.
func (v *visitor) session(port string) *zk.Conn {
	if c, known := v.sessions[port]; known {
		return c
	}
	var dialed sync.Once
	c, events, err := zk.Connect([]string{v.fill("{host}:{" + port + "}")}, 40*time.Second, zk.WithLogger(log.New(io.Discard, "", 0)),
		zk.WithDialer(func(network, address string, _ time.Duration) (conn net.Conn, err error) {
			err = net.ErrClosed
			dialed.Do(func() { conn, err = net.Dial(network, address) })
			if err == nil && port == "zk-tls" {
				conn = tls.Client(conn, v.tls)
			} else if err == nil && v.sasl != "" {
				conn = &transfer.SASLConn{Conn: conn, User: v.sasl, Password: "secret", Failed: func(error) {}}
			}
			return conn, err
		}))
	if err != nil {
		v.t.Fatal(err)
	}
	v.t.Cleanup(c.Close)
	for e := range events {
		if v.sessions[port] = nil; e.State == zk.StateHasSession {
			v.sessions[port] = c
		}
		if e.State == zk.StateHasSession || e.State == zk.StateDisconnected {
			break
		}
	}
	return v.sessions[port]
}

func (v *visitor) zooKeeper(port, path string) [3]bool {
	c := v.session(port)
	if c == nil {
		return [3]bool{}
	}
	if _, err := c.Sync(path); err != nil {
		return [3]bool{}
	}
	_, _, read := c.Get(path)
	_, written := c.Set(path, nil, -1)
	_, administered := c.SetACL(path, zk.WorldACL(zk.PermAll), -1)
	return [3]bool{read == nil, written == nil, administered == nil}
}

const clusterPort = "https://{host}:{cluster}"

// ports are the columns of the table. Each tries to read, to write and to administer.
var ports = []struct {
	name string
	try  func(*visitor) [3]bool
}{
	{"API", func(v *visitor) [3]bool {
		return [3]bool{v.may(clusterPort+"/v1/status", ""), v.may(clusterPort+"/v1/resources/shop/manage", "{}"), v.may(clusterPort+"/v1/cluster/token", "{}")}
	}},
	{"Dashboard", func(v *visitor) [3]bool {
		_, znodes := v.request(clusterPort+"/ui/znodes", "")
		return [3]bool{v.may(clusterPort+"/ui/resource?name=shop", ""), v.may(clusterPort+"/ui/edit", ""), strings.Contains(znodes, "kafka")}
	}},
	{"Sites", func(v *visitor) [3]bool {
		reaches := func(route string) bool { // this cluster has no site block, which only a permitted caller learns
			_, text := v.request(clusterPort+"/v1/site/"+route, "{}")
			return strings.Contains(text, "site block")
		}
		return [3]bool{reaches("report"), reaches("switchover"), reaches("takeover")}
	}},
	{"etcd at the cluster's port", func(v *visitor) [3]bool { return v.etcd(clusterPort) }},
	{"etcd `tls-port`", func(v *visitor) [3]bool { return v.etcd("https://{host}:{etcd-tls}") }},
	{"etcd `port`", func(v *visitor) [3]bool { return v.etcd("http://{host}:{etcd}") }},
	{"ZooKeeper `tls-port`", func(v *visitor) [3]bool { return v.zooKeeper("zk-tls", "/app") }},
	{"ZooKeeper `port`", func(v *visitor) [3]bool { return v.zooKeeper("zk", "/kafka") }},
	{"DNS", func(v *visitor) [3]bool {
		resolver := net.Resolver{PreferGo: true, Dial: func(_ context.Context, network, _ string) (net.Conn, error) {
			return net.Dial(network, v.fill("{host}:{dns}"))
		}}
		_, err := resolver.LookupHost(v.t.Context(), "web.holdfast.internal.")
		return [3]bool{err == nil}
	}},
	{"Metrics", func(v *visitor) [3]bool {
		return [3]bool{v.may("http://{host}:{metrics}/metrics", ""), v.may("http://{host}:{metrics}/v1/resources/shop/manage", "{}"), v.may("http://{host}:{metrics}/v1/cluster/token", "{}")}
	}},
	{"Health", func(v *visitor) [3]bool {
		_, answer := v.request("http://{host}:{health}/shop/health", "") // the status says where the resource runs
		return [3]bool{strings.Contains(answer, `"shop"`), v.may("http://{host}:{health}/v1/resources/shop/manage", "{}"), v.may("http://{host}:{health}/v1/cluster/token", "{}")}
	}},
}

func (v *visitor) row() (cells []string) {
	for _, p := range ports {
		cell := ""
		for i, permitted := range p.try(v) {
			if permitted {
				cell += "RWA"[i : i+1]
			}
		}
		cells = append(cells, cmp.Or(cell, "-"))
	}
	return cells
}

func (l *portsLab) visitors() []*visitor {
	all := []*visitor{l.visitor("None", "", "")}
	issue := func(description, name, flags string) {
		l.sh("crm access issue " + name + flags)
		all = append(all, l.visitor(description, name+".pem", "crm -y access revoke "+name))
	}
	for _, role := range append(slices.Clone(rights.BuiltIn), "site") {
		issue("Certificate with the role `"+role+"`", role, " --role "+role)
	}
	issue("Certificate with an `acl_role` for one resource", "team", " --role shop-team")
	issue("Certificate without a role, listed in `clients`", "tenant", "")
	issue("Certificate without a role, not listed", "unlisted", "")
	session, password, sasl := l.visitor("Token or link with the role `all`", "", "crm -y access sign-out bot"), l.visitor("Password of an etcd user", "", "etcdctl user delete app"), l.visitor("Password of a SASL user", "", "")
	var login struct{ Token string }
	if _, text := password.request("http://{host}:{etcd}/v3/auth/authenticate", `{"name": "app", "password": "secret"}`); json.Unmarshal([]byte(text), &login) != nil {
		l.t.Fatal(text)
	}
	session.token, password.token, sasl.sasl = l.sh("crm access token --as bot"), login.Token, "kafka"
	return append(all, session, l.visitor("Certificate from `client-ca-file`, listed and with an etcd user", "own.pem", "etcdctl user delete own"), password, sasl)
}

// TestReferenceOfPorts tries every kind of credential at every port, and writes the manual's table from the results.
func TestReferenceOfPorts(t *testing.T) {
	t.Parallel()
	l := newPortsLab(t)
	all := l.visitors()
	for _, path := range []string{"/app", "/kafka"} {
		if _, err := all[0].session("zk").Create(path, nil, 0, zk.WorldACL(zk.PermAll)); err != nil {
			t.Fatal(err)
		}
	}
	l.sh("crm zk setacl /app world:anyone:rw; crm zk setacl /kafka sasl:kafka:rw; " + `etcdctl put --lease $(etcdctl lease grant 3600 | cut -d' ' -f2) /names/web/a '{"address": "192.0.2.1"}'`)
	table := "| Credential |"
	for _, p := range ports {
		table += " " + p.name + " |"
	}
	table += "\n|---|" + strings.Repeat("---|", len(ports)) + "\n"
	for _, v := range all {
		table += "| " + v.name + " | " + strings.Join(v.row(), " | ") + " |\n"
	}
	referencePage(t, "ports", table)

	anonymous := all[0].row()
	for _, v := range all[1:] {
		v.revokeUnderWriters()
		if got := v.row(); !slices.Equal(got, anonymous) {
			t.Errorf("%s: after the revocation, the row is %v", v.name, got)
		}
	}
	audit := l.sh("crm access audit")
	for _, want := range []string{`root@n1 +done +enabled etcd authentication`, `deleted the etcd user "app"`, `set the ACL .* on the znode "/app"`, `refused.* set the ACL of the znode "/app"`, `refused.* connection to ZooKeeper's tls-port: "look" is not among`} {
		if !regexp.MustCompile(strings.Replace(want, "root", `\w+`, 1)).MatchString(audit) {
			t.Errorf("the audit lacks %s:\n%s", want, audit)
		}
	}
}

// revokeUnderWriters checks that no write takes effect after a revocation has been acknowledged.
func (v *visitor) revokeUnderWriters() {
	var writers sync.WaitGroup
	revoked := make(chan struct{})
	write := func(once func(value string) bool) {
		writers.Go(func() {
			for n := 0; once(fmt.Sprint(n)); n++ {
				select {
				case <-revoked:
					return
				default:
				}
			}
		})
	}
	for _, origin := range []string{clusterPort, "https://{host}:{etcd-tls}", "http://{host}:{etcd}"} {
		origin = v.fill(origin)
		write(func(value string) bool { return v.put(origin, value) })
	}
	for port, path := range map[string]string{"zk-tls": "/app", "zk": "/kafka"} {
		if c := v.session(port); c != nil {
			write(func(value string) bool { _, err := c.Set(path, []byte(value), -1); return err == nil })
		}
	}
	switch changed := (&portsLab{v.t, v.dir, maps.Clone(v.values)}); {
	case v.sasl != "":
		changed.values["clients"] = `"tenant"`
		changed.apply("sasl", "other")
	case strings.Contains(v.revoke, "own"):
		changed.apply("clients", `"tenant"`)
		fallthrough
	default:
		v.sh(v.revoke)
	}
	const read = "crm kv get /app/k; crm zk get /app --stat; crm zk get /kafka --stat"
	before := v.sh(read)
	close(revoked)
	if writers.Wait(); v.sh(read) != before {
		v.t.Errorf("%s: a write took effect after the revocation", v.name)
	}
}

func TestZooKeeperTakesTheOrganizationsCertificates(t *testing.T) {
	t.Parallel()
	l := newPortsLab(t)
	l.sh(`openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=server -addext subjectAltName=IP:{host} -keyout server.key -out server.crt
		sed -i 's|^ *clients *= ."tenant", .*|allow-anonymous = true\ncert-file = "{dir}/server.crt"\nkey-file = "{dir}/server.key"|' ports.hcl
		crm -y -F --no-wait apply ports.hcl`)
	visit := func(pem string) *visitor {
		v := l.visitor("", pem, "")
		v.tls.InsecureSkipVerify, v.tls.ServerName, v.tls.RootCAs = false, l.values["host"], x509.NewCertPool()
		v.tls.RootCAs.AppendCertsFromPEM([]byte(l.sh("cat server.crt")))
		return v
	}
	testenv.Await(t, "the port admits a client without a certificate", func() bool { return visit("").session("zk-tls") != nil })
	owner := visit("own.pem").session("zk-tls")
	if _, err := owner.Create("/own", nil, 0, zk.AuthACL(zk.PermAll)); err != nil {
		t.Fatal(err)
	}
	if acl, _, err := owner.GetACL("/own"); err != nil || acl[0].Scheme+":"+acl[0].ID != "x509:CN=own,O=Example" {
		t.Errorf("the ACL is %v (%v)", acl, err)
	}
	if _, _, err := visit("").session("zk-tls").Get("/own"); !errors.Is(err, zk.ErrNoAuth) {
		t.Errorf("a client without a certificate reads the znode: %v", err)
	}
	l.sh("openssl req -x509 -key server.key -subj /O=Example/CN=own | cat - server.key >forged.pem")
	if visit("forged.pem").session("zk-tls") != nil {
		t.Error("the port admits a certificate that the CA has not signed")
	}
}
