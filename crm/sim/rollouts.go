package sim

import (
	"fmt"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/fake"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/file"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/roller"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/policy"
)

// The resources of Options.Files: a clone that reads proxyFiles, and an address that needs a local instance.
const (
	proxy    = "proxy"
	proxies  = "proxies"
	frontend = "frontend"
)

var proxyFiles = []string{"/etc/proxy/cert", "/etc/proxy/key"}

// The suffixes of bad versions.
const (
	broken  = " (broken)"  // a start or reload fails
	invalid = " (invalid)" // the check of the files fails
)

// release names a version of the proxy's files and a version of its parameters.
type release struct{ files, parameters string }

func (r release) has(suffix string) bool {
	return strings.HasSuffix(r.files, suffix) || strings.HasSuffix(r.parameters, suffix)
}

// proxyConfig is the proxy's part of the configuration file.
type proxyConfig struct {
	release
	restarts bool    // new files need a restart instead of a reload
	lastGood release // for a rollback
}

func newProxyConfig() proxyConfig {
	first := release{"files 0", "parameters 0"}
	return proxyConfig{release: first, lastGood: first}
}

// proxyCount is the number of instances. Two seeds in five have only one or two, so that other nodes are idle.
func (w *world) proxyCount() int {
	if n := int(w.opts.Seed % 5); n == 1 || n == 2 {
		return min(n, w.opts.Nodes)
	}
	return w.opts.Nodes
}

func (w *world) addProxies(c *policy.Config) {
	r, meta := primitive(proxy), params(proxies, "rolling-update", "true")
	r.Params = params(proxy, "version", w.file.proxy.parameters)
	meta[0].Pairs = append(meta[0].Pairs, policy.Pair{Name: "clone-max", Value: fmt.Sprint(w.proxyCount())}, policy.Pair{Name: "interleave", Value: "true"})
	c.Resources = append(c.Resources, policy.Resource{ID: proxies, Kind: policy.Clone, Meta: meta, Children: []policy.Resource{r}}, primitive(frontend))
	c.Constraints = append(c.Constraints,
		policy.Constraint{Colocation: &policy.Colocation{ID: "frontend-with-proxy", Resource: frontend, With: proxies, Score: "INFINITY"}},
		policy.Constraint{Order: &policy.Order{ID: "frontend-after-proxy", First: proxies, Then: frontend}})
}

func (w *world) fileSpecs() []file.Spec {
	if !w.opts.Files {
		return nil
	}
	return lists.Map(proxyFiles, func(path string) file.Spec {
		f := file.Spec{Path: path, Content: []byte(w.file.proxy.files), On: []string{proxies}, Reload: []string{proxies}}
		if w.file.proxy.restarts {
			f.Reload, f.Restart = nil, f.Reload
		}
		return f
	})
}

func loadsProxy(a policy.Action) bool {
	return a.HistoryID == proxy && (a.Task == policy.TaskStart || a.Task == policy.TaskReload)
}

// loadProxy reads the files for a start or reload, which takes up to a second and fails on a broken version.
func (h *host) loadProxy(a policy.Action) {
	h.checkFileSet()
	read, answer := release{h.disk.files.installed[0], a.Params["version"]}, fake.Answer{Delay: h.w.between(0, time.Second)}
	h.w.log(h.name, "the %s operation of %s reads the configuration %v", a.Task, proxy, read)
	h.reachedBy(read.parameters)
	switch running := h.agent.State(proxy) == fake.Started; {
	case running == (a.Task == policy.TaskStart): // the operation has no effect
		return
	case read.has(broken):
		answer.Code, answer.Reason = agents.ErrGeneric, "the version is broken"
		h.w.rollouts.restoring[h.name] = true
	case running:
		h.loaded.files = read.files
	default:
		h.loaded = read
	}
	h.agent.Script(proxy, agents.Action(a.Task), answer)
}

