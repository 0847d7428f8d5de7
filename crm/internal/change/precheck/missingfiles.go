package precheck

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/crm/internal/service/lb"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/check"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/trait"
	"github.com/holdfast-ha/holdfast/policy"
)

// A file that a node lacks may be there by the time a resource starts, because one that starts before
// it brings the file. That is no excuse where none of those could: an address brings no program.

// systemFolders hold what packages and administrators install. No service puts a file there as it starts.
var systemFolders = []string{"/usr", "/bin", "/sbin"}

// mayBring says whether one of the resources could make a file appear that a node has found missing.
// paths are the file's names, and are empty if the agent has not said what it lacks.
func mayBring(before []*policy.Resource, paths []string) bool {
	return slices.ContainsFunc(before, func(r *policy.Resource) bool {
		switch {
		case (trait.Address | trait.Balancer | trait.NodeTest).Of(r):
			return false
		case len(paths) == 0:
			return true
		case trait.Mount.Of(r):
			dirs := directoriesOf(r)
			return len(dirs) == 0 || anyInside(paths, dirs) // a template or a default may name the directory
		case trait.Database.Of(r):
			return anyInside(paths, append(directoriesOf(r), "/run", "/var")) // its data and its socket
		case trait.Process.Of(r), r.Class == "systemd" && !strings.HasSuffix(r.Type, "mount"):
			return slices.ContainsFunc(paths, func(p string) bool { return !anyInside([]string{p}, systemFolders) })
		}
		return true
	})
}

func directoriesOf(r *policy.Resource) []string {
	return lists.Map(static.WrittenValues(r.Params, "directory", "data"), filepath.Clean)
}

func anyInside(paths, dirs []string) bool {
	return slices.ContainsFunc(paths, func(path string) bool {
		return slices.ContainsFunc(dirs, func(dir string) bool { return strings.HasPrefix(path+"/", dir+"/") })
	})
}

// mostLinks is how many symbolic links the kernel follows in one path.
const mostLinks = 40

// namesOf are an absolute path, and what it becomes with each symbolic link in it. The last link may
// lead to a disk that is not mounted here.
func namesOf(path string) []string {
	if !filepath.IsAbs(path) {
		return nil
	}
	names := []string{filepath.Clean(path)}
	for len(names) <= mostLinks {
		next, found := throughFirstLink(names[len(names)-1])
		if !found {
			break
		}
		names = append(names, next)
	}
	return names
}

func throughFirstLink(path string) (string, bool) {
	parts, dir := strings.Split(path, "/"), "/"
	for i, part := range parts {
		if target, err := os.Readlink(filepath.Join(dir, part)); err == nil {
			if !filepath.IsAbs(target) {
				target = filepath.Join(dir, target)
			}
			return filepath.Join(append([]string{target}, parts[i+1:]...)...), true
		}
		dir = filepath.Join(dir, part)
	}
	return "", false
}

// FindsItsLinks reports whether a primitive must find the node's links up, because nothing that starts before
// it could bring one up: there are only addresses, virtual servers, and cloned processes, which do not wait for it.
func FindsItsLinks(c *policy.Config, primitive string) bool {
	return !slices.ContainsFunc(startNeeds(c).before(primitive), func(r *policy.Resource) bool {
		everywhere := trait.Process.Of(r) && slices.ContainsFunc(c.Resources, func(top policy.Resource) bool {
			return top.Kind == policy.Clone && state.Descendants(&top)[r.ID]
		})
		return !everywhere && mayBring([]*policy.Resource{r}, nil)
	})
}

// A check is tried only where its resource runs now. A node that lacks its program would leave the
// service unchecked after a failover, so every node that may run the resource is asked for that.

// checkPrograms answers with the first thing that the node lacks for the checks.
func (m Machine) checkPrograms(_ context.Context, q Question) Answer {
	checks, _ := check.Parse(q.Params["checks"]) // the language has read them
	for _, c := range checks {
		if err := c.WithSecrets(m.Secret).Lacks(); err != nil {
			return Answer{Reason: err.Error()}
		}
	}
	return Answer{}
}

// ChecksOf are the checks of a resource, or those by which a virtual server judges its servers.
func ChecksOf(res *policy.Resource) []check.Check {
	if s, ok := lb.Service(res); ok {
		return s.Checks
	}
	var all []check.Check
	for _, op := range res.Operations.List {
		if checks, err := check.Parse(op.Check()); op.Check() != "" && err == nil {
			all = append(all, checks...)
		}
	}
	return all
}

// checksWithFiles are the checks that need a file. One on a file system of the cluster is there only while that
// is mounted, and is passed over.
func checksWithFiles(res *policy.Resource, mounts []string) []check.Check {
	return slices.DeleteFunc(ChecksOf(res), func(c check.Check) bool {
		return len(c.Files()) == 0 && c.Secret() == "" || anyInside(c.Files(), mounts)
	})
}

func uncheckedText(resource string) string {
	return "a check of " + resource + " could not be run there: "
}

// askForChecks asks about the checks that are new, or belong to a resource that is.
func (r *Round) askForChecks(before, after *policy.Config) {
	known := map[[2]string]bool{}
	state.EachResource(before, func(res *policy.Resource) {
		for _, c := range ChecksOf(res) {
			known[[2]string{res.ID, c.String()}] = r.Cases[res.ID] == nil
		}
	})
	mounts := mountPoints(after)
	state.EachResource(after, func(res *policy.Resource) {
		checks := slices.DeleteFunc(checksWithFiles(res, mounts), func(c check.Check) bool { return known[[2]string{res.ID, c.String()}] })
		if len(checks) == 0 {
			return
		}
		for _, node := range r.Places[res.ID] {
			r.Ask(node, AskCheckPrograms.About(res.ID, "checks", check.Text(checks...)), func(a Answer) {
				// Where the checks were tried, the trial tells of it.
				if !slices.ContainsFunc(r.Questions[node], func(q Question) bool { return q.Kind() == AskTrial && q.Resource == res.ID && !q.Aside }) {
					r.Remarks.Note(node, a, finding.Finding{Resource: res.ID, Text: uncheckedText(res.ID)})
				}
			})
		}
	})
}

func mountPoints(c *policy.Config) (dirs []string) {
	state.EachResource(c, func(res *policy.Resource) {
		if trait.Mount.Of(res) {
			dirs = append(dirs, directoriesOf(res)...)
		}
	})
	return dirs
}

// lacksHardware looks for the device or interface of the agents that most imported clusters use. To
// validate-all, Filesystem says that all is well without its device, and IPaddr2 does not say what is
// wrong (resource-agents 4.12).
func lacksHardware(agent agents.Spec, params map[string]string) (a Answer, found bool) {
	a = Answer{Status: agents.Done, Code: agents.ErrInstalled, Own: true}
	if device := params["device"]; agent.String() == "ocf:heartbeat:Filesystem" && strings.HasPrefix(device, "/dev/") {
		_, err := os.Stat(device)
		a.Reason, a.Paths = fmt.Sprintf("device %s does not exist on this node", device), []string{device}
		return a, errors.Is(err, fs.ErrNotExist)
	}
	if names := bringsAddress[agent.String()]; names != nil && params[names["interface"]] != "" {
		name, _, _ := strings.Cut(params[names["interface"]], ":") // after it comes a label
		_, err := net.InterfaceByName(name)
		a.Reason, a.Paths = fmt.Sprintf("parameter %s: this node has no interface %s", names["interface"], name), []string{"/sys/class/net/" + name}
		return a, err != nil
	}
	return Answer{}, false
}
