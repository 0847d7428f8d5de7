package lbrules

import (
	"cmp"
	"slices"

	"github.com/holdfast-ha/holdfast/agents/balance"
	"github.com/holdfast-ha/holdfast/crm/internal/change/guard"
	"github.com/holdfast-ha/holdfast/crm/internal/change/inquiry"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/internal/service/lb"
	"github.com/holdfast-ha/holdfast/crm/internal/service/lb/lbhealth"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/plain"
)

// setting is the drain or weight of one server.
type setting struct {
	*state.SetServer
	before, after     lb.View
	inUse, configured balance.Service
}

func settingOf(c *guard.Case) setting {
	s := setting{SetServer: c.Command.SetServer, before: lbhealth.View(c.From, c.Cluster, c.Now), after: lbhealth.View(c.To, c.Cluster, c.Now)}
	s.inUse, _ = s.before.InUse(s.before.Find(s.Resource))
	s.configured, _ = lb.Service(s.before.Find(s.Resource))
	return s
}

// DrainsLastServer finds a setting that leaves no server, now or once a change that waits has been made.
var DrainsLastServer = guard.Rule{
	Code: "drains-last-server", Level: finding.NeedsForce, On: guard.SetServer,
	Meaning: "The drain or weight change would take the last working backend server out of service.",
	Remedy:  "Put another server into service first.",
	Judge: func(c *guard.Case) {
		s := guard.Shared(c, settingOf)
		was, is := s.before.Status(s.Resource, s.inUse), s.after.Status(s.Resource, s.inUse)
		switch unchecked := func(x balance.ServerStatus) bool { return x.State == balance.Unchecked }; {
		case lb.LosesLastServer(was, is) && slices.ContainsFunc(is.Servers, unchecked):
			c.Report(s.Resource, "", "%s is the last server that takes connections for %s: try again when another server has passed its checks", s.Server, s.Resource)
		case lb.LosesLastServer(was, is):
			c.Report(s.Resource, "", "%s is the last server that takes connections for %s", s.Server, s.Resource)
		case lb.LeavesOnlySilent(s.before.Silent(s.Resource), was, is):
			c.Report(s.Resource, "", "%s is the last server of %s that answers clients: see 'crm lb %[2]s'", s.Server, s.Resource)
		case lb.LosesLastServer(s.before.Status(s.Resource, s.configured), s.after.Status(s.Resource, s.configured)):
			c.Report(s.Resource, "", "%s is the last server that takes connections for %s once the pending change is applied", s.Server, s.Resource)
		}
	},
}

// A verdict lags fail-after intervals behind its server. In a rolling update the server that was just restarted
// still counts as good, so a command that sends connections to it asks it first.

// ServerFails finds a setting that leaves only servers which fail a check now, or that brings such a server in.
var ServerFails = guard.Rule{
	Code: "server-fails-now", Level: finding.NeedsForce, On: guard.SetServer,
	Meaning: "The servers that would get the connections fail a check right now, although they are still marked healthy.",
	Remedy:  "Fix those servers first; 'crm check' runs the checks once.",
	Judge: func(c *guard.Case) {
		s := guard.Shared(c, settingOf)
		was, is := lb.InRotation(s.before.Status(s.Resource, s.inUse)), lb.InRotation(s.after.Status(s.Resource, s.inUse))
		meant := func(server balance.Server) bool { return server.Name == s.Server }
		switch had, at := slices.ContainsFunc(was, meant), slices.IndexFunc(is, meant); {
		case had && at < 0:
			if why := allFail(c, s.before, s.Resource, s.inUse, is); why != "" {
				c.Report(s.Resource, "", "without %s, no server of %s passes its checks now (%s)", s.Server, s.Resource, why)
			}
		case !had && at >= 0 && len(was) > 0:
			if why := allFail(c, s.before, s.Resource, s.inUse, is[at:at+1]); why != "" {
				c.Report(s.Resource, "", "%s would get connections, but is currently failing a check (%s); fix the server and try again", s.Server, why)
			}
		}
	},
}

