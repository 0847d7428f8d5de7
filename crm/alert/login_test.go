package alert

import (
	"encoding/base64"
	"net"
	"net/textproto"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/config"
)

// relay is a mail server that takes only the logins on its list. It returns the mechanism, and what it has decoded.
func relay(l net.Listener, offered string) (heard []string) {
	conn, err := l.Accept()
	if err != nil {
		return nil
	}
	defer conn.Close()
	c := textproto.NewConn(conn)
	ask := func(text string) string {
		_ = c.PrintfLine("%s", text) // the read fails too
		line, _ := c.ReadLine()
		return line
	}
	note := func(word string) {
		text, _ := base64.StdEncoding.DecodeString(word)
		heard = append(heard, string(text))
	}
	ask("220 ready")
	words := strings.Fields(ask("250-relay\r\n250 AUTH " + offered))
	if len(words) < 2 || words[0] != "AUTH" {
		return nil
	}
	switch heard = words[1:2:2]; words[1] {
	case "PLAIN":
		note(words[2])
	case "LOGIN":
		note(ask("334 VXNlcm5hbWU6"))
		note(ask("334 UGFzc3dvcmQ6"))
	}
	return heard
}

func TestTheLoginIsPickedFromTheServersList(t *testing.T) {
	for offered, want := range map[string]string{
		"LOGIN XOAUTH2": "LOGIN ops secret", "GSSAPI NTLM login": "LOGIN ops secret", "LOGIN PLAIN": "PLAIN \x00ops\x00secret",
		"CRAM-MD5": "CRAM-MD5", "CRAM-MD5 SCRAM-SHA-256": "SCRAM-SHA-256", "GSSAPI PLAIN-CLIENTTOKEN": "",
	} {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		heard := make(chan []string, 1)
		go func() { heard <- relay(l, offered) }()
		c := Call{Alert: config.Alert{SMTP: l.Addr().String()}, Params: map[string]string{"username": "ops", "password": "secret"}}
		err = Sender{}.mail(t.Context(), c, Event{})
		if got := strings.Join(<-heard, " "); got != want || err == nil {
			t.Errorf("with %s the server has heard %q, want %q; it hung up, and the sender says: %v", offered, got, want, err)
		}
		l.Close()
	}
	if _, err := mechanism("CRAM-MD5 LOGIN", "ops", "secret", "mail.example.com", false); err == nil {
		t.Error("a login without TLS")
	}
}
