package config

import (
	"net/netip"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/access/secretref"
	"github.com/holdfast-ha/holdfast/crm/internal/language/syntax"
	"github.com/holdfast-ha/holdfast/crm/internal/store/settings"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
)

// zooKeeperArguments takes tls and sasl separately, because z.TLS and z.SASL are nil unless they have a setting.
// c has the other addresses of the coordination block.
func zooKeeperArguments(z *settings.ZooKeeper, tls *settings.ZooKeeperAccess, sasl *settings.SASL, c *settings.Coordination) table {
	local := func(b *block, name string) string { return b.zooKeeperLocal(name, slices.Concat(c.Listen, c.DNS)) }
	return table{
		arg("local", &z.Local, asText.readBy(local)),
		arg("port", &z.Port, asPort),
		arg("tls-port", &z.TLSPort, asPort),
		arg("cert-file", &tls.CertFile, asTLSFile),
		arg("key-file", &tls.KeyFile, asTLSFile),
		arg("client-ca-file", &tls.ClientCAFile, asTLSFile),
		arg("allow-anonymous", &tls.Anonymous, asTrue),
		arg("require-sasl", &sasl.Required, asTrue),
		arg("max-session-timeout", &z.MaxSessionTimeout, scalarType((*block).sessionTimeout, millisecondsText, quoted)),
		arg("clients", &tls.Clients, asList),
		arg("four-letter-words", &z.FourLetterWords, asFourLetterWords),
	}
}

// asFourLetterWords is a list that is stored as one text, with spaces between the words.
var asFourLetterWords = argumentType[string]{
	read:  (*block).fourLetterWords,
	write: func(w *writer, name, words string) { w.list(name, strings.Fields(words)) },
	list:  func(o *object, name, words string) { o.list(name, strings.Fields(words)) },
}

// zooKeeper reads where ZooKeeper's protocol is served. c has the other addresses of the coordination block.
func (d *decoder) zooKeeper(b *block, c *settings.Coordination) *settings.ZooKeeper {
	z, tls, sasl := &settings.ZooKeeper{}, &settings.ZooKeeperAccess{}, &settings.SASL{}
	zooKeeperArguments(z, tls, sasl, c).read(b)
	if b.text("local") == "" && z.Port == 0 && z.TLSPort == 0 {
		d.errorf(b.head(), syntax.WrongValue, "No address", "specify where ZooKeeper clients connect: local = \"127.0.0.1:2181\", port or tls-port")
	}
	if z.Port != 0 && z.Port == z.TLSPort {
		d.errorf(b.rangeOf("tls-port"), syntax.WrongValue, "Wrong port", "port and tls-port must differ")
	}
	z.SASL, z.TLS = d.zooKeeperSASL(b, sasl), d.zooKeeperTLS(b, tls)
	b.done()
	return z
}

// zooKeeperLocal reads a loopback address that overlaps none of the taken addresses.
func (b *block) zooKeeperLocal(name string, taken []string) string {
	text := b.text(name)
	switch a, err := netip.ParseAddrPort(text); {
	case text == "":
	case err != nil || a.Port() == 0 || !a.Addr().IsLoopback():
		b.d.errorf(b.rangeOf(name), syntax.WrongValue, "Wrong address", "%q is not a loopback address with a port; write for example \"127.0.0.1:2181\", or set 'port' to accept clients on other machines", text)
	case slices.ContainsFunc(taken, func(other string) bool { return overlap(a, netip.MustParseAddrPort(other)) }):
		b.d.errorf(b.rangeOf(name), syntax.WrongValue, "Wrong address", "%q is already used by the 'listen' or 'dns' setting; choose another port", text)
	default:
		return a.String()
	}
	return ""
}

// sessionTimeout returns milliseconds.
func (b *block) sessionTimeout(name string) int32 {
	text, timeout := b.duration(name, false)
	if timeout >= settings.MinSessionTimeout*time.Millisecond && timeout <= settings.LongestSessionTimeout*time.Millisecond {
		return int32(timeout.Milliseconds())
	}
	if text != "" {
		b.d.errorf(b.rangeOf(name), syntax.WrongValue, "Wrong duration", "max-session-timeout must be between \"4s\" and \"1h\"")
	}
	return 0
}