// RemainingServersFail finds the same for a change that stops instances of a clone.
var RemainingServersFail = guard.Rule{
	Code: "remaining-servers-fail", Level: finding.NeedsForce, Refuses: guard.Evict | guard.Leave,
	Meaning: "The change stops some instances of the clone that provides a virtual server's backends, and all remaining instances currently fail a check.",
	Remedy:  "Fix those servers first; 'crm check' runs the checks once.",
	Judge: func(c *guard.Case) {
		v := lbhealth.View(c.From, c.Cluster, c.Now)
		for _, r := range v.VirtualServers() {
			service, ok := v.InUse(r)
			if !ok || service.Clone == "" {
				continue
			}
			was, nodes := lb.InRotation(v.Status(r.ID, service)), lookup.ActiveNodes(c.To, c.After.Plan.Placement, service.Clone)
			left := slices.DeleteFunc(slices.Clone(was), func(server balance.Server) bool { return !slices.Contains(nodes, server.Name) })
			if len(left) == len(was) {
				continue
			}
			if why := allFail(c, v, r.ID, service, left); why != "" {
				c.Report(r.ID, "", "all remaining servers of %s are currently failing their checks: %s", r.ID, why)
			}
		}
	},
}

// fewServers is how many servers are asked at most. More than these do not all fail unnoticed.
const fewServers = 8

// allFail has the director check some servers once, and the nodes of a clone check its instances. It returns a bad
// answer if each server gives one, or else "".
func allFail(c *guard.Case, v lb.View, resource string, service balance.Service, servers []balance.Server) (why string) {
	director := v.Director(resource)
	if director == "" || v.Absence(director) != "" || len(servers) == 0 || len(servers) > fewServers {
		return ""
	}
	names := lists.Map(servers, func(server balance.Server) string { return server.Name })
	failed := map[string]bool{}
	for _, r := range c.Answers.Failures(append(inquiry.TrialsOn(v.State, nil, service.Clone, names...), inquiry.ServerTrial(resource, director, service, servers))) {
		server := cmp.Or(r.Server, r.Node)
		failed[server], why = true, server+": "+r.Answer
	}
	if len(failed) < len(servers) {
		return ""
	}
	return inquiry.Discreet(v.State, why)
}

// A new server with a wrong way back passes its checks, and is named as silent only after some seconds. Whoever
// replaces servers may have drained the old ones by then.

// LastAnsweringServer asks the director whether the servers that remain have answered their clients.
var LastAnsweringServer = guard.Rule{
	Code: "last-answering-server", Level: finding.NeedsForce, On: guard.SetServer,
	Meaning: "The drain or weight change would take the only backend server that responds to clients out of service. Clients get no response from the other servers, whose return path may be wrong.",
	Remedy:  "Check the other servers' route to the clients first.",
	Judge: func(c *guard.Case) {
		if s, left, waiting := unproven(c); waiting > 0 {
			c.Report(s.Resource, "", "%s is the last server of %s that answers clients: clients sent to %s have had no answer", s.Server, s.Resource, plain.Few(left, 4))
		}
	},
}

// WayBackUntested tells of servers that remain, have had no clients, and need a route to them.
var WayBackUntested = guard.Rule{
	Code: "way-back-untested", Level: finding.Note, On: guard.SetServer,
	Meaning: "No client has used the remaining backend servers recently, so it is not known whether their replies reach clients. Health checks do not test this.",
	Remedy:  "Try the service from a client now.",
	Judge: func(c *guard.Case) {
		if s, left, waiting := unproven(c); len(left) > 0 && waiting == 0 && s.inUse.Adopts() {
			c.Report(s.Resource, "", "no client has connected to %s recently, and health checks do not verify that replies reach clients: test from a client now", plain.Few(left, 4))
		}
	},
}

// unproven names the servers that remain if a setting takes out the last one that has answered clients, and counts
// the clients that wait at them.
func unproven(c *guard.Case) (s setting, left []string, waiting int) {
	s = guard.Shared(c, settingOf)
	for _, server := range lb.InRotation(s.after.Status(s.Resource, s.inUse)) {
		left = append(left, server.Name)
	}
	if len(left) == 0 || slices.Contains(left, s.Server) {
		return s, nil, 0
	}
	counted := c.Answers.Counted(s.before, s.Resource)
	if counted == nil || !slices.ContainsFunc(counted.Servers, func(x balance.ServerStatus) bool { return x.Name == s.Server && x.Answered && x.InRotation }) {
		return s, nil, 0
	}
	for _, server := range counted.Servers {
		switch {
		case !slices.Contains(left, server.Name):
		case server.Answered:
			return s, nil, 0
		default:
			waiting += server.Connections
		}
	}
	return s, left, waiting
}
