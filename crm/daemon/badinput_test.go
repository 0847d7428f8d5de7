package daemon_test

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/status"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/testenv"
)

// withStore makes a cluster of one node, which answers applications at the returned address.
func withStore(t *testing.T, n *node, limits string) (address string, keys pb.KVClient) {
	t.Helper()
	formOf(t, n)
	address = freeAddress(t)
	text := fmt.Sprintf("options { fencing-enabled = false }\ncoordination {\n listen = [%q]\n %s\n}\n", address, limits)
	if _, err := n.client.Commit(t.Context(), api.Candidate{Documents: []state.Document{{Name: "test.hcl", Text: text}}}); err != nil {
		t.Fatal(err)
	}
	return address, n.awaitStore(address)
}

// awaitStore returns a client that repeats no request.
func (n *node) awaitStore(address string) (keys pb.KVClient) {
	n.t.Helper()
	n.until("answering applications", func(*api.Status) bool {
		conn, err := grpc.NewClient(address, grpc.WithTransportCredentials(insecure.NewCredentials()), grpc.WithNoProxy())
		if err != nil {
			n.t.Fatal(err)
		}
		n.t.Cleanup(func() { conn.Close() })
		keys = pb.NewKVClient(conn)
		_, err = keys.Range(n.t.Context(), &pb.RangeRequest{Key: []byte("a")})
		return err == nil
	})
	return keys
}

func countKeys(t *testing.T, keys pb.KVClient) int64 {
	t.Helper()
	all, err := keys.Range(t.Context(), &pb.RangeRequest{Key: []byte{0}, RangeEnd: []byte{0}, CountOnly: true})
	if err != nil {
		t.Fatal(err)
	}
	return all.Count
}

// TestSmallKeysEndAtTheQuota offers a million in a full run, under the default limits.
func TestSmallKeysEndAtTheQuota(t *testing.T) {
	offered, limits := 10_000, `quota = "1MiB"`
	if testenv.Soak() {
		offered, limits = 1_000_000, ""
	}
	n := newNode(t, "n1")
	_, keys := withStore(t, n, limits)
	began, taken, firstRefusal := time.Now(), int64(0), time.Duration(0)
	for i := 0; i < offered; {
		txn := new(pb.TxnRequest)
		for ; len(txn.Success) < 100; i++ {
			put := &pb.PutRequest{Key: fmt.Appendf(nil, "k%07d", i), Value: []byte("v")}
			txn.Success = append(txn.Success, &pb.RequestOp{Request: &pb.RequestOp_RequestPut{RequestPut: put}})
		}
		switch _, err := keys.Txn(t.Context(), txn); {
		case err == nil:
			taken += 100
		case status.Convert(err).Message() != "etcdserver: mvcc: database space exceeded":
			t.Fatal(err)
		case firstRefusal == 0:
			firstRefusal = time.Since(began)
		}
	}
	if has := countKeys(t, keys); has != taken || firstRefusal == 0 {
		t.Fatalf("of %d keys %d were acknowledged, and the store has %d", offered, taken, has)
	}
	t.Logf("%d of %d keys were taken in %v, and all were answered in %v", taken, offered, firstRefusal, time.Since(began))
	if _, err := keys.DeleteRange(t.Context(), &pb.DeleteRangeRequest{Key: []byte("k"), RangeEnd: []byte("l")}); err != nil {
		t.Fatal(err)
	}
	if _, err := keys.Put(t.Context(), &pb.PutRequest{Key: []byte("a"), Value: make([]byte, 100_000)}); err != nil {
		t.Errorf("after the deletion: %v", err)
	}
	process, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", n.cmd.Process.Pid))
	t.Logf("the daemon's peak: %s", regexp.MustCompile(`VmHWM:.*`).Find(process))
}

func TestHalfARequestHoldsNobodyUpAndWritesNothing(t *testing.T) {
	address, keys := withStore(t, newNode(t, "n1"), "")
	for i, form := range []struct{ path, kind, half, want string }{
		{"/v3/kv/put", "application/json", `{"key": "aGFsZg==", "value": "`, "cannot parse the request"},
		{"/etcdserverpb.KV/Put", "application/grpc", "\x00\x00\x00\x00\x64" + "\x0a\x04half", "unexpected EOF"}, // 6 of 100 bytes
	} {
		transport := &http.Transport{Protocols: new(http.Protocols)}
		transport.Protocols.SetUnencryptedHTTP2(form.kind == "application/grpc")
		defer transport.CloseIdleConnections()
		body, sender := io.Pipe()
		said := make(chan string, 1)
		go func() {
			answer, err := (&http.Client{Transport: transport}).Post("http://"+address+form.path, form.kind, body)
			if err != nil {
				said <- "no answer"
				return
			}
			defer answer.Body.Close()
			text, _ := io.ReadAll(answer.Body)
			said <- string(text) + answer.Header.Get("Grpc-Message") + answer.Trailer.Get("Grpc-Message")
		}()
		if _, err := io.WriteString(sender, form.half); err != nil {
			t.Fatal(err)
		}
		if _, err := keys.Put(t.Context(), &pb.PutRequest{Key: []byte(form.kind)}); err != nil {
			t.Errorf("beside half of %s: %v", form.kind, err)
		}
		sender.Close()
		if got, count := <-said, countKeys(t, keys); !strings.Contains(got, form.want) || count != int64(i+1) {
			t.Errorf("half of %s gets %q, and the store has %d keys", form.kind, got, count)
		}
	}
}

func TestAFullDiskLosesNoAcknowledgedKey(t *testing.T) {
	n := newNode(t, "n1")
	filler := filepath.Join(n.onSmallDisk(), "filler")
	address, keys := withStore(t, n, "quota = \"256MiB\"\n bytes-per-second = \"4MiB\"")
	const size = 64 << 10
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute) // reached only if the test fails
	defer cancel()
	var acknowledged sync.Map
	put := func(key string) error {
		answer, err := keys.Put(ctx, &pb.PutRequest{Key: []byte(key), Value: make([]byte, size)})
		if err == nil {
			acknowledged.Store(key, answer.Header.Revision)
		}
		return err
	}
	if err := put("before"); err != nil {
		t.Fatal(err)
	}
	fill(t, filler)
	var writers sync.WaitGroup
	for w := range 8 {
		writers.Go(func() {
			var err error
			for i := 0; err == nil; i++ {
				err = put(fmt.Sprint(w, "/", i))
			}
			if !strings.Contains(err.Error(), "the disk is full on n1") {
				t.Errorf("writer %d: %v", w, err)
			}
		})
	}
	writers.Wait()
	n.kill()
	n.start()
	keys = n.awaitStore(address)
	for key, revision := range acknowledged.Range {
		got, err := keys.Range(ctx, &pb.RangeRequest{Key: []byte(key.(string))})
		if err != nil || len(got.Kvs) != 1 || got.Kvs[0].ModRevision != revision || len(got.Kvs[0].Value) != size {
			t.Fatalf("%s was acknowledged at revision %d, and is lost (%v)", key, revision, err)
		}
	}
	if err := os.Remove(filler); err != nil || !testenv.Poll(func() bool { return put("after") == nil }) {
		t.Errorf("no write is accepted after space was freed: %v", err)
	}
	t.Logf("the store has %d keys", countKeys(t, keys))
}
