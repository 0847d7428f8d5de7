package control

import (
	"fmt"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// holdMountedAside holds back the start of a file system whose disk somebody has mounted by hand on
// another directory, which no probe of the resource finds.
//
// Invariant: a disk is not mounted while a node reports that it writes to it.
func holdMountedAside(s *state.State, plan *policy.Plan, held map[string]bool, blocked *[]policy.Blocked) {
	for _, node := range mapkeys.Sorted(s.Nodes) {
		aside := s.Nodes[node].MountedAside()
		if len(aside) == 0 {
			continue
		}
		for _, a := range plan.Actions {
			if dir := aside[a.Resource]; dir != "" && a.Kind == policy.ResourceAction && a.Task == policy.TaskStart && !held[a.ID] {
				held[a.ID] = true
				*blocked = append(*blocked, policy.Blocked{Resource: a.Resource, Node: a.Node, Task: a.Task, Reasons: []policy.Reason{{
					Rule: "mounted-aside", Object: node, Text: AsideText(a.Resource, node, dir),
				}}})
			}
		}
	}
}

// AsideText tells of such a mount, or of a program such as fsck if dir is no path.
func AsideText(resource, node, dir string) string {
	if !strings.HasPrefix(dir, "/") {
		return fmt.Sprintf("the disk of %s is in use on %s by %s; %[1]s starts nowhere until that has ended", resource, node, dir)
	}
	return fmt.Sprintf("the disk of %s is mounted for writing on %s of %s, outside the cluster; %[1]s starts nowhere until it is unmounted there", resource, dir, node)
}
