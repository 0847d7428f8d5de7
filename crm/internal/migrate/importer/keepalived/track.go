package keepalived

import (
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/migrate/importer/model"
)

// trackable are the definitions that track_script and track_process refer to, by name.
type trackable struct{ scripts, processes map[string]*statement }

// tracking is how the result of a tracked script or process counts for a group.
type tracking struct {
	definition *statement
	weight     int // 0: the group runs only where the result is good
	reverse    bool
}

// trackingOn is a tracking with the nodes whose files have it.
type trackingOn struct {
	tracking
	item      *statement // the first that says so
	translate func(*statement) probe
	nodes     []string
}

// trackers ties a group to each script and process that it tracks, and says whether one has a weight.
func (t *translator) trackers(g *group, tracks trackable) (weighted bool) {
	for _, one := range slices.Concat(
		t.trackedBy(g, "track_script", "vrrp_script", tracks.scripts, t.trackedScript),
		t.trackedBy(g, "track_process", "vrrp_track_process", tracks.processes, t.trackedProcess),
	) {
		definition := one.definition
		if t.attributes[definition] == "" {
			t.tracker(definition, one.translate, one.reverse)
		}
		g.constraints = append(g.constraints, t.location(g, one))
		if one.weight == 0 && len(one.nodes) == len(g.ranks) {
			g.constraints = append(g.constraints, t.withTracker(g, one.item, definition))
		} else if len(one.nodes) < len(g.ranks) {
			t.remark(one.item, "", "%s is tracked with these settings only on %s, because the other nodes' keepalived files differ", one.item.keyword(), strings.Join(one.nodes, ", "))
		}
		if !slices.Contains(g.tracked, definition) {
			g.constraints = append(g.constraints, t.afterFirstResults(g.name, one.item, definition))
			g.constraints = append(g.constraints, t.staysDuring("start", g, one.item, definition), t.staysDuring("stop", g, one.item, definition))
			g.tracked = append(g.tracked, definition)
		}
		t.trackedOn[definition] = append(t.trackedOn[definition], one.nodes...)
		weighted = weighted || one.weight != 0
	}
	return weighted
}

// trackedBy reads one kind of list in the files of all nodes of a group. They may differ in what they track, and in weights.
func (t *translator) trackedBy(g *group, list, kind string, defined map[string]*statement, translate func(*statement) probe) (all []*trackingOn) {
	for _, s := range g.sources() {
		for _, node := range nodesOf(g.ranks) {
			own := t.on(node, s, list)
			told := own == s || contents(own)[list] != contents(s)[list] // a remark is made once
			for _, item := range own.items(list) {
				definition := defined[item.keyword()]
				if definition == nil {
					if told {
						t.remark(item, "", "%s %s is left out: there is no such %s", list, item.keyword(), kind)
					}
					continue
				}
				how := t.tracking(item, t.on(node, definition, "weight"))
				how.definition = definition
				if how.weight != 0 && g.ignoresWeights(s) {
					if definition.dismiss(); told {
						t.remark(item, "", "%s is left out: keepalived ignores weighted tracking by an instance in a sync group. To use it, track it in %s and import again", item.keyword(), g.sync)
					}
					continue
				}
				at := slices.IndexFunc(all, func(one *trackingOn) bool { return one.tracking == how })
				if at < 0 {
					at, all = len(all), append(all, &trackingOn{tracking: how, item: item, translate: translate})
				}
				if !slices.Contains(all[at].nodes, node) {
					all[at].nodes = append(all[at].nodes, node)
				}
			}
		}
	}
	return all
}

// ignoresWeights reports whether keepalived ignores the items with a weight in the lists of a source.
func (g *group) ignoresWeights(source *statement) bool {
	return g.sync != nil && source != g.sync && g.sync.last("sync_group_tracking_weight", "global_tracking") == nil
}

// afterFirstResults makes the start of a group, or of its virtual server, wait for the first result of a
// tracker on every node where that is starting. Otherwise the node that reports first would get the group,
// and keep it with nopreempt.
// The order is optional, so that a tracker's start or stop on another node does not restart the group.
func (t *translator) afterFirstResults(resource string, item, definition *statement) *block {
	tracker := t.attributes[definition]
	b := newBlock("order", t.name(resource+"_after_"+tracker, item))
	b.set("first", tracker)
	b.set("then", resource)
	b.setText("kind", "Optional")
	b.set("symmetrical", false) // the reverse would make a loop with staysDuring
	return b
}

// staysDuring makes the stop of a group wait for the start or stop of a tracker on all nodes. Meanwhile some
// have a result and others none, and the group would leave for that. The next plan has no such stop.
func (t *translator) staysDuring(action string, g *group, item, definition *statement) *block {
	tracker := t.attributes[definition]
	b := newBlock("order", t.name(g.name+"_awaits_"+tracker+"_"+action, item))
	b.comments = []string{fmt.Sprintf(" %s does not move until %s has %s on all nodes.", g.name, tracker, map[string]string{"start": "started", "stop": "stopped"}[action])}
	b.set("first", tracker+"."+action)
	b.set("then", g.name+".stop")
	b.setText("kind", "Optional")
	b.set("symmetrical", false)
	return b
}

// withTracker lets plans know what they cannot foresee of an attribute: a node loses it, and with it
// the group, when the tracker stops there.
func (t *translator) withTracker(g *group, item, definition *statement) *block {
	tracker := t.attributes[definition]
	b := newBlock("colocation", t.name(g.name+"_with_"+tracker, item))
	b.set("resource", g.name)
	b.set("with", tracker)
	b.set("score", "INFINITY")
	b.set("influence", false)
	return b
}

