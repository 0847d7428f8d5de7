package state

import (
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/fault"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/file"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/roll"
	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/crm/state/internal/tree"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/policy"
)

// RolloutFormat is the log format from which files and parameters change on one node at a time.
const RolloutFormat = 10

func (c *SetConfig) needsRollouts() bool {
	return len(c.Secrets) > 0 || len(rollingClones(c.Policy, RolloutFormat)) > 0 || slices.ContainsFunc(c.Files, func(f file.Spec) bool { return len(f.Reload)+len(f.Restart) > 0 })
}

// PrimitivesOf returns the sorted primitives of some resources.
func (s *State) PrimitivesOf(resources ...string) (names []string) {
	for _, name := range slices.Compact(slices.Sorted(slices.Values(resources))) {
		if r := tree.FindResource(s.Config.Policy, name); r != nil {
			names = append(names, lists.Map(static.Primitives(*r), func(p policy.Resource) string { return p.ID })...)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// MayRunAny reports whether one of some primitives is starting or may be running on a node.
func (s *State) MayRunAny(node string, primitives []string) bool {
	for instance := range s.Nodes[node].History {
		if slices.Contains(primitives, tree.BaseName(instance)) && s.Nodes[node].MayRun(instance) {
			return true
		}
	}
	return s.readsFiles(node, primitives)
}

// keptRolloutFormat is the log format from which a rollout also protects the instances that a node has left running.
const keptRolloutFormat = 11

// mayRunAnywhere reports whether a change of some primitives can meet a running instance. A node that has left, or has
// just returned, has no history of the instances that it kept.
func (t *transition) mayRunAnywhere(primitives []string) bool {
	meant := func(instance string) bool { return slices.Contains(primitives, tree.BaseName(instance)) }
	for name, n := range t.s.Nodes {
		kept := slices.ContainsFunc(n.Unseen, meant) || slices.ContainsFunc(n.Kept, func(k Kept) bool { return meant(k.Resource) })
		if t.s.MayRunAny(name, primitives) || kept && t.c.Log >= keptRolloutFormat {
			return true
		}
	}
	return false
}

// readsFiles reports whether one of some primitives is starting or reloading on a node.
func (s *State) readsFiles(node string, primitives []string) bool {
	for _, op := range s.Pending {
		if a := &op.Action; op.Node == node && (a.Task == policy.TaskStart || a.Task == policy.TaskReload) && slices.Contains(primitives, tree.BaseName(a.Resource)) {
			return true
		}
	}
	return false
}

// FileSet is a group of files that change together; see [file.Sets].
type FileSet struct {
	Files      []File
	Primitives []string // that use the files
}

// Has reports whether one of some paths belongs to the set.
func (set FileSet) Has(paths ...string) bool {
	return slices.ContainsFunc(set.Files, func(f File) bool { return slices.Contains(paths, f.Path) })
}

// FileSets returns the sets of the managed files.
func (s *State) FileSets() []FileSet {
	return lists.Map(file.Sets(s.FileSpecs()), func(members []int) (set FileSet) {
		var resources []string
		for _, i := range members {
			set.Files, resources = append(set.Files, s.Deliveries.Files[i]), append(resources, s.Deliveries.Files[i].On...)
		}
		set.Primitives = s.PrimitivesOf(resources...)
		return set
	})
}

// editSet changes all files of a set.
func (t *transition) editSet(set FileSet, edit func(*File)) {
	d := &t.s.Deliveries
	if t.once("files") {
		d.Files = slices.Clone(d.Files)
	}
	for i := range d.Files {
		if set.Has(d.Files[i].Path) {
			edit(&d.Files[i])
		}
	}
}

// prepareRollout marks the sets that a commit or a secret has changed. The arguments are the previous resources and
// files, and the new secrets.
//
// A set needs no rollout if none of its resources runs, or if all instances restart anyway for new parameters.
func (t *transition) prepareRollout(before *policy.Config, files []File, secrets map[string]string) {
	if t.c.Log < RolloutFormat {
		return
	}
	d, changed := &t.s.Deliveries, map[string]bool{}
	d.Replaced = lists.Filter(d.Replaced, func(r ReplacedSecret) bool { return r.Version >= t.s.Config.Version-keepVersions })
	rolling, unchanged := rollingClones(t.s.Config.Policy, t.c.Log), map[string]bool{}
	for _, f := range d.Files {
		unchanged[f.Path] = slices.ContainsFunc(files, func(o File) bool { return o.Path == f.Path && o.Version == f.Version }) &&
			!slices.ContainsFunc(f.Secrets, func(name string) bool { return secrets[name] != "" })
		if !unchanged[f.Path] {
			changed[f.Path], rolling = true, slices.Concat(rolling, f.Reload, f.Restart)
		}
	}
	for _, f := range file.WithSets(lists.Map(files, func(f File) file.Spec { return f.Spec }), func(f file.Spec) bool { return !unchanged[f.Path] }) {
		changed[f.Path] = true // a member of its former set was changed or removed
	}
	redefined := t.keepOldParameters(before, t.s.PrimitivesOf(rolling...))
	for _, set := range t.s.FileSets() {
		if !slices.ContainsFunc(set.Files, func(f File) bool { return changed[f.Path] }) {
			continue
		}
		declared := slices.ContainsFunc(set.Files, func(f File) bool { return len(f.Reload)+len(f.Restart) > 0 })
		immediate := len(set.Primitives) > 0 && !t.mayRunAnywhere(set.Primitives) ||
			!declared && slices.ContainsFunc(set.Primitives, func(name string) bool { return redefined[name] })
		t.editSet(set, func(f *File) { f.Changed, f.Immediate, f.Rejected = t.s.Index, immediate, "" })
		t.retryParameters(func(name string) bool { return slices.Contains(set.Primitives, name) })
		t.touch("config") // starts must wait for the new files
	}
}

// RolloutPending reports whether a member waits for files or parameters whose rollout has not failed.
func (s *State) RolloutPending() bool {
	for name, n := range s.Nodes {
		if n.Phase == PhaseMember && (slices.ContainsFunc(s.OldParameters, func(p OldParameters) bool { return p.Rejected == "" && slices.Contains(p.Nodes, name) }) ||
			len(n.Receipt.Waiting) > 0 && slices.ContainsFunc(s.Deliveries.Files, func(f File) bool { return f.Rejected == "" && slices.Contains(n.Receipt.Waiting, f.Path) })) {
			return true
		}
	}
	return false
}

// FileOrder lists a node's files, and which changes the node may make now. format is that of the log.
func (s *State) FileOrder(node string, now time.Time, format uint64) file.Order {
	n, gets := s.Nodes[node], s.GetsFile(now)
	o := file.Order{Accepted: n.FilesAccepted}
	if turn := s.ServiceRoll.OnTrial(node); turn != nil {
		o.Turn = turn.Token
	}
	for _, set := range s.FileSets() {
		first, permit := set.Files[0], file.Any
		if format >= RolloutFormat {
			permit = s.permit(n, set)
		}
		required := set.Has(n.Receipt.Unusable...) || n.Receipt.Index < first.Changed && (first.Immediate || n.Joined > first.Changed)
		for _, f := range set.Files {
			if gets(f.Spec, node) {
				o.Files = append(o.Files, file.Wanted{Spec: f.Spec, Permit: permit, Required: required, Unused: first.Immediate && n.Receipt.Index < first.Changed})
			}
		}
	}
	return o
}

// permit decides which changes of a set a node may make.
//
// Invariant: outside its turn, a node takes a version that affects services only if that cannot cost an instance.
// An idle node waits too, so that a failover finds files that are known to work.
func (s *State) permit(n *Node, set FileSet) file.Permit {
	first, turn := set.Files[0], s.ServiceRoll.OnTrial(n.Name)
	failed := set.Has(lists.Map(n.Receipt.Faults.Of(fault.FileNotPlaced), func(f fault.Fault) string { return f.Object })...)
	isNew := n.Receipt.Index == 0 && n.Joined > first.Changed
	catchesUp := n.Joined > n.Receipt.Index && s.FilesBehind(n.Name) || len(set.Primitives) > 0 && (failed || s.FilesBehind(n.Name))
	switch {
	case s.readsFiles(n.Name, set.Primitives):
		return file.Nothing
	case turn != nil && turn.Step == roll.Running && set.Has(turn.Work.Files...) && first.Changed < turn.Token:
		return file.OnTrial
	case first.Rejected != "" || set.Has(n.Receipt.Waiting...) && !s.FilesBehind(n.Name):
		return file.Nothing
	case s.InMaintenance() || s.Settings.Nodes[n.Name].Maintenance || slices.ContainsFunc(set.Primitives, func(name string) bool { return s.Unwatched[name] }):
		return file.Passive
	case first.Immediate && n.Receipt.Index < first.Changed:
		return file.Any
	case s.MayRunAny(n.Name, set.Primitives):
		return file.Passive
	case s.tested(set) && (isNew || catchesUp && s.installedElsewhere(n.Name, set)):
		return file.Any
	case len(set.Primitives) > 0:
		return file.Reinstall
	}
	return file.Passive
}

// tested reports whether the current version of a set has passed a turn on some node, or needed none.
func (s *State) tested(set FileSet) bool {
	for _, n := range s.Nodes {
		if n.FilesAccepted >= set.Files[0].Changed && !set.Has(n.Receipt.Waiting...) {
			return true
		}
	}
	return set.Files[0].Immediate
}

// installedElsewhere reports whether a set's rollout is complete on all other members.
func (s *State) installedElsewhere(node string, set FileSet) bool {
	for name, n := range s.Nodes {
		if name != node && n.Phase == PhaseMember && (n.Receipt.Index < set.Files[0].Changed || n.Receipt.Unfinished || set.Has(n.Receipt.Waiting...)) {
			return false
		}
	}
	turn := s.ServiceRoll.Active()
	return turn == nil || !set.Has(turn.Work.Files...)
}
