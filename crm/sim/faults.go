package sim

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/fake"
	"github.com/holdfast-ha/holdfast/crm/fencejob"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/internal/times"
	"github.com/holdfast-ha/holdfast/policy"
)

// Fault is one thing that goes wrong, or that an operator does, for a while.
type Fault struct {
	At   time.Duration `json:"at"` // since the cluster was formed
	For  time.Duration `json:"for"`
	Kind string        `json:"kind"`
	Node int           `json:"node"`           // 1 is n1
	With int           `json:"with,omitempty"` // the other node, where there is one
	What string        `json:"what,omitempty"` // a resource, or what an agent says, where the kind needs it
}

// String is one line for people: "at 12.5s n2 loses power for 8s".
func (f Fault) String() string {
	text := cmp.Or(kinds[f.Kind].text, everydayFaults[f.Kind].text, f.Kind)
	text = strings.NewReplacer("NODE", fmt.Sprintf("n%d", f.Node), "WITH", fmt.Sprintf("n%d", f.With), "WHAT", f.What).Replace(text)
	return fmt.Sprintf("at %v %s for %v", f.At.Round(time.Millisecond), text, f.For.Round(time.Millisecond))
}

// kind is how a fault begins and ends. Both must work in any state of the cluster.
type kind struct {
	text    string
	weight  int
	longest time.Duration
	blames  blame // the nodes that may be fenced for it
	begin   func(w *world, f Fault, h, with *host)
	end     func(w *world, f Fault, h, with *host)
}

// blame says for which nodes a fault justifies a fencing.
type blame int

const (
	nobody         blame = iota
	pendingTargets       // nodes that are already due to be fenced, because that now takes longer
	theNode
	theLinks // the node's links; two nodes can not tell whose links failed
	both
	everybody
)

func nothing(*world, Fault, *host, *host) {}

