package apitypes

import (
	"bytes"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/agents/balance"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/state"
)

// MetricsType is the content type of Metrics.
const MetricsType = "text/plain; version=0.0.4; charset=utf-8"

// Metrics is the status in the text format that Prometheus scrapes. All are
// gauges. What is stopped or away stands there with 0, so that an alarm can tell
// it from a metric that is missing.
func (st *Status) Metrics() []byte {
	m := &exposition{}
	m.cluster(st)
	m.nodes(st)
	m.doubts(st)
	m.spared(st)
	m.links(st)
	m.resources(st)
	m.replication(st.Databases)
	m.sites(st.Sites)
	m.servers(st)
	m.store(st.Store)
	m.jobs(st.Jobs)
	return m.out.Bytes()
}

type exposition struct{ out bytes.Buffer }

// family begins a metric.
func (m *exposition) family(name, help string) func(value float64, labels ...string) {
	fmt.Fprintf(&m.out, "# HELP holdfast_%s %s\n# TYPE holdfast_%s gauge\n", name, help, name)
	return func(value float64, labels ...string) {
		m.out.WriteString("holdfast_" + name)
		for i := 0; i+1 < len(labels); i += 2 {
			fmt.Fprintf(&m.out, "%c%s=%q", "{,"[min(i, 1)], labels[i], metricText(labels[i+1]))
		}
		if len(labels) > 0 {
			m.out.WriteByte('}')
		}
		m.out.WriteString(" " + strconv.FormatFloat(value, 'f', -1, 64) + "\n")
	}
}

// metricText leaves out what %q would escape in a way that the format does not
// know.
func metricText(s string) string {
	return strings.Map(func(r rune) rune {
		if r != '\n' && !strconv.IsPrint(r) {
			return -1
		}
		return r
	}, s)
}

func truth(b bool) float64 {
	if b {
		return 1
	}
	return 0
}

func seconds(t time.Time) float64 { return float64(t.UnixMilli()) / 1000 }

func (m *exposition) cluster(st *Status) {
	m.family("info", "Build information of the daemon.")(1, "cluster", st.Cluster.Name, "node", st.Node, "version", st.Version)
	m.family("health", "0 is OK, 1 WARNING, 2 CRITICAL.")(map[Health]float64{OK: 0, Warning: 1, Failed: 2}[st.Health])
	m.family("quorum", "Whether this node is in contact with a leader that has quorum.")(truth(st.Cluster.Quorum))
	m.family("fencing_enabled", "Whether lost nodes are fenced.")(truth(st.Options.Fencing))
	m.family("majority_ignored", "Whether a node without quorum keeps its resources running (no-quorum-policy=ignore).")(truth(st.Options.NoMajority))
	m.family("maintenance", "Whether the whole cluster is in maintenance.")(truth(st.Options.Maintenance))
	m.family("config_version", "Version of the active configuration.")(float64(st.Config.Version))
	m.family("disk_age_seconds", "Age of the oldest pending write to this node's disk.")(float64(st.Cluster.DiskAge) / 1000)
	m.family("blocked_actions", "Number of blocked actions.")(float64(len(st.Blocked)))
	m.family("pending_operations", "Operations in flight.")(float64(len(st.Pending)))
}

func (m *exposition) nodes(st *Status) {
	per := func(name, help string, value func(Node) (float64, bool)) {
		add := m.family(name, help)
		for _, n := range st.Nodes {
			if v, ok := value(n); ok {
				add(v, "node", n.Name)
			}
		}
	}
	flag := func(name, help string, value func(Node) bool) {
		per(name, help, func(n Node) (float64, bool) { return truth(value(n)), true })
	}
	flag("node_online", "Whether the node is an online member of the cluster.", func(n Node) bool { return n.Online })
	flag("node_leader", "Whether the node is the designated controller.", func(n Node) bool { return n.DC })
	flag("node_standby", "Whether the node is in standby.", func(n Node) bool { return n.KeptEmpty() })
	flag("node_maintenance", "Whether the node is in maintenance.", func(n Node) bool { return n.Maintenance })
	flag("node_unclean", "Whether the node is lost and not yet fenced.", func(n Node) bool { return n.Unclean })
	flag("node_protected", "Whether a working fence device can fence the node.", func(n Node) bool {
		return st.Options.Fencing && n.Unprotected == ""
	})
	fenced := map[string]time.Time{}
	for _, f := range st.FenceLog { // newest first
		if _, ok := fenced[f.Target]; !ok && f.OK {
			fenced[f.Target] = f.Ended
		}
	}
	per("node_fenced_timestamp_seconds", "When the node was last fenced.", func(n Node) (float64, bool) {
		at, ok := fenced[n.Name]
		return seconds(at), ok
	})
	per("node_fencing_proven_timestamp_seconds", "When fencing of the node was last verified.", func(n Node) (float64, bool) {
		if n.Proven == nil {
			return 0, !n.Remote
		}
		return seconds(n.Proven.At), true
	})
}

