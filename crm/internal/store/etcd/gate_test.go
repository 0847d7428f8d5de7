package etcd_test

import (
	"bufio"
	"bytes"
	"context"
	"encoding/base64"
	"net/http"
	"net/http/httptest"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
	"google.golang.org/protobuf/types/dynamicpb"

	"github.com/holdfast-ha/holdfast/crm/internal/store/etcd"
	"github.com/holdfast-ha/holdfast/crm/internal/store/storetest"
)

// gateCase is a request that concerns tenant a, who has the keys below /a/ and the lease 424242.
type gateCase struct {
	method string
	body   string // JSON, with <TEXT> for base64
	openTo string // apart from root: "users", "anonymous" (and users), or "all" (even with an invalid token)
}

// gateCases are in an order in which root can run them without waiting.
var gateCases = []gateCase{
	{"Range", `{"key": </a/secret>}`, ""},
	{"Range", `{"key": </>, "range_end": </c>, "serializable": true, "count_only": true}`, ""},
	{"Watch", `{"create_request": {"key": </a/secret>, "start_revision": 1}}`, ""},
	{"Watch", `{"create_request": {"range_end": "AA=="}}`, ""},
	{"Leader", `{"name": </a>}`, ""},
	{"Observe", `{"name": </a>}`, ""},
	{"Campaign", `{"name": </a/election>}`, ""},
	{"Proclaim", `{"leader": {"key": </a/secret>, "rev": 2}}`, ""},
	{"Resign", `{"leader": {"key": </a/secret>, "rev": 2}}`, ""},
	{"Lock", `{"name": </a/lock>}`, ""},
	{"Lock", `{"name": </b/lock>, "lease": 424242}`, ""},
	{"Unlock", `{"key": </a/secret>}`, ""},
	{"Put", `{"key": </a/secret>}`, ""},
	{"Put", `{"key": </b/own>, "lease": 424242}`, ""},
	{"DeleteRange", `{"key": </a/>, "range_end": </b0>}`, ""},
	{"Txn", `{"compare": [{"key": </a/secret>}]}`, ""},
	{"Txn", `{"success": [{"request_put": {"key": </b/own>}}, {"request_range": {"key": </a/secret>}}]}`, ""},
	{"Txn", `{"failure": [{"request_txn": {"compare": [{"key": </a/secret>}]}}]}`, ""},
	{"Txn", `{"success": [{"request_txn": {"success": [{"request_delete_range": {"key": </a/secret>}}]}}]}`, ""},
	{"Compact", `{"revision": 2}`, ""},
	{"LeaseGrant", `{"ID": 424242, "TTL": 5}`, "users"},
	{"LeaseKeepAlive", `{"ID": 424242}`, ""},
	{"LeaseTimeToLive", `{"ID": 424242}`, ""},
	{"LeaseTimeToLive", `{"ID": 424242, "keys": true}`, ""},
	{"LeaseLeases", `{}`, "users"},
	{"LeaseRevoke", `{"ID": 424242}`, ""},
	{"MemberList", `{}`, "all"},
	{"Status", `{}`, "users"},
	{"Alarm", `{}`, "users"},
	{"Alarm", `{"action": "ACTIVATE", "alarm": "NOSPACE"}`, ""},
	{"Alarm", `{"action": "DEACTIVATE", "alarm": "NOSPACE"}`, ""},
	{"Defragment", `{}`, ""},
	{"Hash", `{}`, ""},
	{"HashKV", `{}`, ""},
	{"MoveLeader", `{}`, ""},
	{"Snapshot", `{}`, ""},
	{"Authenticate", `{"name": "b", "password": "password"}`, "all"},
	{"AuthStatus", `{}`, "anonymous"},
	{"UserAdd", `{"name": "new", "options": {"no_password": true}}`, ""},
	{"UserGet", `{"name": "a"}`, ""},
	{"UserList", `{}`, ""},
	{"UserChangePassword", `{"name": "a"}`, ""},
	{"UserGrantRole", `{"user": "b", "role": "root"}`, ""},
	{"UserRevokeRole", `{"name": "helper", "role": "helpers"}`, ""},
	{"UserDelete", `{"name": "a"}`, ""},
	{"RoleAdd", `{"name": "new"}`, ""},
	{"RoleGet", `{"role": "helpers"}`, ""},
	{"RoleList", `{}`, ""},
	{"RoleGrantPermission", `{"name": "helpers", "perm": {"key": </c>}}`, ""},
	{"RoleRevokePermission", `{"role": "helpers", "key": </a/>, "range_end": </a0>}`, ""},
	{"RoleDelete", `{"role": "helpers"}`, ""},
	{"AuthEnable", `{}`, ""},
	{"AuthDisable", `{}`, ""},
}

var (
	plainBytes  = regexp.MustCompile(`<[^>]*>`)
	authRefusal = regexp.MustCompile(`user name is empty|invalid auth token|permission denied`)
	tenantData  = regexp.MustCompile(`"424242"|"L2Ev`) // the lease, or a key below /a/
)

