package decide

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/golden"
	"github.com/holdfast-ha/holdfast/policy"
)

// A theme is a kind of trouble. Its events may contain $r for a running primitive, $n for the node of that
// primitive, $p for any primitive, $t for a top-level resource, and $m and $o for two different nodes.
type theme struct {
	pieces []string // one of these lists of pieces is applied
	events []string
	shown  string
}

var everydayEvents = []string{
	"dies $r $n", "dies $r $n; step", "lost $m", "standby $m", "move $t $m", "ban $t $m", "prefer $t $m", "stop $t", "unmanage $t", "restart $r",
	"servicing $m", "doubt power $m", "step", "begin", "settle", "settle", "attribute $m master-db 50", "boot $m", "change",
}

var themes = []theme{
	{[]string{"web mail", "web proxy cache", "store archive", "web db mail", "cache mail"}, []string{
		"fails stop $r $n; dies $r $n; step", "fails stop $r * 5; restart $r; step", "fails stop $r *; stop $t; settle", "fails stop $r $n 6; ban $r $n; settle",
		"fails start $r *; fails stop $r $n; dies $r $n; settle; fence $n; boot $n; settle", "fails monitor $p *; fails stop $p *; boot $m; step; step",
		"needed $m", "leader $m", "fence $m", "fence-fails $m", "no-quorum", "stop $t; step",
	}, "remaining:n2"},
	{[]string{"touchy mail", "touchy web cache"}, []string{"fails start touchy *; dies touchy n2; settle", "fails start touchy $m; move touchy $m; settle"}, "retries"},
	{[]string{"web proxy", "db writer", "cache app", "vm web", "web report db", "store front", "web rival mail"}, []string{
		"doubt power $n; change", "doubt power $n; restart $r", "doubt power $m; move $t $m", "doubt power $m; doubt power $o", "stop power; step", "unmanage power",
		"fails start power *; dies power n1; settle", "fails start power $m 5; fails start power $o 5; prefer power $m; prefer power $o; settle", "restart power; change",
		"restart power; standby $n", "restart power; leave $n", "ban power $n; standby $m $o; settle", "restart power; step; begin", "maintenance", "maintenance power",
	}, "exposure conflicts:web conflicts:db"},
	{[]string{"web report", "db writer", "web proxy report", "cache app", "db report web"}, []string{
		"servicing $n; leave $n; left $n", "servicing $n; leave $n; left $n; rejoin $n", "unmanage $r; leave $n; settle; left $n", "rejoin $m", "lost $m; fence $m",
		"servicing $n; leave $n; left $n; rejoin $n; lost $n", "servicing $n; lost $n",
	}, "remaining:n2 foresee"},
	{[]string{"web db web-ticket db-ticket", "web proxy web-ticket", "db writer db-ticket"}, []string{
		"revoke main", "revoke main; step", "unconfirmed main; restart $r", "reports $m stray-copy $p", "unwatched $p", "job main $m", "job other $m", "maintenance",
		"lost $n; fence-fails $n", "boot $m; begin", "servicing $n; leave $n; left $n", "attribute $m master-db 50; step; begin",
	}, "users:main users:other"},
	{[]string{"web proxy mail", "director web", "web rival report", "cache app web", "db writer web", "store mail"}, []string{
		"reports $n cannot-start $r; dies $r $n", "reports $m secret-missing $p; reports $o cannot-start $p", "reports $m cannot-start $r; standby $n", "pin $t $m",
		"reports $n all-clients-dropped $r", "reports $n clients-dropped $r; restart $r", "reports $m cannot-start $r; lost $n", "loses $r $n 3", "move $t $m; settle; arrived $t",
		"reports n2 all-clients-dropped http; reports n2 all-clients-dropped https", "reports $m cannot-start $r; move $t $m", "wait 59m",
	}, ""},
	{[]string{"web proxy", "db writer", "cache app", "web rival mail"}, []string{
		"meta $t reaches 192.0.2.1; pings $m 192.0.2.1 yes; pings $n 192.0.2.1 no", "meta $t reaches 192.0.2.1; pings $o 192.0.2.1 yes; prefer $t $m",
		"meta $t reaches 192.0.2.1,192.0.2.2; pings $m 192.0.2.2 yes; pings $o 192.0.2.2 no; pings $o 192.0.2.1 yes", "pings $m 192.0.2.1 yes", "pings $m 192.0.2.1 no",
		"pings $m 192.0.2.1 unsure", "pings n1 192.0.2.1 yes; pings n2 192.0.2.1 yes; pings n3 192.0.2.1 yes",
	}, ""},
	{[]string{"cache app", "cache app db writer", "cache app web"}, []string{"dies cache $m", "dies cache n2", "dies cache n2; dies app n2", "dies db $m", "loops $p $m"}, "pauses:cache pauses:db"},
	{[]string{"db", "db writer"}, []string{
		"fails promote db $m; attribute $m master-db 99; settle", "fails promote db *; restart db; settle", "wait 1h", "mended; settle", "step; step",
	}, "turns:db"},
	{[]string{"web cache web-file cache-file", "web cache app web-file cache-file"}, []string{
		"delivered $m", "delivered $m unusable /etc/web.conf; restart web", "delivered $m unusable /etc/cache.conf; restart cache", "delivered $n outdated /etc/web.conf; dies $r $n",
		"delivered $m unusable /etc/cache.conf; dies cache $m", "delivered $m outdated /etc/other",
	}, ""},
	{[]string{"front heir", "front heir archive web", "front heir cache db"}, []string{
		"set ip ip 192.0.2.12/24; set heir ip 192.0.2.10/24", "unmanage ip", "set ip ip 192.0.2.11/24; set heir ip 192.0.2.10/24", "found ip $m; found nginx $m; step",
		"found $p $m; step", "found nginx $m; step", "meta $t requires quorum; found $r $m; step", "reports $m mounted-aside $p /mnt; restart $p",
	}, "related:ip"},
	{[]string{"web mail", "web cache", "web db"}, []string{
		"fails start proxy *; add proxy; settle", "fails start rival *; add rival; step; step; step; step", "fails start rival $m; add rival; settle", "add report", "drop", "drop",
		"fails stop $r *; drop; settle", "fails start $r * 6; dies $r $n; settle; change", "fails start $r *; dies $r $n; step; step; change",
	}, "foresee retries related:web"},
}