var kinds = map[string]kind{
	"crash": {"NODE loses power", 3, 25 * time.Second, theNode, func(_ *world, _ Fault, h, _ *host) {
		h.broken = true
		h.stop("its power fails")
	}, func(_ *world, _ Fault, h, _ *host) {
		h.broken = false
		h.start()
	}},
	"crash-entry": {"the leader loses power while applying a log entry", 3, 20 * time.Second, nobody, func(w *world, f Fault, _, _ *host) {
		if l := w.leader(); l != nil {
			l.crashAfter, l.outage = 1+f.With, f.For
		}
	}, nothing},
	"blackout": {"all nodes lose power, and NODE regains it first", 1, 10 * time.Second, everybody, blackout, func(w *world, _ Fault, h, _ *host) {
		h.start()
		for _, o := range w.hosts {
			w.after(w.between(0, 8*time.Second), func() {
				if !o.broken {
					o.start()
				}
			})
		}
	}},
	"restart": {"the daemon of NODE restarts", 2, 3 * time.Second, theNode, func(_ *world, f Fault, h, _ *host) { h.restartDaemon(f.For) }, nothing},
	"freeze":  {"the daemon of NODE freezes", 2, longFreeze, theNode, func(_ *world, f Fault, h, _ *host) { h.freeze(f.For) }, nothing},
	"cut":     {"NODE is cut off", 3, 20 * time.Second, theLinks, cutAll(1, 1), cutAll(-1, -1)},
	"deaf":    {"NODE hears nobody", 1, 15 * time.Second, theLinks, cutAll(0, 1), cutAll(0, -1)},
	"mute":    {"nobody hears NODE", 1, 15 * time.Second, theLinks, cutAll(1, 0), cutAll(-1, 0)},
	"one-way": {"packets from NODE to WITH are dropped", 1, 20 * time.Second, both, cutPair(1, 0), cutPair(-1, 0)},
	"pair":    {"all packets between NODE and WITH are dropped", 1, 20 * time.Second, both, cutPair(1, 1), cutPair(-1, -1)},
	"split":   {"a network partition separates nodes n1 to NODE from the other nodes", 2, 20 * time.Second, everybody, split(1), split(-1)},
	"loss": {
		"a third of all packets is lost", 1, 15 * time.Second, nobody,
		func(w *world, _ Fault, _, _ *host) { w.net.loss, w.net.dup = 0.3, 0.1 },
		func(w *world, _ Fault, _, _ *host) { w.net.loss, w.net.dup = 0, 0 },
	},
	"delay": {
		"packets are delayed by up to 300ms", 1, 15 * time.Second, nobody,
		func(w *world, _ Fault, _, _ *host) { w.net.slowest = 300 * time.Millisecond },
		func(w *world, _ Fault, _, _ *host) { w.net.slowest = usual },
	},
	"disk-hang": {"the disk of NODE hangs", 1, 15 * time.Second, theNode, hangDisk, nothing},
	"disk-slow": {
		"the disk of NODE is slow", 1, 15 * time.Second, theNode,
		func(_ *world, _ Fault, h, _ *host) { h.disk.slow = 400 * time.Millisecond },
		func(_ *world, _ Fault, h, _ *host) { h.disk.slow = 0 },
	},
	"disk-error": {
		"a disk write fails on NODE", 1, time.Second, theNode, func(_ *world, _ Fault, h, _ *host) { h.disk.fails = true },
		func(_ *world, _ Fault, h, _ *host) { h.disk.fails = false },
	},
	"disk-full":  {"the disk of NODE is full", 1, 12 * time.Second, theNode, fill, nothing},
	"bridge":     {"the network splits into two halves, and only NODE can reach both", 1, 20 * time.Second, everybody, bridge(1), bridge(-1)},
	"upgrade":    {"the daemon of NODE restarts with a newer version", 1, 3 * time.Second, theNode, upgrade, nothing},
	"configure":  {"an operator changes a parameter of the resource web", 1, time.Second, nobody, reconfigure, nothing},
	"leave":      {"NODE is drained and offline", 1, 20 * time.Second, nobody, leave, comeBack},
	"exchange":   {"NODE leaves permanently, and another machine takes its name", 0, 20 * time.Second, nobody, leave, exchange},
	"fence-dead": {"the fence device does not answer", 1, 20 * time.Second, pendingTargets, func(w *world, f Fault, _, _ *host) { w.power.dead = w.now.Add(f.For) }, nothing},
	"fence-sick": {"the fence device refuses", 1, 20 * time.Second, pendingTargets, func(w *world, f Fault, _, _ *host) { w.power.failing = w.now.Add(f.For) }, nothing},
	"fence-slow": {
		"the fence device executes requests and responds only after a delay", 1, 25 * time.Second, pendingTargets,
		func(w *world, _ Fault, _, _ *host) { w.power.slow, w.power.late = 8*time.Second, 8*time.Second },
		func(w *world, _ Fault, _, _ *host) { w.power.slow, w.power.late = 0, 0 },
	},
	"fence-lies":  {"the fence device reports success without powering the node off", 1, 20 * time.Second, pendingTargets, func(w *world, f Fault, _, _ *host) { w.power.lies = w.now.Add(f.For) }, nothing},
	"fence-mute":  {"the fence device executes requests but never responds", 1, 20 * time.Second, pendingTargets, func(w *world, f Fault, _, _ *host) { w.power.mute = w.now.Add(f.For) }, nothing},
	"fence-moody": {"the fence device rejects every second request", 1, 20 * time.Second, pendingTargets, func(w *world, f Fault, _, _ *host) { w.power.flaky = w.now.Add(f.For) }, nothing},
	"fence-dark":  {"the fence device fails to power nodes on", 1, 20 * time.Second, pendingTargets, func(w *world, f Fault, _, _ *host) { w.power.noPowerOn = w.now.Add(f.For) }, nothing},
	// The next two are never drawn at random. A node that is hit by mistake stays off until an
	// operator acts.
	"fence-swapped": {
		"the fence device's plugs for NODE and WITH are swapped", 0, 20 * time.Second, both,
		func(w *world, _ Fault, h, with *host) { w.power.swaps = [2]*host{h, with} },
		func(w *world, _ Fault, _, _ *host) { w.power.swaps = [2]*host{} },
	},
	// The lie can not be detected if the target is silent.
	"fence-blind": {"the fence device reports all nodes as off without powering them off", 0, 20 * time.Second, pendingTargets, func(w *world, f Fault, _, _ *host) { w.power.blind = w.now.Add(f.For) }, nothing},
	// Not drawn either: a node that can not unfence for long breaks I6.
	"barred": {
		"restoring the access of NODE to the shared disks (unfencing) fails", 0, 20 * time.Second, theNode, func(w *world, _ Fault, h, _ *host) { w.power.bars = h },
		func(w *world, _ Fault, _, _ *host) { w.power.bars = nil },
	},
	"slow-stop":  {"resources are slow to stop on NODE", 1, 15 * time.Second, theNode, agentsAre(agents.Stop, 30*time.Second, agents.OK), behave},
	"slow-start": {"resources are slow to start on NODE", 1, 15 * time.Second, theNode, agentsAre(agents.Start, 8*time.Second, agents.OK), behave},
	"no-stop":    {"stops fail on NODE", 1, 10 * time.Second, theNode, agentsAre(agents.Stop, time.Second, agents.ErrGeneric), behave},
	"half-start": {"start operations fail on NODE but leave the resource running", 1, 10 * time.Second, theNode, agentsAre(agents.Start, time.Second, agents.ErrGeneric), behave},
	"break":      {"a resource fails on NODE", 2, time.Second, nobody, breakOne, nothing},
	"standby": {
		"NODE is on standby", 1, 15 * time.Second, nobody,
		func(w *world, f Fault, h, _ *host) {
			w.empties(h, f.For)
			w.operate(state.Command{SetNode: &state.SetNode{Node: h.name, Standby: new(true)}})
		},
		func(w *world, _ Fault, h, _ *host) {
			w.empties(h, 0)
			w.insist("standby "+h.name, state.Command{SetNode: &state.SetNode{Node: h.name, Standby: new(false)}})
		},
	},
	"fence": {"an operator requests fencing of NODE", 1, time.Second, theNode, func(w *world, _ Fault, h, _ *host) { w.askToFence(h) }, nothing},
	"move": {"an operator moves web to NODE", 1, 20 * time.Second, nobody, func(w *world, f Fault, h, _ *host) {
		w.concern("web", f.For)
		w.operate(state.Command{StartMove: &state.Move{Resource: "web", Node: h.name, Until: w.now.Add(f.For).Unix()}})
	}, nothing},

	// This is drawn by drawCommands.
	"command": {"an operator issues a random WHAT on NODE", 0, 0, nobody, func(w *world, f Fault, h, _ *host) { w.issue(f, h) }, nothing},

	// This is drawn by drawPlannedChanges.
	"restart-web": {"an operator restarts web", 0, time.Second, nobody, func(w *world, f Fault, _, _ *host) {
		w.concern("web", f.For)
		w.operate(state.Command{Restart: &state.Restart{Resource: "web"}})
	}, nothing},

	// These are drawn by drawHiccups.
	"pause": {"the daemon of NODE pauses", 0, longestHiccup, nobody, hiccup((*host).freeze), nothing},
	"kill":  {"the daemon of NODE is killed, and stays down", 0, longestHiccup, nobody, hiccup((*host).restartDaemon), nothing},

	// These are drawn by drawLate.
	"streams":       {"the TCP streams of NODE are cut, but its heartbeats still arrive", 0, 45 * time.Second, theLinks, blockAll(1, 1), blockAll(-1, -1)},
	"streams-in":    {"the TCP connections to NODE are blocked", 0, 45 * time.Second, theLinks, blockAll(0, 1), blockAll(0, -1)},
	"streams-out":   {"the TCP connections from NODE are blocked", 0, 45 * time.Second, theLinks, blockAll(1, 0), blockAll(-1, 0)},
	"streams-pair":  {"the TCP connection from NODE to WITH is blocked", 0, 45 * time.Second, both, blockOneWay(1), blockOneWay(-1)},
	"streams-all":   {"all streams are cut", 0, 30 * time.Second, everybody, onEveryHost(blockAll(1, 0)), onEveryHost(blockAll(-1, 0))},
	"disk-dead":     {"the disk of NODE hangs", 0, time.Minute, theNode, hangDisk, nothing},
	"break-primary": {"the promoted instance breaks", 0, time.Second, nobody, breakPrimary, nothing},
	"slow-roles":    {"promote and demote operations are slow", 0, 40 * time.Second, nobody, slowRoles, allBehave},

	// These are drawn by drawLostPaths.
	"sbd-path":  {"NODE cannot reach one SBD disk", 0, 30 * time.Second, pendingTargets, breakPaths(1, 1), breakPaths(1, -1)},
	"sbd-paths": {"NODE cannot reach any SBD disk", 0, 30 * time.Second, pendingTargets, breakPaths(3, 1), breakPaths(3, -1)},

	// These are drawn by drawPair.
	"carrier":         {"the network cable of NODE is unplugged", 0, 30 * time.Second, theNode, pullCable(1), pullCable(-1)},
	"outage":          {"the network is down", 0, 6 * time.Second, everybody, onEveryHost(cutAll(1, 0)), onEveryHost(cutAll(-1, 0))},
	"disks-full":      {"all disks are full", 0, time.Minute, nobody, fillAll, nothing},
	"revert":          {"NODE is reverted to an earlier snapshot of its disk", 0, 15 * time.Second, theNode, revert, nothing},
	"revert-survivor": {"NODE is reverted to a disk snapshot that was taken while node WITH was offline", 0, 20 * time.Second, both, revertSurvivor, nothing},
	"clone-disk":      {"another machine runs with a copy of the disk of NODE", 0, 15 * time.Second, nobody, cloneDisk, nothing},
	"clock":           {"the clock of NODE is wrong by a day", 0, 15 * time.Second, theNode, setClock(1), setClock(-1)},
	"run-emptied":     {"the run directory of NODE is emptied, and its daemon restarts", 0, 5 * time.Second, theNode, emptyRunDirectory, nothing},
	"slow-replay":     {"the daemon of NODE restarts and reads its log", 0, 12 * time.Second, theNode, replaySlowly, nothing},
	"long-stop":       {"the resource web is slow to stop", 0, 30 * time.Second, nobody, takesLong("web", agents.Stop), allBehave},
	"slow-device":     {"the fence device is slow to start", 0, 30 * time.Second, nobody, takesLong("power", agents.Start), allBehave},
	// Not drawn: as with fence-blind, nothing can tell if the machine is also cut off.
	"migrated": {"NODE migrates to a hypervisor that its fence device does not control, and its daemon freezes", 0, 20 * time.Second, theNode, migrate, nothing},
}