func millisecondsText(ms int32) string { return durationText(time.Duration(ms) * time.Millisecond) }

// zooKeeperTLS checks t and returns it, or nil if all settings have their defaults.
func (d *decoder) zooKeeperTLS(b *block, t *settings.ZooKeeperAccess) *settings.ZooKeeperAccess {
	d.checkKeyPair(b)
	d.needsTLSPort(b, "clients")
	d.needsTLSPort(b, "allow-anonymous")
	switch {
	case b.attr("clients") == nil:
	case len(t.Clients) == 0 || slices.Contains(t.Clients, ""):
		d.errorf(b.rangeOf("clients"), syntax.WrongValue, "No clients", "clients must list the names of certificates; to refuse all clients, remove tls-port")
	case t.Anonymous:
		d.errorf(b.rangeOf("clients"), syntax.WrongValue, "Ineffective list", "with allow-anonymous, a client that is not listed could connect without its certificate")
	}
	if reflect.ValueOf(*t).IsZero() {
		return nil
	}
	return t
}

// fourLetterWords also accepts the commands that are always enabled, so that a list can be copied from zoo.cfg.
func (b *block) fourLetterWords(name string) string {
	words := b.texts(name)
	for _, w := range words {
		if w != "*" && !slices.Contains(settings.PublicWords, w) && !slices.Contains(settings.RestrictedWords, w) {
			b.d.errorf(b.rangeOf(name), syntax.WrongValue, "Wrong command", "%q is not a supported four-letter command; write \"*\" or any of %s", w, strings.Join(settings.RestrictedWords, ", "))
		}
	}
	return strings.Join(words, " ")
}

// zooKeeperSASL adds the users to sasl and returns it, or nil if there are no users.
func (d *decoder) zooKeeperSASL(b *block, sasl *settings.SASL) *settings.SASL {
	sasl.Users = map[string]string{}
	for _, user := range b.blocks("user") {
		if !user.labels("NAME") {
			continue
		}
		name := user.label(0)
		if _, repeated := sasl.Users[name]; repeated {
			d.errorf(user.LabelRanges[0], syntax.DuplicateName, "Duplicate user", "the user %q is declared twice", name)
		} else if name == "" || len(name) > 256 || strings.ContainsFunc(name, func(r rune) bool { return r <= ' ' || r > '~' }) {
			d.errorf(user.LabelRanges[0], syntax.WrongName, "Wrong name", "a user name must have 1 to 256 printable ASCII characters without spaces")
		}
		sasl.Users[name] = d.saslPassword(user)
		user.done()
	}
	if len(sasl.Users) > 0 {
		return sasl
	}
	if sasl.Required {
		d.errorf(b.rangeOf("require-sasl"), syntax.WrongValue, "No users", "require-sasl would refuse every client; add a user block")
	}
	return nil
}

// saslPassword accepts only a reference to a secret, because the configuration is stored in the log.
func (d *decoder) saslPassword(user *block) string {
	if at := user.attr("password"); at != nil {
		if s, ok := d.scalar(at.Expr, user.ctx); !ok || s.ref {
			return s.param()
		}
	}
	d.errorf(user.head(), syntax.WrongValue, "No secret", "write password = secret(\"NAME\"), and store the password with 'crm secret set NAME'")
	return ""
}

func (w *writer) zooKeeper(c *settings.Coordination) {
	tls, sasl := c.ZooKeeperTLS(), c.SASL()
	w.open("zookeeper")
	zooKeeperArguments(c.ZooKeeper, &tls, &sasl, c).write(w)
	for _, name := range mapkeys.Sorted(sasl.Users) {
		_, secret, _ := secretref.Parse(sasl.Users[name])
		w.open("user", name)
		w.raw("password", secretText(secret))
		w.close()
	}
	w.close()
}

func (o *object) zooKeeper(c *settings.Coordination) {
	tls, sasl := c.ZooKeeperTLS(), c.SASL()
	zooKeeperArguments(c.ZooKeeper, &tls, &sasl, c).list(o, "zookeeper.")
	for _, name := range mapkeys.Sorted(sasl.Users) {
		o.arg("zookeeper.user."+name, sasl.Users[name])
	}
}
