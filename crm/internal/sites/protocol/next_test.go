package protocol

import (
	"fmt"
	"testing"
)

// model is one site, with at most one step that it has decided on but not yet written.
type model struct {
	Site
	off     bool
	latest  bool // it has acquired the ticket more recently than the other site
	yielded bool // it has given up the ticket for a takeover that the other site has not completed
	pending Record
}

type world [2]model

// write changes a site's revision, which voids its pending step.
func (m *model) write(r Record) { m.Record, m.pending, m.Agreed = r, Record{}, r.Role == Primary }

func (m *model) yields() bool {
	return m.Role == Releasing && m.pending == Record{Role: Standby, Epoch: m.Epoch}
}

// moves calls visit with everything that can happen next at site i. Operators confirm only what is true.
func (w world) moves(i int, questionIsWrite bool, visit func(string, world)) {
	try := func(name string, possible bool, do func(me, other *model)) {
		if next := w; possible {
			do(&next[i], &next[1-i])
			visit(w[i].Name+" "+name, next)
		}
	}
	decide := func(name string, r Record, possible bool) {
		try(name, possible && r != w[i].Record && r.Epoch <= 9, func(me, other *model) {
			if me.pending = r; questionIsWrite && Acquires(me.Record, r) {
				other.pending = Record{}
			}
		})
	}
	me, other := w[i], w[1-i]
	if try("boots", me.off, func(me, _ *model) { me.off = false }); me.off {
		return
	}
	try("loses power", true, func(me, _ *model) {
		if me.off, me.Promoted, me.pending = true, false, (Record{}); me.Role == Primary {
			me.Role = Unconfirmed
		}
	})
	try("promotes or demotes", true, func(me, _ *model) { me.Promoted = me.Role == Primary })
	try("writes", me.pending.Role != "", func(me, other *model) {
		if Acquires(me.Record, me.pending) {
			me.latest, other.latest, me.yielded, other.yielded = true, false, false, false
		}
		me.yielded = me.yielded || me.yields()
		me.write(me.pending)
	})
	if other.off {
		r, possible := TakeOver(me.Site, Site{})
		decide("takes over alone", r, possible && me.Role != Primary)
		return
	}
	r, possible := TakeOver(me.Site, other.Site)
	decide("takes over", r, possible && me.Role != Primary)
	r, possible = Release(me.Site, other.Site)
	decide("begins a switchover", r, possible)
	for _, work := range []Outcome{Pending, Done, Failed, Abandoned} {
		decide("steps", Next(me.Site, other.Site, work), work == Pending || !me.Promoted)
	}
}

// explore returns a path to each reachable world.
func explore(questionIsWrite bool) map[world]string {
	start := world{{Site: Site{Name: "a", Record: Record{Role: Standby}}}, {Site: Site{Name: "b", Record: Record{Role: Standby}}}}
	paths := map[world]string{start: ""}
	for queue := []world{start}; len(queue) > 0; queue = queue[1:] {
		for i := range 2 {
			queue[0].moves(i, questionIsWrite, func(move string, next world) {
				if _, seen := paths[next]; !seen {
					paths[next], queue = paths[queue[0]]+move+"; ", append(queue, next)
				}
			})
		}
	}
	return paths
}

// shortest describes the nearest world that has a property, or is "".
func shortest(paths map[world]string, has func(world) bool) (found string) {
	for w, path := range paths {
		if has(w) && (found == "" || len(path) < len(found)) {
			found = path
		}
	}
	return found
}

func (w world) twoPrimaries() bool { return w[0].Promoted && w[1].Promoted }

// settled is the world after both sites have run without faults.
func (w world) settled() world {
	for turn := range 12 {
		me := &w[turn%2]
		me.Promoted = me.Role == Primary
		me.write(Next(me.Site, w[1-turn%2].Site, Done))
	}
	return w
}

func TestEveryInterleaving(t *testing.T) {
	paths := explore(true)
	t.Log(len(paths), "states")
	for name, broken := range map[string]func(world) bool{
		"both sites have a primary": world.twoPrimaries,
		"a primary site loses the ticket without a command": func(w world) bool {
			s := w.settled()
			return w[0].Role == Primary && s[0].Role != Primary || w[1].Role == Primary && s[1].Role != Primary
		},
		"the latest writes are rewound": func(w world) bool {
			s := w.settled()
			loses := func(i int) bool { return w[i].latest && w[i].Role == Unconfirmed && s[1-i].Role == Primary }
			return loses(0) || loses(1)
		},
		"the sites never agree": func(w world) bool {
			s := w.settled()
			_, a := Release(s[0].Site, s[1].Site)
			_, b := Release(s[1].Site, s[0].Site)
			return !a && !b && !w[0].yielded && !w[1].yielded && min(s[0].Epoch, s[1].Epoch) > 0 && !Undecided(s[0].Site, s[1].Site)
		},
	} {
		if path := shortest(paths, broken); path != "" {
			t.Errorf("%s: %s", name, path)
		}
	}
}