func hangDisk(w *world, f Fault, h, _ *host) { h.disk.hang = w.now.Add(f.For) }

// cutAll cuts or mends all that a host sends and hears.
func cutAll(out, in int) func(*world, Fault, *host, *host) {
	return func(w *world, _ Fault, h, _ *host) {
		for _, o := range w.hosts {
			if o != h {
				w.cutOff(h, o, out)
				w.cutOff(o, h, in)
			}
		}
	}
}

func cutPair(there, back int) func(*world, Fault, *host, *host) {
	return func(w *world, _ Fault, h, with *host) {
		w.cutOff(h, with, there)
		w.cutOff(with, h, back)
	}
}

func split(by int) func(*world, Fault, *host, *host) {
	return func(w *world, f Fault, _, _ *host) {
		for i, h := range w.hosts {
			for j, o := range w.hosts {
				if (i < f.Node) != (j < f.Node) {
					w.cutOff(h, o, by)
				}
			}
		}
	}
}

func breakOne(w *world, f Fault, h, _ *host) {
	if !h.up {
		return
	}
	for i := range single {
		rsc := single[(i+f.With)%len(single)]
		if h.fails(rsc, "by itself") {
			h.collapse()
			return
		}
	}
}

// agentsAre lets an action take up to a time, or fail.
func agentsAre(action agents.Action, slowest time.Duration, code agents.Code) func(*world, Fault, *host, *host) {
	return func(w *world, _ Fault, h, _ *host) {
		if !h.up {
			return
		}
		for _, rsc := range single {
			a := fake.Answer{Delay: w.between(0, slowest), Code: code}
			if code != agents.OK && action == agents.Start {
				a.Leaves = new(fake.Started)
			}
			h.agent.Always(rsc, action, a)
		}
	}
}

