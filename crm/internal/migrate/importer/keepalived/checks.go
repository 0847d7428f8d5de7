package keepalived

import (
	"cmp"
	"fmt"
	"net/netip"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/internal/check"
	"github.com/holdfast-ha/holdfast/internal/lists"
)

// checkers are keepalived's, each with its kind of check and its default of retry.
var checkers = map[string]struct {
	kind  check.Kind
	retry int
}{
	"TCP_CHECK": {check.TCP, 1}, "HTTP_GET": {check.HTTP, 1}, "SSL_GET": {check.HTTP, 1}, "SMTP_CHECK": {check.SMTP, 1},
	"DNS_CHECK": {check.DNS, 3}, "MISC_CHECK": {check.Exec, 0}, "PING_CHECK": {check.Ping, 1}, "UDP_CHECK": {check.UDP, 1},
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

// databasePorts are those on which a TCP_CHECK becomes a check that speaks the protocol. MySQL and MariaDB
// block a host whose connections end before the login.
var databasePorts = map[string]check.Kind{"3306": check.MySQL, "3307": check.MySQL, "5432": check.Postgres}

// kind is the check that a checker becomes.
func (c checker) kind() check.Kind {
	if c.is("TCP_CHECK") {
		return cmp.Or(databasePorts[cmp.Or(c.last("connect_port").word(1), c.serverPort())], check.TCP)
	}
	return checkers[c.keyword()].kind
}

func (c checker) serverPort() string {
	return fmt.Sprint(c.service.destination(c.server.address).Port())
}

// checker translates a checker. One for HTTP gives a check for each URL.
func (t *translator) checker(c checker) (blocks []*block) {
	kind := c.kind()
	if kind != checkers[c.keyword()].kind {
		t.remark(c.service.statement, "", "%s: TCP_CHECK becomes check %q, which needs no login, and also fails while the database refuses all clients", c.service, kind)
	}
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
		t.timing(b, t.seconds(c.inherited("delay_loop"), time.Minute), t.timeout(c), t.retries(c)+1, 1)
		t.validate(b, kind, part)
		b.comments = takeComments(part)
		blocks = append(blocks, b)
	}
	blocks[0].comments = append(takeComments(c.statement), blocks[0].comments...)
	return blocks
}

// timeout is how long a checker may take. A program has no connect_timeout: by default it has the delay_loop of its virtual server.
func (t *translator) timeout(c checker) time.Duration {
	if c.is("MISC_CHECK") {
		return t.seconds(c.last("misc_timeout"), t.seconds(c.service.last("delay_loop"), time.Minute))
	}
	return t.seconds(c.inherited("connect_timeout"), 5*time.Second)
}

func (t *translator) retries(c checker) int {
	return t.number(c.inherited("retry", "nb_get_retry"), checkers[c.keyword()].retry, 0, 999)
}

// slowerRetries reports that a failure is noticed later: keepalived retries after delay_before_retry,
// and a check at its interval.
func (t *translator) slowerRetries(c checker) {
	retry := t.retries(c)
	interval, pause := t.seconds(c.inherited("delay_loop"), time.Minute), time.Second
	switch checkers[c.keyword()].kind {
	case check.DNS:
		pause = interval
	case check.HTTP:
		pause = 3 * time.Second
	}
	pause = t.seconds(c.inherited("delay_before_retry"), pause)
	before, now := interval+time.Duration(retry)*pause, time.Duration(retry+1)*interval
	if now > before && !t.slower[c.service.statement] {
		t.slower[c.service.statement] = true
		t.remark(c.service.statement, fmt.Sprintf("interval = %q", duration(max((before/time.Duration(retry+1)).Truncate(time.Second), check.MinInterval))),
			"%s: checks retry at the normal interval, so detecting a dead server takes up to %s instead of %s. To detect it sooner, write:",
			c.service, duration(now), duration(before))
	}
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
	case c.is("PING_CHECK"):
		if ip != c.server.address.Addr() {
			b.setText("address", ip.String())
		}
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
			t.remark(c.statement, `name = "example.org"`, "DNS_CHECK: the response must now contain a record. For a non-recursive server, query a name in its own zones:")
		}
	case "UDP_CHECK":
		t.udpQuestion(b, c)
	case "MISC_CHECK":
		path := c.last("misc_path")
		if path == nil {
			t.fail(c.statement, "MISC_CHECK has no misc_path")
			return
		}
		user := t.scriptUser(c.last("user"), 1)
		b.setText("command", t.checkCommand(path, "check_"+c.service.listen.String(), user))
		b.setText("user", user)
	}
}

func (t *translator) httpQuestion(b *block, c checker, url *statement) {
	if path := url.last("path"); credentials().MatchString(path.word(1)) {
		bare, _, _ := strings.Cut(path.word(1), "?")
		b.setText("path", credentials().Split(bare, 2)[0])
		t.remark(path, "", "path: the query string seems to contain a password, and is not copied; give the check a URL that needs no password")
	} else {
		b.setText("path", t.value(path))
	}
	b.setText("host", t.value(cmp.Or(url.last("virtualhost"), c.inherited("virtualhost"))))
	if c.is("SSL_GET") {
		b.set("tls", true)
		b.set("insecure", true) // keepalived accepts any certificate
		c.all("enable_sni")
	}
	codes := lists.FlatMap(url.all("status_code"), func(s *statement) []string { return s.words[1:] })
	b.setList("status", codes)
	t.pattern(b, url)
}

// absentText is a check that passes if a page lacks a pattern.
const absentText = `check "exec" { command = "/bin/sh -c 'page=$(curl -sf http://$CHECK_ADDRESS:$CHECK_PORT/PATH) && ! echo $page | grep -q PATTERN'" }`

// pattern translates a regex that is plain text. Others are reported with the leftovers.
func (t *translator) pattern(b *block, url *statement) {
	if s := url.last("regex_no_match"); s != nil {
		url.all("regex", "regex_options")
		t.remark(s, absentText, "regex with regex_no_match is left out: an http check cannot fail on matching text, so such servers stay in rotation. Use an exec check instead:")
		return
	}
	plain := !slices.ContainsFunc(url.children, func(s *statement) bool { return s.is("regex_options") })
	for _, s := range url.children {
		if plain && s.is("regex") && s.word(1) == regexp.QuoteMeta(s.word(1)) {
			s.used, plain = true, false
			b.setText("body", t.value(s))
		}
	}
}

func (t *translator) timing(b *block, interval, timeout time.Duration, failAfter, passAfter int) {
	b.setText("interval", duration(max(interval, check.MinInterval)))
	b.setText("timeout", duration(timeout))
	b.set("fail-after", failAfter)
	b.set("pass-after", passAfter)
}

// validate reports the first problem of a check at the statement that it was made of.
func (t *translator) validate(b *block, kind check.Kind, s *statement) {
	if _, problems := check.New(kind, b.values()); len(problems) > 0 {
		t.fail(s, "%s: %s", s.keyword(), problems[0].Text)
	}
}
