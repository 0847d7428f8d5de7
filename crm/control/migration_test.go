package control

import (
	"fmt"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/fake"
	"github.com/holdfast-ha/holdfast/crm/state"
)

// A guest runs on the target before migrate_to returns, so the target's history still shows it as stopped.
// Whatever happens then, it must not start on the third node as well. The world checks that after each event.
func TestInterruptedMigration(t *testing.T) {
	faults := map[string]func(w *world, node string){
		"dies":       (*world).killHost,
		"restarts":   (*world).restartDaemon,
		"reboots":    func(w *world, node string) { w.killHost(node); w.bootHost(node) },
		"is cut off": func(w *world, node string) { w.cutHost(node, time.Minute) },
		"is cleaned up": func(w *world, node string) {
			w.apply(state.Command{By: "test", Cleanup: &state.Cleanup{Resource: "d", Node: node, Forget: true, Look: true}})
		},
		"leaves": func(w *world, node string) { w.apply(state.Command{By: "test", Leave: &state.Leave{Node: node}}) },
	}
	for name, fault := range faults {
		for _, victim := range []string{"source", "target"} {
			for _, code := range []agents.Code{agents.OK, agents.ErrGeneric} {
				t.Run(fmt.Sprintf("%s %s, exit %d", victim, name, code), func(t *testing.T) {
					for seed, takes := range []time.Duration{1000, 1100, 3500, 4380, 4600, 5200, 9000} { // around the loss and the fencing
						c := cluster()
						c.Resources[3] = primitive("d", "allow-migrate", "true")
						w := three(t, uint64(seed), c)
						source := w.on("d")
						target := after(source)
						if seed%2 == 0 { // the records of an earlier migration between the same nodes remain
							for i, node := range []string{target, source} {
								w.apply(state.Command{By: "test", AddRule: &state.ManualRule{ID: node, Resource: "d", Node: node, Score: fmt.Sprint(200 * (i + 1))}})
								w.run(3 * time.Second)
							}
						}
						w.hosts[source].agent.Script("d", agents.MigrateTo, fake.Answer{Delay: takes * time.Millisecond, Code: code})
						w.prefer("d", target)
						w.run(900 * time.Millisecond)
						if seed != 1 || code == agents.OK { // a failed migration may have left the guest on either node
							w.hosts[source].agent.Set("d", fake.Stopped)
							w.hosts[target].agent.Set("d", fake.Started)
						}
						w.apply(state.Command{By: "test", AddRule: &state.ManualRule{ID: "third", Resource: "d", Node: after(target), Score: "5000"}})
						fault(w, map[string]string{"source": source, "target": target}[victim])
						w.run(70 * time.Second)
						if stops := w.calls("stop"); len(stops) > 15 {
							w.fail("the recovery took %d stops", len(stops))
						}
						w.wantRunning("d")
					}
				})
			}
		}
	}
}

// The guest has migrated away, and was restarted on its first node when the second one died.
// A probe there must not make that migration look unfinished.
func TestProbeAfterMigration(t *testing.T) {
	c := cluster()
	c.Resources[3] = primitive("d", "allow-migrate", "true")
	w := three(t, 1, c)
	source := w.on("d")
	w.setStandby(source, true)
	w.killHost(w.on("d"))
	w.prefer("d", source)
	w.setStandby(source, false)
	w.run(time.Minute)
	before := len(w.calls("stop"))
	w.apply(state.Command{By: "test", Cleanup: &state.Cleanup{Resource: "d", Node: source, Forget: true, Look: true}})
	w.run(5 * time.Second)
	if stops := w.calls("stop")[before:]; len(stops) > 0 || w.on("d") != source {
		w.fail("d runs on %q after the stops %q", w.on("d"), stops)
	}
}
