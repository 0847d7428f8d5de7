package wire

import (
	"context"
	"io"
	"net"
	"slices"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/membership/core"
)

// beatUntil has a node send datagrams and another one messages, until the condition holds.
func beatUntil(t *testing.T, beating, talking *node, what string, holds func() bool) {
	t.Helper()
	again := time.NewTicker(10 * time.Millisecond)
	defer again.Stop()
	for deadline := time.After(waitLimit); !holds(); {
		select {
		case <-again.C:
			beating.SendDatagram(talking.peer.ID, 0, []byte("beat"))
			talking.SendMessage(beating.peer.ID, []byte("knock"))
		case <-talking.datagrams:
		case <-talking.lost:
		case <-deadline:
			t.Fatal("waited in vain for", what)
		}
	}
}

func TestAPeerThatAcceptsNoConnectionsCallsBack(t *testing.T) {
	nodes := cluster(t, 2, 1)
	n1, n2 := nodes[0], nodes[1]
	served := n2.Listener("test/1")
	n2.links()[0].tcp.Close()

	beatUntil(t, n2, n1, "a message and a warning", func() bool { return len(n2.messages) > 0 && slices.Equal(n1.Shut(), []core.ID{2}) })
	if got := <-n2.messages; got.from != 1 || string(got.payload) != "knock" {
		t.Errorf("n2 got %q from %d", got.payload, got.from)
	}
	if len(n2.datagrams) > 0 || n2.Shut() != nil {
		t.Errorf("n2 was handed %d requests, and finds %v shut", len(n2.datagrams), n2.Shut())
	}

	ended := make(chan error, 1)
	go func() {
		conn, err := n1.Dial(t.Context(), 2, "test/1")
		if err == nil {
			_, err = conn.Write([]byte("hello"))
			conn.Close()
		}
		ended <- err
	}()
	beatUntil(t, n2, n1, "a connection of another protocol", func() bool { return len(ended) > 0 })
	if err := <-ended; err != nil {
		t.Fatal(err)
	}
	conn, err := served.Accept()
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	if text, _ := io.ReadAll(conn); string(text) != "hello" {
		t.Errorf("n2 read %q", text)
	}

	again, err := net.Listen("tcp", n2.links()[0].local.String())
	if err != nil {
		t.Skipf("left out: the port was taken meanwhile (%v)", err)
	}
	defer again.Close()
	n2.spawn(func(context.Context) { n2.acceptOn(n2.links()[0], again) })
	beatUntil(t, n2, n1, "the end of the warning", func() bool { return !n1.table.Load().byID[2].pair.calls[0].needed.Load() })
	if shut := n1.Shut(); shut != nil {
		t.Errorf("still shut: %v", shut)
	}
}