// send returns the first response or the error, over gRPC and at each JSON path.
func (c gateCase) send(t *testing.T, conn *grpc.ClientConn, address, token string) (responses []string) {
	ctx, cancel := context.WithCancel(withToken(t.Context(), token))
	defer cancel()
	body := plainBytes.ReplaceAllStringFunc(c.body, func(s string) string { return `"` + base64.StdEncoding.EncodeToString([]byte(s[1:len(s)-1])) + `"` })
	for method, paths := range etcd.ServedMethods() {
		if path.Base(method) != c.method {
			continue
		}
		types := must(protoregistry.GlobalFiles.FindDescriptorByName(protoreflect.FullName(strings.ReplaceAll(method[1:], "/", ".")))).(protoreflect.MethodDescriptor)
		in, out := dynamicpb.NewMessage(types.Input()), dynamicpb.NewMessage(types.Output())
		check(protojson.Unmarshal([]byte(body), in))
		stream := must(conn.NewStream(ctx, &grpc.StreamDesc{ServerStreams: true}, method))
		check(stream.SendMsg(in))
		if err := stream.RecvMsg(out); err != nil {
			responses = append(responses, err.Error())
		} else {
			responses = append(responses, protojson.Format(out))
		}
		if !slices.Contains([]string{"Lock", "Campaign"}, c.method) || authRefusal.MatchString(responses[0]) { // a second holder would wait
			for _, p := range paths {
				responses = append(responses, firstLine(ctx, "http://"+address+"/v3/"+p, token, body))
			}
		}
	}
	if len(responses) == 0 {
		t.Errorf("%s is not served", c.method)
	}
	return responses
}

func firstLine(ctx context.Context, url, token, body string) string {
	request := must(http.NewRequestWithContext(ctx, http.MethodPost, url, strings.NewReader(body)))
	request.Header.Set("Authorization", token)
	response := must(http.DefaultClient.Do(request))
	defer response.Body.Close()
	return must(bufio.NewReader(response.Body).ReadString('\n'))
}

// addressFor serves a node's store as if all clients had presented a certificate.
func addressFor(t *testing.T, n *storetest.Node, caller etcd.Caller) string {
	server := etcd.NewServer(n.Service)
	front := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { server.Answer(w, r, caller) }))
	front.Config.Protocols = new(http.Protocols)
	front.Config.Protocols.SetHTTP1(true)
	front.Config.Protocols.SetUnencryptedHTTP2(true)
	front.Start()
	t.Cleanup(front.Close)
	return front.Listener.Addr().String()
}

func TestEveryMethodChecksCredentials(t *testing.T) {
	t.Parallel()
	for method := range etcd.ServedMethods() {
		if !slices.ContainsFunc(gateCases, func(c gateCase) bool { return c.method == path.Base(method) }) {
			t.Errorf("%s is missing from gateCases", method)
		}
	}
	ctx, f := t.Context(), newSecured(t, 1)
	n, revoked, deleted, demoted := f.nodes[0], f.login("root"), f.addUser("deleted", "root").login("deleted"), f.addUser("demoted", "root").login("demoted")
	must(f.users.UserChangePassword(ctx, &pb.AuthUserChangePasswordRequest{Name: "root", HashedPassword: cheapHash()}))
	must(f.admin.UserDelete(ctx, "deleted"))
	must(f.admin.UserRevokeRole(ctx, "demoted", "root"))
	const empty, invalid, denied = "user name is empty", "invalid auth token", "permission denied"
	try := func(who, address, token, refusal string) {
		conn := connect(t, address).ActiveConnection()
		for _, c := range gateCases {
			want, before := refusal, must(n.Store().AppendSnapshot(nil))
			if c.openTo == "all" || c.openTo == "anonymous" && refusal != invalid || c.openTo == "users" && refusal == denied {
				want = ""
			}
			for _, got := range c.send(t, conn, address, token) {
				if authRefusal.FindString(got) != want || refusal != "" && tenantData.MatchString(got) {
					t.Errorf("%s: %v: got %.200s, want the refusal %q", who, c, got, want)
				}
			}
			if refusal != "" && !bytes.Equal(before, must(n.Store().AppendSnapshot(nil))) {
				t.Errorf("%s: %v changed the store", who, c)
			}
		}
		if got := firstLine(ctx, "http://"+address+"/names/db", token, ""); authRefusal.FindString(got) != refusal {
			t.Errorf("%s: /names/db: got %s", who, got)
		}
	}
	certificates := func(when string) {
		try("another tenant's space certificate"+when, addressFor(t, n, etcd.Caller{Client: "b"}), "", denied)
		try("another tenant's common name"+when, addressFor(t, n, etcd.Caller{Public: true, CommonName: "b"}), "", denied)
	}
	try("no token", n.Address, "", empty)
	try("a wrong token", n.Address, f.login("root")+"x", invalid)
	try("a changed password", n.Address, revoked, invalid)
	try("a deleted user", n.Address, deleted, invalid)
	try("a revoked role", n.Address, demoted, denied)
	try("another tenant's token", n.Address, f.login("b"), denied)
	certificates("")
	must(f.admin.AuthDisable(ctx))
	certificates(" without authentication")
	try("an anonymous network client", addressFor(t, n, etcd.Caller{Public: true}), "", denied)
	must(f.admin.AuthEnable(ctx))
	try("root", n.Address, "Bearer "+f.login("root"), "")
}