// operateFiles is an operator who changes and restarts the proxy, often before the last change is complete. After the
// faults, the operator only takes back a bad version and retries a failed rollout.
func (w *world) operateFiles() {
	w.after(w.between(time.Second, 10*time.Second), w.operateFiles)
	w.expirePlans()
	st, p := w.truth.state, &w.file.proxy
	failed := len(st.RolloutFailures()) > 0 && !st.ServiceRoll.Open()
	switch luck := w.rng.IntN(12); {
	case p.release != p.lastGood && (w.rolls.over || failed && luck < 6):
		p.release = p.lastGood
		w.applyFile()
	case failed && (w.rolls.over || luck < 8):
		w.operate(state.Command{SteerRoll: &state.SteerRoll{Roll: st.ServiceRoll.ID}})
	case w.rolls.over:
		w.cleanUpProxy()
	case st.ServiceRoll.Open() && w.rng.IntN(2) == 0:
	case st.ServiceRoll.Open() && luck == 0:
		w.operate(state.Command{SteerRoll: &state.SteerRoll{Roll: st.ServiceRoll.ID, Abort: true}})
	case luck < 2:
		w.restartProxies()
	case luck < 4:
		w.commitInMaintenance()
	default:
		w.commitRelease()
	}
}

// commitRelease commits new files, new parameters or both.
func (w *world) commitRelease() {
	p, luck := &w.file.proxy, w.rng.IntN(6)
	if luck < 4 {
		p.files, p.restarts = fmt.Sprint("files ", w.file.wanted, []string{broken, broken, invalid, ""}[min(w.rng.IntN(8), 3)]), w.rng.IntN(2) == 0
	}
	if luck > 2 {
		p.parameters = fmt.Sprint("parameters ", w.file.wanted, []string{broken, ""}[min(w.rng.IntN(4), 1)])
	}
	if !p.has(broken) && !p.has(invalid) {
		p.lastGood = p.release
	}
	w.log("", "an operator commits %v (restart: %v)", p.release, p.restarts)
	w.applyFile()
}

// commitInMaintenance commits a release while the cluster or the clone is in maintenance.
func (w *world) commitInMaintenance() {
	during := w.between(2*time.Second, 6*time.Second)
	if w.after(time.Second, w.commitRelease); w.rng.IntN(2) == 0 {
		w.insist("keep", state.Command{SetCluster: &state.SetCluster{Maintenance: new(true)}})
		w.after(during, func() { w.endMaintenance(w.words["keep"]) })
		return
	}
	w.maintainProxies("true")
	w.after(during, func() { w.maintainProxies("") })
}

func (w *world) maintainProxies(value string) {
	w.insist("keep proxies", state.Command{SetResource: &state.SetResource{Resource: proxies, Maintenance: &value}})
}

// cleanUpProxy clears the failures and the delayed requests for maintenance that faults have left behind.
func (w *world) cleanUpProxy() {
	st := w.truth.state
	if st.Settings.Resources[proxies].Maintenance != "" {
		w.maintainProxies("")
	}
	for _, h := range w.nodes() {
		if n := st.Nodes[h.name]; w.rollouts.faulted && n != nil && n.HasFailures(proxy) && !st.ServiceRoll.Open() {
			w.operate(state.Command{Cleanup: &state.Cleanup{Resource: proxy, Node: h.name}})
		}
	}
}

func (h *host) runsProxy() bool { return h.up && h.agent.State(proxy) == fake.Started }

// restartProxies is "crm resource restart --rolling".
func (w *world) restartProxies() {
	start := &state.StartRoll{Spec: roller.ServiceDefaults(), Nodes: lists.Map(lists.Filter(w.nodes(), (*host).runsProxy), func(h *host) string { return h.name })}
	if start.Restart, start.Settle = proxies, 0; len(start.Nodes) > 1 {
		w.operate(state.Command{StartRoll: start})
	}
}
