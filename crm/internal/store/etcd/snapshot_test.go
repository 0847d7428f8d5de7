package etcd_test

import (
	"bytes"
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/store/etcd"
	"github.com/holdfast-ha/holdfast/crm/internal/store/settings"
	"github.com/holdfast-ha/holdfast/crm/internal/store/transfer"
)

func TestSnapshotsOverGRPCAndJSON(t *testing.T) {
	node := newCluster(t, 1, settings.Coordination{})[0]
	must(connect(t, node.Address).Put(t.Context(), "a", strings.Repeat("x", 100_000)))
	fromGRPC := must(io.ReadAll(must(connect(t, node.Address).SnapshotWithVersion(t.Context())).Snapshot))

	post := func(c etcd.Caller) *httptest.ResponseRecorder {
		w := httptest.NewRecorder()
		etcd.NewServer(node.Service).Answer(w, httptest.NewRequest(http.MethodPost, "/v3/maintenance/snapshot", nil), c)
		return w
	}
	var fromJSON []byte
	for in := json.NewDecoder(post(etcd.Caller{}).Body); in.More(); {
		var line struct{ Result struct{ Blob []byte } }
		check(in.Decode(&line))
		fromJSON = append(fromJSON, line.Result.Blob...)
	}
	for _, file := range [][]byte{fromGRPC, fromJSON} {
		if keys, err := transfer.ReadSnapshot(bytes.NewReader(file), int64(len(file)), "", time.Now()); err != nil || len(file)%512 != 32 || keys.Keys != 1 || keys.Revision != 2 || len(keys.Omitted) > 0 {
			t.Errorf("%+v: %v", keys, err)
		}
	}
	if code := post(etcd.Caller{Client: "tenant"}).Code; code != http.StatusForbidden {
		t.Errorf("a tenant gets HTTP status %d", code)
	}
}