func behave(_ *world, _ Fault, h, _ *host) {
	if h.up {
		h.agent.Behave()
	}
}

// operate is an operator's command, given where there is a majority.
func (w *world) operate(c state.Command) {
	if l := w.leader(); l != nil {
		c.By = "operator"
		l.daemon.run(func() { l.daemon.propose(c, 0, func(reply) {}) })
	}
}

// insist repeats an operator's command until it succeeds, or a later command on the same topic
// supersedes it.
func (w *world) insist(topic string, c state.Command) {
	w.words[topic]++
	w.repeat(topic, w.words[topic], c)
}

func (w *world) repeat(topic string, word int, c state.Command) {
	if w.words[topic] != word {
		return
	}
	c.By = "operator"
	l := w.leader()
	// The rule roll-needs-standby refuses this command. The operator forces it only after a fault.
	refused := c.SetNode != nil && c.SetNode.Standby != nil && !*c.SetNode.Standby && !w.jobTruth.faulted && w.truth.state.Roll.NeedsEmpty(c.SetNode.Node)
	if l == nil || refused {
		w.after(time.Second, func() { w.repeat(topic, word, c) })
		return
	}
	d, answered := l.daemon, false
	d.run(func() {
		d.propose(c, 0, func(r reply) {
			answered = r.err == nil && (r.out.Refused == nil || c.SetResource == nil) // a resource that somebody has deleted comes back
		})
	})
	w.after(3*time.Second, func() {
		if !answered || w.otherwise(c) {
			w.repeat(topic, word, c)
		}
	})
}

