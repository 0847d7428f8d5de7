package sim

import (
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/store/kv"
)

// process is one run of an application. It may be paused, and it dies with its machine.
type process struct {
	w       *world
	name    string
	h       *host // nil: it runs outside the cluster
	boot    uint64
	edition int
	paused  time.Time // it does nothing before that
	killed  bool
}

func (p *process) lives() bool {
	return !p.killed && (p.h == nil || p.h.up && p.h.boot == p.boot && p.h.edition == p.edition)
}

// after lets it do something later, if it still lives.
func (p *process) after(wait time.Duration, do func()) {
	p.w.after(wait, func() {
		if pause := p.paused.Sub(p.w.now); pause > 0 {
			p.after(pause, do)
		} else if p.lives() {
			do()
		}
	})
}

// node is the one that it turns to next: its own, or any.
func (p *process) node() *host {
	if nodes := p.w.nodes(); p.h == nil {
		return nodes[p.w.rng.IntN(len(nodes))]
	}
	return p.h
}

// hop is the time between a client and its node.
func (w *world) hop() time.Duration { return w.between(50*time.Microsecond, time.Millisecond) }

// visit has a node work for it. The node may never answer.
func (p *process) visit(work func(d *daemon, answer func(func()))) {
	if d := p.node().daemon; d != nil {
		d.after(p.w.hop(), func() { work(d, func(then func()) { p.after(p.w.hop(), then) }) })
	}
}

// do asks a node for an operation.
func (p *process) do(op kv.Op, then func(kv.Result)) {
	p.visit(func(d *daemon, answer func(func())) {
		d.begin(op, func(r kv.Result) { answer(func() { then(r) }) })
	})
}

// read asks a node for the latest store.
func (p *process) read(then func(*kv.Store)) {
	p.visit(func(d *daemon, answer func(func())) {
		d.latest(func(s *kv.Store) { answer(func() { then(s) }) })
	})
}

// every repeats something, with pauses of about some time.
func (p *process) every(about time.Duration, do func()) {
	p.after(p.w.between(about/2, 3*about/2), func() {
		do()
		p.every(about, do)
	})
}

// programs are the applications of every run with clients.
var programs = []struct {
	name  string
	local bool // it runs on a node
	main  func(*process)
}{
	{"writer", false, writeRegister},
	{"writer", true, writeRegister},
	{"watcher", false, watchKeys},
	{"mutex", false, holdLease},
	{"mutex", true, holdLease},
	{"lock", true, holdGuardedLock},
	{"lock", true, holdGuardedLock},
	{"zookeeper", false, useZooKeeper},
	{"zookeeper", false, useZooKeeper},
	{"zookeeper", true, useZooKeeper},
}

// superviseApplications starts those that do not run, and now and then pauses or kills one.
func (w *world) superviseApplications() {
	a := &w.apps
	if a.over {
		return
	}
	w.after(w.between(500*time.Millisecond, 3*time.Second), w.superviseApplications)
	if a.running == nil {
		a.running = make([]*process, len(programs))
	}
	for i, program := range programs {
		p := &process{w: w, name: fmt.Sprint(program.name, i)}
		if program.local {
			p.h = p.node()
			p.boot, p.edition = p.h.boot, p.h.edition
		}
		if a.running[i] == nil || !a.running[i].lives() {
			a.running[i] = p
			p.after(0, func() { program.main(p) })
		}
	}
	p := a.running[w.rng.IntN(len(programs))]
	if p.killed = w.rng.IntN(3) == 0; p.killed {
		w.log("app", "%s is killed", p.name)
		return
	}
	p.paused = w.now.Add(w.between(0, 8*time.Second))
	w.log("app", "%s is paused for %v", p.name, p.paused.Sub(w.now))
}

// endApplications kills them all, so that their sessions have to expire.
func (w *world) endApplications() {
	w.apps.over = true
	for _, p := range w.apps.running {
		p.killed = true
	}
}

// command is what runs under the guarded lock. It outlives its client.
type command struct {
	process
	client  *process
	session int64
}

// endCommands kills some of them with their clients, and the clients that may still start one.
func (a *applications) endCommands(which func(*command) bool) {
	a.commands = slices.DeleteFunc(a.commands, func(c *command) bool {
		if which(c) {
			c.killed, c.client.killed = true, true
		}
		return !c.lives()
	})
}

// endCommands is what a daemon does before it leaves, and when it is removed.
func (h *host) endCommands() { h.w.apps.endCommands(func(c *command) bool { return c.h == h }) }