// doubts are fence devices that were wrong.
func (m *exposition) doubts(st *Status) {
	add := m.family("fence_device_wrong", "Whether a fence device wrongly reported a node as powered off. See 'crm status' for details.")
	for _, d := range st.FenceDoubts {
		add(1, "device", d.Device, "node", d.Target)
	}
}

// spared are failures for which a node would be fenced, and is not.
func (m *exposition) spared(st *Status) {
	add := m.family("fencing_held_back", "Whether fencing of a node is being withheld after a resource failure that normally requires it.")
	for _, x := range st.Spared {
		add(1, "resource", x.Resource, "node", x.Node)
	}
}

func (m *exposition) links(st *Status) {
	up := m.family("link_up", "Whether heartbeats are received from a member's address.")
	for _, n := range st.Cluster.Members {
		for _, l := range n.Links {
			up(truth(l.Up), "node", n.Name, "address", l.Address)
		}
	}
	rtt := m.family("link_rtt_seconds", "Round-trip time to a member's address.")
	for _, n := range st.Cluster.Members {
		for _, l := range n.Links {
			if l.Up {
				rtt(l.RTT/1000, "node", n.Name, "address", l.Address)
			}
		}
	}
}

func (m *exposition) resources(st *Status) {
	instances := map[string]int{}
	at := m.family("resource_instance", "Set to 1 for each resource instance that is running on a node.")
	for _, p := range st.Placement {
		if lookup.Running(p) {
			at(1, "resource", p.Resource, "node", p.Node, "role", string(p.Role))
			instances[state.BaseName(p.Resource)]++
		}
	}
	pending := m.family("resource_pending", "Set to 1 for each resource instance with an operation in progress.")
	for _, p := range st.Placement {
		if p.Pending != "" {
			pending(1, "resource", p.Resource, "node", p.Node, "operation", p.Pending)
		}
	}
	on := m.family("resource_running", "Number of nodes on which a resource runs.")
	blocked := map[string]float64{}
	for _, r := range leaves(st.Resources, nil) {
		on(float64(instances[r.ID]), "resource", r.ID, "agent", r.Agent)
		blocked[r.ID] = truth(len(r.Blocked) > 0 || r.Failed)
	}
	// What dies after each start is "Started" at most moments, and has failed all the same.
	for _, f := range st.Findings {
		if _, known := blocked[f.Resource]; known && f.Kind == FindingCrashLoop {
			blocked[f.Resource] = 1
		}
	}
	troubled := m.family("resource_failed", "Whether a resource differs from its desired state.")
	for _, id := range slices.Sorted(maps.Keys(blocked)) {
		troubled(blocked[id], "resource", id)
	}
	failed := m.family("resource_failures", "Number of failures of an operation on a node since the last cleanup. A value of 1000000 means that the resource is banned from the node.")
	for _, n := range st.Nodes {
		for _, f := range n.FailCounts {
			failed(float64(f.Count), "resource", f.Resource, "operation", f.Operation, "node", n.Name)
		}
	}
}

// servers are those of virtual servers.
func (m *exposition) servers(st *Status) {
	per := func(name, help string, value func(VirtualServer, balance.ServerStatus) (float64, bool)) {
		add := m.family(name, help)
		for _, vs := range st.VirtualServers {
			for _, s := range vs.Servers {
				if v, ok := value(vs, s); ok {
					add(v, "resource", vs.Resource, "server", s.Name)
				}
			}
		}
	}
	per("server_failed", "Whether a backend server of a virtual server fails its checks.", func(_ VirtualServer, s balance.ServerStatus) (float64, bool) {
		return truth(s.State == balance.Failed), true
	})
	per("server_in_rotation", "Whether the backend server receives new connections.", func(vs VirtualServer, s balance.ServerStatus) (float64, bool) {
		return truth(s.InRotation && vs.Director != ""), true
	})
	per("server_weight", "Effective weight of the backend server.", func(_ VirtualServer, s balance.ServerStatus) (float64, bool) { return float64(s.Weight), true })
	per("server_connections", "Open TCP connections and UDP flows of the backend server.", func(vs VirtualServer, s balance.ServerStatus) (float64, bool) {
		return float64(s.Connections), vs.Counted
	})
}

// leaves are the resources that agents run.
func leaves(list, out []Resource) []Resource {
	for _, r := range list {
		if len(r.Children) == 0 {
			out = append(out, r)
		}
		out = leaves(r.Children, out)
	}
	return out
}
