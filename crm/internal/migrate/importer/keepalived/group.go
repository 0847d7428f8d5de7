package keepalived

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// group is a sync group with its instances, or an instance alone.
type group struct {
	*block
	name        string
	sync        *statement // may be nil
	instances   []*statement
	addresses   int
	tracked     []*statement // the definitions of its trackers
	ranks       []rank       // of the nodes that may run it
	constraints []*block     // for its nodes and for what it tracks
}

// sources are the statements that may track and notify.
func (g *group) sources() []*statement {
	if g.sync == nil {
		return g.instances
	}
	return append(slices.Clone(g.instances), g.sync)
}

// named indexes the top-level statements with a keyword by their names.
func (t *translator) named(keyword string) map[string]*statement {
	byName := map[string]*statement{}
	for _, s := range t.top {
		if !s.is(keyword) {
			continue
		}
		if byName[t.value(s)] = s; !s.block {
			t.fail(s, "a { must follow %s", s)
		}
	}
	return byName
}

// groups translates the instances. Each group stands in the place of its first statement.
func (t *translator) groups() {
	groupOf := t.syncGroups()
	tracks := trackable{t.named("vrrp_script"), t.named("vrrp_track_process")}
	for _, s := range t.top {
		g := groupOf[s]
		if g == nil && s.is("vrrp_instance") {
			g = &group{instances: []*statement{s}}
		}
		if g == nil || g.block != nil || t.err != nil {
			continue
		}
		if t.group(g, tracks); len(g.blocks) > 0 {
			t.output[s] = append([]*block{g.block}, g.constraints...)
		}
	}
	t.confineTrackers()
}

// syncGroups finds the group of each sync group and of its members.
func (t *translator) syncGroups() map[*statement]*group {
	instances, groupOf := t.named("vrrp_instance"), map[*statement]*group{}
	t.named("vrrp_sync_group")
	for _, s := range (&statement{children: t.top}).all("vrrp_sync_group") {
		g := &group{sync: s}
		for _, item := range s.items("group") {
			for _, name := range item.words {
				switch instance := instances[name]; {
				case instance == nil:
					t.remark(item, "", "%s: there is no vrrp_instance %s, so that group member is left out", s, name)
				case groupOf[instance] != nil:
					t.fail(item, "the instance %s is already in %s", name, groupOf[instance].sync)
				default:
					groupOf[instance], groupOf[s], g.instances = g, g, append(g.instances, instance)
				}
			}
		}
	}
	return groupOf
}

func (t *translator) group(g *group, tracks trackable) {
	sources := g.sources()
	head := sources[len(sources)-1]
	g.name = t.name(head.word(1), head)
	g.block = newBlock("group", g.name)
	g.requireNothing()
	for _, instance := range g.instances {
		instance.used = true
		t.addresses(g, instance)
	}
	t.notifications(g)
	if len(g.blocks) == 0 {
		t.remark(head, "", "%s is left out: it has no address and no notify script", head)
		return
	}
	g.ranks = t.groupRanks(g)
	g.constraints = t.confine(g.name, nodesOf(g.ranks), head)
	weighted := t.trackers(g, tracks)
	t.placement(g, weighted)
	g.comments = takeComments(sources...)
}

// notifyLoop takes the scripts from its environment. In its arguments, a tracked script such as
// "pgrep -f nginx" would find their words, and pass for ever.
const notifyLoop = `/bin/sh -c 'leave() { eval "$BACKUP"; exit; }; trap leave TERM; eval "$MASTER"; sleep infinity & wait'`

// notifications makes a process of the notify scripts. It runs those for the master when it
// starts, after the addresses, and those for the backup when it is stopped.
func (t *translator) notifications(g *group) {
	for _, s := range g.sources() {
		parameters, first := t.notifier(s, s)
		b := &block{arguments: parameters.arguments}
		for _, w := range t.otherNodes(g, s) {
			if w.differs(s, notifyKeywords...) {
				own, script := t.notifier(s, w.statement)
				if first = cmp.Or(first, script); own.values()["user"] == "" && b.values()["user"] != "" {
					own.setText("user", "root")
				}
				w.keepOwn(b, own, "environment", "user")
				w.carried = append(w.carried, notifyKeywords...)
			}
		}
		if first == nil {
			continue
		}
		name := t.name(s.word(1)+"_notify", s)
		b.head = newBlock("resource", "process", name).head
		b.add(monitor())
		g.add(b)
		t.remark(first, `resource "systemd" "NAME" { unit = "NAME.service" }`, "%s runs the notify scripts only on nodes that gain or lose the addresses, ignoring failures. Add any service that they start to the group:", name)
	}
}

