package adopt

import (
	"cmp"
	"fmt"
	"os"
	"slices"
	"strings"

	conf "github.com/holdfast-ha/holdfast/crm/internal/migrate/importer/corosync"
	"github.com/holdfast-ha/holdfast/internal/plain"
)

// surveyCorosync checks that Corosync would form the same cluster again. With the file of a new
// installation, this node would be a cluster of its own, and have a quorum.
func (p *Pacemaker) surveyCorosync(s *Survey, nodes []string) {
	const remedy = "restore the cluster's file, from another node or a backup"
	text, err := os.ReadFile(p.path(corosyncFile))
	var listed []string
	if err == nil {
		listed, err = conf.NodeNames(corosyncFile, strings.TrimPrefix(string(text), "\ufeff"))
	}
	switch {
	case err != nil:
		s.refuse("%v: %s", err, remedy)
	case len(listed) == 0: // Corosync 2 can find its nodes by multicast
		s.Obstacles = append(s.Obstacles, Obstacle{Text: fmt.Sprintf("%s lists no nodes: %s", corosyncFile, remedy), Forcible: true})
	case !sameNodes(listed, nodes):
		for i, name := range listed {
			listed[i] = cmp.Or(plain.OneLine(name), "one without a name")
		}
		s.refuse("%s has the nodes %s, but the cluster has %s: %s", corosyncFile, strings.Join(listed, ", "), strings.Join(nodes, ", "), remedy)
	}
}

// sameNodes lets an entry without a name stand for any node, because Pacemaker then uses the host name.
func sameNodes(listed, nodes []string) bool {
	left := slices.Clone(nodes)
	for _, name := range listed {
		if i := slices.IndexFunc(left, func(node string) bool { return strings.EqualFold(node, name) }); i >= 0 {
			left = slices.Delete(left, i, i+1)
		} else if name != "" {
			return false
		}
	}
	return len(listed) == len(nodes)
}
