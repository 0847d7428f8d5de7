package sim

import (
	"fmt"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/fake"
	"github.com/holdfast-ha/holdfast/internal/times"
)

// answers are all that an agent can say to a monitor, which is a probe as well, to a
// start and to a stop.
func answers() []string {
	var all []string
	for _, rsc := range []string{"disk", "db", "address", "web"} {
		for _, action := range []agents.Action{agents.Monitor, agents.Start, agents.Stop} {
			for _, code := range []agents.Code{0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 190, 191, 255} {
				all = append(all, fmt.Sprintf("%s %s: %d", action, rsc, code))
			}
		}
	}
	return all
}

// answer makes an agent return a fixed result for a while, regardless of the truth. It never
// reports a running resource as stopped, which no cluster could detect: the resource really
// ends then.
func answer(w *world, f Fault, h *host) func() {
	var action agents.Action
	var rsc string
	var code agents.Code
	if _, err := fmt.Sscanf(strings.Replace(f.What, ":", " ", 1), "%s %s %d", &action, &rsc, &code); err != nil || !h.up {
		return func() {}
	}
	a := fake.Answer{Code: code, Delay: w.between(time.Second, 3*time.Second)}
	switch {
	case action != agents.Start && code == agents.NotRunning, action == agents.Stop && code == agents.OK:
		a.Leaves = new(fake.Stopped)
	case action == agents.Start && code == agents.OK:
		a.Leaves = new(fake.Broken)
	}
	return h.misbehave(rsc, action, a)
}

func hang(_ *world, f Fault, h *host) func() {
	if !h.up {
		return func() {}
	}
	return h.misbehave(f.What, agents.Monitor, fake.Answer{Delay: fake.Forever})
}

// misbehave makes an agent misbehave until the returned function is called.
func (h *host) misbehave(rsc string, action agents.Action, a fake.Answer) (heal func()) {
	agent := h.agent
	agent.Always(rsc, action, a)
	return agent.Behave
}

// on is where a resource runs, or nil.
func (w *world) on(rsc string) *host {
	for _, h := range w.hosts {
		if h.up && h.agent.State(rsc) == fake.Started {
			return h
		}
	}
	return nil
}

// stopByHand stops a resource without the cluster's knowledge. Resources that depend on it
// break.
func stopByHand(w *world, f Fault, _ *host) func() {
	if h := w.on(f.What); h != nil {
		w.concern(f.What, f.For)
		w.log(h.name, "%s is stopped manually", f.What)
		h.agent.Set(f.What, fake.Stopped)
		h.collapse()
	}
	return func() {}
}

// unmountLazily unmounts a disk but leaves it in use until the next boot.
func unmountLazily(w *world, f Fault, _ *host) func() {
	h := w.on("disk")
	if h == nil {
		return func() {}
	}
	a := fake.Answer{Code: agents.ErrGeneric, Reason: "it is still in use"}
	if w.opts.mutant.stopsBusyDisk {
		a = fake.Answer{Leaves: new(fake.Broken)}
	}
	heal := h.misbehave("disk", agents.Stop, a)
	h.fails("disk", "unmounted lazily")
	h.collapse()
	return heal
}

var unstoppable = fake.Answer{Delay: time.Second, Code: agents.ErrGeneric, Reason: "it is busy"}

// stick makes web impossible to stop on every node, while an operator changes its parameters.
func stick(w *world, f Fault, h *host) func() {
	w.stuck["web"] = true
	for _, o := range w.nodes() {
		if o.up {
			o.misbehave("web", agents.Stop, unstoppable)
		}
	}
	reconfigure(w, f, h, nil)
	w.after(f.For/2, func() { reconfigure(w, Fault{At: f.At + f.For/2, For: f.For / 2, With: f.With}, h, nil) })
	return func() {
		delete(w.stuck, "web")
		allBehave(w, f, nil, nil)
	}
}

// flap takes all links of a node away and brings them back, again and again.
func flap(w *world, f Fault, h *host) func() {
	h.blamed, h.cutOff = times.Later(h.blamed, w.now.Add(f.For+w.grace())), times.Later(h.cutOff, w.now.Add(f.For+w.grace()))
	cut, over := false, false
	toggle := func() {
		by := 1
		if cut {
			by = -1
		}
		cut = !cut
		cutAll(by, by)(w, f, h, nil)
	}
	var next func()
	next = func() {
		if over {
			return
		}
		toggle()
		w.after(w.between(100*time.Millisecond, 4*time.Second), next)
	}
	next()
	return func() {
		over = true
		if cut {
			toggle()
		}
	}
}
