package check

import (
	"bufio"
	"context"
	"encoding/binary"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/net/dns/dnsmessage"
)

// expect runs a check. want is "ok", "failed" or "unable", a colon, and a part of the text.
func expect(t *testing.T, at net.Addr, text, want string) {
	t.Helper()
	if at != nil {
		text += " address=" + at.String()
	}
	if !strings.Contains(text, "timeout=") {
		text += " timeout=1m"
	}
	a := parseOne(t, text).WithSecrets(secrets).Run(t.Context(), Target{})
	got := map[[2]bool]string{{true, false}: "ok", {false, false}: "failed", {false, true}: "unable"}[[2]bool{a.OK, a.Unable}]
	if verdict, part, _ := strings.Cut(want, ": "); got != verdict || !strings.Contains(a.Text, part) {
		t.Errorf("%s:\n got %s: %s\nwant %s", text, got, a.Text, want)
	}
}

// secrets are their own names, but for one.
func secrets(name string) (string, error) {
	if name == "missing" {
		return "", errors.New("no such secret")
	}
	return name, nil
}

// listen serves each connection with talk.
func listen(t *testing.T, talk func(net.Conn)) net.Listener {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	go func() {
		for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
			go func() { defer conn.Close(); talk(conn) }()
		}
	}()
	return l
}

func TestServerThatNeverAnswers(t *testing.T) {
	l := listen(t, func(c net.Conn) { _, _ = io.Copy(io.Discard, c) })
	expect(t, l.Addr(), "tcp", "ok: connected")
	for _, text := range []string{"http", "http tls=true", "smtp", "mysql", "postgres", "postgres user=a", "postgres tls=true"} {
		expect(t, l.Addr(), text+" timeout=50ms", "failed: no answer within 50ms")
	}
	l.Close()
	expect(t, l.Addr(), "tcp", "failed: connection refused")
	expect(t, nil, "tcp", "unable: no port")
}

func pages(w http.ResponseWriter, r *http.Request) {
	switch r.URL.Path {
	case "/ill":
		http.Error(w, "db \x1b[31mtimeout", http.StatusServiceUnavailable)
	case "/moved":
		http.Redirect(w, r, "/", http.StatusFound)
	case "/endless":
		for err := error(nil); err == nil; {
			_, err = w.Write(make([]byte, 4096))
		}
	default:
		w.WriteHeader(http.StatusEarlyHints)
		_, _ = io.WriteString(w, "ready for "+r.Host)
	}
}

func TestHTTP(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(pages))
	defer server.Close()
	for text, want := range map[string]string{
		"":                                "ok: 200",
		`host=shop body="ready for shop"`: "ok: 200",
		"body=steady":                     `failed: "steady" is not in the body "ready for`,
		"path=/ill":                       `failed: 503 "db timeout"`,
		"path=/ill status=200,500-503":    "ok: 503",
		"path=/moved":                     "failed: 302",
		"path=/endless":                   "ok: 200",
		"path=/endless body=ready":        "failed: not in the first 64 KiB",
		"tls=true":                        "failed: does not support TLS",
	} {
		expect(t, server.Listener.Addr(), "http "+text, want)
	}
	if got := parseOne(t, "http path=/up?token=abc").question(Target{"::1", 81}); got != "http://[::1]:81/up" {
		t.Errorf("the question is %s", got)
	}
}

func TestTLS(t *testing.T) {
	server := httptest.NewUnstartedServer(http.HandlerFunc(pages))
	server.Config.ErrorLog = log.New(io.Discard, "", 0)
	server.StartTLS()
	defer server.Close()
	ca := filepath.Join(t.TempDir(), "ca.pem")
	text := "\ufeff" + strings.ReplaceAll(string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})), "\n", "\r\n")
	if err := os.WriteFile(ca, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	for text, want := range map[string]string{
		"":                           "failed: unknown CA; set ca-file",
		"insecure=true":              "ok: 200",
		"ca-file=" + ca:              "ok: 200",
		"host=other ca-file=" + ca:   "failed: not other; set host",
		"ca-file=" + ca + ".missing": "unable: no such file",
		"ca-file=/dev/null":          "unable: holds no certificate",
	} {
		expect(t, server.Listener.Addr(), "http tls=true "+text, want)
	}
}

func TestSMTP(t *testing.T) {
	server := func(greeting string) net.Addr {
		return listen(t, func(c net.Conn) {
			_, _ = io.WriteString(c, greeting)
			line, _ := bufio.NewReader(c).ReadString('\n')
			_, _ = io.WriteString(c, map[bool]string{true: "250 hello\r\n", false: "550 who?\r\n"}[line == "HELO lb.test\r\n"])
		}).Addr()
	}
	expect(t, server("220-mail\r\n220 ready\r\n"), "smtp helo=lb.test", "ok: 220 mail")
	expect(t, server("220 mail\r\n"), "smtp", "failed: 550")
	expect(t, server("421 too busy\r\n"), "smtp", "failed: 421")
}

