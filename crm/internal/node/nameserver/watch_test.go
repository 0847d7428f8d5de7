package nameserver

import (
	"context"
	"net"
	"net/netip"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/net/dns/dnsmessage"
)

// asked is a watch of servers that are there or not, and counts the questions. They have
// answered once.
func asked() (w *Watch, there *atomic.Bool, questions *atomic.Int64) {
	there, questions = new(atomic.Bool), new(atomic.Int64)
	w = newWatch(func(context.Context) bool {
		questions.Add(1)
		return there.Load()
	})
	w.note(time.Now(), true, false)
	return w, there, questions
}

func TestAStartThatFailedWithoutNames(t *testing.T) {
	for _, c := range []struct {
		what             string
		takes, back      time.Duration // of the start, and when the servers are back; 0: they were never away
		missed, accompan bool
	}{
		{"the servers answer", 10 * time.Millisecond, 0, false, false},
		{"they do not", 10 * time.Millisecond, time.Hour, true, false},
		{"they are back before a slow start fails", 8 * time.Second, 4 * time.Second, true, true},
		{"a slow start fails though they answer", 8 * time.Second, 0, false, true},
	} {
		synctest.Test(t, func(t *testing.T) {
			w, there, questions := asked()
			there.Store(c.back == 0)
			time.AfterFunc(c.back, func() { there.Store(true) })
			span := w.Begin()
			time.Sleep(c.takes)
			synctest.Wait()
			if got := questions.Load() > 0; got != c.accompan {
				t.Errorf("%s: it was asked during the start: %t", c.what, got)
			}
			if got, _ := span.Missed(t.Context()); got != c.missed {
				t.Errorf("%s: missed: %t", c.what, got)
			}
			span.End()
			synctest.Wait()
			before := questions.Load()
			time.Sleep(time.Minute)
			if questions.Load() != before {
				t.Errorf("%s: nobody needs to know, and the servers are asked", c.what)
			}
		})
	}
}

func TestAwait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, there, _ := asked()
		began := time.Now()
		time.AfterFunc(time.Minute, func() { there.Store(true) })
		if !w.Await(t.Context()) {
			t.Fatal("it gave up")
		}
		if late := time.Since(began) - time.Minute; late < 0 || late > every {
			t.Errorf("noticed after %v", late)
		}
		there.Store(false)
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if w.Await(ctx) {
			t.Error("an old answer was taken for a new one")
		}
	})
}

func TestNobodyNeedsNames(t *testing.T) {
	var w *Watch
	span := w.Begin()
	defer span.End()
	if missed, _ := span.Missed(t.Context()); missed || w.Await(t.Context()) {
		t.Error("something was missed")
	}
}

// TestASilentServerTakesTime: a start that waits for one can not fail within a moment.
func TestASilentServerTakesTime(t *testing.T) {
	for takes, want := range map[time.Duration]bool{40 * time.Millisecond: false, 5 * time.Second: true} {
		synctest.Test(t, func(t *testing.T) {
			w := newWatch(func(ctx context.Context) bool { <-ctx.Done(); return false })
			w.note(time.Now(), true, false)
			span := w.Begin()
			defer span.End()
			time.Sleep(takes)
			if missed, likely := span.Missed(t.Context()); !missed || likely != want {
				t.Errorf("a start that failed after %v: missed: %t, likely the cause: %t", takes, missed, likely)
			}
		})
	}
}

// TestOnlyAddressesOfNameServers: where none has ever answered, a failure has another cause.
func TestOnlyAddressesOfNameServers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWatch(func(context.Context) bool { return false })
		for range 2 {
			span := w.Begin()
			time.Sleep(5 * time.Second)
			if missed, likely := span.Missed(t.Context()); !missed || likely {
				t.Errorf("missed: %t, likely the cause: %t", missed, likely)
			}
			span.End()
		}
	})
}

func TestConfigured(t *testing.T) {
	text := "# nameserver 192.0.2.9\nsearch example\nnameserver 192.0.2.1\nnameserver\nnameserver nonsense\nnameserver 2001:db8::1 # two\nnameserver 192.0.2.3\nnameserver 192.0.2.4\n"
	var got []string
	for _, s := range parse(strings.NewReader(text)) {
		got = append(got, s.String())
	}
	if want := "192.0.2.1:53 [2001:db8::1]:53 192.0.2.3:53"; strings.Join(got, " ") != want {
		t.Errorf("got %v, want %s", got, want)
	}
}

// serve is a name server on loopback that answers each question with a code.
func serve(t *testing.T, code dnsmessage.RCode) netip.AddrPort {
	t.Helper()
	conn, err := net.ListenPacket("udp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	go func() {
		buffer := make([]byte, 1500)
		for {
			n, from, err := conn.ReadFrom(buffer)
			if err != nil {
				return
			}
			var m dnsmessage.Message
			if m.Unpack(buffer[:n]) != nil {
				continue
			}
			m.Response, m.RCode = true, code
			if answer, err := m.Pack(); err == nil {
				_, _ = conn.WriteTo(answer, from)
			}
		}
	}()
	return conn.LocalAddr().(*net.UDPAddr).AddrPort()
}

func TestAsk(t *testing.T) {
	well, forwards := serve(t, dnsmessage.RCodeRefused), serve(t, dnsmessage.RCodeServerFailure)
	silent, err := net.ListenPacket("udp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer silent.Close()
	mute := silent.LocalAddr().(*net.UDPAddr).AddrPort()
	for _, c := range []struct {
		what    string
		servers []netip.AddrPort
		want    bool
	}{
		{"no server", nil, true},
		{"one that refuses this question", []netip.AddrPort{well}, true},
		{"one here whose own servers are away", []netip.AddrPort{forwards}, false},
		{"one that says nothing, and one that answers", []netip.AddrPort{mute, well}, true},
	} {
		if got := anyAnswers(t.Context(), c.servers); got != c.want {
			t.Errorf("%s: %t", c.what, got)
		}
	}
	ctx, cancel := context.WithCancel(t.Context())
	time.AfterFunc(10*time.Millisecond, cancel)
	if anyAnswers(ctx, []netip.AddrPort{mute}) {
		t.Error("silence was taken for an answer")
	}
}