// otherwise reports whether a resource's role differs from the one just requested. An earlier
// request, made without a majority, may have reached the log later. An operator would see that
// in the status.
func (w *world) otherwise(c state.Command) bool {
	l := w.leader()
	if l == nil || c.SetResource == nil || c.SetResource.TargetRole == nil {
		return false
	}
	return l.daemon.state.Settings.Resources[c.SetResource.Resource].TargetRole != *c.SetResource.TargetRole
}

// drawFaults lets chance choose what goes wrong, so that all is over in time.
func drawFaults(rng *rand.Rand, nodes int, during time.Duration) []Fault {
	var bag []string
	for _, name := range mapkeys.Sorted(kinds) {
		for range kinds[name].weight {
			bag = append(bag, name)
		}
	}
	faults := []Fault{}
	for at := time.Duration(rng.Int64N(int64(5 * time.Second))); at < during; at += time.Duration(rng.Int64N(int64(12 * time.Second))) {
		f := Fault{At: at, Kind: bag[rng.IntN(len(bag))], Node: 1 + rng.IntN(nodes)}
		f.With = 1 + (f.Node+rng.IntN(max(nodes-1, 1)))%nodes
		f.For = min(100*time.Millisecond+time.Duration(rng.Int64N(int64(kinds[f.Kind].longest))), during-at)
		faults = append(faults, f)
	}
	return slices.Clip(faults)
}

// drawExchange adds the replacement of a machine to every fourth run. It has its own random
// source, so that the other faults stay the same.
func drawExchange(rng *rand.Rand, nodes int, during time.Duration, faults []Fault) []Fault {
	if rng.IntN(4) > 0 {
		return faults
	}
	f := Fault{Kind: "exchange", Node: 1 + rng.IntN(nodes), With: 1, At: time.Duration(rng.Int64N(int64(during)))}
	f.For = min(time.Second+time.Duration(rng.Int64N(int64(kinds[f.Kind].longest))), during-f.At)
	return append(faults, f)
}

