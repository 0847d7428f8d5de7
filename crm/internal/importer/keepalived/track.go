package keepalived

import (
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/importer/model"
	"github.com/holdfast-ha/holdfast/internal/check"
)

// trackable are the definitions that track_script and track_process refer to, by name.
type trackable struct{ scripts, processes map[string]*statement }

// trackers makes a check of each script and process that a group tracks.
func (t *translator) trackers(g *group, tracks trackable) (checks []*block) {
	var seen []*statement
	for _, kind := range []struct {
		list, definition string
		defined          map[string]*statement
		translate        func(*statement) *block
	}{
		{"track_script", "vrrp_script", tracks.scripts, t.trackedScript},
		{"track_process", "vrrp_track_process", tracks.processes, t.trackedProcess},
	} {
		for _, s := range g.sources() {
			for _, item := range s.items(kind.list) {
				definition := kind.defined[item.keyword()]
				if definition == nil {
					t.remark(item, "", "%s %s is left out: there is no such %s", kind.list, item.keyword(), kind.definition)
					continue
				}
				if definition.used = true; !t.countsAsFault(item, definition.last("weight")) {
					definition.dismiss()
				} else if !slices.Contains(seen, definition) {
					b := kind.translate(definition)
					b.comments = takeComments(definition, item)
					seen, checks = append(seen, definition), append(checks, b)
				}
			}
		}
	}
	return checks
}

// countsAsFault says whether something that is tracked is translated as a failure. weight is the
// default of its definition, or nil.
func (t *translator) countsAsFault(item, weight *statement) bool {
	amount, reverse := weight.word(1), weight.word(2) == "reverse"
	if at := slices.Index(item.words, "weight"); at > 0 {
		amount = item.word(at + 1)
	}
	if slices.Contains(item.words[1:], "noreverse") || slices.Contains(item.words[1:], "no_reverse") {
		reverse = false
	}
	if reverse || slices.Contains(item.words[1:], "reverse") {
		t.remark(item, "", "%s is left out: reverse has no equivalent", item.keyword())
		return false
	}
	if amount != "" && amount != "0" {
		t.remark(item, "", "%s: its weight %s only changed the priority. Now its failure always moves the addresses, and stops them if it fails on every node", item.keyword(), amount)
	}
	return true
}

// serviceTest matches the commands that only ask whether a service has a process.
var serviceTest = model.Pattern(`^(?:/[\w/]+/)?(?:killall -0|pkill -0|pidof|pgrep(?: -x)?|systemctl is-active(?: -q| --quiet)?) ([\w-]+)(?:\.service)?$`)

func (t *translator) trackedScript(definition *statement) *block {
	b := newBlock("check", string(check.Exec))
	script := definition.last("script")
	if script == nil {
		t.fail(definition, "%s has no script", definition)
		return b
	}
	command := t.checkCommand(script, definition.word(1))
	b.setText("command", command, script)
	b.setText("user", t.scriptUser(definition.last("user").word(1)))
	interval := t.seconds(definition.last("interval"), time.Second)
	fall := t.number(definition.last("fall"), 1, 1, 1000)
	t.timing(b, interval, t.seconds(definition.last("timeout"), interval), fall, t.number(definition.last("rise"), 1, 1, 1000))
	b.setText("grace", duration(min(interval*time.Duration(fall), time.Hour)))
	t.validate(b, check.Exec, script)
	if m := serviceTest().FindStringSubmatch(command); m != nil {
		t.adviseService(definition, m[1])
	}
	return b
}

func (t *translator) trackedProcess(definition *statement) *block {
	b := newBlock("check", string(check.Exec))
	process := definition.last("process")
	if process.word(1) == "" {
		t.fail(definition, "%s has no process", definition)
		return b
	}
	command := "pgrep -x " + shellQuote(process.word(1))
	if definition.last("full_command") != nil || len(process.words) > 2 {
		command = "pgrep -f " + shellQuote("^"+process.String()[len("process "):])
	}
	b.setText("command", t.withoutPassword(process, command, definition.word(1)), process)
	t.timing(b, time.Second, time.Second, 1, 1)
	b.setText("grace", "1s")
	return b
}

func (t *translator) adviseService(definition *statement, service string) {
	t.remark(definition, fmt.Sprintf(`resource "systemd" %q { unit = "%s.service" }`, identifier(service), service),
		"%s only looks for a process. The cluster can run that service, and restart it, if you put it into the group instead:", definition.word(1))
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