// otherNodes are the twins of a source, and an empty one for each node that has the group's instances and not its sync group.
func (t *translator) otherNodes(g *group, s *statement) []*twin {
	twins := slices.Clone(t.twins[s])
	for _, node := range t.owners[g.instances[0]] {
		if s == g.sync && !slices.Contains(t.owners[s], node) {
			twins = append(twins, &twin{statement: &statement{}, node: node})
		}
	}
	return twins
}

// notifyKeywords are those that such a process stands for.
var notifyKeywords = []string{"notify_master", "notify_backup", "notify_stop", "notify"}

// notifier returns the parameters of that process, and its first script or nil. s is the owner or a twin of it.
func (t *translator) notifier(owner, s *statement) (parameters *block, first *statement) {
	up, down, both := s.last("notify_master"), s.last("notify_backup"), s.last("notify")
	if down == nil {
		down = s.last("notify_stop")
	} else if stop := s.last("notify_stop"); stop != nil {
		t.remark(stop, "", "notify_stop is left out: notify_backup runs whenever the node gives up the addresses, including when Holdfast stops on that node")
	}
	b := newBlock("params")
	scripts := slices.DeleteFunc([]*statement{up, down, both}, func(s *statement) bool { return s == nil })
	user := ""
	if len(scripts) > 0 {
		first, user = scripts[0], t.notifyUser(scripts)
	}
	onStart, onStop := t.notifyCommands(owner, up, both, "MASTER", user), t.notifyCommands(owner, down, both, "BACKUP", user)
	b.setText("command", notifyLoop)
	b.setText("environment", "MASTER="+shellQuote(strings.TrimSuffix(onStart, "; "))+" BACKUP="+shellQuote(strings.TrimSuffix(onStop, "; ")), scripts...)
	b.setText("user", user)
	return b, first
}

// notifyCommands are the commands for one state, each followed by a semicolon.
func (t *translator) notifyCommands(owner, own, both *statement, state, user string) (commands string) {
	for _, s := range []*statement{own, both} {
		if s == nil {
			continue
		}
		if s.word(1) == "" {
			t.fail(s, "%s needs a command", s.keyword())
		}
		t.handOver(s, s.word(1))
		command := strings.TrimRight(t.withoutPassword(s, s.word(1), owner.word(1)+"_"+s.keyword(), user), "; ")
		if s == both {
			kind, priority := "GROUP", "0"
			if ranks := t.ranks[owner]; len(ranks) > 0 {
				kind, priority = "INSTANCE", ownPriority(ranks)
			}
			command += fmt.Sprintf(" %s %s %s %s", kind, shellQuote(owner.word(1)), state, priority)
		}
		if strings.ContainsAny(command, "&#") { // it must not swallow what follows
			command = "/bin/sh -c " + shellQuote(command)
		}
		commands += command + "; "
	}
	return commands
}

// ownPriority is a word that a shell expands to the priority of the node on which it runs.
func ownPriority(ranks []rank) string {
	cases := ""
	for _, r := range ranks {
		if r.priority != ranks[0].priority {
			cases += fmt.Sprintf("(%s) echo %d;; ", r.node, r.priority)
		}
	}
	if cases == "" {
		return fmt.Sprint(ranks[0].priority)
	}
	return fmt.Sprintf("$(case $HOLDFAST_NODE in %s(*) echo %d;; esac)", cases, ranks[0].priority)
}

func (t *translator) notifyUser(scripts []*statement) string {
	user := t.scriptUser(scripts[0], 2)
	for _, s := range scripts {
		if other := t.scriptUser(s, 2); other != user {
			t.remark(s, "", "%s runs as the same user as %s; its own user setting is ignored", s.keyword(), scripts[0].keyword())
		} else if s.word(2) != "" && user != "" {
			t.remark(s, "", "%s: as in keepalived, %q is taken as the user; an argument belongs inside the command's quotes", s.keyword(), user)
		}
	}
	return user
}

func monitor() *block {
	b := newBlock("op", "monitor")
	b.setText("interval", "10s")
	return b
}
