package policy

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/internal/golden"
)

// TestGeneratedClusters notices changed decisions in combinations of features that no story has.
func TestGeneratedClusters(t *testing.T) {
	parts := []string{"decision", "reasons", "checks"}
	golden.Fingerprints(t, "testdata/generated.sums", 4000, parts, func(number int) (string, []string) {
		g := generateCluster(t, number)
		d := decided(t, g.fixture.input())
		var actions, reasons strings.Builder
		for _, a := range d.plan.Actions {
			reasons.WriteString(a.ID + " " + golden.Fields(a.Reasons) + "\n")
			a.Reasons = nil
			actions.WriteString(golden.Fields(a) + "\n")
		}
		actions.WriteString(golden.Fields(Plan{Placement: d.plan.Placement, RecheckAt: d.plan.RecheckAt}) + "\n")
		reasons.WriteString(golden.Fields(Plan{Blocked: d.plan.Blocked, Problems: d.plan.Problems}) + "\n")
		if x, err := Explain(d.in, g.oneOf(g.named), ""); err == nil {
			reasons.WriteString(x.String())
			x.Plan, x.Now, x.Wanted = nil, nil, nil
			reasons.WriteString(golden.Fields(*x) + "\n")
		}
		checks := ""
		if g.has["mistakes"] || number%4 == 0 {
			checks = d.show("check", "allowed")
		}
		return g.String(), []string{actions.String() + d.show("scores", "state"), reasons.String(), checks}
	})
}

// generator writes the fixture of a cluster. Each cluster has only a few features, so that the features meet.
type generator struct {
	golden.Dice
	strings.Builder
	t       testing.TB
	fixture *fixture // of the lines so far
	has     map[string]bool

	members, remotes []string // nodes
	histories        []string // the names under which nodes remember primitives
	tops, named      []string // the top-level resources, and all resources
	promotable       []string // primitives
}

// features are the words that primitives may get from each feature. A feature may also add lines elsewhere.
var features = []struct{ name, words string }{
	{"groups", "critical=false priority=3 resource-stickiness=50"},
	{"clones", "resource-stickiness=0 requires=quorum migration-threshold=1"},
	{"promotion", "monitor-promoted=5s monitor-promoted=5s,monitor-promoted.on-fail=demote monitor-promoted=5s,monitor-promoted.on-fail=block " +
		"promote.on-fail=demote demote.on-fail=block monitor-unpromoted=7s target-role=Unpromoted promote.on-fail=ignore"},
	{"bundles", "container-attribute-target=host notify=true utilization.cpu=1"},
	{"guests", "container-attribute-target=host monitor.on-fail=restart-container failure-timeout=10min"},
	{"remotes", "requires=quorum requires=nothing"},
	{"migration", "allow-migrate=true allow-migrate=true allow-migrate=true,migrate.timeout=90s"},
	{"utilization", "utilization.cpu=1 utilization.cpu=2 utilization.cpu=3,utilization.RAM=2 utilization.ram=1"},
	{"unfencing", "requires=unfencing requires=fencing is-managed=false"},
	{"colocations", "resource-stickiness=100 resource-stickiness=INFINITY critical=false priority=2"},
	{"orders", "target-role=Stopped stop.on-fail=block"},
	{"sets", "template=T"},
	{"rules", "param.site=a site=b allow-unhealthy-nodes=true"},
	{"spreads", "priority=5 resource-stickiness=300"},
	{"tickets", ""},
	{"locks", ""},
	{"membership", "priority=1 priority=10 requires=quorum requires=nothing"},
	{"failures", "monitor.on-fail=block monitor.on-fail=stop monitor.on-fail=fence monitor.on-fail=standby monitor.on-fail=ignore monitor.on-fail=ban " +
		"stop.on-fail=block stop.on-fail=ignore start.on-fail=ignore migration-threshold=1 migration-threshold=2 failure-timeout=10min " +
		"failure-timeout=10min failure-timeout=2h check=3s,check.on-fail=ignore,migration-threshold=1"},
	{"copies", "multiple-active=block multiple-active=stop_only multiple-active=stop_unexpected multiple-active=stop_unexpected monitor-stopped=20s"},
	{"changes", "agent=test:Reloads,param.port=1 agent=test:Reloads agent=test:Secret,param.password=a agent=test:OldSecret,param.password=a " +
		"is-managed=false maintenance=true monitor.timeout=7s monitor.start-delay=2s monitor.interval-origin=11:00:03 start.timeout=1m"},
}

