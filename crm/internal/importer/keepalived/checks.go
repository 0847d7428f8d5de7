package keepalived

import (
	"cmp"
	"maps"
	"net/netip"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/internal/check"
)

// checkers are keepalived's, each with its kind of check and its default of retry.
var checkers = map[string]struct {
	kind  check.Kind
	retry int
}{
	"TCP_CHECK": {check.TCP, 1}, "HTTP_GET": {check.HTTP, 1}, "SSL_GET": {check.HTTP, 1}, "SMTP_CHECK": {check.SMTP, 1},
	"DNS_CHECK": {check.DNS, 3}, "MISC_CHECK": {check.Exec, 0}, "PING_CHECK": {check.Exec, 1},
}

// checker is one of a server's checkers.
type checker struct {
	*statement
	server  realServer
	service service
}

// inherited is the checker's setting, else the server's, else the virtual server's.
func (c checker) inherited(keywords ...string) *statement {
	return cmp.Or(c.last(keywords...), c.server.last(keywords...), c.service.last(keywords...))
}

// serverChecks returns the checks of a virtual server. keepalived has them for each server, and
// Holdfast for all: so those of the first server count, unless they are about that server alone.
func (t *translator) serverChecks(s service, servers []realServer) (checks []*block) {
	var model *statement
	for _, server := range servers {
		var own []*block
		for _, c := range server.all(slices.Collect(maps.Keys(checkers))...) {
			own = append(own, t.checker(checker{c, server, s})...)
		}
		switch {
		case model == nil:
			checks, model = own, server.statement
			continue
		case !slices.EqualFunc(checks, own, sameCheck):
			t.remark(server.statement, "", "%s has other checks than %s, but a virtual server has the same for all its servers; look at the check blocks", server, model)
		}
		if len(checks) == 0 {
			checks = own
		}
		checks = slices.DeleteFunc(checks, func(b *block) bool {
			values := b.values()
			return values["command"]+values["address"] != "" && !slices.ContainsFunc(own, func(other *block) bool { return sameCheck(b, other) })
		})
		for _, b := range own {
			if !slices.Contains(checks, b) {
				server.comments = append(server.comments, b.comments...)
			}
		}
	}
	return checks
}

func sameCheck(a, b *block) bool { return a.head == b.head && maps.Equal(a.values(), b.values()) }

// checker translates a checker. One for HTTP gives a check for each URL.
func (t *translator) checker(c checker) (blocks []*block) {
	kind := checkers[c.keyword()].kind
	for _, host := range c.all("host") { // SMTP_CHECK's older form
		c.children, host.children = append(c.children, host.children...), nil
	}
	parts := []*statement{c.statement}
	if urls := c.all("url"); kind == check.HTTP && len(urls) > 0 {
		parts = urls
	}
	for _, part := range parts {
		b := newBlock("check", string(kind))
		t.target(b, c)
		t.question(b, c, part)
		timeout := cmp.Or(c.last("misc_timeout"), c.inherited("connect_timeout"))
		retry := t.number(c.inherited("retry", "nb_get_retry"), checkers[c.keyword()].retry, 0, 999)
		t.timing(b, t.seconds(c.inherited("delay_loop"), time.Minute), t.seconds(timeout, 5*time.Second), retry+1, 1)
		t.validate(b, kind, part)
		b.comments = takeComments(part)
		blocks = append(blocks, b)
	}
	blocks[0].comments = append(takeComments(c.statement), blocks[0].comments...)
	return blocks
}

// target names the address and port where they are not the server's.
func (t *translator) target(b *block, c checker) {
	ip, port := c.server.address.Addr(), c.server.address.Port()
	if s := c.last("connect_ip"); s != nil {
		ip = t.address(s, t.value(s))
	}
	if s := c.last("connect_port"); s != nil {
		port = t.port(s, t.value(s))
	}
	switch {
	case ip != c.server.address.Addr():
		b.setText("address", hostPort(netip.AddrPortFrom(ip, port)))
	case port != 0 && port != c.service.destination(c.server.address).Port():
		b.set("port", port)
	}
}

func (t *translator) question(b *block, c checker, url *statement) {
	switch c.keyword() {
	case "HTTP_GET", "SSL_GET":
		t.httpQuestion(b, c, url)
	case "SMTP_CHECK":
		b.setText("helo", t.value(c.last("helo_name")))
	case "DNS_CHECK":
		b.setText("name", cmp.Or(t.value(c.last("name")), "."))
		b.setText("type", cmp.Or(t.value(c.last("type")), "SOA"))
		if b.values()["name"] == "." {
			t.remark(c.statement, `name = "example.org"`, "DNS_CHECK: the answer must hold a record now. Ask a server that does not recurse for a name of its own:")
		}
	case "PING_CHECK":
		b.setText("command", `/bin/sh -c 'ping -c 1 "$CHECK_ADDRESS"'`)
	case "MISC_CHECK":
		path := c.last("misc_path")
		if path == nil {
			t.fail(c.statement, "MISC_CHECK has no misc_path")
			return
		}
		b.setText("command", forAnyServer(t.checkCommand(path, "check_"+c.service.listen.String()), c.server.address.Addr()))
		b.setText("user", t.scriptUser(c.last("user").word(1)))
	}
}

// forAnyServer replaces a server's address in a command by the variable that a check gets.
func forAnyServer(command string, ip netip.Addr) string {
	own := regexp.MustCompile(`(^|[^\w.])` + regexp.QuoteMeta(ip.String()) + `($|[^\w.])`)
	general := own.ReplaceAllString(command, "${1}$$CHECK_ADDRESS${2}")
	switch {
	case general == command || strings.HasPrefix(command, "/bin/sh -c '") || strings.HasPrefix(command, "/bin/bash -c '"):
		return general
	case strings.ContainsAny(command, "'\"$*?"): // a shell would read it differently
		return command
	}
	return "/bin/sh -c " + shellQuote(general)
}

func (t *translator) httpQuestion(b *block, c checker, url *statement) {
	if path := url.last("path"); credentials().MatchString(path.word(1)) {
		bare, _, _ := strings.Cut(path.word(1), "?")
		b.setText("path", credentials().Split(bare, 2)[0])
		t.remark(path, "", "path: the query seems to have a password, and is not copied; give the check a URL that needs none")
	} else {
		b.setText("path", t.value(path))
	}
	b.setText("host", t.value(cmp.Or(url.last("virtualhost"), c.inherited("virtualhost"))))
	if c.is("SSL_GET") {
		b.set("tls", true)
		b.set("insecure", true) // keepalived accepts any certificate
		c.all("enable_sni")
	}
	var codes []string
	for _, s := range url.all("status_code") {
		codes = append(codes, s.words[1:]...)
	}
	b.setList("status", codes)
	// A pattern with options, or one that must not match, is reported with the leftovers.
	plain := !slices.ContainsFunc(url.children, func(s *statement) bool { return s.is("regex_no_match", "regex_options") })
	for _, s := range url.children {
		if plain && s.is("regex") && s.word(1) == regexp.QuoteMeta(s.word(1)) {
			s.used, plain = true, false
			b.setText("body", t.value(s))
		}
	}
}
