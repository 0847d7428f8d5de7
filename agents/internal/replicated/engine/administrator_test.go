package engine_test

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/internal/mysql"
	"github.com/holdfast-ha/holdfast/agents/internal/redis"
	"github.com/holdfast-ha/holdfast/agents/internal/replicated/engine"
	"github.com/holdfast-ha/holdfast/internal/datagate"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/testenv"
)

var (
	seed    = flag.Uint64("seed", 1, "the seed of the random administrator")
	actions = flag.Int("actions", 0, "how many actions the random administrator takes")
)

// Whatever an administrator does, each confirmed write stays on the primary, on a node whose gate is closed, or in
// reported kept data. The only exceptions are writes of which the administrator has destroyed every copy.
func TestRandomAdministrator(t *testing.T) {
	for d, count := range map[engine.Dialect]int{redis.Dialect{}: 10, mysql.Dialect{}: 0} {
		t.Run(d.Product().Name, func(t *testing.T) {
			if *actions > 0 {
				count = *actions
			} else if testenv.Soak() {
				count = 100
			} else if count == 0 || testing.Short() {
				t.Skip("takes minutes (make soak)")
			}
			t.Parallel()
			if lost := administer(t, d, *seed, count); lost != nil {
				t.Errorf("seed %d: confirmed writes are lost: %q", *seed, lost)
			}
		})
	}
}

// ungated lets all data pass the gate, by calling it empty.
type ungated struct{ redis.Dialect }

type ungatedConn struct {
	engine.Conn
	engine.Announcer
}

func (d ungated) Dial(ctx context.Context, s engine.Settings, address string) (engine.Conn, error) {
	c, err := d.Dialect.Dial(ctx, s, address)
	if err != nil {
		return nil, err
	}
	return ungatedConn{c, c.(engine.Announcer)}, nil
}

func (ungatedConn) Empty(context.Context) (bool, error) { return true, nil }

func TestRandomAdministratorFindsAMissingGate(t *testing.T) {
	if testing.Short() {
		t.Skip("restarts many servers (-short)")
	}
	t.Parallel()
	if administer(t, ungated{}, *seed, 100) == nil {
		t.Error("no write was lost")
	}
}

// administrator also plays the cluster: it starts instances, and promotes the one with the highest score.
type administrator struct {
	*testing.T
	random  *rand.Rand
	all     []*machine
	primary atomic.Pointer[machine]
	backup  map[any]any // the cluster's attributes at the last snapshot

	mu        sync.Mutex // is held during a write
	confirmed []string
}

// administer returns the writes that are lost after the first action that loses any.
func administer(t *testing.T, d engine.Dialect, seed uint64, count int) (lost []string) {
	a := &administrator{T: t, random: rand.New(rand.NewPCG(seed, 0)), all: machines(t, d, 3)}
	a.primary.Store(a.all[0])
	a.takeSnapshots("")
	ctx, cancel := context.WithCancel(t.Context())
	var writer sync.WaitGroup
	defer writer.Wait()
	defer cancel()
	writer.Go(func() { a.keepWriting(ctx) })
	choices := []struct {
		name string
		do   func(row string)
	}{
		{"take snapshots", a.takeSnapshots},
		{"revert some nodes", a.revert},
		{"restore some nodes and the cluster's log", a.restore},
		{"cut the power", a.cutPower},
		{"import a dump", a.importDump},
		{"write on a replica", a.writeOnReplica},
		{"start a server manually", a.startManually},
		{"remove and add the resource", a.addAgain},
		{"follow the advice", a.followAdvice},
	}
	for n := 0; n < count && lost == nil; n++ {
		choice := choices[a.random.IntN(len(choices))]
		t.Log(n, choice.name)
		choice.do(fmt.Sprint("admin", n))
		a.settle()
		lost = a.lost()
	}
	t.Logf("%d confirmed writes were checked", len(a.written()))
	return lost
}

func (a *administrator) keepWriting(ctx context.Context) {
	for n := 0; ctx.Err() == nil; n++ {
		a.mu.Lock()
		if m := a.primary.Load(); m != nil && m.run(m.insertion(fmt.Sprint(n))) == nil {
			a.confirmed = append(a.confirmed, fmt.Sprint("row<", n, ">"))
		}
		a.mu.Unlock()
		select {
		case <-ctx.Done():
		case <-time.After(50 * time.Millisecond):
		}
	}
}

func (a *administrator) confirm(row string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.confirmed = append(a.confirmed, "row<"+row+">")
}

func (a *administrator) written() []string {
	a.mu.Lock()
	defer a.mu.Unlock()
	return slices.Clone(a.confirmed)
}

// some returns at least one machine.
func (a *administrator) some() []*machine {
	order := a.random.Perm(len(a.all))[:1+a.random.IntN(len(a.all))]
	a.Log("  machines", lists.Map(order, func(n int) string { return a.all[n].name }))
	return lists.Map(order, func(n int) *machine { return a.all[n] })
}

func (a *administrator) takeSnapshots(string) {
	a.backup = a.all[0].site.attributesOf("")
	for _, m := range a.all {
		m.snapshot()
	}
}

func (a *administrator) cutPower(string) {
	for _, m := range a.some() {
		m.powerOff()
	}
}

