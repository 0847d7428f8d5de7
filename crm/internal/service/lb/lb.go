package lb

import (
	"maps"
	"net/netip"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/balance"
	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// View is the cluster at one moment.
type View struct {
	State     *state.State
	Addresses map[string][]string // of the members, as HOST:PORT
	Now       time.Time
}

// Params returns the parameters of a virtual server, or nil for another resource.
func Params(r *policy.Resource) map[string]string {
	if r == nil || r.Class != agents.BuiltIn || r.Type != state.VirtualServerType {
		return nil
	}
	params := map[string]string{}
	maps.Copy(params, static.Flat(r.Params))
	return params
}

// Service returns what a resource balances. ok is false if it is no valid virtual server.
func Service(r *policy.Resource) (s balance.Service, ok bool) {
	params := Params(r)
	if params == nil {
		return s, false
	}
	s, problems := balance.Parse(params)
	return s, len(problems) == 0
}

// AddressesOf are those that a resource or its members bring, as a vip does.
func AddressesOf(r *policy.Resource) (addresses []string) {
	for part := range static.Parts(r) {
		for _, value := range static.WrittenValues(part.Params, "ip", "ipv6addr") {
			text, _, _ := strings.Cut(value, "/")
			if ip, err := netip.ParseAddr(text); err == nil {
				addresses = append(addresses, ip.String())
			}
		}
	}
	return addresses
}

// Find returns a configured resource, or else one that was removed and has yet to stop. In maintenance
// that may take long, and until then a virtual server balances and a clone serves.
func (v View) Find(name string) *policy.Resource {
	r := state.FindResource(v.State.Config.Policy, name)
	for i := 0; r == nil && i < len(v.State.Removed); i++ {
		r = state.FindResource(&policy.Config{Resources: v.State.Removed[i].Resources}, name)
	}
	return r
}

// Deleted reports whether a resource is missing from the configuration.
func (v View) Deleted(name string) bool {
	return state.FindResource(v.State.Config.Policy, name) == nil
}

// VirtualServers are the configured ones, and then the deleted ones that still run.
func (v View) VirtualServers() (all []*policy.Resource) {
	state.EachResource(v.State.Config.Policy, func(r *policy.Resource) { all = append(all, r) })
	for _, remains := range v.State.Removed {
		for _, name := range remains.Gone {
			r := state.FindResource(&policy.Config{Resources: remains.Resources}, name)
			if Params(r) != nil && v.Deleted(name) && v.LastDirector(name) != "" {
				all = append(all, r)
			}
		}
	}
	return slices.DeleteFunc(all, func(r *policy.Resource) bool { return Params(r) == nil })
}

// paramsInUse are the parameters of a virtual server's last start or reload, or the configured ones
// while it is stopped. In maintenance the director is not given changes of the configuration.
func (v View) paramsInUse(r *policy.Resource) map[string]string {
	configured := Params(r)
	if configured == nil {
		return nil
	}
	if n := v.State.Nodes[v.LastDirector(r.ID)]; n != nil {
		if h := n.History[r.ID]; h != nil && h.Type == r.Type && h.Last != nil && len(h.Last.Params) > 0 {
			return h.Last.Params
		}
	}
	return configured
}

// InUse is like [Service], but returns what the director goes by.
func (v View) InUse(r *policy.Resource) (s balance.Service, ok bool) {
	if s, problems := balance.Parse(v.paramsInUse(r)); len(problems) == 0 {
		return s, true
	}
	return Service(r)
}

// Outdated reports whether the director has yet to be given a change of the configuration.
func (v View) Outdated(r *policy.Resource) bool {
	used, _ := v.InUse(r)
	configured, _ := Service(r)
	return !reflect.DeepEqual(used, configured)
}

// Instances are the nodes on which a clone runs, each at its address on the first network. One that is being
// stopped after a failure is left out: the stop of a hung one takes long, and it finishes no connection.
func (v View) Instances(clone string) []balance.Server {
	r := v.Find(clone)
	if r == nil {
		return nil
	}
	nodes, parts := v.State.ServingNodes(r), state.Descendants(r)
	for _, op := range v.State.Pending {
		instance := op.Action.HistoryID
		if n := v.State.Nodes[op.Node]; n != nil && op.Action.Task == policy.TaskStop && parts[state.BaseName(instance)] && !n.RunsWell(instance) {
			nodes = slices.DeleteFunc(nodes, func(node string) bool { return node == op.Node })
		}
	}
	return v.serversAt(nodes)
}

func (v View) serversAt(nodes []string) (servers []balance.Server) {
	for _, node := range nodes {
		for _, text := range v.Addresses[node] {
			if at, err := netip.ParseAddrPort(text); err == nil {
				servers = append(servers, balance.Server{Name: node, Address: at.Addr(), Weight: 1})
				break
			}
		}
	}
	return servers
}

// Settings are the drains and weights of a virtual server. A node on which its clone is being
// stopped counts as drained: it gets no new connections, and may finish those that it has.
func (v View) Settings(resource string) map[string]balance.Setting {
	out := map[string]balance.Setting{}
	for name, set := range v.State.Settings.Servers[resource] {
		s := balance.Setting{Drained: set.Drain.Holds(v.Now)}
		if set.Weight.On {
			s.Weight = &set.Weight.Value
		}
		out[name] = s
	}
	parts := state.Descendants(v.Find(v.paramsInUse(v.Find(resource))["servers"]))
	for _, op := range v.State.Pending {
		if op.Action.Task == policy.TaskStop && parts[state.BaseName(op.Action.HistoryID)] {
			out[op.Node] = balance.Setting{Drained: true, Stopping: true, Weight: out[op.Node].Weight}
		}
	}
	for node, verdict := range v.State.Verdicts[resource] {
		why, at := v.trouble(parts, node)
		if verdict.Good && why != "" && at >= max(verdict.Since/1000, v.Now.Add(-justNow).Unix()) {
			s := out[node]
			s.Trouble = why
			out[node] = s
		}
	}
	return out
}

// justNow is how old the failure of an instance may be to be taken for the cause of its absence.
const justNow = time.Minute

// trouble tells the latest failure of a clone's parts on a node, or the loss of that node, with its time in
// Unix seconds. It is "" if there is none, as after a cleanup.
func (v View) trouble(parts map[string]bool, node string) (why string, at int64) {
	n := v.State.Nodes[node]
	switch {
	case n == nil || len(parts) == 0:
		return "", 0
	case n.Phase == state.PhaseLost, n.Phase != state.PhaseMember && n.Fenced:
		return "its node is lost", v.Now.Unix()
	}
	for _, key := range slices.Sorted(maps.Keys(n.Failures)) {
		instance, _, _ := strings.Cut(key, "#")
		if f, name := n.Failures[key], state.BaseName(instance); parts[name] && f.Last >= at {
			why, at = strings.TrimSuffix(name+" has failed there: "+f.Reason, ": "), f.Last
		}
	}
	return why, at
}

// withFallen adds, as failed servers, the nodes on which the clone does not run because of a failure.
func (v View) withFallen(resource string, st balance.Status) balance.Status {
	s, _ := v.InUse(v.Find(resource))
	parts := state.Descendants(v.Find(s.Clone))
	for node, verdict := range v.State.Verdicts[resource] {
		listed := slices.ContainsFunc(st.Servers, func(o balance.ServerStatus) bool { return o.Name == node })
		if why, _ := v.trouble(parts, node); why != "" && verdict.Away && verdict.Why != "" && !listed {
			for _, m := range s.Members(v.serversAt([]string{node})) {
				st.Servers = append(slices.Clip(st.Servers), balance.ServerStatus{Server: m, State: balance.Failed, Since: verdict.Since, Reason: why})
			}
			slices.SortFunc(st.Servers, func(a, b balance.ServerStatus) int { return strings.Compare(a.Name, b.Name) })
		}
	}
	return st
}

// Verdicts are those of the log on the servers of a virtual server.
func (v View) Verdicts(resource string) map[string]balance.Verdict {
	out := map[string]balance.Verdict{}
	for name, verdict := range v.State.Verdicts[resource] {
		out[name] = balance.Verdict(verdict)
	}
	return out
}

// Members are the servers of a service now.
func (v View) Members(s balance.Service) []balance.Server { return s.Members(v.Instances(s.Clone)) }

// Status is the condition of a virtual server as the log knows it.
func (v View) Status(resource string, s balance.Service) balance.Status {
	return v.withFallen(resource, s.Decide(v.Members(s), v.Settings(resource), v.Verdicts(resource)))
}

// Counted is a director's status without its doubt about connections of an earlier director, if there was none.
func (v View) Counted(resource string, st balance.Status) balance.Status {
	if v.State.HasFirstDirector(resource) {
		st.Takeover, st.Servers = nil, slices.Clone(st.Servers)
		for i := range st.Servers {
			st.Servers[i].Uncounted = false
		}
	}
	return v.withFallen(resource, st)
}

// Director is the member that is known to run a virtual server, or "".
func (v View) Director(resource string) (director string) {
	for node := range v.State.Instances(resource) {
		director = max(director, node)
	}
	return director
}

// LastDirector is the director, or else a node whose kernel may still balance: that needs no daemon,
// and ends only with a stop or a boot. It is "" only if the virtual server is stopped.
func (v View) LastDirector(resource string) (director string) {
	if director = v.Director(resource); director != "" {
		return director
	}
	for name, n := range v.State.Nodes {
		kept := slices.ContainsFunc(n.Kept, func(k state.Kept) bool { return k.Resource == resource })
		h := n.History[resource]
		if kept || slices.Contains(n.Unseen, resource) || n.Phase != state.PhaseDown && h != nil && len(h.Records) > 0 && n.MayRun(resource) {
			director = max(director, name)
		}
	}
	for _, op := range v.State.Pending { // a lost node may have carried out its start
		if n := v.State.Nodes[op.Node]; op.Action.Resource == resource && op.Action.Task == policy.TaskStart && n != nil && n.Phase == state.PhaseLost {
			director = max(director, op.Node)
		}
	}
	return director
}

// Absence says why a director cannot be asked, or is "" for a member.
func (v View) Absence(director string) string {
	switch n := v.State.Nodes[director]; {
	case n == nil || n.Phase == state.PhaseMember:
		return ""
	case n.Phase == state.PhaseLost:
		return "it is lost and has not been fenced"
	}
	return "its daemon has exited and left the virtual server running"
}

// At names the virtual servers that listen at IP or IP:PORT.
func (v View) At(word string) (names []string) {
	at, _ := netip.ParseAddrPort(word) // no virtual server has the zero value
	hasPort := func(l balance.Listen) bool { return l.First <= at.Port() && at.Port() <= l.Last }
	for _, r := range v.VirtualServers() {
		if s, ok := Service(r); ok && (s.Address.String() == word || s.Address == at.Addr() && slices.ContainsFunc(s.Listen, hasPort)) {
			names = append(names, r.ID)
		}
	}
	return names
}