// inject begins a fault and plans its end.
func (w *world) inject(f Fault) {
	k, ok := kinds[f.Kind]
	d, daily := everydayFaults[f.Kind]
	if !ok && !daily || f.Node < 1 || f.Node > len(w.hosts) || f.With < 1 || f.With > len(w.hosts) {
		return
	}
	w.log("", "FAULT %s", f)
	w.jobTruth.faulted = w.jobTruth.faulted || !slices.Contains(plannedChanges, f.Kind)
	h, with := w.hosts[f.Node-1], w.hosts[f.With-1]
	w.rollouts.faulted = true
	if f.Kind == "delay" && w.timing.FailureTimeout < time.Second { // such a network is too slow for that timeout
		k.blames = everybody
	}
	for _, o := range w.hosts {
		if k.blames == everybody || k.blames == pendingTargets && w.now.Before(o.blamed) || k.blames >= theNode && o == h || k.blames == both && o == with {
			o.blamed = times.Later(o.blamed, w.now.Add(f.For+w.grace()))
			o.faults++
			w.after(f.For, func() { o.faults-- })
		}
	}
	if k.blames == theLinks {
		h.cutOff = times.Later(h.cutOff, w.now.Add(f.For+w.grace()))
	}
	if daily {
		w.after(f.For, d.do(w, f, h))
		return
	}
	k.begin(w, f, h, with)
	w.after(f.For, func() { k.end(w, f, h, with) })
}

// faultGrace is how long after a fault a node may still be fenced for it: for the
// failure timeout, for not joining in time, or by a slow device.
const faultGrace = 45 * time.Second

// heal ends what may still be wrong, and cleans up as an operator would: once more when
// what had begun before has failed, too.
func (w *world) heal() {
	w.log("", "the faults are over")
	for _, wait := range []time.Duration{0, 25 * time.Second} {
		w.after(wait, func() { w.insist("cleanup", state.Command{Cleanup: &state.Cleanup{Look: true}}) })
	}
	if w.opts.Generate {
		w.after(0, w.keepUndoing)
	}
	w.after(20*time.Second, w.powerOnByHand)
	w.after(30*time.Second, w.startDeviceByHand)
	w.after(35*time.Second, w.mendDeviceByHand)
}

// mendDeviceByHand configures the fence device again if it has lied about every node, or during a rollout. Nothing
// starts or restarts on such a node, and the status asks for the repair.
func (w *world) mendDeviceByHand() {
	s := w.truth.state
	blocksRollout := len(s.FenceDoubts) > 0 && (s.ServiceRoll.Open() || s.RolloutPending())
	if !blocksRollout && slices.ContainsFunc(w.hosts, func(h *host) bool { return !h.witness && len(s.DoubtsAbout(h.name)) == 0 }) {
		return
	}
	w.log("", "an operator repairs the fence device")
	w.concernDevice(0)
	w.edit(func(c *policy.Config) {
		if r := find(c, "power"); r != nil {
			r.Params = append(r.Params, params("repaired", "firmware", "2")...)
		}
	})
}

// startDeviceByHand starts a fence device that the status shows as stopped by an operator. The order to stop it may
// have waited in a frozen daemon until long after it was taken back.
func (w *world) startDeviceByHand() {
	if w.truth.state.Settings.Resources["power"].TargetRole == string(policy.RoleStopped) {
		w.insist("role", state.Command{SetResource: &state.SetResource{Resource: "power", TargetRole: new("")}})
	}
}

// powerOnByHand switches a machine on by hand. The status asks for that when the fence device is
// misconfigured or deleted, and there is no majority to correct it. A node that has left cleanly is its
// operator's to bring back, also if a late "off" has hit it since: the cluster cannot tell that from a shutdown.
func (w *world) powerOnByHand() {
	for _, h := range w.hosts {
		n := w.truth.state.Nodes[h.name]
		left := w.leader() != nil && n != nil && n.Phase == state.PhaseDown && !n.Fenced
		confirmed := fencejob.OffByHand(w.truth.state, h.name, h.boot) // the cluster leaves such a node off
		if !h.up && !h.broken && h.gone == nil && (left || confirmed || w.leader() == nil && (w.mistyped() || !w.opts.Watchdogs && w.deviceDeleted())) {
			w.log(h.name, "somebody switches it on")
			h.start()
		}
	}
}