// TestGeneratedStories notices changed decisions in combinations of events that no story has.
func TestGeneratedStories(t *testing.T) {
	pieces := sharedPieces()
	golden.Fingerprints(t, "testdata/generated.sums", 600, []string{"decisions", "details"}, func(number int) (string, []string) {
		g := &generator{Dice: golden.NewDice(number), cluster: newCluster(t, pieces), theme: themes[number%len(themes)]}
		g.lenient = true
		g.begin()
		var decisions, details strings.Builder
		for range 6 {
			if g.Chance(3) {
				g.happen(g.Pick(everydayEvents...))
			} else {
				g.happen(g.Pick(g.events...))
			}
			d := g.decide()
			decisions.WriteString(g.show(d, strings.Fields("plan "+g.theme.shown)...) + "\n")
			details.WriteString(detailsOf(d))
		}
		return g.text, []string{decisions.String(), details.String()}
	})
}

// detailsOf renders what stories leave out.
func detailsOf(d *Decision) string {
	var b strings.Builder
	for _, a := range d.Plan.Actions {
		fmt.Fprintln(&b, a.ID, a.Kind, a.After, golden.Fields(a.Reasons))
	}
	fmt.Fprintln(&b, golden.Fields(d.Spared), golden.Fields(d.NotEmptied), len(d.Input.Config.Constraints), len(d.InputWithoutBans().Config.Constraints))
	return b.String()
}

type generator struct {
	golden.Dice
	*cluster
	theme
	applied []string // pieces
	text    string   // the events so far
	changes int
}

func (g *generator) begin() {
	g.applied = strings.Fields(g.Pick("power", "power", "power", "power", "partial", "levels", "fabric", "power unfenced") + " " + g.Pick(g.theme.pieces...))
	g.happen("boot n1..n3; grant main; attribute n2 master-db 10; attribute n1 master-db 5; apply " + strings.Join(g.applied, " "))
	if len(g.s.Deliveries.Files) > 0 {
		g.happen("delivered n1; delivered n2; delivered n3")
	}
	g.happen(g.Pick("settle", "settle; wait 2m", "settle; wait 2m", "settle; wait 2m", "step"))
}

// happen fills in the variables of some events, and plays them.
func (g *generator) happen(line string) {
	var running []policy.Placement
	primitives, tops := []string{"none"}, []string{"none"}
	if g.s.Config.Version > 0 {
		running, primitives, tops = g.services()
	}
	r := policy.Placement{Resource: g.Pick(primitives...), Node: "n2"}
	if len(running) > 0 {
		r = running[g.IntN(len(running))]
	}
	nodes := g.Perm(3)
	line = strings.NewReplacer("$r", state.BaseName(r.Resource), "$n", r.Node, "$p", g.Pick(primitives...), "$t", g.Pick(tops...),
		"$m", fmt.Sprint("n", 1+nodes[0]), "$o", fmt.Sprint("n", 1+nodes[1])).Replace(line)
	for event := range strings.SplitSeq(line, "; ") {
		event = g.spellOut(event)
		g.text += event + "\n"
		g.play(event)
	}
}

// services returns the resources that are no fence devices. tops names a clone by its primitive.
func (g *generator) services() (running []policy.Placement, primitives, tops []string) {
	for _, top := range g.s.Config.Policy.Resources {
		if top.Class == "stonith" {
			continue
		}
		primitives = append(primitives, g.s.PrimitivesOf(top.ID)...)
		tops = append(tops, strings.TrimSuffix(top.ID, "-clone"))
	}
	for _, node := range []string{"n1", "n2", "n3"} {
		for _, name := range primitives {
			if _, runs := g.running[[2]string{name, node}]; runs {
				running = append(running, policy.Placement{Resource: name, Node: node})
			}
		}
	}
	return running, primitives, tops
}

// spellOut replaces the generator's own events. "change" changes a parameter, "add PIECE" applies one more
// piece, and "drop" applies all pieces but the last.
func (g *generator) spellOut(event string) string {
	switch word, piece, _ := strings.Cut(event, " "); word {
	case "change":
		var choices []string
		for _, x := range [][2]string{{"web", "port"}, {"db", "port"}, {"cache", "size"}, {"fabric", "key"}} {
			if slices.Contains(g.applied, x[0]) {
				choices = append(choices, fmt.Sprint("set ", x[0], " ", x[1], " ", 100+g.changes))
			}
		}
		g.changes++
		return g.Pick(append(choices, "")[:max(1, len(choices))]...)
	case "add":
		if !slices.Contains(g.applied, piece) {
			g.applied = append(g.applied, piece)
		}
	case "drop":
		g.applied = g.applied[:max(slices.Index(g.applied, "web")+1, len(g.applied)-1)]
	default:
		return event
	}
	return "apply " + strings.Join(g.applied, " ")
}
