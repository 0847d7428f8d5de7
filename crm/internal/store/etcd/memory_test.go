package etcd_test

import (
	"bytes"
	"encoding/binary"
	"io"
	"net"
	"net/http"
	"strings"
	"sync"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"
	"golang.org/x/net/http2"
	"golang.org/x/net/http2/hpack"

	"github.com/holdfast-ha/holdfast/crm/internal/store/settings"
)

// hoard begins calls on one connection, and reads no answer. It returns when the server has closed that.
func hoard(address, method string, calls int, body []byte) {
	conn := must(net.Dial("tcp", address))
	defer conn.Close()
	must(io.WriteString(conn, http2.ClientPreface))
	out := http2.NewFramer(conn, nil)
	err := out.WriteSettings(http2.Setting{ID: http2.SettingInitialWindowSize, Val: 0})
	var headers bytes.Buffer
	for _, h := range [][2]string{{":method", http.MethodPost}, {":scheme", "http"}, {":authority", "n1"}, {":path", "/etcdserverpb.KV/" + method}, {"content-type", "application/grpc"}} {
		check(hpack.NewEncoder(&headers).WriteField(hpack.HeaderField{Name: h[0], Value: h[1], Sensitive: true}))
	}
	in, windows := http2.NewFramer(nil, conn), make(chan uint32, calls)
	go func() {
		defer close(windows)
		for f, err := in.ReadFrame(); err == nil; f, err = in.ReadFrame() {
			if update, ok := f.(*http2.WindowUpdateFrame); ok && update.Increment > 1<<20 && update.StreamID != 0 {
				windows <- update.StreamID
			}
		}
	}()
	for id := uint32(1); id < 2*uint32(calls) && err == nil; id += 2 {
		err = out.WriteHeaders(http2.HeadersFrameParam{StreamID: id, BlockFragment: headers.Bytes(), EndHeaders: true})
		for sent := 0; sent < len(body) && err == nil; sent += 16 << 10 {
			if sent == 16<<10 { // the server widens the window once it knows the message's length
				<-windows
			}
			err = out.WriteData(id, len(body) < 16<<10, body[sent:min(len(body), sent+16<<10)])
		}
	}
	for range windows {
	}
}

func message(announced int, body string) []byte {
	return append(binary.BigEndian.AppendUint32([]byte{0}, uint32(announced)), body...)
}

func TestAConnectionThatHoardsMemoryIsClosed(t *testing.T) {
	if testing.Short() {
		t.Skip("it moves half a gigabyte")
	}
	t.Parallel()
	ctx, n := t.Context(), newCluster(t, 1, settings.Coordination{})[0]
	c := connect(t, n.Address)
	must(c.Put(ctx, "a", strings.Repeat(".", 1<<20)))
	hoard(n.Address, "Put", 200, message(2<<20, strings.Repeat(".", 1<<20)))
	hoard(n.Address, "Range", 200, message(3, "\x0a\x01a"))
	var readers sync.WaitGroup
	for range 200 { // these read their answers, and only take turns
		readers.Go(func() {
			if answer, err := c.Get(ctx, "a", clientv3.WithPrefix()); err != nil || len(answer.Kvs) != 1 {
				t.Errorf("a large read gets %v", err)
			}
		})
	}
	readers.Wait()
}