// confineTrackers keeps each tracker on the nodes of the groups that need it.
func (t *translator) confineTrackers() {
	for _, s := range t.top {
		if name := t.attributes[s]; name != "" && len(t.nodes) > 1 {
			nodes := slices.DeleteFunc(slices.Clone(t.nodes), func(node string) bool { return !slices.Contains(t.trackedOn[s], node) })
			t.output[s] = append(t.output[s], t.confine(name, nodes, s)...)
		}
	}
}

// tracking reads the weight of a list's item, which overrides that of its definition.
func (t *translator) tracking(item, definition *statement) tracking {
	source := definition.last("weight")
	amount, how := source.word(1), tracking{definition: definition, reverse: source.word(2) == "reverse"}
	options := item.words[1:]
	if at := slices.Index(options, "weight"); at >= 0 {
		source, amount = item, item.word(at+2)
	}
	if slices.Contains(options, "noreverse") || slices.Contains(options, "no_reverse") {
		how.reverse = false
	}
	how.reverse = how.reverse || slices.Contains(options, "reverse")
	if source != nil {
		var err error
		if how.weight, err = strconv.Atoi(amount); err != nil || how.weight < -254 || how.weight > 254 {
			t.fail(source, "weight %q is not a number from -254 to 254", amount)
		}
	}
	return how
}

// location ties a group to the attribute of a tracker. A node whose score is below zero cannot run
// the group, so a negative weight is added to the good nodes instead of taken from the bad ones.
func (t *translator) location(g *group, how *trackingOn) *block {
	item, attribute, good := how.item, t.attributes[how.definition], "passes"
	if how.reverse {
		good = "fails"
	}
	others := slices.DeleteFunc(nodesOf(g.ranks), func(node string) bool { return slices.Contains(how.nodes, node) })
	onlyThere := func(when string) string {
		if len(others) == 0 {
			return when
		}
		return "(" + when + ")" + eachNode(" && node.name != %q", others)
	}
	b, rule := newBlock("location", t.name(g.name+"_"+attribute, item)), newBlock("rule")
	b.set("resource", g.name)
	if how.weight == 0 {
		rule.set("when", onlyThere(fmt.Sprintf("!defined(node.attr.%s) || node.attr.%[1]s != %q", attribute, good)))
		rule.set("score", "-INFINITY")
	} else {
		when := fmt.Sprintf("node.attr.%s == %q", attribute, good)
		if how.weight < 0 { // a node that does not track it is always good
			when += eachNode(" || node.name == %q", others)
		} else {
			when = onlyThere(when)
		}
		if best := highest(g.ranks); best.priority == ownerPriority && len(t.nodes) > 1 {
			when += fmt.Sprintf(" || node.name == %q", best.node) // no weight lowers the owner, or lifts another node above it
		} else if best.priority == ownerPriority {
			t.remark(item, "", "%s: keepalived ignored its weight on the node with priority 255; now the weight applies on every node", item.keyword())
		}
		rule.set("when", when)
		rule.set("score", max(how.weight, -how.weight))
	}
	b.add(rule)
	b.comments = takeComments(item)
	return b
}

func eachNode(format string, nodes []string) (text string) {
	for _, node := range nodes {
		text += fmt.Sprintf(format, node)
	}
	return text
}

// serviceTest matches the commands that only ask whether a service has a process.
var serviceTest = model.Pattern(`^(?:/[\w/]+/)?(?:killall -0|pkill -0|pidof|pgrep(?: -x)?|systemctl is-active(?: -q| --quiet)?) ([\w-]+)(?:\.service)?$`)

func (t *translator) trackedScript(definition *statement) probe {
	script := definition.last("script")
	if script == nil {
		t.fail(definition, "%s has no script", definition)
		return probe{}
	}
	user := t.scriptUser(definition.last("user"), 1)
	t.handOver(script, strings.Join(script.words[1:], " "))
	p := probe{
		source: script, command: t.checkCommand(script, definition.word(1), user), user: user,
		interval: t.seconds(definition.last("interval"), time.Second),
		fall:     t.number(definition.last("fall"), 1, 1, 1000), rise: t.number(definition.last("rise"), 1, 1, 1000),
	}
	p.beginsFailed = definition.last("init_fail") != nil
	p.timeout = t.seconds(definition.last("timeout"), p.interval)
	if m := serviceTest().FindStringSubmatch(p.command); m != nil {
		p.service = m[1]
		t.adviseService(definition, p.service)
	}
	return p
}

func (t *translator) trackedProcess(definition *statement) probe {
	process := definition.last("process")
	if process.word(1) == "" {
		t.fail(definition, "%s has no process", definition)
		return probe{}
	}
	service, _, _ := strings.Cut(process.word(1), " ")
	command := "pgrep -x " + shellQuote(process.word(1))
	if definition.last("full_command") != nil || len(process.words) > 2 {
		command = "pgrep -f " + shellQuote("^"+strings.Join(process.words[1:], " "))
	}
	return probe{
		source: process, command: t.withoutPassword(process, command, definition.word(1), ""), service: path.Base(service),
		interval: time.Second, timeout: time.Second, fall: 1, rise: 1,
	}
}

func (t *translator) adviseService(definition *statement, service string) {
	t.remark(definition, fmt.Sprintf(`resource "systemd" %q { unit = "%s.service" }`, identifier(service), service),
		"%s only checks that a process exists. To let the cluster run and restart that service, remove all scripts that test it and add to the group:", definition.word(1))
}
