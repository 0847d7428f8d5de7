package check

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgproto3"
)

func (c Check) askPostgres(ctx context.Context, t Target) (string, error) {
	secure, err := c.tlsConfig(t)
	if err != nil {
		return "", unable{err}
	}
	if c.user != "" {
		return c.queryPostgres(ctx, t, secure)
	}
	return converse(ctx, "tcp", t, func(conn net.Conn) (string, error) {
		if secure != nil {
			if conn, err = startTLS(conn, secure); err != nil {
				return "", err
			}
			defer conn.Close()
		}
		return "the server accepts logins", c.greetPostgres(conn)
	})
}

// greetPostgres asks for a session, as pg_isready does. A server that starts, stops or is full says so before it
// asks for a password. It does not log a client that leaves at that question.
func (c Check) greetPostgres(conn net.Conn) error {
	server := pgproto3.NewFrontend(io.LimitReader(conn, MaxBody), conn)
	server.SetMaxBodyLen(MaxBody)
	server.Send(&pgproto3.StartupMessage{
		ProtocolVersion: pgproto3.ProtocolVersion30,
		Parameters:      map[string]string{"user": nobody, "database": cmp.Or(c.database, "postgres")},
	})
	if err := server.Flush(); err != nil {
		return err
	}
	for {
		message, err := server.Receive()
		switch m := message.(type) {
		case nil:
			return err
		case *pgproto3.ErrorResponse:
			// The classes 53 and 57 are for resources and operators. A server that cannot fork sends no code.
			if m.Code == "" || strings.HasPrefix(m.Code, "53") || strings.HasPrefix(m.Code, "57") {
				return errors.New(m.Message)
			}
			return nil
		case *pgproto3.ReadyForQuery:
			server.Send(&pgproto3.Terminate{})
			return server.Flush()
		case *pgproto3.AuthenticationOk: // pg_hba.conf trusts the node
		case pgproto3.AuthenticationResponseMessage:
			return nil
		}
	}
}

func startTLS(conn net.Conn, cfg *tls.Config) (net.Conn, error) {
	request, _ := (&pgproto3.SSLRequest{}).Encode(nil) // a constant
	if _, err := conn.Write(request); err != nil {
		return nil, err
	}
	answer := make([]byte, 1)
	if _, err := io.ReadFull(conn, answer); err != nil {
		return nil, err
	} else if answer[0] != 'S' {
		return nil, errNoTLS
	}
	secure := tls.Client(conn, cfg)
	return secure, certificateHint(secure.Handshake())
}

func (c Check) queryPostgres(ctx context.Context, t Target, secure *tls.Config) (string, error) {
	cfg, err := pgconn.ParseConfig("host=localhost user=" + nobody + " sslmode=disable passfile=/dev/null")
	if err != nil {
		return "", unable{err}
	}
	cfg.Host, cfg.Port, cfg.User, cfg.Database, cfg.TLSConfig = t.Host, uint16(t.Port), c.user, cmp.Or(c.database, "postgres"), secure
	cfg.RuntimeParams = map[string]string{"application_name": nobody}
	if cfg.Password, err = c.password(); err != nil {
		return "", err
	}
	conn, err := pgconn.ConnectConfig(ctx, cfg)
	if said := new(*pgconn.PgError); errors.As(err, said) {
		if code := (*said).Code; strings.HasPrefix(code, "28") || code == "42501" { // the login, or the right to connect
			return "", unable{*said}
		}
		return "", *said
	} else if err != nil {
		return "", certificateHint(cmp.Or(errors.Unwrap(err), err))
	}
	defer conn.Close(ctx)
	result, value := conn.Exec(ctx, c.query), ""
	if result.NextResult() && result.ResultReader().NextRow() && len(result.ResultReader().Values()) > 0 {
		value = string(result.ResultReader().Values()[0])
	}
	if err := result.Close(); err != nil {
		return "", err
	}
	return c.judgeValue(value)
}
