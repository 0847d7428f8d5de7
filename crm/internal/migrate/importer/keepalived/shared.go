package keepalived

import (
	"cmp"
	"fmt"
	"maps"
	"net/netip"
	"regexp"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/internal/check"
	"github.com/holdfast-ha/holdfast/internal/program"
)

// ownCheck is a check as one server has it.
type ownCheck struct {
	*block
	checker checker
}

func (c ownCheck) kind() check.Kind { return c.checker.kind() }

func (c ownCheck) server() netip.AddrPort {
	return c.checker.service.destination(c.checker.server.address)
}

// serverChecks returns the checks of a virtual server. keepalived has them for each server, and
// Holdfast for all. What all servers have is taken as it is, other commands and TCP checks become
// one command that chooses by the server, and the rest is replaced by a simpler check.
func (t *translator) serverChecks(s service, servers []realServer) (checks []*block) {
	lists, unchecked := t.ownChecks(s, servers)
	if len(lists) == 0 {
		return nil
	}
	for _, withPort := range []bool{false, true} {
		checks = append(checks, t.takeShared(lists, withPort)...)
	}
	shared := len(checks) > 0
	var commands, lost []ownCheck
	for _, c := range slices.Concat(lists...) {
		if c.command() != "" && (len(commands) == 0 || c.values()["user"] == commands[0].values()["user"]) {
			commands = append(commands, c)
		} else {
			lost = append(lost, c)
		}
	}
	if len(lost) > 0 {
		simpler := t.substitute(lost)
		covered := func(c ownCheck) bool { return c.head == simpler.head && len(c.question(false)) == 0 }
		replaced := slices.DeleteFunc(slices.Concat(lists...), func(c ownCheck) bool { return !covered(c) && !slices.Contains(lost, c) })
		checks = append(checks, t.inPlaceOf(simpler, replaced))
		commands = slices.DeleteFunc(commands, covered)
	}
	if len(commands) > 0 {
		checks = append(checks, t.commandByServer(commands, servers))
	}
	if !shared && len(lost) == 0 { // the command lets a server without checks pass
		return checks
	}
	for _, server := range unchecked {
		t.remark(server.statement, "", "%s had no check. Now it must pass the same checks as the other servers", server)
	}
	return checks
}

// ownChecks translates the checkers of each server that has some.
func (t *translator) ownChecks(s service, servers []realServer) (lists [][]ownCheck, unchecked []realServer) {
	for _, server := range servers {
		var own []ownCheck
		for _, statement := range server.all(slices.Collect(maps.Keys(checkers))...) {
			c := checker{statement, server, s}
			for _, b := range t.checker(c) {
				own = append(own, ownCheck{b, c})
			}
		}
		if len(own) == 0 {
			unchecked = append(unchecked, server)
		} else {
			lists = append(lists, own)
		}
	}
	return lists, unchecked
}

// takeShared removes the checks that ask all servers the same from the lists, and returns those of the first.
func (t *translator) takeShared(lists [][]ownCheck, withPort bool) (shared []*block) {
	for _, first := range slices.Clone(lists[0]) {
		question := first.question(withPort)
		same := func(c ownCheck) bool { return c.head == first.head && maps.Equal(c.question(withPort), question) }
		if slices.ContainsFunc(lists, func(own []ownCheck) bool { return !slices.ContainsFunc(own, same) }) {
			continue
		}
		var twins []ownCheck
		for i, own := range lists {
			at := slices.IndexFunc(own, same)
			twins = append(twins, own[at])
			lists[i] = slices.Delete(own, at, at+1)
		}
		b := &block{head: first.head}
		for _, a := range first.arguments {
			if a.name == "command" {
				b.setText(a.name, question[a.name])
			} else if !slices.Contains(timings, a.name) {
				b.arguments = append(b.arguments, a)
			}
		}
		if port := question["port"]; port != "" && b.values()["port"] == "" {
			b.set("port", port)
		}
		shared = append(shared, t.inPlaceOf(b, twins))
	}
	return shared
}

// timings are the arguments of a check that say when it asks, and not what.
var timings = []string{"interval", "timeout", "fail-after", "pass-after"}

// question is what a check asks, with a variable for the server's address. withPort treats the
// server's port the other way than it was written: as a variable in a command, and else as a number.
func (c ownCheck) question(withPort bool) map[string]string {
	values := c.values()
	maps.DeleteFunc(values, func(name, _ string) bool { return slices.Contains(timings, name) })
	if command := values["command"]; command != "" {
		values["command"] = withVariable(command, c.server().Addr().String(), "CHECK_ADDRESS")
		if withPort {
			values["command"] = withVariable(values["command"], fmt.Sprint(c.server().Port()), "CHECK_PORT")
		}
	} else if withPort && values["address"] == "" {
		values["port"] = cmp.Or(values["port"], fmt.Sprint(c.server().Port()))
	}
	return values
}