func (a *administrator) revert(string) {
	reverted := a.some()
	for _, m := range reverted {
		m.powerOff()
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	var left []string
	for _, m := range a.all {
		if slices.Contains(reverted, m) {
			m.revert()
		}
		left = append(left, m.inFiles(m.data+" "+m.data+".discarded")...)
	}
	a.confirmed = lists.Filter(a.confirmed, func(row string) bool { return slices.Contains(left, row) })
}

func (a *administrator) restore(row string) {
	for _, m := range a.all {
		m.powerOff()
	}
	a.revert(row)
	a.all[0].site.forget("")
	for name, value := range a.backup {
		a.all[0].site.attributes.Store(name, value)
	}
}

func (a *administrator) importDump(row string) {
	m := a.primary.Load()
	must(a.T, m.run(m.either(dumpHeader(a.random.IntN(1e9)), "")+m.insertion(row)))
	a.confirm(row)
	if a.random.IntN(2) == 0 {
		m.powerOff()
	}
}

func (a *administrator) writeOnReplica(row string) {
	replicas := lists.Filter(a.all, func(m *machine) bool { return m != a.primary.Load() })
	m := replicas[a.random.IntN(len(replicas))]
	m.writeOnReplica(row)
	a.confirm(row)
	m.await("it is no longer a successor", func() bool { return m.score() == 0 })
}

func (a *administrator) stop(m *machine) {
	if a.primary.CompareAndSwap(m, nil) {
		m.do(agents.Demote)
	}
	m.do(agents.Stop)
}

func (a *administrator) startManually(row string) {
	m := a.some()[0]
	a.stop(m)
	m.writeManually(row)
	a.confirm(row)
}

func (a *administrator) stopAll() {
	if m := a.primary.Load(); m != nil {
		a.stop(m)
	}
	for _, m := range a.all {
		a.stop(m)
	}
}

func (a *administrator) addAgain(string) {
	a.stopAll()
	for _, m := range a.all {
		m.powerOff()
	}
}

// followAdvice runs 'crm db rebuild' for the nodes whose gate is closed, or 'crm db promote' for one of them.
func (a *administrator) followAdvice(string) {
	promote := a.random.IntN(3) == 0
	for _, m := range lists.Filter(a.all, func(m *machine) bool { return m.attribute("db-held") != "" }) {
		if promote {
			a.choose(m)
			return
		}
		a.stop(m)
		must(a.T, m.site.SetAttribute(a.Context(), m.name, "db"+datagate.RebuildSuffix, "yes"))
	}
}

func (a *administrator) choose(m *machine) {
	a.Log("  crm db promote", m.name)
	a.stopAll()
	text, err := json.Marshal(datagate.Choice{Node: m.name, Record: m.req.Agent.Type + "-db"})
	must(a.T, err)
	must(a.T, m.site.SetAttribute(a.Context(), "", "db"+datagate.ChoiceSuffix, string(text)))
	m.start()
	m.await("the chosen node is promoted", func() bool { return m.score() > 0 && m.try(agents.Promote).Code == agents.OK })
	a.primary.Store(m)
}

// settle returns when there is a primary, and each other node follows it or has a closed gate.
func (a *administrator) settle() {
	if m := a.primary.Load(); m != nil && m.agent.MainProcess(m.req) == 0 {
		a.primary.Store(nil)
	}
	startAll := func() {
		for _, m := range a.all {
			if m.try(agents.Monitor).Code == agents.NotRunning {
				m.start()
			}
		}
	}
	startAll()
	a.all[0].await("there is a primary", func() bool { return a.primary.Load() != nil || a.promote() })
	startAll()
	primary := a.primary.Load()
	before := primary.rows()
	for _, m := range a.all {
		m.await("it has the primary's rows, or its gate is closed", func() bool {
			if m == primary || m.attribute("db-held") != "" {
				return true
			}
			rows := m.rows()
			return m.isSuccessor() && !slices.ContainsFunc(before, func(row string) bool { return !slices.Contains(rows, row) })
		})
	}
}

// promote follows the advice if the last primary is refused.
func (a *administrator) promote() bool {
	best := slices.MaxFunc(a.all, func(x, y *machine) int { return x.score() - y.score() })
	if best.score() > 0 && best.try(agents.Promote).Code == agents.OK {
		a.primary.Store(best)
	} else if best.score() == 0 && slices.ContainsFunc(a.all, func(m *machine) bool { return strings.Contains(m.try(agents.Monitor).Reason, "--accept-loss") }) {
		a.choose(a.some()[0])
	}
	return a.primary.Load() != nil
}

func (a *administrator) lost() (lost []string) {
	testenv.PollFor(10*time.Second, func() bool { // a restarted watch reports its kept data at its first survey
		lost = a.written()
		found := a.primary.Load().rows()
		for _, m := range a.all {
			if found = append(found, m.kept()...); m.attribute("db-held") != "" {
				found = append(found, m.rows()...)
			}
		}
		if lost = lists.Filter(lost, func(row string) bool { return !slices.Contains(found, row) }); len(lost) == 0 {
			lost = nil
		}
		return lost == nil
	})
	return lost
}