func generateCluster(t testing.TB, number int) *generator {
	g := &generator{Dice: golden.NewDice(number), t: t, fixture: newFixture(), has: map[string]bool{}}
	g.has[features[number%len(features)].name], g.has["mistakes"] = true, g.Chance(20)
	for _, f := range features {
		odds := 8
		if slices.Contains([]string{"groups", "clones", "promotion", "colocations", "orders", "failures"}, f.name) {
			odds = 3
		}
		g.has[f.name] = g.Chance(odds) || g.has[f.name]
	}
	g.cluster()
	g.resources()
	early := g.Chance(2) // otherwise the constraints arrive when everything runs
	if early {
		g.constraints()
	}
	if g.Chance(6) {
		g.say("unprobed", g.Pick("*", g.oneOf(g.histories)))
	}
	if !g.Chance(6) {
		g.say("settle")
	}
	if !early {
		g.constraints()
	}
	for range g.IntN(4) {
		g.incident()
	}
	if g.Chance(3) || g.has["migration"] && g.Chance(2) {
		g.say("perform", 1+g.IntN(4), g.Pick("", "", "failed", "failed counted", "pending", "timeout", "failed 5 counted"))
		if g.Chance(2) {
			g.incident()
		}
	}
	g.fixture.finish()
	return g
}

func (g *generator) say(words ...any) {
	text := fmt.Sprintln(words...)
	g.WriteString(text)
	if err := g.fixture.read(text); err != nil {
		g.t.Fatalf("%v in:\n%s", err, g)
	}
}

func (g *generator) oneOf(list []string) string { return g.Pick(list...) }
func (g *generator) node() string               { return g.oneOf(slices.Concat(g.members, g.remotes)) }

// some returns each word with a chance of one in odds. A comma joins words that are taken together.
func (g *generator) some(odds int, words string) string {
	taken := slices.DeleteFunc(strings.Fields(words), func(string) bool { return !g.Chance(odds) })
	return strings.ReplaceAll(strings.Join(taken, " "), ",", " ")
}

// word returns one of the words.
func (g *generator) word(words string) string { return g.oneOf(strings.Fields(words)) }

