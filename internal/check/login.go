package check

import (
	"cmp"
	"errors"
	"fmt"
	"strings"
)

// What the checks of databases share.
//
// Invariant: a login that is refused is no failure of the server. A rotated password must not restart a database,
// nor take all servers out at once.

// nobody is the user that a check without a login names. It need not exist.
const nobody = "holdfast_check"

// secretPrefix begins a reference to a secret, as in the parameters of a resource.
const secretPrefix = "secret:"

// Secrets reads one of this node's secrets.
type Secrets func(name string) (string, error)

// WithSecrets returns the check with the source of its password. It is read at each run, so a new one counts at once.
func (c Check) WithSecrets(s Secrets) Check {
	c.secrets = s
	return c
}

// Secret is the name of the secret that the check needs, or "".
func (c Check) Secret() string { return c.secret }

func (r *reader) login(c *Check) {
	c.user, c.database, c.query, c.expect = r.args["user"], r.args["database"], r.args["query"], r.args["expect"]
	if text := r.args["password"]; text != "" {
		name, isRef := strings.CutPrefix(text, secretPrefix)
		if c.secret = name; !isRef || name == "" || strings.ContainsAny(name, "/= ") {
			r.wrong("password", `the password must be a secret, or it would appear in plan output: write secret("NAME") (in the "ask" parameter, write secret:NAME)`)
		}
	}
	for _, name := range []string{"password", "query"} {
		if r.args[name] != "" && c.user == "" {
			r.wrong(name, "%s needs a user, because the check logs in only when user is set", name)
		}
	}
	if c.expect != "" && c.query == "" {
		r.wrong("expect", "the expect argument needs a query, whose first result value is compared with the expected text")
	}
	c.query = cmp.Or(c.query, "SELECT 1")
	r.secure(c)
}

func (c Check) password() (string, error) {
	if c.secret == "" {
		return "", nil
	}
	if c.secrets == nil {
		return "", unable{errors.New("no secrets are available on this node")}
	}
	text, err := c.secrets(c.secret)
	if err != nil {
		return "", unable{err}
	}
	return text, nil
}

// judgeValue judges the first value that the query has returned. It is "" if there is none.
func (c Check) judgeValue(value string) (string, error) {
	switch c.expect {
	case "":
		return "logged in", nil
	case value:
		return fmt.Sprintf("the query returned %.80q", value), nil
	}
	return "", fmt.Errorf("the query returned %.80q, not %q", value, c.expect)
}

var errNoTLS = errors.New("the server does not support TLS on this port")
