package alert

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"fmt"
	"mime"
	"mime/quotedprintable"
	"net/mail"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/internal/plain"
)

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
	return &message{
		from: address(from), to: address(c.Recipient), date: e.At,
		subject: plain.Line(fmt.Sprintf("[%s] %s", s.Cluster, e.Text), 200),
		id:      fmt.Sprintf("<%x@%s.holdfast>", id[:16], s.Cluster),
		text: fmt.Sprintf("%s\n\nTold by node %s of cluster %s. What happened around it: crm history\n",
			plain.OneLine(e.String()), s.Node, s.Cluster),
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