func (g *generator) cluster() {
	g.members = []string{"n1", "n2", "n3", "n4"}[:2+g.IntN(2)+g.IntN(4)/3]
	g.say("nodes", strings.Join(g.members, " "))
	g.say("leader", g.oneOf(g.members))
	if g.Chance(2) {
		g.say("careful")
	}
	g.say("option", g.some(25, "concurrent-fencing=false stonith-action=off enable-startup-probes=false startup-fencing=false cluster-name=c"))
	switch {
	case g.has["unfencing"]:
		g.say("fencer F provides=unfencing", g.some(2, "monitor=60s param.pcmk_monitor_timeout=9s"), g.Pick("", "agent=:Reloads", "agent=:OldSecret"))
	case g.Chance(6):
		g.say("option fencing-enabled=false")
	case g.Chance(25):
		g.say("option", g.some(2, "have-watchdog=true"))
	default:
		g.say("fencer F")
	}
	for _, n := range g.members {
		g.say("configured", n, g.Pick("site=a", "site=a rank=10", "site=b rank=-5", "site=B site-name=x", ""))
		if g.has["utilization"] {
			g.say("capacity", n, fmt.Sprint("cpu=", 1+g.IntN(6)), g.some(2, "ram=3"))
		}
		if g.has["unfencing"] && !g.Chance(3) {
			g.say("access", n, g.word("yes yes yes no outdated"))
		}
		if g.has["rules"] {
			g.say("attribute", n, g.some(4, "#health-a=red #health-b=yellow #health-c=green #health-d=20"))
			g.say("node", n, "online", g.some(8, "score=10 score=-10 kind=remote"))
		}
	}
	for _, x := range [][2]string{
		{"utilization", "placement-strategy=" + g.word("utilization balanced minimal")},
		{"locks", "shutdown-lock=true " + g.some(2, "shutdown-lock-limit=10min")},
		{"membership", g.some(2, "priority-fencing-delay=15s node-pending-timeout=2min concurrent-fencing=false")},
		{"remotes", g.some(3, "fence-remote-without-quorum=true")},
		{"rules", "node-health-strategy=" + g.word("none migrate-on-red only-green progressive custom") + " " +
			g.some(3, "node-health-base=7 node-health-yellow=-3 node-health-green=2 symmetric-cluster=false")},
	} {
		if g.has[x[0]] {
			g.say("option", x[1])
		}
	}
	g.say("template T monitor=15s start.timeout=40s", g.some(3, "param.t=1 utilization.cpu=1 monitor-promoted=6s priority=1"))
	g.say("defaults", g.Pick("", "", "resource-stickiness=1", "resource-stickiness=200"))
}

func (g *generator) primitive(extra string) string {
	name := fmt.Sprint("r", len(g.histories))
	words := []string{g.Pick("", "monitor=10s", "monitor=10s"), extra}
	for _, f := range features {
		if g.has[f.name] && f.words != "" && (g.Chance(2) || f.name == "utilization" || f.name == "migration") {
			words = append(words, strings.ReplaceAll(g.word(f.words), ",", " "))
		}
	}
	g.say("primitive", name, strings.Join(words, " "))
	g.histories, g.named = append(g.histories, name), append(g.named, name)
	return name
}

// wrap makes a group, clone or bundle.
func (g *generator) wrap(kind string, words ...string) string {
	name := fmt.Sprint(kind[:1], len(g.named))
	g.say(kind, name, strings.Join(words, " "))
	g.named = append(g.named, name)
	return name
}

func (g *generator) group() string {
	var members []string
	for range 2 + g.IntN(2) {
		members = append(members, g.primitive(""))
	}
	return g.wrap("group", strings.Join(members, " "), g.some(9, "collocated=false ordered=false multiple-active=block priority=4"))
}

func (g *generator) resources() {
	var kinds []string
	for kind := range strings.FieldsSeq("groups clones promotion bundles guests remotes") {
		if g.has[kind] {
			kinds = append(kinds, kind, kind)
		}
	}
	kinds = append(kinds, "primitive")
	for range 2 + g.IntN(3) {
		g.tops = append(g.tops, g.resource(g.oneOf(kinds)))
	}
	if g.has["sets"] {
		g.say("tag tagged", g.oneOf(g.tops), g.oneOf(g.named))
	}
	g.promotionScores()
}

