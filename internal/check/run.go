package check

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"strconv"
	"syscall"
	"time"

	"github.com/holdfast-ha/holdfast/internal/echo"
	"github.com/holdfast-ha/holdfast/internal/plain"
)

// maxText bounds an answer's text in bytes.
const maxText = 300

// unable is an error of the asking side, which says nothing about the service.
type unable struct{ error }

var errNoPort = unable{errors.New("no port is specified for the check")}

// programs holds one value for each exec check that runs in this process.
var programs = make(chan struct{}, MaxPrograms)

// Run asks once. If ctx ends first, the answer is Unable.
func (c Check) Run(ctx context.Context, t Target) Answer {
	t = c.Resolve(t)
	a := Answer{Asked: plain.Line(c.question(t), maxText)}
	if c.Kind == Exec { // the wait for a turn does not count against the timeout
		select {
		case programs <- struct{}{}:
			defer func() { <-programs }()
		case <-ctx.Done():
		}
	}
	began := time.Now()
	limited, cancel := context.WithTimeout(ctx, c.Timeout)
	defer cancel()
	text, err := c.ask(limited, t)
	a.Took = time.Since(began)
	switch {
	case err == nil:
		a.OK = true
	case ctx.Err() != nil:
		a.Unable, text = true, "cancelled"
	case ownFault(err):
		a.Unable, text = true, cause(err)
	case a.Took >= c.Timeout, errors.Is(err, echo.ErrSilent):
		a.Silent, text = true, "no answer within "+c.Timeout.String()
	default:
		a.Silent, text = errors.Is(err, syscall.EHOSTUNREACH) || errors.Is(err, syscall.ENETUNREACH), cause(err)
	}
	a.Text = plain.Line(text, maxText)
	return a
}

// Resolve returns the host and port to ask.
func (c Check) Resolve(t Target) Target {
	standard := map[Kind]int{HTTP: 80, DNS: 53, SMTP: 25, MySQL: 3306, Postgres: 5432}[c.Kind]
	if c.Kind == HTTP && c.tls {
		standard = 443
	}
	return Target{Host: cmp.Or(c.Host, t.Host, "127.0.0.1"), Port: cmp.Or(c.Port, t.Port, standard)}
}

func (t Target) address() string { return net.JoinHostPort(t.Host, strconv.Itoa(t.Port)) }

// question says what is asked. Of a command it names the program only, since arguments may hold
// a password.
func (c Check) question(t Target) string {
	switch c.Kind {
	case HTTP:
		return c.url(t)
	case DNS:
		return fmt.Sprintf("dns %s %s at %s", c.record, c.name, t.address())
	case Exec:
		return "exec " + c.argv[0]
	case Ping:
		return "ping " + t.Host
	}
	return string(c.Kind) + " " + t.address()
}

func (c Check) ask(ctx context.Context, t Target) (string, error) {
	switch c.Kind {
	case HTTP:
		return c.askHTTP(ctx, t)
	case DNS:
		return c.askDNS(ctx, t)
	case UDP:
		return c.askUDP(ctx, t)
	case SMTP:
		return c.askSMTP(ctx, t)
	case MySQL:
		return c.askMySQL(ctx, t)
	case Postgres:
		return c.askPostgres(ctx, t)
	case Ping:
		return askPing(ctx, t)
	case Exec:
		return c.askProgram(ctx, t)
	}
	return askTCP(ctx, t)
}

// detached returns what ask returns, or leaves it to itself when ctx ends.
func detached(ctx context.Context, ask func() (string, error)) (string, error) {
	type result struct {
		text string
		err  error
	}
	done := make(chan result, 1)
	go func() {
		text, err := ask()
		done <- result{text, err}
	}()
	select {
	case r := <-done:
		return r.text, r.err
	case <-ctx.Done():
		return "", ctx.Err()
	}
}

// converse runs talk on a new connection, which is closed when ctx ends.
func converse(ctx context.Context, network string, t Target, talk func(net.Conn) (string, error)) (string, error) {
	if t.Port == 0 {
		return "", errNoPort
	}
	conn, err := (&net.Dialer{KeepAlive: -1}).DialContext(ctx, network, t.address())
	if err != nil {
		return "", err
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	return talk(conn)
}

// ownFault reports whether the asking side lacked something: a program, a file descriptor, or
// the address of a name. A name server's outage must not restart the service that is checked.
func ownFault(err error) bool {
	var lookup *net.DNSError
	return errors.As(err, &unable{}) || errors.As(err, &lookup) || errors.Is(err, syscall.EMFILE) || errors.Is(err, syscall.ENFILE)
}

// cause is an error without the operation and addresses that the question names already.
func cause(err error) string {
	var errno syscall.Errno
	switch {
	case errors.As(err, &errno):
		return errno.Error()
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF):
		return "the connection was closed without a complete answer"
	}
	return err.Error()
}
