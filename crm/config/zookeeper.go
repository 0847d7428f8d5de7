package config

import (
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/access/secretref"
	"github.com/holdfast-ha/holdfast/crm/internal/language/syntax"
	"github.com/holdfast-ha/holdfast/crm/internal/store/settings"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
)

// zooKeeper reads where ZooKeeper's protocol is served. c has the other addresses of the coordination block.
func (d *decoder) zooKeeper(b *block, c *settings.Coordination) *settings.ZooKeeper {
	z := &settings.ZooKeeper{Port: b.integer("port", 0, 1, 65535), TLSPort: b.integer("tls-port", 0, 1, 65535)}
	if text := b.text("local"); text != "" {
		switch a, err := netip.ParseAddrPort(text); {
		case err != nil || a.Port() == 0 || !a.Addr().IsLoopback():
			d.errorf(b.rangeOf("local"), syntax.WrongValue, "Wrong address", "%q is not a loopback address with a port; write for example \"127.0.0.1:2181\", or set 'port' to accept clients on other machines", text)
		case slices.ContainsFunc(slices.Concat(c.Listen, c.DNS), func(other string) bool { return overlap(a, netip.MustParseAddrPort(other)) }):
			d.errorf(b.rangeOf("local"), syntax.WrongValue, "Wrong address", "%q is already used by the 'listen' or 'dns' setting; choose another port", text)
		default:
			z.Local = a.String()
		}
	} else if z.Port == 0 && z.TLSPort == 0 {
		d.errorf(b.head(), syntax.WrongValue, "No address", "specify where ZooKeeper clients connect: local = \"127.0.0.1:2181\", port or tls-port")
	}
	if z.Port != 0 && z.Port == z.TLSPort {
		d.errorf(b.rangeOf("tls-port"), syntax.WrongValue, "Wrong port", "port and tls-port must differ")
	}
	if text, longest := b.duration("max-session-timeout", false); longest >= settings.MinSessionTimeout*time.Millisecond && longest <= settings.LongestSessionTimeout*time.Millisecond {
		z.MaxSessionTimeout = int32(longest.Milliseconds())
	} else if text != "" {
		d.errorf(b.rangeOf("max-session-timeout"), syntax.WrongValue, "Wrong duration", "max-session-timeout must be between \"4s\" and \"1h\"")
	}
	z.FourLetterWords, z.SASL, z.TLS = d.fourLetterWords(b), d.zooKeeperSASL(b), d.zooKeeperTLS(b)
	b.done()
	return z
}

// zooKeeperTLS returns nil if all settings have their defaults.
func (d *decoder) zooKeeperTLS(b *block) *settings.ZooKeeperAccess {
	t := &settings.ZooKeeperAccess{TLSFiles: d.tlsFiles(b), Clients: b.texts("clients"), Anonymous: b.isTrue("allow-anonymous")}
	d.needsTLSPort(b, "clients")
	d.needsTLSPort(b, "allow-anonymous")
	switch {
	case b.attr("clients") == nil:
	case len(t.Clients) == 0 || slices.Contains(t.Clients, ""):
		d.errorf(b.rangeOf("clients"), syntax.WrongValue, "No clients", "clients must list the names of certificates; to refuse all clients, remove tls-port")
	case t.Anonymous:
		d.errorf(b.rangeOf("clients"), syntax.WrongValue, "Ineffective list", "with allow-anonymous, a client that is not listed could connect without its certificate")
	}
	if t.TLSFiles == (settings.TLSFiles{}) && len(t.Clients) == 0 && !t.Anonymous {
		return nil
	}
	return t
}

// fourLetterWords also accepts the commands that are always enabled, so that a list can be copied from zoo.cfg.
func (d *decoder) fourLetterWords(b *block) string {
	words := b.texts("four-letter-words")
	for _, w := range words {
		if w != "*" && !slices.Contains(settings.PublicWords, w) && !slices.Contains(settings.RestrictedWords, w) {
			d.errorf(b.rangeOf("four-letter-words"), syntax.WrongValue, "Wrong command", "%q is not a supported four-letter command; write \"*\" or any of %s", w, strings.Join(settings.RestrictedWords, ", "))
		}
	}
	return strings.Join(words, " ")
}

// zooKeeperSASL returns nil if there are no users.
func (d *decoder) zooKeeperSASL(b *block) *settings.SASL {
	sasl := &settings.SASL{Users: map[string]string{}, Required: b.isTrue("require-sasl")}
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

func (w *writer) zooKeeperAccess(c *settings.Coordination) {
	if clients := c.ZooKeeperTLS().Clients; len(clients) > 0 {
		w.raw("clients", textList(clients))
	}
	if words := strings.Fields(c.ZooKeeper.FourLetterWords); len(words) > 0 {
		w.raw("four-letter-words", textList(words))
	}
	users := c.SASL().Users
	for _, name := range mapkeys.Sorted(users) {
		_, secret, _ := secretref.Parse(users[name])
		w.open("user", name)
		w.raw("password", "secret("+quoted(secret)+")")
		w.close()
	}
}

func listZooKeeperAccess(c *settings.Coordination, put func(name, value string)) {
	put("zookeeper.clients", strings.Join(c.ZooKeeperTLS().Clients, ", "))
	put("zookeeper.four-letter-words", strings.ReplaceAll(c.ZooKeeper.FourLetterWords, " ", ", "))
	users := c.SASL().Users
	for _, name := range mapkeys.Sorted(users) {
		put("zookeeper.user."+name, users[name])
	}
}

// zooKeeperTexts passes the arguments that are set to put, texts with quotes around them.
func zooKeeperTexts(z *settings.ZooKeeper, quote func(string) string, put func(name, value string)) {
	if z.Local != "" {
		put("local", quote(z.Local))
	}
	if z.Port != 0 {
		put("port", strconv.Itoa(z.Port))
	}
	if z.TLSPort != 0 {
		put("tls-port", strconv.Itoa(z.TLSPort))
	}
	if z.TLS != nil {
		if tlsFileTexts(z.TLS.TLSFiles, quote, put); z.TLS.Anonymous {
			put("allow-anonymous", "true")
		}
	}
	if z.SASL != nil && z.SASL.Required {
		put("require-sasl", "true")
	}
	if ms := int(z.MaxSessionTimeout); ms%1000 != 0 {
		put("max-session-timeout", quote(strconv.Itoa(ms)+"ms"))
	} else if ms != 0 {
		put("max-session-timeout", quote(strconv.Itoa(ms/1000)+"s"))
	}
}