func (g *generator) resource(kind string) string {
	first := len(g.histories)
	switch kind {
	case "groups":
		return g.group()
	case "clones", "promotion":
		inner, words := "", g.some(2, "interleave=true")+" "+g.some(3, "notify=true")+" "+g.some(6, "ordered=true clone-max=2 clone-min=2 priority=2")
		if g.has["groups"] && g.Chance(3) {
			inner = g.group()
		} else {
			inner = g.primitive("")
		}
		if kind == "promotion" {
			words += " promotable=true " + g.some(6, "promoted-max=2")
			g.promotable = append(g.promotable, g.histories[first:]...)
		}
		if g.Chance(6) {
			words += " globally-unique=true " + g.some(2, "clone-node-max=2 clone-max=4 promoted-node-max=2")
			g.histories[first] += ":1"
		}
		return g.wrap("clone", inner, words)
	case "bundles":
		return g.bundle()
	case "guests":
		guest := fmt.Sprint("guest", first)
		vm := g.primitive("remote-node=" + guest + " " + g.some(5, "remote-addr=h remote-port=1 remote-connect-timeout=9s remote-allow-migrate=true"))
		g.remotes, g.histories, g.named = append(g.remotes, guest), append(g.histories, guest), append(g.named, guest)
		if g.Chance(4) {
			return g.wrap("group", g.primitive(""), vm)
		}
		return vm
	case "remotes":
		remote := fmt.Sprint("remote", first)
		g.say("remote", remote, "monitor=10s", g.some(3, "param.reconnect_interval=60s"), g.some(8, "allow-migrate=false failure-timeout=10min"))
		g.remotes, g.histories, g.named = append(g.remotes, remote), append(g.histories, remote), append(g.named, remote)
		return remote
	}
	if len(g.tops) > 0 && (g.has["guests"] || g.has["remotes"]) && g.Chance(4) {
		return g.primitive("container=" + g.oneOf(g.histories))
	}
	return g.primitive("")
}

func (g *generator) bundle() string {
	words := []string{
		"image=i", g.Pick("", "replicas=2", "replicas=2", "replicas=3"), g.Pick("control-port=9", fmt.Sprintf("ip-range-start=10.0.%d.253", len(g.named))),
		g.some(6, "replicas-per-host=2 interleave=true runtime=docker network=host run-command=/r options=-x add-host=false host-interface=e "+
			"host-netmask=24 port=80:81 port=90 ports=1-2 mount=/a:/b:ro mount-root=/c:/var/log"),
	}
	if g.Chance(5) {
		return g.bundleContainer(g.wrap("bundle", words...))
	}
	inner := g.primitive("")
	if g.Chance(2) {
		words, g.promotable = append(words, "promoted-max=1"), append(g.promotable, inner)
	}
	name := g.wrap("bundle", append(words, inner)...)
	g.remotes, g.histories = append(g.remotes, name+"-0"), append(g.histories, name+"-0")
	return g.bundleContainer(name)
}

func (g *generator) bundleContainer(bundle string) string {
	g.histories = append(g.histories, bundle+"-podman-0")
	return bundle
}

func (g *generator) promotionScores() {
	for _, name := range g.promotable {
		for _, n := range slices.Concat(g.members, g.remotes) {
			if !g.Chance(4) {
				g.say("attribute", n, "master-"+name+"="+g.word("10 10 100 1000 0 -1 5"))
			}
		}
	}
}

// subject is what a constraint refers to.
func (g *generator) subject() string {
	switch {
	case g.has["mistakes"] && g.Chance(5):
		return "missing"
	case g.has["sets"] && g.Chance(4):
		return g.word("tagged T")
	case g.Chance(5):
		return g.oneOf(g.named)
	}
	return g.oneOf(g.tops)
}

// pair returns two different subjects. Mostly the first was configured first, so that few constraints form loops.
func (g *generator) pair() (first, second string) {
	if g.Chance(3) {
		return g.subject(), g.subject()
	}
	i := g.IntN(len(g.tops) - 1)
	return g.tops[i], g.oneOf(g.tops[i+1:])
}

func (g *generator) sets(options string) string {
	var sets []string
	left := slices.Clone(g.tops)
	g.Shuffle(len(left), func(i, j int) { left[i], left[j] = left[j], left[i] })
	for left = append(left, g.subject()); len(left) > 0 && len(sets) < 2; {
		size := min(1+g.IntN(3), len(left))
		words := slices.Concat(left[:size], strings.Fields(g.some(5, options)))
		sets, left = append(sets, "["+strings.Join(words, ",")+"]"), left[size:]
	}
	return strings.Join(sets, " ")
}

