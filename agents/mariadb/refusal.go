package mariadb

import (
	"errors"

	"github.com/go-sql-driver/mysql"

	"github.com/holdfast-ha/holdfast/internal/plain"
)

// inWords is why a connection failed, and what to do where a server refuses it; "" without an error.
func inWords(err error) string {
	if err == nil {
		return ""
	}
	text := plain.LastLines(err.Error(), 1)
	if e, ok := errors.AsType[*mysql.MySQLError](err); ok && remedy(e.Number) != "" {
		text += ": " + remedy(e.Number)
	}
	return text
}

// refused reports whether a server has refused a login.
func refused(err error) bool {
	var e *mysql.MySQLError
	return errors.As(err, &e) && remedy(e.Number) != ""
}

// remedy says what to do about a refused login; "" for other errors.
func remedy(number uint16) string {
	switch number {
	case 1045, 1698: // ER_ACCESS_DENIED_ERROR, ER_ACCESS_DENIED_NO_PASSWORD_ERROR
		return "the account's password does not match the parameter replication-password"
	case 1820, 1862: // ER_MUST_CHANGE_PASSWORD, …_LOGIN
		return "the account's password has expired, and has to be set again on the primary (ALTER USER … IDENTIFIED BY …)"
	case 4151: // ER_ACCOUNT_HAS_BEEN_LOCKED
		return "unlock the account on the primary with ALTER USER … ACCOUNT UNLOCK"
	case 1130: // ER_HOST_NOT_PRIVILEGED
		return "there is no such account for this node's address"
	case 3159: // ER_SECURE_TRANSPORT_REQUIRED
		return "that server needs a certificate that the other nodes accept (ssl_cert, ssl_key), or require_secure_transport = OFF"
	}
	return ""
}

// objects says whether a server has answered with any error that lasts, such as a missing privilege or a blocked host.
func objects(err error) bool {
	_, answered := errors.AsType[*mysql.MySQLError](err)
	return answered && !crowded(err) || rootRefused(err)
}
