package check

import (
	"net"
	"strings"
	"testing"
)

func TestUDP(t *testing.T) {
	echo, err := net.ListenPacket("udp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	go func() { // it ignores empty datagrams
		data := make([]byte, 100)
		for n, from, err := echo.ReadFrom(data); err == nil; n, from, err = echo.ReadFrom(data) {
			if n > 0 {
				_, _ = echo.WriteTo(data[:n], from)
			}
		}
	}()
	at := echo.LocalAddr()
	expect(t, at, "udp send=ping expect=in", "ok: 4 bytes")
	expect(t, at, "udp send=ping expect=pong", `failed: does not contain "pong": "ping"`)
	expect(t, at, `udp hex=true send="1B ff00" expect=FF`, "ok: 3 bytes")
	expect(t, at, "udp timeout=500ms", "failed: no answer")
	expect(t, at, "udp timeout=500ms one-way=true", "ok: no error was returned")
	echo.Close()
	expect(t, at, "udp one-way=true", "failed: refused")
}

func TestWrongUDPChecks(t *testing.T) {
	for text, want := range map[string]string{
		"udp hex=true send=1bf":                 "pairs of hexadecimal digits",
		"udp one-way=true expect=x":             "no effect",
		"udp send=" + strings.Repeat("x", 1233): "the limit is 1232",
	} {
		if _, err := Parse(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%.40s: %v", text, err)
		}
	}
}
