package state

import (
	"strconv"
	"time"

	"github.com/holdfast-ha/holdfast/crm/state/internal/tree"
)

// Verdict is what the checks of a virtual server have found of one of its servers. It is in the
// log so that a restarted daemon or a new director can resume from it.
type Verdict struct {
	Good  bool   `json:"good,omitempty"`
	Since int64  `json:"since,omitempty"` // Unix milliseconds
	Why   string `json:"why,omitempty"`
	Away  bool   `json:"away,omitempty"` // its clone has stopped there; Why remains if it had failed

	Server string `json:"server,omitempty"` // its address and port
	Checks string `json:"checks,omitempty"` // a digest of what was asked, and where
}

// ServerSetting is what an operator asked of one server of a virtual server.
type ServerSetting struct {
	Drain  ServerDrain  `json:"drain,omitzero"`
	Weight ServerWeight `json:"weight,omitzero"`
}

// ServerDrain keeps new connections from a server. The zero value does not.
type ServerDrain struct {
	On    bool   `json:"on,omitempty"`
	Until int64  `json:"until,omitempty"` // Unix milliseconds; 0 is until further notice
	By    string `json:"by,omitempty"`
	At    int64  `json:"at,omitempty"`
}

// Holds reports whether the server is drained at that time.
func (d ServerDrain) Holds(now time.Time) bool {
	return d.On && (d.Until == 0 || now.UnixMilli() < d.Until)
}

func (d ServerDrain) signed(by string, at int64) ServerDrain {
	d.By, d.At = by, at
	return d
}

// ServerWeight replaces a server's configured weight. The zero value does not.
type ServerWeight struct {
	On    bool   `json:"on,omitempty"`
	Value int    `json:"value,omitempty"`
	By    string `json:"by,omitempty"`
	At    int64  `json:"at,omitempty"`
}

func (w ServerWeight) signed(by string, at int64) ServerWeight {
	w.By, w.At = by, at
	return w
}

// SetVerdicts replaces the verdicts on the servers of a virtual server.
type SetVerdicts struct {
	Resource string             `json:"resource"`
	Node     string             `json:"node"` // the director
	Verdicts map[string]Verdict `json:"verdicts,omitempty"`
}

// SetServer changes the settings of a server. Nil leaves one as it is; Apply fills in author and
// time.
type SetServer struct {
	Resource string        `json:"resource"`
	Server   string        `json:"server"`
	Drain    *ServerDrain  `json:"drain,omitempty"`
	Weight   *ServerWeight `json:"weight,omitempty"`
}

// setVerdicts takes a director's verdicts.
//
// Invariant: a late report of a former director does not overwrite those of the present one.
func (t *transition) setVerdicts(c *SetVerdicts) *Refusal {
	if tree.FindResource(t.s.Config.Policy, c.Resource) == nil && !t.s.isRemoving(c.Resource) {
		return refuse(NoSuch, "there is no resource %s", c.Resource)
	}
	n := t.s.Nodes[c.Node]
	if n == nil || n.Phase != PhaseMember || !n.MayRun(c.Resource) && t.s.RunsElsewhere(c.Resource, c.Node) {
		return refuse(Stale, "%s is not the director of %s", c.Node, c.Resource)
	}
	t.s.Verdicts = withEntry(t.s.Verdicts, c.Resource, c.Verdicts)
	return nil
}

func (t *transition) setServer(c *SetServer) *Refusal {
	if tree.FindResource(t.s.Config.Policy, c.Resource) == nil && !t.s.isRemoving(c.Resource) {
		return refuse(NoSuch, "there is no resource %s", c.Resource)
	}
	servers := clone(t.s.Settings.Servers[c.Resource])
	set := servers[c.Server]
	if d := c.Drain; d != nil {
		said := "ready"
		if set.Drain = (ServerDrain{}); d.On {
			said, set.Drain = "drained", d.signed(t.c.By, t.c.At)
		}
		if set.Drain.Until != 0 {
			said += " for " + (time.Duration(d.Until-t.c.At) * time.Millisecond).Round(time.Second).String()
		}
		t.audit(AuditRecord{Resource: c.Resource}, "resource %s: server %s %s", c.Resource, c.Server, said)
	}
	if w := c.Weight; w != nil {
		said := "as configured"
		if set.Weight = (ServerWeight{}); w.On {
			said, set.Weight = strconv.Itoa(w.Value), w.signed(t.c.By, t.c.At)
		}
		t.audit(AuditRecord{Resource: c.Resource}, "resource %s: server %s weight %s", c.Resource, c.Server, said)
	}
	if servers[c.Server] = set; set == (ServerSetting{}) {
		delete(servers, c.Server)
	}
	t.s.Settings.Servers = withEntry(t.s.Settings.Servers, c.Resource, servers)
	return nil
}

// sameServer reports whether a command would change only the author and the time of a server's settings.
func sameServer(c *SetServer, x comparison) bool {
	is := x.before.Settings.Servers[c.Resource][c.Server]
	return (c.Drain == nil || c.Drain.signed(is.Drain.By, is.Drain.At) == is.Drain) &&
		(c.Weight == nil || c.Weight.signed(is.Weight.By, is.Weight.At) == is.Weight)
}

// endServers forgets the servers of a virtual server that is gone.
func (t *transition) endServers(resource string) {
	if t.s.Verdicts[resource] != nil {
		t.s.Verdicts = withEntry(t.s.Verdicts, resource, nil)
	}
	if t.s.Settings.Servers[resource] != nil {
		t.s.Settings.Servers = withEntry(t.s.Settings.Servers, resource, nil)
	}
}

// withEntry returns a copy of all with another entry for the resource, or without one if that
// is empty.
func withEntry[T any](all map[string]map[string]T, resource string, entry map[string]T) map[string]map[string]T {
	all = clone(all)
	if all[resource] = entry; len(entry) == 0 {
		delete(all, resource)
	}
	return all
}