// zone answers a query. The name big.test does not fit into a datagram.
func zone(query []byte, datagram bool) []byte {
	var m dnsmessage.Message
	if m.Unpack(query) != nil {
		return nil
	}
	m.Response = true
	switch q := m.Questions[0]; {
	case q.Name.String() == "big.test." && datagram:
		m.Truncated = true
	case q.Name.String() == "gone.test.":
		m.RCode = dnsmessage.RCodeNameError
	case q.Type == dnsmessage.TypeA:
		m.Answers = []dnsmessage.Resource{{Header: dnsmessage.ResourceHeader{Name: q.Name, Class: q.Class}, Body: &dnsmessage.AResource{A: [4]byte{192, 0, 2, 1}}}}
	}
	packet, _ := m.Pack()
	return packet
}

func TestDNS(t *testing.T) {
	stream := listen(t, func(c net.Conn) {
		var size uint16
		_ = binary.Read(c, binary.BigEndian, &size)
		query := make([]byte, size)
		_, _ = io.ReadFull(c, query)
		answer := zone(query, false)
		_, _ = c.Write(append(binary.BigEndian.AppendUint16(nil, uint16(len(answer))), answer...))
	})
	udp, err := net.ListenPacket("udp", stream.Addr().String())
	if err != nil {
		t.Skip("the UDP port with the number of the TCP port is taken:", err)
	}
	defer udp.Close()
	go func() {
		query := make([]byte, 512)
		for n, from, err := udp.ReadFrom(query); err == nil; n, from, err = udp.ReadFrom(query) {
			_, _ = udp.WriteTo([]byte("noise"), from)
			_, _ = udp.WriteTo(zone(query[:n], true), from)
		}
	}()
	for text, want := range map[string]string{
		"name=web.test":                  "ok: 192.0.2.1",
		"name=big.test expect=192.0.2.1": "ok: 192.0.2.1",
		"name=web.test expect=192.0.2.2": "failed: 192.0.2.1 instead of 192.0.2.2",
		"name=web.test type=mx":          "failed: no record of type MX",
		"name=gone.test":                 "failed: NXDOMAIN",
	} {
		expect(t, udp.LocalAddr(), "dns "+text, want)
	}
}

func TestExec(t *testing.T) {
	for text, want := range map[string]string{
		`port=5 command="sh -c 'echo $CHECK_ADDRESS:$CHECK_PORT'"`: "ok: 127.0.0.1:5",
		`command="sh -c 'echo no route >&2; exit 2'"`:              "failed: exit status 2: no route",
		`command="sh -c 'sleep 600 & echo left'"`:                  "ok: left",
		`command="sleep 600" timeout=50ms`:                         "failed: no answer within 50ms",
		`command="/bin/sh -c '/no/such/probe $CHECK_ADDRESS'"`:     "unable: exit status 127",
		`command="sh -c /dev/null"`:                                "unable: exit status 126",
		`command="env /no/such/probe"`:                             "failed: exit status 127",
		`command=/no/such/probe`:                                   "unable: no such file",
		`command=true user=no-such-user`:                           "unable: does not exist",
	} {
		expect(t, nil, "exec "+text, want)
	}
}

func TestCancelledCheckIsNoAnswer(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	l := listen(t, func(c net.Conn) { cancel(); _, _ = io.Copy(io.Discard, c) })
	if a := parseOne(t, "http timeout=1m address="+l.Addr().String()).Run(ctx, Target{}); !a.Unable {
		t.Errorf("got %+v", a)
	}
}

func TestWhatAMachineLacksForACheck(t *testing.T) {
	for text, want := range map[string]string{
		`tcp port=1`:        "<nil>",
		`exec command=true`: "<nil>",
		`exec command="sh -c '/bin/true; /no/such/probe'"`: "<nil>",
		`exec command="sh -c '/no/such/probe $X'"`:         "/no/such/probe: no such file",
		`exec command=no-such-probe`:                       "no-such-probe: executable file not found",
		`exec command=/dev/null`:                           "/dev/null: permission denied",
		`exec command=true user=no-such-user`:              "does not exist",
		`http tls=true ca-file=/no/such.pem`:               "ca-file: open /no/such.pem",
	} {
		if got := fmt.Sprint(parseOne(t, text).Lacks()); !strings.Contains(got, want) {
			t.Errorf("%s: got %q, want %q", text, got, want)
		}
	}
}
