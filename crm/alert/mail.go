package alert

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/smtp"
	"os"
	"slices"
	"strings"
)

// mail hands a message to the configured server, with TLS and a login where the
// server offers them and the alert has the parameters username and password.
func (s Sender) mail(ctx context.Context, c Call, e Event) (err error) {
	host, port, err := net.SplitHostPort(c.Alert.SMTP)
	if err != nil {
		return fmt.Errorf("smtp = %q: write HOST:PORT", c.Alert.SMTP)
	}
	conn, err := (&net.Dialer{}).DialContext(ctx, "tcp", c.Alert.SMTP)
	if err != nil {
		return err
	}
	defer conn.Close()
	local := conn.LocalAddr()
	if end, ok := ctx.Deadline(); ok {
		if err := conn.SetDeadline(end); err != nil {
			return err
		}
	}
	if port == "465" { // TLS from the first byte on (RFC 8314)
		conn = tls.Client(conn, encryption(host, c.Params))
	}
	client, err := smtp.NewClient(conn, host)
	if err != nil {
		return err
	}
	if err := client.Hello(greeting(local)); err != nil {
		return err
	}
	if err := s.login(client, host, c.Params); err != nil {
		return err
	}
	m := s.message(c, e)
	if err := errors.Join(client.Mail(m.from.Address), client.Rcpt(m.to.Address)); err != nil {
		return err
	}
	w, err := client.Data()
	if err != nil {
		return err
	}
	if _, err := w.Write(m.bytes()); err != nil {
		return err
	}
	if err := w.Close(); err != nil {
		return err
	}
	_ = client.Quit() // the message is the server's: sending it again would be a second one
	return nil
}

func (s Sender) login(client *smtp.Client, host string, params map[string]string) error {
	if ok, _ := client.Extension("STARTTLS"); ok {
		if err := client.StartTLS(encryption(host, params)); err != nil {
			return err
		}
	}
	if params["username"] == "" {
		return nil
	}
	return client.Auth(smtp.PlainAuth("", params["username"], params["password"], host))
}

// encryption returns the TLS configuration for a mail server. The certificate is verified
// if there is a login or tls = "verify". Without a password, unverified TLS is no worse
// than the plain text sent to a server without TLS (RFC 7435), and internal relays often
// have self-signed certificates.
func encryption(host string, params map[string]string) *tls.Config {
	return &tls.Config{ServerName: host, MinVersion: tls.VersionTLS12, InsecureSkipVerify: params["username"] == "" && params["tls"] != "verify"}
}

// greeting is this machine's full name, or where it has none its address in brackets (RFC 5321,
// 4.1.1.1): strict relays take nothing else.
func greeting(local net.Addr) string {
	if name := fullName(); name != "" {
		return name
	}
	host, _, err := net.SplitHostPort(local.String())
	if err != nil {
		return "localhost"
	}
	if strings.Contains(host, ":") {
		host, _, _ = strings.Cut(host, "%")
		return "[IPv6:" + host + "]"
	}
	return "[" + host + "]"
}

// fullName is this machine's name with its domain, or "" where neither the name itself nor
// /etc/hosts has one. No name server is asked: it may be what is broken.
func fullName() string {
	name, err := os.Hostname()
	if err != nil || strings.Contains(name, ".") {
		return name
	}
	hosts, _ := os.ReadFile("/etc/hosts")
	for line := range strings.Lines(string(hosts)) {
		line, _, _ = strings.Cut(line, "#")
		if words := strings.Fields(line); len(words) > 2 && strings.Contains(words[1], ".") && slices.Contains(words[2:], name) {
			return words[1]
		}
	}
	return ""
}
