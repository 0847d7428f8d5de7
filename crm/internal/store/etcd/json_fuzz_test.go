package etcd

import (
	"bytes"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"
)

// FuzzJSONRequests checks that each request in a body is either refused as invalid, or survives a round trip.
func FuzzJSONRequests(f *testing.F) {
	f.Add([]byte(`{"compare": [{"key": "YQ==", "target": "CREATE", "create_revision": 0}], "success": [{"request_txn": {"failure": [{"request_put": {"lease": "5"}}]}}]}`))
	f.Add([]byte(`{"create_request": {"key": "YQ==", "filters": ["NOPUT"]}} {"cancel_request": {"watch_id": 1}} {"key": "YQ=`))
	f.Add([]byte(`{"name": "a", "perm": {"permType": 2, "key": "YQ=="}, "TTL": 1e2}`))
	open := func(w http.ResponseWriter, body io.Reader) *jsonStream {
		return newJSONStream(w, httptest.NewRequest(http.MethodPost, "/", body))
	}
	f.Fuzz(func(t *testing.T, body []byte) {
		for _, request := range []proto.Message{&pb.TxnRequest{}, &pb.WatchRequest{}, &pb.LeaseGrantRequest{}, &pb.AuthRoleGrantPermissionRequest{}} {
			echo := httptest.NewRecorder()
			stream := open(echo, bytes.NewReader(body))
			err := stream.RecvMsg(request)
			for ; err == nil; err = stream.RecvMsg(request) {
				again := request.ProtoReflect().New().Interface()
				if err := errors.Join(stream.write("%s", request), open(echo, echo.Body).RecvMsg(again)); err != nil || !proto.Equal(request, again) {
					t.Fatalf("%v became %v: %v", request, again, err)
				}
			}
			if !errors.Is(err, io.EOF) && status.Code(err) != codes.InvalidArgument {
				t.Fatal(err)
			}
		}
	})
}
