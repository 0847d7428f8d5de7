package file

import (
	"bytes"
	"path"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/internal/lists"
)

// Acts reports whether a change of the file affects running services.
func (s Spec) Acts() bool { return s.Then != "" || len(s.Reload)+len(s.Restart) > 0 }

// Sets groups the files that must change together, as indexes into specs. Files are in one set if they share a
// resource, a command or a secret. A file that names no resource also joins the other files of its directory, unless
// that is a top-level directory such as /etc.
func Sets(specs []Spec) (sets [][]int) {
	shared := map[string]bool{}
	for _, s := range specs {
		if len(s.On) == 0 && strings.Count(s.Path, "/") > 2 {
			shared[path.Dir(s.Path)] = true
		}
	}
	keys, members := make([][]string, len(specs)), map[string][]int{}
	for i, s := range specs {
		keys[i] = append(lists.Map(s.Secrets, func(name string) string { return "secret " + name }), s.On...)
		if s.Then != "" {
			keys[i] = append(keys[i], "then "+s.Then)
		}
		if dir := path.Dir(s.Path); shared[dir] {
			keys[i] = append(keys[i], dir)
		}
		for _, key := range keys[i] {
			members[key] = append(members[key], i)
		}
	}
	seen := make([]bool, len(specs))
	for first := range specs {
		var set []int
		for queue := []int{first}; len(queue) > 0; queue = queue[1:] {
			if i := queue[0]; !seen[i] {
				seen[i], set = true, append(set, i)
				for _, key := range keys[i] {
					queue = append(queue, members[key]...)
					delete(members, key)
				}
			}
		}
		if slices.Sort(set); len(set) > 0 {
			sets = append(sets, set)
		}
	}
	return sets
}

// WithSets returns the files that match, together with the other members of their sets.
func WithSets(specs []Spec, match func(Spec) bool) (out []Spec) {
	for _, set := range Sets(specs) {
		if members := lists.Map(set, func(i int) Spec { return specs[i] }); slices.ContainsFunc(members, match) {
			out = append(out, members...)
		}
	}
	return out
}

// SameContent reports whether two blocks produce the same file from the same facts and secrets.
func (s Spec) SameContent(o Spec) bool {
	return s.Path == o.Path && bytes.Equal(s.Content, o.Content) && s.Template == o.Template && s.Mode == o.Mode && s.Owner == o.Owner &&
		s.Directory == o.Directory && s.Purge == o.Purge && slices.EqualFunc(s.Entries, o.Entries, Entry.equal)
}
