package sim

import (
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/fencing/builtin/slots"
	"github.com/holdfast-ha/holdfast/fencing/builtin/watchdogonly"
	"github.com/holdfast-ha/holdfast/policy"
)

// configFile is the operators' configuration file: the intended configuration, plus the changes and
// mistakes that are not undone yet.
type configFile struct {
	proxy   proxyConfig
	blocks  blocks
	edits   []*edit // oldest first
	parts   string  // of web, when somebody has changed its parameters
	disks   string  // by which nodes are fenced, with Options.Disks
	wanted  int     // which edition it is
	inForce int     // the last one that the log has
}

// edit is one change that is in force until it is taken back.
type edit struct{ change func(*policy.Config) }

// text is the configuration that the file stands for.
func (w *world) text() *policy.Config {
	c := configuration(w.nodes())
	w.power.configure(c)
	if w.replicated() {
		addReplicas(c)
	}
	if w.opts.Files {
		w.addProxies(c)
	}
	if w.opts.Tickets {
		w.addTicketUsers(c)
	}
	if w.opts.addresses {
		addFreeAddress(c)
	}
	if w.file.parts != "" {
		find(c, "web").Params = params("web", "parts", w.file.parts)
	}
	if w.opts.Watchdogs {
		c.Resources[0].Type = watchdogonly.Name
	}
	if w.opts.SBD {
		c.Resources[0].Type = slots.Name
	}
	if w.opts.Disks {
		overDisks(c, w.file.disks)
	}
	w.file.blocks.addTo(c)
	for _, e := range w.file.edits {
		e.change(c)
	}
	return c
}

// edit changes the file until the function that it returns is called.
func (w *world) edit(change func(*policy.Config)) (takeBack func()) {
	e := &edit{change}
	w.file.edits = append(w.file.edits, e)
	w.applyFile()
	return func() {
		w.file.edits = slices.DeleteFunc(w.file.edits, func(o *edit) bool { return o == e })
		w.applyFile()
	}
}

// applyFile brings the file to the log, as "crm apply" does, until it is in force.
func (w *world) applyFile() {
	w.file.wanted++
	w.bring(w.file.wanted)
}

func (w *world) bring(edition int) {
	if w.file.wanted != edition || w.file.inForce == edition {
		return // a later one is on its way, or it has arrived
	}
	l := w.leader()
	if l == nil {
		w.after(time.Second, func() { w.bring(edition) })
		return
	}
	l.daemon.run(func() {
		set := w.setConfig(l.daemon.state)
		set.Comment = fmt.Sprintf("edition %d", edition)
		l.daemon.propose(state.Command{By: "operator", SetConfig: set}, 0, func(r reply) {
			if r.err == nil && r.out.Refused == nil {
				w.file.inForce = max(w.file.inForce, edition)
			}
		})
	})
	w.after(2*time.Second, func() { w.bring(edition) })
}

// setConfig is the command that applies the file to a state.
func (w *world) setConfig(s *state.State) *state.SetConfig {
	set := &state.SetConfig{Base: s.Config.Version, Policy: w.text(), Jobs: w.jobs(), Files: w.fileSpecs()}
	w.file.blocks.describe(set)
	set.Part(s)
	return set
}

// find is a resource of a configuration, at any depth, or nil.
func find(c *policy.Config, id string) *policy.Resource { return state.FindResource(c, id) }