func (g *generator) score() string {
	if g.has["mistakes"] && g.Chance(5) {
		return "much"
	}
	return g.word("INFINITY INFINITY INFINITY -INFINITY -INFINITY 100 -100 500000 -500000 1 0")
}

func (g *generator) role() string {
	if g.has["mistakes"] && g.Chance(4) {
		return "Boss"
	}
	if g.promotable == nil {
		return g.word("Started Started Started Started Started Stopped")
	}
	return g.word("Started Started Promoted Promoted Unpromoted")
}

// times calls write a few times if the cluster has a feature, and seldom otherwise.
func (g *generator) times(feature string, write func(id string)) {
	for i := range 3 {
		if g.has[feature] && (i == 0 || g.Chance(2)) || g.Chance(40) {
			write(fmt.Sprint(feature, i))
		}
	}
}

func (g *generator) constraints() {
	for i := range g.IntN(4) {
		g.say("location", fmt.Sprint("l", i), g.subject(), g.some(12, "discovery=never discovery=exclusive"), "on", g.node(), g.score(), "role", g.role())
	}
	for i, n := range g.remotes {
		g.say("location", fmt.Sprint("remote-", i), g.oneOf(g.tops), "on", n, "200")
	}
	g.times("colocations", func(id string) {
		primary, dependent := g.pair()
		g.say("colocation", id, dependent, "with", primary, g.score(), "roles", g.role(), g.role(), g.Pick("", "", "", "same site"),
			g.some(12, "influence=false influence=true instance=1 with-instance=0"))
	})
	g.times("orders", func(id string) {
		first, then := g.pair()
		actions := "start start start start start stop"
		if g.promotable != nil {
			actions += " promote promote promote demote"
		}
		g.say("order", id, g.word(actions), first, "then", g.Pick("", "start", g.word(actions)), then,
			g.some(9, "kind=Optional kind=Serialize symmetrical=false symmetrical=true require-all=false score=0 first-instance=1 then-instance=0"))
	})
	g.times("sets", func(id string) {
		switch g.IntN(5) {
		case 0, 1:
			g.say("order", id, g.sets("sequential=false sequential=true require-all=false action="+g.word("stop promote demote")+" kind="+g.word("Optional Serialize")),
				g.some(5, "symmetrical=false symmetrical=true kind=Optional"))
		case 2, 3:
			g.say("colocation", id, g.sets("sequential=false ordering=listed score=-10 role="+g.role()), g.score())
		default:
			g.say("location", id, g.sets("score=30 role="+g.role()), "on", g.node(), g.score())
		}
	})
	g.times("rules", g.rule)
	g.times("tickets", func(string) {
		ticket := g.word("A A B")
		g.say("granted", ticket)
		g.say("ticket", ticket, g.Pick(g.subject(), g.subject(), g.sets("role=Promoted")), "role="+g.role(), g.some(4, "loss-policy=stop loss-policy=demote loss-policy=fence loss-policy=freeze"))
	})
	if g.has["spreads"] {
		members := slices.Clone(g.tops)
		for range g.IntN(4) {
			members = append(members, g.primitive(""))
		}
		g.say("spread S", strings.Join(members[g.IntN(2):], " "), g.word("-100 -1000 -600000 -INFINITY -INFINITY"))
	}
	if g.has["mistakes"] {
		g.say("set", g.oneOf(g.tops), g.some(5, "target-role=Boss target-role=Promoted container=missing template=missing start.interval=5s stop.on-fail=stop "+
			"monitor.on-fail=demote monitor.role=Boss monitor.timeout=soon monitor-promoted=10s class=systemd clone-node-max=2,globally-unique=false"))
	}
}

func (g *generator) condition() string {
	return g.Pick("site eq a", "site ne b", "rank gt 0", "rank lte 10", "site defined", "rank not_defined", "#uname eq "+g.node(), "#kind ne cluster",
		"#is_dc eq true", "#site-name eq x", "#site-name eq c", "#id ne n2", "#cluster-name defined", "site eq site source=param", "site eq site source=meta",
		"date gt start=2026-01-02", "date lt end=2026-01-03", "date date_spec hours=9-16", "( load lt 3 or site eq b )")
}

