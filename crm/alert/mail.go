package alert

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"crypto/tls"
	"errors"
	"fmt"
	"mime"
	"mime/quotedprintable"
	"net"
	"net/mail"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/wneessen/go-mail/smtp"

	"github.com/holdfast-ha/holdfast/internal/plain"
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
	if err := errors.Join(client.Mail("<"+m.from.Address+">"), client.Rcpt("<"+m.to.Address+">")); err != nil {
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
	_, offered := client.Extension("AUTH")
	_, encrypted := client.TLSConnectionState()
	auth, err := mechanism(offered, params["username"], params["password"], host, encrypted)
	if err != nil {
		return err
	}
	return client.Auth(auth)
}

// mechanism picks a way to log in from the server's list (RFC 4954, 3). Exchange has LOGIN, and no PLAIN.
// None is used without TLS, except on this machine: a password can be guessed from a digest too.
func mechanism(offered, user, password, host string, encrypted bool) (smtp.Auth, error) {
	if !encrypted && !slices.Contains([]string{"localhost", "127.0.0.1", "::1"}, host) {
		return nil, fmt.Errorf("%s does not support TLS; refusing to send the password over an unencrypted connection", host)
	}
	has := func(name string) bool { return slices.Contains(strings.Fields(strings.ToUpper(offered)), name) }
	switch {
	case has("PLAIN") || offered == "": // some servers take a login that they do not announce
		return smtp.PlainAuth("", user, password, host, true), nil
	case has("LOGIN"):
		return smtp.LoginAuth(user, password, host, true), nil
	case has("SCRAM-SHA-256"):
		return smtp.ScramSHA256Auth(user, password), nil
	case has("CRAM-MD5"):
		return smtp.CRAMMD5Auth(user, password), nil
	}
	return nil, fmt.Errorf("%s offers only unsupported authentication methods (%s); PLAIN, LOGIN, SCRAM-SHA-256 or CRAM-MD5 is required", host, offered)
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

// message is a mail about one event, as RFC 5322 wants it.
type message struct {
	from, to mail.Address
	subject  string
	id       string
	date     time.Time
	text     string
}

func (s Sender) message(c Call, e Event) *message {
	from := c.Alert.From
	if from == "" {
		from = "holdfast@" + cmp.Or(fullName(), s.Node)
	}
	// A recipient that is told twice, because a leader died while it was sending, gets the
	// same message again: the id depends on nothing but the event and the recipient.
	id := sha256.Sum256(fmt.Appendf(nil, "%s\n%s\n%s\n%d\n%d\n%s", s.Cluster, c.Alert.Name, c.Recipient, e.Index, e.At.UnixNano(), e.Text))
	output := ""
	if e.Output != "" {
		output = fmt.Sprintf("Last lines of output (full output: crm job log %s %d):\n\n%s\n\n", e.Job, e.Run, strings.TrimRight(plain.Text(e.Output), "\n"))
	}
	return &message{
		from: address(from), to: address(c.Recipient), date: e.At,
		subject: plain.Line(fmt.Sprintf("[%s] %s", s.Cluster, e.Text), 200),
		id:      fmt.Sprintf("<%x@%s.holdfast>", id[:16], s.Cluster),
		text: fmt.Sprintf("%s\n\n%sSent by node %s of cluster %s. For related events, run: crm history\n",
			plain.OneLine(e.String()), output, s.Node, s.Cluster),
	}
}

// address reads "ops@example.com" and "Operators <ops@example.com>". What is
// neither, such as the bare name of a local mailbox, is for the server to judge.
func address(text string) mail.Address {
	if a, err := mail.ParseAddress(text); err == nil {
		return *a
	}
	return mail.Address{Address: text}
}

// header is an address in the head of a message.
func header(a mail.Address) string {
	if a.Name == "" {
		return plain.OneLine(a.Address)
	}
	return a.String()
}

// bytes is the message as it goes over the wire.
func (m *message) bytes() []byte {
	var b bytes.Buffer
	for _, h := range [][2]string{
		{"From", header(m.from)},
		{"To", header(m.to)},
		{"Subject", encoded(m.subject)},
		{"Date", m.date.Format(time.RFC1123Z)},
		{"Message-ID", m.id},
		{"Auto-Submitted", "auto-generated"}, // so that nobody's holiday answers (RFC 3834)
		{"MIME-Version", "1.0"},
		{"Content-Type", "text/plain; charset=utf-8"},
		{"Content-Transfer-Encoding", "quoted-printable"},
	} {
		fmt.Fprintf(&b, "%s: %s\r\n", h[0], h[1])
	}
	b.WriteString("\r\n")
	w := quotedprintable.NewWriter(&b)
	_, _ = w.Write([]byte(strings.ReplaceAll(m.text, "\n", "\r\n"))) // memory takes everything
	_ = w.Close()
	return b.Bytes()
}

// encoded is a text in a header: in words of RFC 2047 where it is not plain, or
// would be taken for such words, on lines of their own.
func encoded(text string) string {
	words := mime.QEncoding.Encode("utf-8", text)
	if words == text && strings.Contains(text, "=?") {
		words = mime.QEncoding.Encode("utf-8", text+"\u00a0")
	}
	return strings.ReplaceAll(words, "?= =?", "?=\r\n =?")
}