// withVariable replaces a word in a command by a variable that a check gets.
func withVariable(command, word, variable string) string {
	own := regexp.MustCompile(`(^|[^\w.])` + regexp.QuoteMeta(word) + `($|[^\w.])`)
	replace := func(text string) string { return own.ReplaceAllString(text, "${1}$$"+variable+"${2}") }
	words, err := program.Words(command)
	switch {
	case err != nil || replace(command) == command:
		return command
	case len(words) == 3 && (words[0] == "/bin/sh" || words[0] == "/bin/bash") && words[1] == "-c" && !strings.Contains(words[2], "'"):
		return words[0] + " -c " + shellQuote(replace(words[2]))
	}
	for i, w := range words {
		if !plainWord().MatchString(w) { // a shell expands no variable in single quotes
			w = `"` + strings.NewReplacer(`\`, `\\`, `"`, `\"`, "$", `\$`, "`", "\\`").Replace(w) + `"`
		}
		words[i] = replace(w)
	}
	return "/bin/sh -c " + shellQuote(strings.Join(words, " "))
}

// inPlaceOf gives a check the comments of those that it stands for, and the times of the first.
func (t *translator) inPlaceOf(b *block, originals []ownCheck) *block {
	first := originals[0]
	t.slowerRetries(first.checker)
	for _, a := range first.arguments {
		if slices.Contains(timings, a.name) {
			b.arguments = append(b.arguments, a)
		}
	}
	for _, c := range originals {
		b.comments = append(b.comments, c.comments...)
		if slices.ContainsFunc(timings, func(name string) bool { return c.values()[name] != first.values()[name] }) {
			t.remark(c.checker.statement, "", "%s of %s: its timing and retries are not carried over; all servers use the settings of %s", c.checker.keyword(), c.checker.server, first.checker.server)
		}
	}
	return b
}

// command is a check as a line for bash. It is "" if no command can stand for the check.
func (c ownCheck) command() string {
	values := c.values()
	switch c.kind() {
	case check.Exec:
		words, _ := program.Words(values["command"]) // an error was reported with the checker
		return shellLine(words)
	case check.Ping:
		return "ping -c 1 " + cmp.Or(values["address"], c.server().Addr().String())
	case check.TCP:
		host, port := c.server().Addr().String(), cmp.Or(values["port"], fmt.Sprint(c.server().Port()))
		if other, err := netip.ParseAddrPort(values["address"]); err == nil {
			host, port = other.Addr().String(), fmt.Sprint(other.Port())
		} else {
			host = cmp.Or(values["address"], host)
		}
		return ": </dev/tcp/" + host + "/" + port
	}
	return ""
}

// commandByServer makes one check that runs each server's own commands. They are sorted by server.
// The other servers pass it, and one that is added later fails until it has a command.
func (t *translator) commandByServer(commands []ownCheck, servers []realServer) *block {
	script := "case $CHECK_ADDRESS:$CHECK_PORT in"
	for i, c := range commands {
		if i > 0 && c.server() == commands[i-1].server() {
			script = strings.TrimSuffix(script, ";;") + " && " + c.command() + ";;"
		} else {
			script += fmt.Sprintf(" %s:%d) %s;;", c.server().Addr(), c.server().Port(), c.command())
		}
	}
	s := commands[0].checker.service
	for _, server := range servers {
		if at := s.destination(server.address); !slices.ContainsFunc(commands, func(c ownCheck) bool { return c.server() == at }) {
			script += fmt.Sprintf(" %s:%d) true;;", at.Addr(), at.Port())
		}
	}
	script += " *) echo add this server to the command of the check; false;;"
	shell := "/bin/sh"
	if strings.Contains(script, "</dev/tcp/") {
		shell = "/bin/bash"
	}
	b := newBlock("check", string(check.Exec))
	b.setText("command", shell+" -c "+shellQuote(script+" esac"))
	b.setText("user", commands[0].values()["user"])
	b.comments = []string{" This check runs a different command for each server, and fails for unlisted servers."}
	t.remark(s.statement, "", "%s: the servers' different checks are combined into one command. Add each new server to that command, or the server fails its check", s)
	return t.inPlaceOf(b, commands)
}

// substitute is the check in the place of those that cannot be given to one server alone.
func (t *translator) substitute(lost []ownCheck) *block {
	b, instead := newBlock("check", string(check.TCP)), "a tcp check only tests whether each server accepts connections"
	if protocol := lost[0].checker.service.last("protocol"); strings.EqualFold(protocol.word(1), "udp") {
		b, instead = newBlock("check", string(check.Ping)), "a ping only tests whether each server's machine is up"
	} else if kind := databasePorts[lost[0].checker.serverPort()]; kind != "" {
		b, instead = newBlock("check", string(kind)), "a "+string(kind)+" check only tests whether each server admits clients"
	}
	for _, c := range lost {
		t.remark(c.checker.statement, "", "%s of %s is not carried over: not all servers have it. Instead, %s",
			c.checker.keyword(), c.checker.server, instead)
	}
	return b
}