func (g *generator) rule(id string) {
	rule := g.condition() + g.Pick("", "", " and "+g.condition(), " or "+g.condition())
	switch r := g.oneOf(g.tops); g.IntN(8) {
	case 0:
		g.say("values", r+".params zone=1", g.some(2, "score=5"), "when", rule)
	case 1:
		g.say("values", r+".start.params depth=1 when", rule)
	case 2:
		g.say("values op-defaults timeout=33s when operation", g.Pick("start", "monitor", "monitor 10s"), "and agent", g.word("class=ocf type=remote provider=test"))
	default:
		g.say("location", id, g.Pick(g.subject(), g.subject(), "/^r[0-2]/", "/!^r1/"), "role="+g.role(), "where", g.Pick(g.score(), g.score(), "@rank"), rule)
	}
}

// incident changes the cluster, mostly in a way that concerns one of its features.
func (g *generator) incident() {
	member, node, top, history := g.oneOf(g.members), g.node(), g.oneOf(g.tops), g.oneOf(g.histories)
	running, runningOn := g.running()
	part := top
	if findResource(g.fixture.cfg.Resources, baseName(running)) != nil && g.Chance(2) {
		part = baseName(running)
	}
	failure := g.Pick("failed", "failed counted", "failed 7 counted", "timeout", "failed counted ago=5s", "failed "+g.word("2 3 4 5 6 8 9")+" counted",
		"status="+g.word("1 3 5 6 7 8 10 11")+" rc=1", "rc="+g.word("190 191 8"), "failed counted digest=old reason=why", "pending")
	monitorFails := fmt.Sprint(running, " on ", runningOn, ": monitor 10s ", failure)
	choices := []string{
		"node " + member + " " + g.word("lost lost lost standby standby leaving maintenance pending offline"),
		"node " + g.word("n5 n10 N6") + " " + g.word("online online unseen lost") + "\nunprobed " + g.Pick("*", "*", "none"),
		monitorFails,
		monitorFails,
		fmt.Sprint(running, " on ", runningOn, ": ", g.word("stop stop start demote promote asyncmon monitor"), " ", failure),
		"set " + part + " " + g.word("target-role=Stopped target-role=Stopped is-managed=false param.port=2 param.port=2"),
		fmt.Sprint("location ban-", g.Len(), " ", top, " on ", runningOn, " -INFINITY"),
	}
	add := func(feature string, lines ...string) {
		if g.has[feature] || g.Chance(30) {
			choices = append(choices, slices.Repeat(lines, 1+6/len(lines))...)
		}
	}
	add("promotion", "attribute "+node+" master-"+baseName(running)+"="+g.word("5000 -1 -INFINITY"), fmt.Sprint(running, " on ", runningOn, ": monitor 5s expected=8 ", failure),
		"no quorum\noption no-quorum-policy="+g.word("demote freeze"))
	add("failures", monitorFails, fmt.Sprint(history, " on ", node, ": ", g.Pick("start", "monitor expected=7"), " ", failure, g.Pick("", ", stop")),
		fmt.Sprint("attribute ", runningOn, " ", g.word("#spared-for #not-emptied-for"), "=", baseName(running), "\n", monitorFails),
		fmt.Sprint(running, " on ", runningOn, ": monitor 3s failed counted"), "interrupted "+runningOn+" "+running+"\n"+running+" on "+runningOn+": stop")
	add("copies", history+" on "+node+": "+g.Pick("start", "monitor rc=0 expected=7", "monitor rc=8 expected=7", "start pending", "monitor 20s rc=7 expected=7"), running+" on "+member+": start")
	add("changes", "set "+part+" "+g.word("param.other=2 param.password=b param.port=3 agent=test:Other monitor=20s monitor.enabled=false monitor.timeout=9s maintenance=true"),
		"set "+top+" is-managed=false param.port=4", "remove "+top+"\noption "+g.some(4, "stop-removed-resources=false"), "history "+running+" "+runningOn+" reload=true",
		running+" on "+runningOn+": "+g.Pick("start digest=restart", "demote digests-of=start digest=old", "monitor 10s ended", "asyncmon digest=old"),
		"option "+g.word("maintenance-mode=true stop-all-resources=true cancel-removed-actions=false"))
	add("migration", "attribute "+runningOn+" standby=true", fmt.Sprint(running, " on ", runningOn, ": migrate_to to ", member, g.Pick("", "", " failed", " pending"), g.Pick("", "", ", stop"), "\n",
		running, " on ", member, ": ", g.Pick("", "migrate_from from "+runningOn+g.Pick("", " failed", " pending"), "monitor rc=7 expected=7"), g.Pick("", "", ", stop")))
	add("membership", "no quorum\n"+g.some(4, "panic")+"\noption no-quorum-policy="+g.word("stop freeze ignore demote fence suicide"), "node "+member+" lost",
		"node "+member+" leaving", "attribute "+member+" terminate="+g.word("true 1767268000 0"), "without "+member+" "+history+"\nnode "+member+" lost",
		"membership "+member+" "+g.some(2, "in-ccm="+g.word("- false 1767268790 1767260000")+" online="+g.word("- offline 0 5")+" join="+g.word("down banned pending odd")+" expected="+g.word("- down")))
	add("unfencing", "access "+member+" "+g.word("no refused outdated"), "attribute "+member+" #digests-all=F:fence_test:old")
	add("tickets", "revoked A", "granted A standby", "granted A unconfirmed")
	add("locks", "attribute "+runningOn+" shutdown=1767268700", fmt.Sprint(running, " on ", runningOn, ": ", g.Pick("stop", "stop", "start"), "\nhistory ", running, " ", g.Pick(runningOn, member), " locked=", g.word("1767268700 1767260000 0")))
	for _, remote := range g.remotes {
		choices = append(choices, remote+" on "+g.hostOf(remote)+": "+g.Pick("monitor 10s", "monitor 30s", "start", "stop")+" "+failure+g.Pick("", "", ", stop"),
			"node "+g.hostOf(remote)+" "+g.word("lost standby"), g.Pick("membership "+remote+" fenced=1",
				"attribute "+remote+" "+g.word("standby=true shutdown=5 maintenance=true resource-discovery-enabled=false")))
	}
	line := g.oneOf(choices)
	if removed, ok := strings.CutPrefix(line, "remove "); ok {
		removed, _, _ = strings.Cut(removed, "\n")
		if g.tops = slices.DeleteFunc(g.tops, func(name string) bool { return name == removed }); len(g.tops) == 0 {
			g.tops = append(g.tops, g.primitive(""))
		}
	}
	g.say(line)
}

// active lists the primitives that members and remote nodes remember as running.
func (g *generator) active() (list [][2]string) {
	for _, s := range g.fixture.st.Nodes {
		for _, h := range s.History {
			if slices.ContainsFunc(h.Ops, func(o OpRecord) bool { return o.RC != rcNotRunning && o.Operation != TaskStop }) {
				list = append(list, [2]string{h.ID, s.Name})
			}
		}
	}
	return list
}

// running returns a primitive and its node, or any primitive and node if nothing runs.
func (g *generator) running() (primitive, node string) {
	list := g.active()
	if len(list) == 0 {
		return g.oneOf(g.histories), g.node()
	}
	x := list[g.IntN(len(list))]
	return x[0], x[1]
}

// hostOf returns the member that is connected to a remote node.
func (g *generator) hostOf(remote string) string {
	for _, x := range g.active() {
		if x[0] == remote {
			return x[1]
		}
	}
	return g.members[0]
}
