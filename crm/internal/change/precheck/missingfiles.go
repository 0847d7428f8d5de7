package precheck

import (
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/internal/service/track"
	"github.com/holdfast-ha/holdfast/crm/state"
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
		case (trait.Address | trait.Balancer).Of(r), r.Class == agents.BuiltIn && r.Type == track.Agent.Type:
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

func directoriesOf(r *policy.Resource) (dirs []string) {
	for _, dir := range append(paramValues(r, "directory"), paramValues(r, "data")...) {
		dirs = append(dirs, filepath.Clean(dir))
	}
	return dirs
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
