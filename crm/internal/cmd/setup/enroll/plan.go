package enroll

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/clicodes"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/membership/identity"
	"github.com/holdfast-ha/holdfast/packaging"
)

// Action is what a machine needs in order to be a running node.
type Action string

// The actions.
const (
	None  Action = "none"
	Start Action = "start" // it has joined, but its daemon does not run
	Join  Action = "join"
)

// Step is the plan for one machine.
type Step struct {
	Host      string   `json:"host"`
	Node      string   `json:"node"`
	Addresses []string `json:"addresses"`
	Action    Action   `json:"action"`
	Install   string   `json:"install,omitempty"` // the local file that is installed first
	Program   string   `json:"program,omitempty"` // the path of crm on the machine

	format string // of Install
}

// String describes the step.
func (s Step) String() string {
	text := "already a member; nothing to do"
	switch s.Action {
	case Start:
		text = "start the daemon of member " + s.Node
	case Join:
		text = fmt.Sprintf("join as %s at %s", s.Node, strings.Join(s.Addresses, ", "))
	}
	switch {
	case s.Install == "":
		return text
	case s.format == "":
		return fmt.Sprintf("copy %s to %s, %s", s.Install, s.Program, text)
	}
	return fmt.Sprintf("install %s, %s", s.Install, text)
}

// Planner plans the steps of one run.
type Planner struct {
	Cluster *api.Cluster // without an ID if it is yet to be created
	Own     File         // this program
	Version string       // of this program
	Files   []File       // to install instead of this program

	planned []Step
}

// Plan decides what to do with a machine. The addresses matter only if it has not joined yet.
// It never takes a machine out of a cluster, and never replaces the program of a member.
func (p *Planner) Plan(host string, f Facts, addresses []string) (Step, error) {
	s := Step{Host: host, Node: cmp.Or(f.Identity.Node, f.Name), Addresses: addresses, Action: Join, Program: f.Program}
	member := slices.IndexFunc(p.Cluster.Members, func(m api.Member) bool { return m.Name == s.Node })
	switch {
	case !f.Systemd:
		return s, exit.Errorf(exit.NotApplicable, "the machine does not run systemd: install crm and run 'crm cluster join' there")
	case f.Identity == Identity{}:
		if err := p.checkUnique(s); err != nil {
			return s, err
		}
	case f.Identity.ClusterID != p.Cluster.ID:
		return s, exit.Refuse(exit.Exists, clicodes.AlreadyMember, "the machine is node %s of another cluster, named %s: run 'crm cluster leave' there first", s.Node, f.Identity.Cluster)
	case member < 0:
		return s, exit.Refuse(exit.Exists, clicodes.AlreadyMember, "node %s was removed from this cluster: run 'crm cluster leave -F' there first", s.Node)
	case f.Running:
		s.Action, s.Addresses = None, p.Cluster.Members[member].Addresses
		return s, nil
	default:
		s.Action, s.Addresses = Start, p.Cluster.Members[member].Addresses
		if f.Version != "" {
			return s, nil
		}
	}
	p.planned = append(p.planned, s)
	return p.withFile(s, f)
}

// checkUnique refuses a name or an address that is in use, as is common among cloned machines.
func (p *Planner) checkUnique(s Step) error {
	const rename = "change the host name, or use 'crm cluster add --name'"
	if err := identity.CheckName("node name", s.Node); err != nil {
		return exit.Errorf(exit.Usage, "%w; %s", err, rename)
	}
	others := slices.Clone(p.planned)
	for _, m := range p.Cluster.Members {
		if m.Name == s.Node && m.Name != p.Cluster.Self && slices.Equal(m.Addresses, s.Addresses) {
			return exit.Errorf(exit.Exists, "%s is a member, but the machine has no keys (reinstalled, or interrupted while joining): run 'crm cluster remove %[1]s' first", s.Node)
		}
		others = append(others, Step{Node: m.Name, Addresses: m.Addresses})
	}
	for _, other := range others {
		if other.Node == s.Node {
			return exit.Errorf(exit.Exists, "another node is named %s: %s", s.Node, rename)
		}
		for _, address := range s.Addresses {
			if slices.Contains(other.Addresses, address) {
				return exit.Errorf(exit.Exists, "node %s has the same address, %s: choose another network with --address", other.Node, address)
			}
		}
	}
	return nil
}

// withFile adds the file to install, unless the machine has this version already.
func (p *Planner) withFile(s Step, f Facts) (Step, error) {
	file := p.Own
	switch given := slices.IndexFunc(p.Files, func(file File) bool { return file.fits(f) }); {
	case f.Program != "" && f.Version == "" && !f.Packaged:
		return s, exit.Errorf(exit.Exists, "%s is not a working Holdfast binary: remove it first", f.Program)
	case given >= 0:
		file = p.Files[given]
	case f.Version == p.Version:
		return s, nil
	case len(p.Files) > 0:
		return s, exit.Errorf(exit.NotApplicable, "no --package fits the machine, which needs a %s file for %s", cmp.Or(f.Format, "binary"), f.Arch)
	case f.Packaged:
		return s, exit.Errorf(exit.NotApplicable, "its package has version %s, but this node runs %s: specify a package with --package", cmp.Or(f.Version, "unknown"), p.Version)
	case !file.fits(f):
		return s, exit.Errorf(exit.NotApplicable, "the machine is %s, but this program is for %s: specify a package or binary for %[1]s with --package", f.Arch, file.Arch)
	}
	s.Install, s.format = file.Path, file.Format
	// A copy of the packaged binary keeps its path. In /usr/local/bin it would hide a later package.
	if file.Format != "" || s.Program == "" && p.Own.Path == packaging.Program {
		s.Program = packaging.Program
	}
	s.Program = cmp.Or(s.Program, "/usr/local/bin/crm")
	return s, nil
}