func TestTheQuestionMustBeAWrite(t *testing.T) {
	if shortest(explore(false), world.twoPrimaries) == "" {
		t.Error("the model finds no race between two acquisitions")
	}
}

// After a false confirmation, the site with the older epoch gives up as soon as the sites meet.
func ExampleNext() {
	a := Site{Name: "a", Record: Record{Role: Primary, Epoch: 2}}
	b := Site{Name: "b", Record: Record{Role: Primary, Epoch: 4, Forced: true}}
	fmt.Println(Next(a, b, Pending).Role, Next(b, a, Pending).Role)
	// Output: standby primary
}

func TestAPrimarySiteDoesNotYieldToAManualGrant(t *testing.T) {
	production := Site{Name: "a", Record: Record{Role: Primary, Epoch: 1}}
	manual := Site{Name: "b", Record: Record{Role: Primary, Epoch: 2}}
	if next := Next(production, manual, Pending); next != production.Record {
		t.Errorf("the production site becomes %+v", next)
	}
}

func TestAnUnconfirmedSiteDoesNotYieldToAManualGrant(t *testing.T) {
	production := Site{Name: "a", Record: Record{Role: Unconfirmed, Epoch: 1}}
	for _, role := range []Role{Primary, Unconfirmed, Standby} {
		manual := Site{Name: "b", Record: Record{Role: role, Epoch: 2}}
		if next := Next(production, manual, Pending); next != production.Record {
			t.Errorf("beside a %s site, the production site becomes %+v", role, next)
		}
	}
}

func TestAnUnconfirmedSiteResumesOnlyWithAllData(t *testing.T) {
	for name, c := range map[string]struct {
		me, other        Site
		role             Role
		otherMayTakeOver bool
	}{
		"it has all data":            {Site{}, Site{}, Primary, false},
		"it was restored":            {Site{Behind: true}, Site{}, Unconfirmed, true},
		"its servers are starting":   {Site{Behind: true, Starting: true}, Site{}, Unconfirmed, false},
		"the others are starting":    {Site{}, Site{Starting: true}, Unconfirmed, false},
		"the other site has a drill": {Site{}, Site{Promoted: true, Drill: DrillRunning}, Primary, false},
	} {
		c.me.Record, c.other.Record = Record{Role: Unconfirmed, Epoch: 1}, Record{Role: Standby, Epoch: 1}
		if _, possible := TakeOver(c.other, c.me); Next(c.me, c.other, Pending).Role != c.role || possible != c.otherMayTakeOver {
			t.Errorf("%s: the site becomes %+v, and a takeover is possible: %t", name, Next(c.me, c.other, Pending), possible)
		}
	}
}

func TestARestoredFormerPrimarySiteBecomesTheStandbySite(t *testing.T) {
	for _, roles := range [][2]Role{{Unconfirmed, Primary}, {Unconfirmed, Unconfirmed}, {Primary, Primary}} {
		for _, forced := range []bool{false, true} {
			w := world{
				{Site: Site{Name: "a", Record: Record{Role: roles[0], Epoch: 2, Forced: forced}, Agreed: true}},
				{Site: Site{Name: "b", Record: Record{Role: roles[1], Epoch: 3}, Agreed: true}},
			}.settled()
			if w[0].Record != (Record{Role: Standby, Epoch: 3}) || w[1].Record != (Record{Role: Primary, Epoch: 3}) {
				t.Errorf("%v, forced %t: the sites become %+v and %+v", roles, forced, w[0].Record, w[1].Record)
			}
		}
	}
}

func TestASiteInADrillDeclinesTheTicket(t *testing.T) {
	me := Site{Record: Record{Role: Standby, Epoch: 1}, Drill: DrillRunning}
	if next := Next(me, Site{Record: Record{Role: Released, Epoch: 1}}, Done); !next.Declined {
		t.Errorf("the site becomes %+v", next)
	}
}
