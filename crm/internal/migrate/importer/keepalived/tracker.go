package keepalived

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/migrate/importer/model"
	"github.com/holdfast-ha/holdfast/crm/internal/service/track"
	"github.com/holdfast-ha/holdfast/internal/check"
	"github.com/holdfast-ha/holdfast/internal/program"
)

// probe is a command that keepalived runs again and again on every node.
type probe struct {
	source            *statement
	command, user     string
	interval, timeout time.Duration
	fall, rise        int
	beginsFailed      bool   // init_fail
	service           string // whose process it looks for, if it does nothing else
}

// probeKeywords are those of which a probe is made.
var probeKeywords = []string{"script", "user", "interval", "timeout", "fall", "rise", "init_fail", "process", "full_command"}

// tracker puts a clone of the agent "track" in the place of a definition. With reverse, a failure is the wanted
// result and is not reported.
func (t *translator) tracker(definition *statement, translate func(*statement) probe, reverse bool) {
	p := t.runnable(translate(definition))
	if t.err != nil {
		return
	}
	name := t.name(definition.word(1), definition)
	b := newBlock("resource", track.Agent.Type, name)
	b.setText("command", p.command, p.source)
	p.setDifferences(b, probe{command: p.command, interval: time.Second, timeout: p.interval, fall: 1, rise: 1})
	b.setText("tests", t.tested(definition.word(1), p))
	if reverse {
		b.set("report", false)
	}
	b.requireNothing()
	longest := p.timeout
	for _, w := range t.twins[definition] { // a script often names its own node's address
		if w.differs(definition, probeKeywords...) {
			own, q, inherited := newBlock("params"), t.runnable(translate(w.statement)), p
			if p.timeout == p.interval { // it is not written, and follows the node's own interval
				inherited.timeout = q.interval
			}
			q.setDifferences(own, inherited)
			w.keepOwn(b, own, "command", "user", "interval", "timeout", "fall", "rise", "initial")
			w.carried, longest = append(w.carried, probeKeywords...), max(longest, q.timeout)
		}
	}
	if longest > 10*time.Second { // a start waits for the first run
		start := newBlock("op", "start")
		start.setText("timeout", duration(longest+20*time.Second))
		b.add(start)
	}
	b.add(monitor(), newBlock("clone"))
	b.comments = takeComments(definition)
	definition.used, t.attributes[definition], t.output[definition] = true, name, []*block{b}
}

// runnable brings a probe within the limits of the agent.
func (t *translator) runnable(p probe) probe {
	if t.err != nil {
		return p
	}
	words, err := program.Words(p.command)
	if err != nil {
		t.fail(p.source, "%s: %v", p.source.keyword(), err)
	} else if len(words) == 0 {
		t.fail(p.source, "%s needs a command", p.source.keyword())
	}
	p.command, p.interval = shellLine(words), max(p.interval, check.MinInterval)
	if _, problems := check.New(check.Exec, map[string]string{"command": p.command}); problems != nil { // such as a relative path
		p.command = "/bin/sh -c " + shellQuote("exec "+p.command)
	}
	return p
}

// setDifferences writes the parameters in which a probe differs from another.
func (p probe) setDifferences(b *block, from probe) {
	texts := func(p probe) [][2]string {
		return [][2]string{
			{"command", p.command},
			{"user", cmp.Or(p.user, "root")},
			{"interval", duration(p.interval)},
			{"timeout", duration(p.timeout)},
			{"fall", strconv.Itoa(p.fall)},
			{"rise", strconv.Itoa(p.rise)},
			{"initial", map[bool]string{true: check.Fails, false: check.NoResult}[p.beginsFailed]},
		}
	}
	for _, own := range texts(p) {
		switch name, value := own[0], own[1]; {
		case slices.Contains(texts(from), own):
		case name == "fall" || name == "rise":
			b.set(name, value)
		default:
			b.setText(name, value)
		}
	}
}

// checkName matches a name such as chk_nginx or check_nginx.sh, at the beginning of a text or of a file's name.
var checkName = model.Pattern(`(?i)^(?:\S*/)?(?:(?:chk|check)[_-]([\w-]+)|([\w-]+)[_-](?:chk|check))(?:\.\w+)?(?:\s|$)`)

// tested proposes the parameter tests. keepalived does not know what a script tests, so a person has to confirm it.
func (t *translator) tested(name string, p probe) string {
	all := track.LoopbackPorts(p.command)
	if p.service != "" {
		return strings.Join(append(all, p.service), " ")
	}
	for _, text := range []string{name, p.command} {
		if m := checkName().FindStringSubmatch(text); m != nil && !slices.Contains(all, m[1]+m[2]) {
			all = append(all, m[1]+m[2])
		}
	}
	t.remark(&statement{}, "", "tests: the import guessed which resources, units or ports each tracked script checks. Review the 'tests' argument: stopping a listed resource warns")
	return strings.Join(all, " ")
}
